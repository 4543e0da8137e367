//! Parallel runs: a journey decides as if it were live, records each decision, and sends nothing.
//!
//! ```text
//!   rulings of the arbiter ──────────┐                 ┌─► the report (compare.rs)
//!                                    ├─► RunRecord ────┤
//!   `external_message_sent` events ──┘                 └─► after going live: `already_sent`
//! ```
//!
//! A message of a parallel run never enters the outbox, so no worker, report or safety brake sees it.

mod compare;
mod expiry;
mod pairing;
pub(crate) mod record;

use journey_model::{DocumentKind, ParallelRun, Plan};
use journey_types::{Channel, CustomerEvent, TimeSpan, Timestamp, Value};

pub use self::compare::{Comparison, Finding, FindingKind};
pub(crate) use self::expiry::expire_run_records;
pub use self::pairing::TOLERANCE_DEFAULT;
pub use self::record::{RunRecord, RunRecordKind};
use super::arbiter::impersonal_reason;
use super::contact::fact::ContactFact;
use super::intent::Intent;
use crate::journeys::EntrySource;
use crate::kernel::Turn;
use crate::kernel::limits::RUN_TEXT_SIZE_BYTES_MAX;

/// The event for one row of a send log, with the properties `campaign` and optionally `message`.
pub const EXTERNAL_MESSAGE_SENT: &str = "external_message_sent";

/// How much earlier the other tool can have seen a customer match a condition. The entry has no
/// event time, and can wait for the pause of a switch.
const QUALIFIED_EARLIER_MAX: TimeSpan = TimeSpan::from_days(1);

