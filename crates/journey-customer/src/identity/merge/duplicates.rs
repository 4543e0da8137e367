//! Instances that end in a merge because the person could not have entered them.

use std::sync::Arc;

use journey_model::{Again, OnConflict};
use journey_types::limits::INSTANCES_PER_CUSTOMER_MAX;
use journey_types::{InstanceNumber, Timestamp};

use super::holdings::Holdings;
use crate::journeys::{ArmRef, Ending, Instance};
use crate::kernel::Turn;

impl Turn<'_> {
    /// The instances of either side that break `again: never` or `min_gap` for the person.
    pub(super) fn repeated_entries(
        &self,
        own: &Holdings,
        brought: &Holdings,
    ) -> Vec<InstanceNumber> {
        let sides = [(own, brought), (brought, own)].into_iter();
        let repeated = sides.flat_map(|(side, other)| {
            let roots = side.instances.iter().filter(|it| it.parent.is_none());
            roots.filter(move |it| self.repeats_entry(it, side, other))
        });
        repeated.map(|it| it.number).collect()
    }

    fn repeats_entry(&self, instance: &Instance, side: &Holdings, other: &Holdings) -> bool {
        let plan = self.context.catalog.newest_plan(&instance.journey);
        let Some((plan, memory)) = plan.zip(other.journeys.memories.get(&instance.journey)) else {
            return false;
        };
        let (reentry, is_once) = (plan.reentry, plan.reentry.again == Again::Never);
        let is_too_close = |at: Timestamp| {
            is_once || instance.entered_at.since(at).ms().abs() < reentry.min_gap.ms()
        };
        let mut running = other
            .instances
            .iter()
            .filter(|it| is_alike(it, instance))
            .peekable();
        if running.peek().is_some() {
            // A restart is exempt from `min_gap`.
            return (is_once || reentry.on_conflict != OnConflict::Restart)
                && running.any(|it| {
                    (it.entered_at, it.number) < (instance.entered_at, instance.number)
                        && is_too_close(it.entered_at)
                });
        }
        let key = instance.key.as_deref().unwrap_or_default();
        let Some(entry) = memory.entries.get(key) else {
            // The other side entered a version that remembered no entries.
            return is_once && instance.key.is_none() && memory.newest.is_some();
        };
        // After a split both sides remember the same entry.
        let own = side.journeys.memories.get(&instance.journey);
        let is_shared = own.is_some_and(|it| it.entries.get(key) == Some(entry));
        // A later instance takes the place of this one only if it did not exit early.
        let has_exited =
            instance.key.is_none() && memory.newest.is_some_and(|(_, it)| it == "exited");
        !is_shared && is_too_close(entry.0) && (entry.0 <= instance.entered_at || !has_exited)
    }

    /// Ends the instances that contradict the assignments that a merge has kept: those on the wrong
    /// side of a holdout, and those that compete for a place with the instance that was drawn first.
    pub(super) fn end_superseded(&mut self) {
        let mut ending = Vec::new();
        for assignment in &self.state.identity.merges.assignments {
            let journey = &assignment.journey;
            let kept = self
                .state
                .journeys
                .participation(journey, &assignment.experiment);
            let Some((lost, kept)) = assignment.superseded.as_ref().zip(kept) else {
                continue;
            };
            let instances = &self.state.instances;
            let Some(instance) = instances
                .get(&lost.instance)
                .filter(|_| lost.phase == kept.phase)
            else {
                continue;
            };
            let is_misplaced = assignment.experiment.is_empty()
                && instance.held_out != (kept.arm == ArmRef::HELD_OUT);
            let is_competing = instances
                .get(&kept.instance)
                .is_some_and(|it| is_alike(it, instance))
                && self.is_at_capacity(instance, |it| it.number != instance.number);
            if is_misplaced || is_competing {
                ending.push((instance.number, kept.instance, is_misplaced));
            }
        }
        for (number, kept, is_misplaced) in ending {
            // Each side can be first in another experiment; one instance must remain.
            if is_misplaced || self.state.instances.contains_key(&kept) {
                self.end_as_merged(number);
            }
        }
    }

    /// Ends the arrivals that exceed `concurrent` or the limit per customer. Older instances stay.
    pub(super) fn end_excess(&mut self, arrivals: &[Arc<Instance>]) {
        for instance in arrivals.iter().filter(|it| it.parent.is_none()) {
            let is_before = |it: &Instance| it.number < instance.number;
            let n_before = self
                .state
                .instances
                .values()
                .filter(|it| is_before(it))
                .count();
            if n_before >= INSTANCES_PER_CUSTOMER_MAX || self.is_at_capacity(instance, is_before) {
                self.end_as_merged(instance.number);
            }
        }
    }

    /// Whether the selected instances take all places that `concurrent` allows beside this one.
    fn is_at_capacity(&self, instance: &Instance, is_selected: impl Fn(&Instance) -> bool) -> bool {
        let instances = self.state.instances.values();
        let n_alike = instances
            .filter(|it| is_alike(it, instance) && is_selected(it))
            .count();
        let plan = self.context.catalog.newest_plan(&instance.journey);
        plan.is_some_and(|it| n_alike >= it.reentry.concurrent as usize)
    }

    pub(super) fn end_as_merged(&mut self, number: InstanceNumber) {
        if let Some(instance) = self.state.instances.get(&number).cloned() {
            self.end(&instance, Ending::Exited(Ending::MERGED.to_owned()));
        }
    }
}

/// Whether the first instance is a root with the same journey and key as the second.
fn is_alike(one: &Instance, other: &Instance) -> bool {
    one.parent.is_none() && one.journey == other.journey && one.key == other.key
}
