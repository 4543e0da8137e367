//! Which versions of journeys a customer still needs: none of them may be retired.
//!
//! A superseded version gains no customers, but by a merge or a split.

use std::sync::Arc;

use journey_types::{DefinitionVersion, JourneyId, Timestamp};

use crate::limits::{MOVED_VERSIONS_KEPT_FOR, REVERT_FOLLOWED_WITHIN};
use crate::state::CustomerState;

impl CustomerState {
    /// Every version that something of this customer is bound to, some of them several times:
    /// instances with the events kept for them, goals that count on after `now`, effects without an
    /// outcome, dead letters, messages that wait for a digest, events that a paused turn has left
    /// over, instances that a revert would put back.
    ///
    /// Entries that wait for a place and quarantined commands are bound to none: they enter the
    /// newest version.
    pub fn needed_versions(
        &self,
        now: Timestamp,
    ) -> impl Iterator<Item = (&JourneyId, DefinitionVersion)> {
        // Every field by name, so that a new part cannot be forgotten here.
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