impl Turn<'_> {
    /// Records a decision on a message, if its journey is in a parallel run.
    pub(super) fn record_run_decision(
        &mut self,
        intent: &Intent<'_>,
        kind: RunRecordKind,
        reason: &str,
    ) {
        if self.is_in_parallel_run(intent) {
            let record = self.run_record(intent, kind, reason);
            self.store_run_decision(intent, record);
        }
    }

    pub(super) fn is_in_parallel_run(&self, intent: &Intent<'_>) -> bool {
        (self.context.catalog).is_parallel_run(&intent.instance.journey)
    }

    /// Records a message that the live journey would send on this channel.
    pub(super) fn record_would_send(&mut self, intent: &Intent<'_>, channel: Channel) {
        let record = self.run_record(intent, RunRecordKind::WouldSend, "");
        self.store_run_decision(intent, record.map(|it| RunRecord { channel, ..it }));
    }

    /// Whether the other tool has sent the message of a live journey. Each row of the send log
    /// replaces one message, so a loop or a later entry sends again.
    pub(super) fn claim_external_send(&mut self, intent: &Intent<'_>) -> bool {
        let (records, journey) = (&self.state.contact.run_records, &intent.instance.journey);
        if records.is_empty() || !intent.holds_its_instance() || self.is_in_parallel_run(intent) {
            return false;
        }
        // If the newest version has no `parallel_run`, the instance's version has the names.
        let newest = self.context.catalog.newest_plan(journey);
        let run = newest.and_then(|it| it.parallel_run.as_ref());
        let unnamed = ParallelRun::default();
        let run = run
            .or(intent.plan.parallel_run.as_ref())
            .unwrap_or(&unnamed);
        let record = self.run_record(intent, RunRecordKind::AlreadySent, "already_sent");
        let own = records.iter().filter(|it| it.journey == *journey);
        let (pairs, _) = pairing::pair(run, own.chain(&record), TOLERANCE_DEFAULT);
        let is_sent = record.is_some() && pairs.last().is_some_and(|(_, row)| row.is_some());
        if is_sent {
            self.store_run_decision(intent, record);
        }
        is_sent
    }

    fn run_record(
        &self,
        intent: &Intent<'_>,
        kind: RunRecordKind,
        reason: &str,
    ) -> Option<RunRecord> {
        // An entry can come long after its event, for example at the end of a pause.
        let occurred_at = match &intent.scope.entry {
            EntrySource::Event(event) => event.occurred_at,
            EntrySource::Scheduled(run_at) => *run_at,
            EntrySource::Qualified => intent.scope.entered_at.minus(QUALIFIED_EARLIER_MAX),
            EntrySource::Enrolled(_) | EntrySource::AfterJourney(_) => Timestamp::MAX,
        };
        Some(RunRecord {
            journey: intent.instance.journey.clone(),
            kind,
            at: self.stamp,
            message: intent.step.id.to_string(),
            channel: intent.message.channels.first()?.clone(),
            reason: shortened(impersonal_reason(reason)),
            triggered_at: intent.scope.entered_at.min(occurred_at),
        })
    }

    fn store_run_decision(&mut self, intent: &Intent<'_>, record: Option<RunRecord>) {
        let Some(record) = record else {
            return;
        };
        let mut earlier = self.state.contact.run_records.iter().rev();
        let last = earlier.find(|it| {
            !it.is_external() && it.journey == record.journey && it.message == record.message
        });
        let is_repeated = record.kind == RunRecordKind::Deferred
            && last.is_some_and(|it| it.kind == record.kind && it.reason == record.reason);
        if !is_repeated {
            self.record(ContactFact::RunRecorded {
                instance: Some(intent.instance.number),
                record: Box::new(record),
            });
        }
    }

    /// Stores a row of a send log for each journey that replaces its campaign. A row stops a
    /// message, so a browser cannot report one.
    pub(super) fn record_external_send(&mut self, event: &CustomerEvent) {
        if event.name.as_str() != EXTERNAL_MESSAGE_SENT || event.source.is_browser() {
            return;
        }
        let (catalog, campaign) = (self.context.catalog, name_in(event, "campaign"));
        for plan in catalog
            .journeys
            .keys()
            .filter_map(|it| catalog.newest_plan(it))
        {
            let (id, workspace) = (plan.journey.as_str(), Some(&event.customer.workspace));
            if let Some(run) = &plan.parallel_run
                && run.covers_campaign(id, &campaign)
                && catalog.owners.serves(DocumentKind::Journey, id, workspace)
            {
                self.store_row(plan, run, event);
            }
        }
    }

    fn store_row(&mut self, plan: &Plan, run: &ParallelRun, event: &CustomerEvent) {
        let message = name_in(event, "message");
        let steps = || {
            let steps = plan.messages();
            steps.filter(|(step, _)| run.covers_message(step.id.as_str(), &message))
        };
        let step = steps().next().or_else(|| plan.messages().next());
        let Some(channel) = step.and_then(|(_, it)| it.channels.first()) else {
            return;
        };
        let record = RunRecord {
            journey: plan.journey.clone(),
            kind: RunRecordKind::External,
            at: event.occurred_at,
            message: message.clone(),
            channel: channel.clone(),
            reason: String::new(),
            triggered_at: Timestamp::EPOCH,
        };
        // Event ids expire, and a file and a webhook have different ids and names for one send.
        let is_known = |known: &RunRecord| {
            known.coincides(&record)
                && (known.message == message
                    || steps().any(|(it, _)| run.covers_message(it.id.as_str(), &known.message)))
        };
        if !self.state.contact.run_records.iter().any(is_known) {
            self.record(ContactFact::RunRecorded {
                instance: None,
                record: Box::new(record),
            });
        }
    }
}

/// A property that is a text or a number; otherwise empty.
fn name_in(event: &CustomerEvent, property: &str) -> String {
    let value = event.properties.get(property);
    if let Some(number) = value.and_then(Value::as_integer) {
        return number.to_string();
    }
    shortened(value.and_then(Value::as_text).unwrap_or_default().trim())
}

fn shortened(text: &str) -> String {
    text[..text.floor_char_boundary(RUN_TEXT_SIZE_BYTES_MAX)].to_owned()
}
