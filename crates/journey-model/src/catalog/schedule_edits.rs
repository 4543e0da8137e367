//! Keeps an edit of a schedule from adding runs in the past, which would be caught up at once.

use journey_types::{DefinitionVersion, JourneyId, StoredFormat, TimeSpan, Timestamp};

use super::Catalog;

impl Catalog {
    /// Advances the instant up to which a journey's schedules have run, past the runs that were
    /// already over when an edit added them. A pending run that both versions have stays pending.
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
            let is_past = |run: &Timestamp| *run <= published_at;
            if new
                .next_wave_in(format, cursor)
                .is_none_or(|run| !is_past(&run))
            {
                continue;
            }
            let just_before = |run: Timestamp| run.minus(TimeSpan::from_ms(1));
            let pending = old.next_wave_in(format, cursor).filter(is_past);
            let kept = pending.filter(|run| new.next_wave_in(format, just_before(*run)) == pending);
            cursor = kept.map_or(published_at, just_before);
        }
        cursor
    }
}
