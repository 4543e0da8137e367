//! Keeps an edit of a schedule from adding runs in the past, which would be caught up at once.

use std::sync::Arc;

use journey_types::{DefinitionVersion, JourneyId, StoredFormat, TimeSpan, Timestamp};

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

    /// Advances the instant up to which a journey's schedules have run, past the runs that were
    /// already over when an edit added them. Such a run stays only in place of an unfinished run
    /// of the replaced version, at the same or a later time. Customers who had that run skip it.
    ///
    /// This needs the replaced version, so the caller must store the result before that is retired.
    #[must_use]
    pub fn cursor_after_edits(
        &self,
        journey: &JourneyId,
        format: StoredFormat,
        mut cursor: Timestamp,
    ) -> Timestamp {
        let Some(journey) = self.journeys.get(journey) else {
            return cursor;
        };
        for (version, &published_at) in &journey.published_at {
            let replaced = DefinitionVersion::new(version.get().saturating_sub(1));
            let plans = [&replaced, version].map(|it| journey.versions.get(it));
            let [Some(old), Some(new)] = plans else {
                continue;
            };
            let past_run = |plan: &Plan, after| {
                let run = plan.next_wave_in(format, after);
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
