//! Keeps an edit of a schedule from losing a run that was already due, and from adding runs in the
//! past, which would be caught up at once.

use std::sync::Arc;

use journey_types::{DefinitionVersion, JourneyId, TimeSpan, Timestamp};

use super::Catalog;
use crate::plan::Plan;

impl Catalog {
    /// Treats the journey versions that are not stored yet as published at `now`, for a forecast.
    pub fn date_drafts(&mut self, now: Timestamp) {
        for journey in Arc::make_mut(&mut self.journeys).values_mut() {
            let times = journey.published_at.values_mut();
            times
                .filter(|at| **at == Timestamp::MAX)
                .for_each(|at| *at = now);
        }
    }

    /// The first run after `cursor` that a replaced version had while it was in effect.
    #[must_use]
    pub fn missed_run(&self, journey: &JourneyId, cursor: Timestamp) -> Option<Timestamp> {
        let journey = self.journeys.get(journey)?;
        let times = journey.published_at.iter();
        let mut spans = times.clone().zip(times.skip(1));
        spans.find_map(|((version, from), (successor, until))| {
            let is_next = successor.get() == version.get() + 1;
            (is_next && cursor < *until && *until < Timestamp::MAX).then_some(())?;
            let run = journey.versions.get(version)?.next_run(cursor.max(*from));
            run.filter(|run| run <= until)
        })
    }

    /// Advances the instant up to which a journey's schedules have run, past the runs that were
    /// already over when an edit added them. Such a run stays only in place of an unfinished run
    /// of the replaced version, at the same or a later time. Customers who had that run skip it.
    ///
    /// This needs the replaced version, so the caller must store the result before that is retired.
    #[must_use]
    pub fn cursor_after_edits(&self, journey: &JourneyId, mut cursor: Timestamp) -> Timestamp {
        let has_missed_run = self.missed_run(journey, cursor).is_some();
        let Some(journey) = self.journeys.get(journey).filter(|_| !has_missed_run) else {
            return cursor;
        };
        for (version, &published_at) in &journey.published_at {
            let replaced = DefinitionVersion::new(version.get().saturating_sub(1));
            let plans = [&replaced, version].map(|it| journey.versions.get(it));
            let [Some(old), Some(new)] = plans else {
                continue;
            };
            let past_run = |plan: &Plan, after| {
                let run = plan.next_run(after);
                run.filter(|run| *run <= published_at)
            };
            if published_at < Timestamp::MAX
                && let Some(run) = past_run(new, cursor)
                && past_run(old, run.minus(TimeSpan::from_ms(1))).is_none()
            {
                cursor = published_at;
            }
        }
        cursor
    }
}
