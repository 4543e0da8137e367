//! Buffers the events of paused instances, and applies them on resume.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use journey_model::StepKind;
use journey_types::{CustomerEvent, InstanceNumber};

use crate::journeys::instance::Instance;
use crate::journeys::instance::fact::InstanceFact;
use crate::kernel::limits::{BUFFER_SIZE_BYTES_MAX, BUFFERED_EVENTS_MAX};
use crate::kernel::{Measure as _, Position, Turn};

impl<'a> Turn<'a> {
    /// Buffers an event that a paused instance may wait for. An instance that is not waiting for
    /// events matches it as usual.
    pub(super) fn match_or_buffer(&mut self, position: &Position<'a>, event: &Arc<CustomerEvent>) {
        if !self.buffers_events(position) {
            // A response to the instance's message or request moves it to the next step, where it
            // is held.
            self.match_waits(position, event);
        } else if position.plan.listeners.has_wait_for(&event.name) {
            self.keep(&position.instance, event);
        }
    }

    fn buffers_events(&self, position: &Position<'a>) -> bool {
        let instance = &position.instance;
        // The buffered events of a branch can complete the join, and later ones are for the parent.
        let has_buffering_branch = || {
            let branches = self.all_branches_of(instance.number).into_iter();
            let mut branches = branches.filter_map(|it| self.position(it));
            branches.any(|it| self.is_paused(&it.instance) && awaits_events(&it))
        };
        awaits_events(position)
            || (matches!(position.step.kind, StepKind::Parallel(_)) && has_buffering_branch())
    }

    pub(super) fn match_waits(&mut self, position: &Position<'a>, event: &CustomerEvent) {
        if !self.wake_waiting(position, event) {
            self.remember_early_match(position, event);
            self.match_behind_deferral(position, event);
        }
    }

    pub(in crate::journeys) fn keep(&mut self, instance: &Instance, event: &Arc<CustomerEvent>) {
        if !self.has_room(instance, event) {
            self.record(InstanceFact::EventDropped {
                instance: instance.to_ref(),
                event: event.name.clone(),
            });
            return;
        }
        if instance.held_back.is_none() {
            self.hold_instance(instance, false);
        }
        self.record(InstanceFact::EventBuffered {
            instance: instance.number,
            event: Arc::clone(event),
        });
    }

    /// Whether the instance can buffer the event. A paused root decides for its branches, so that
    /// their buffers end with the same events.
    fn has_room(&self, instance: &Instance, event: &Arc<CustomerEvent>) -> bool {
        let root = self.state.instances.get(&self.root_of(instance.number));
        let root = root
            .filter(|it| self.is_paused(it))
            .map_or(instance, Arc::as_ref);
        let last = self.buffer_of(root.number).and_then(VecDeque::back);
        if root.number != instance.number && last.is_some_and(|it| Arc::ptr_eq(it, event)) {
            return true;
        }
        let buffers = self
            .state
            .instances
            .values()
            .filter_map(|it| it.held_back.as_deref());
        let size_bytes: usize = buffers
            .flat_map(|it| &it.events)
            .map(|it| it.size_bytes())
            .sum();
        let n_copies = 1 + self.all_branches_of(root.number).len();
        self.longest_buffer(&[root.number, instance.number]) < BUFFERED_EVENTS_MAX
            && size_bytes + n_copies * event.size_bytes() <= BUFFER_SIZE_BYTES_MAX
    }

    fn buffer_of(&self, number: InstanceNumber) -> Option<&VecDeque<Arc<CustomerEvent>>> {
        Some(
            &self
                .state
                .instances
                .get(&number)?
                .held_back
                .as_ref()?
                .events,
        )
    }

    /// The number of events in the longest buffer of these instances.
    pub(in crate::journeys) fn longest_buffer(&self, numbers: &[InstanceNumber]) -> usize {
        let buffers = numbers.iter().filter_map(|it| self.buffer_of(*it));
        buffers.map(VecDeque::len).max().unwrap_or_default()
    }

    fn pop_buffered(&mut self, instance: InstanceNumber) -> Option<Arc<CustomerEvent>> {
        let event = Arc::clone(self.buffer_of(instance)?.front()?);
        self.record(InstanceFact::BufferedEventTaken { instance });
        Some(event)
    }

    /// Applies the oldest buffered event of an instance and its branches: the first in the buffers
    /// with `n_events`, the maximum. Exits and goals have already matched it. Branches from
    /// `first_new` on did not exist to buffer it, so they receive it from their parent.
    pub(in crate::journeys) fn apply_oldest(
        &mut self,
        resumed: &[InstanceNumber],
        n_events: usize,
        first_new: InstanceNumber,
    ) {
        self.reset_depth();
        let mut deliveries = BTreeMap::new();
        for &instance in resumed {
            if self.longest_buffer(&[instance]) == n_events
                && let Some(event) = self.pop_buffered(instance)
            {
                let new = self
                    .branches_of(instance)
                    .into_iter()
                    .map(|it| it.number)
                    .filter(|it| *it >= first_new);
                let new = new.flat_map(|it| [it].into_iter().chain(self.all_branches_of(it)));
                deliveries.extend(new.chain([instance]).map(|it| (it, Arc::clone(&event))));
            }
        }
        for (instance, event) in deliveries {
            if let Some(position) = self.position(instance) {
                self.match_waits(&position, &event);
            }
        }
        self.advance();
    }

    /// The buffered events that a resumed branch has not processed when it ends.
    pub(in crate::journeys) fn events_after_join(
        &self,
        branch: &Instance,
    ) -> VecDeque<Arc<CustomerEvent>> {
        let buffer = self.buffer_of(branch.number);
        let buffer = buffer.filter(|_| !self.is_paused(branch));
        buffer.cloned().unwrap_or_default()
    }

    /// Moves a branch's remaining events to a parent that did not buffer them.
    pub(in crate::journeys) fn pass_to_parent(
        &mut self,
        parent: &Position<'a>,
        mut events: VecDeque<Arc<CustomerEvent>>,
    ) {
        // The parent has already matched the events for waits with `since: entry`.
        events.retain(|event| {
            let listeners = parent.plan.listeners.of_event(&event.name);
            listeners.is_none_or(|it| it.early_branches.is_empty())
        });
        let instance = parent.instance.number;
        if events.is_empty() || self.longest_buffer(&[instance]) > 0 {
            return;
        }
        self.hold_instance(&parent.instance, false);
        for event in events {
            self.record(InstanceFact::EventBuffered { instance, event });
        }
    }

    /// Drains the buffer of a parent whose join completes during its pause. All but the last
    /// `n_later` events came before its next step.
    pub(in crate::journeys) fn drain_before_join(
        &mut self,
        parent: InstanceNumber,
        n_later: usize,
    ) {
        while let Some(at) = self
            .position(parent)
            .filter(|at| self.is_paused(&at.instance))
            && self.longest_buffer(&[parent]) > n_later
            && let Some(event) = self.pop_buffered(parent)
        {
            self.remember_early_match(&at, &event);
        }
    }
}

/// Whether a paused instance waits for events, or is held before a step that may lead to a wait.
fn awaits_events(position: &Position<'_>) -> bool {
    let instance = &position.instance;
    let is_before_step = instance.held_back.as_ref().is_some_and(|it| it.runs_step);
    instance.parked.is_none()
        && (is_before_step || matches!(position.step.kind, StepKind::WaitUntil(_)))
}
