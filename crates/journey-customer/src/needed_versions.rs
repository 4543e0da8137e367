//! Which versions of journeys a customer still needs: none of them may be retired.
//!
//! A superseded version gains customers only through a merge or a split.

use std::sync::Arc;

use journey_types::{DefinitionVersion, JourneyId, Timestamp};

use crate::limits::{MOVED_VERSIONS_KEPT_FOR, REVERT_FOLLOWED_WITHIN};
use crate::state::CustomerState;

impl CustomerState {
    /// Every version that this customer pins, possibly with duplicates. Versions are pinned by
    /// instances and their buffered events, goals still open at `now`, unsettled effects, dead
    /// letters, digest items, the events of a paused turn, and savepoints.
    ///
    /// Queued entries and quarantined commands pin no version, because they enter the newest one.
    pub fn needed_versions(
        &self,
        now: Timestamp,
    ) -> impl Iterator<Item = (&JourneyId, DefinitionVersion)> {
        // Destructured exhaustively, so that a new part cannot be forgotten here.
        let Self {
            instances,
            journeys,
            outbox,
            incidents,
            paused_turn,
            contact: _,
            addresses: _,
            identity,
            steering,
            key: _,
            learning: _,
            care: _,
            generation: _,
            last_sequence: _,
            stamp: _,
            profile: _,
            history: _,
            dedupe: _,
            next_instance: _,
            standing: _,
            timeline: _,
        } = self;
        let instances = instances.values().map(|it| (&it.journey, it.version));
        let goals = journeys.watched_goals.iter();
        let goals = goals.filter(move |goal| goal.until >= now);
        let goals = goals.map(|goal| (&goal.journey, goal.version));
        let letters = incidents.dead_letters.values().map(|letter| &letter.row);
        let effects = outbox.values().map(Arc::as_ref).chain(letters);
        let effects = effects.map(|row| (&row.journey, row.version));
        let raised = paused_turn.iter().flat_map(|turn| &turn.events);
        let raised = raised.filter_map(|event| event.raised_by.as_ref());
        let raised = raised.map(|by| (&by.journey, by.version));
        let gathered = self.digest_items();
        let gathered = gathered.map(|it| (&it.instance.journey, it.instance.version));
        let saved = steering
            .savepoints
            .values()
            .filter(move |it| it.until.plus(REVERT_FOLLOWED_WITHIN) >= now);
        let saved = saved.flat_map(|it| {
            let ended_in = it.exited.iter().map(|(version, _)| *version);
            ended_in
                .chain([it.instance.version])
                .map(|version| (&it.instance.journey, version))
        });
        let moving = identity
            .outgoing
            .iter()
            .filter_map(|it| it.body.holdings())
            .flat_map(|it| it.versions());
        let moved = identity
            .moved_versions
            .iter()
            .filter(move |(at, _)| at.plus(MOVED_VERSIONS_KEPT_FOR) >= now);
        let moved = moved
            .flat_map(|(_, versions)| versions)
            .map(|(journey, version)| (journey, *version));
        let waiting = raised
            .chain(gathered)
            .chain(saved)
            .chain(moving)
            .chain(moved);
        instances.chain(goals).chain(effects).chain(waiting)
    }
}
