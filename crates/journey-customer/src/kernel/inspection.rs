//! Queries that read several areas of a customer's state without changing it.

use std::sync::Arc;

use journey_model::Catalog;
use journey_types::{ClusterKey, DefinitionVersion, JourneyId, Timestamp};

use super::decision::DecideContext;
use super::decision::canary_places::CanaryPlaces;
use super::decision::expected_value::ExpectedValues;
use super::limits::{MOVED_VERSIONS_KEPT_FOR, REVERT_GRACE_PERIOD};
use super::state::CustomerState;
use super::turn::Turn;
use crate::insight::{DwellTimes, Learned};
use crate::journeys::{Instance, may_apply, may_resume, must_end, waits_for_condition};
use crate::messaging::{DeliverySettings, Digest};
use crate::profile::RowsOfIds;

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
            overrides,
            key: _,
            learning: _,
            care: _,
            generation: _,
            last_sequence: _,
            stamp: _,
            profile: _,
            history: _,
            summaries: _,
            dedupe: _,
            next_instance: _,
            conditions: _,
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
        let saved = overrides
            .savepoints
            .values()
            .filter(move |it| it.until.plus(REVERT_GRACE_PERIOD) >= now);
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

    /// Reads the customer through a turn that changes nothing, outside of a partition's leader.
    /// Only the cluster's `catalog` has the stored format, not that of a workspace. `clock` has the
    /// time and the models that conditions read.
    pub(crate) fn inspect<T>(
        &self,
        catalog: &Catalog,
        cluster_key: &ClusterKey,
        clock: Option<(Timestamp, &Learned)>,
        read: impl FnOnce(&Turn<'_>) -> T,
    ) -> T {
        let unlearned = Learned::default();
        let (now, learned) = clock.unwrap_or((self.stamp, &unlearned));
        // Conditions and addresses depend on none of the values that are defaults here.
        let context = DecideContext {
            stamp: now.max(self.stamp),
            catalog: catalog.within(&self.key.workspace),
            cluster_key,
            generation: self.generation,
            workspace_zone: "UTC",
            delivery: &DeliverySettings::default(),
            unsubscribe_source: crate::messaging::UnsubscribeSource::Worker,
            has_incident_room: true,
            rows_of_ids: RowsOfIds::NotAsked,
            stored_messages: None,
            may_be_behind: false,
            n_sweeps: 0,
            expected_values: &ExpectedValues::default(),
            canary_places: &CanaryPlaces::default(),
            dwell_norms: &DwellTimes::default(),
            learned,
            waves: &[],
            stored_format: catalog.stored_format,
            restore: Default::default(),
            former_incarnations: &[],
        };
        let turn = Turn::open(self, &context);
        read(&turn)
    }
}

/// Whether a sweep must give this customer a turn, to apply a control or re-evaluate a condition
/// that nothing else would trigger in time. Timers that only need shifting are updated when the
/// first one fires. Sweeps up to `n_sweeps` are complete.
#[must_use]
pub fn is_behind(state: &CustomerState, catalog: &Catalog, n_sweeps: u64) -> bool {
    if !state.is_person() {
        return false;
    }
    let has_paused_digest = state
        .contact
        .digests
        .values()
        .any(|it| it.due_at == Digest::PAUSED);
    let has_pending_entries = !state.journeys.pending.is_empty();
    if has_paused_digest || has_pending_entries || may_apply(state, catalog, n_sweeps) {
        return true;
    }
    if !catalog.customer_schedules.is_empty() {
        return true;
    }
    let may_read_context = !catalog.context.declared.facts.is_empty();
    if !catalog.conditions.is_empty() || (may_read_context && !state.instances.is_empty()) {
        return true;
    }
    let controls = &catalog.controls;
    let is_behind = |instance: &Instance| {
        let Some(control) = controls.get(&instance.journey) else {
            return false;
        };
        let is_asleep = instance.held_back.is_some() || waits_for_condition(instance, catalog);
        must_end(instance, control) || (is_asleep && may_resume(instance, control))
    };
    let mut queues = state
        .journeys
        .memories
        .iter()
        .filter(|(_, memory)| !memory.queue.is_empty());
    state.instances.values().any(|instance| is_behind(instance))
        || queues.any(|(journey, _)| {
            controls
                .get(journey)
                .is_some_and(|it| it.refusal().is_none())
        })
}

/// Whether a customer may have addresses, suppressions or open messages from before stored format 4.
#[must_use]
pub fn needs_backfill(state: &CustomerState) -> bool {
    let has_addresses = !state.profile.traits.is_empty() && state.addresses.book.current.is_empty();
    state.is_person()
        && (has_addresses
            || !state.contact.suppressed.is_empty()
            || state.contact.has_paused()
            || state.unsent_rows().next().is_some())
}
