//! Hooks: the only calls from an area to an area above it. Each hook forwards one call.
//!
//! Add a hook only if the caller cannot move to the upper area or to the table of phases.

use std::collections::BTreeMap;

use journey_model::{CallStep, Directive, MessageStep, Operation, TaskStep};
use journey_types::{
    CustomerEvent, CustomerId, Destination, EffectKey, InstanceNumber, JourneyId, StepId, TimeSpan,
    Timestamp, Value,
};

use super::instance_ref::InstanceRef;
use super::skip_reason::SkipReason;
use super::state::CustomerState;
use super::turn::{Position, Turn};
use crate::identity::{MergePeriod, shred};
use crate::journeys::{Ending, Instance, StepFailure, forget_goals};
use crate::messaging::{AddressRequest, extend_deadlines, message, work};

type StepResult = Result<(), StepFailure>;

impl<'a> Turn<'a> {
    // Called by `insight`.

    pub(crate) fn on_upset(&mut self) {
        self.tally.count_upset(&self.state);
    }

    pub(crate) fn on_first_prediction(&mut self) {
        self.store_predicted_conditions();
    }

    pub(crate) fn n_texts_being_scored(&self) -> usize {
        let rows = self.state.outbox.values();
        rows.filter(|it| it.is_text_scoring()).count()
    }

    pub(crate) fn request_text_score(
        &mut self,
        scorer: &Destination,
        input: BTreeMap<String, Value>,
        send_by: Timestamp,
    ) {
        work::emit_scoring_call(self, scorer, input, send_by);
    }

    // Called by `journeys`.

    pub(crate) fn run_message_step(
        &mut self,
        at: &Position<'a>,
        step: &'a MessageStep,
    ) -> StepResult {
        message::request_message(self, at, step)
    }

    pub(crate) fn run_call_step(&mut self, at: &Position<'a>, step: &'a CallStep) -> StepResult {
        work::call(self, at, step)
    }

    pub(crate) fn run_task_step(&mut self, at: &Position<'a>, step: &'a TaskStep) -> StepResult {
        work::task(self, at, step)
    }

    pub(crate) fn match_message_receipt(
        &mut self,
        at: &Position<'a>,
        step: &MessageStep,
        event: &CustomerEvent,
    ) -> bool {
        message::match_receipt(self, at, step, event)
    }

    pub(crate) fn resume_message_wait(&mut self, number: InstanceNumber) -> bool {
        message::resume_wait(self, number)
    }

    pub(crate) fn recall_work(&mut self, number: InstanceNumber, reason: &str) {
        work::cancel_work(self, number, reason);
    }

    pub(crate) fn may_have_started_work(&self, effect: EffectKey) -> bool {
        let row = self.state.outbox.get(&effect);
        row.is_some_and(|it| it.work().is_some() && it.may_have_been_sent())
    }

    pub(crate) fn ended_senders(
        &self,
        directive: &Directive,
    ) -> impl Iterator<Item = (InstanceRef, StepId)> {
        self.select_ended_senders(directive)
    }

    pub(crate) fn on_instance_ended(&mut self, instance: &Instance, ending: &Ending) {
        message::withdraw_all(self, instance, ending);
    }

    pub(crate) fn on_precedence_changed(&mut self, journey: &JourneyId) {
        self.reconsider_excluded(journey);
    }

    pub(crate) fn on_operation_reverted(&mut self, of: u32, by: &Operation, journey: &JourneyId) {
        self.withdraw_launched(of, by, journey);
    }

    pub(crate) fn on_instance_restored(&mut self, of: u32, saved: &Instance) {
        self.withdraw_since(of, saved);
    }

    pub(crate) fn on_journey_deleted(&mut self, journey: &JourneyId) {
        self.withdraw_deleted(journey);
    }

    // Called by `messaging`.

    pub(crate) fn on_holder_erased(&mut self, holder: &CustomerId, request: &AddressRequest) {
        shred(self, holder, request);
    }

    pub(crate) fn task_briefing(&self) -> Option<Value> {
        self.briefing()
    }
}

impl CustomerState {
    // Called in `apply`, by `profile`, `journeys` and `identity`.

    pub(crate) fn on_event_accepted(&mut self) {
        forget_goals(self, self.stamp);
    }

    pub(crate) fn on_instance_resumed(&mut self, number: InstanceNumber, delayed_by: TimeSpan) {
        extend_deadlines(self, number, delayed_by);
    }

    pub(crate) fn on_journey_forgotten(&mut self, journey: &JourneyId) {
        // The other tool's sends remain true for a new journey with the same id.
        if !self.contact.run_records.is_empty() {
            (self.contact.run_records).retain(|it| it.journey != *journey || it.is_external());
        }
    }

    pub(crate) fn on_redacted(&mut self, stretch: &MergePeriod) {
        // This entry also preserves the segment marks, which an empty timeline does not store.
        let told = "left out what may tell of somebody who was split off and is erased";
        self.timeline
            .push_text(self.stamp, self.last_sequence, None, told);
        self.timeline.remove_period(stretch);
    }

    // Called by `messaging`.

    pub(crate) fn latest_skip_reason(&self, journey: &JourneyId) -> Option<SkipReason> {
        let items = self.timeline_items(&[]).into_iter().rev();
        let mut items = items.filter(|it| it.journey == journey.as_str());
        items.find_map(|it| it.skip_reason())
    }
}
