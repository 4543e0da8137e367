//! Records each change of a message's status.

use std::sync::Arc;

use journey_types::{ContentId, DefinitionVersion, EffectKey, JourneyId, MessageStatus, Timestamp};

use super::Turn;
use crate::contact::fact::ContactFact;
use crate::contact::{FreedPlace, LogEntry, TrackedMessage};
use crate::counts::Feedback;
use crate::effect::{EffectBody, OutboxRow};
use crate::engagement::is_email;
use crate::instance_ref::InstanceRef;
use crate::limits::STATUS_REASON_SIZE_BYTES_MAX;
use crate::step::message::has_fallback;

/// A message that was stopped before it reached the outbox.
#[derive(Clone, Copy)]
pub(super) struct Refusal<'r> {
    pub(super) content: &'r ContentId,
    pub(super) status: MessageStatus,
    pub(super) reason: &'r str,
}

impl Turn<'_> {
    /// Records the new status of an outbox row, after the fact that changed the row. Calls and
    /// tasks have no status.
    pub(crate) fn track(&mut self, row: &OutboxRow, status: MessageStatus, reason: &str) {
        if status > MessageStatus::Delivered
            && let Some(channel) = row.destination.channel()
        {
            self.freed_places.push(FreedPlace {
                journey: row.journey.clone(),
                purpose: row.purpose.clone(),
                channel: channel.clone(),
            });
        }
        let Some(body) = row.message().filter(|_| self.stores_messaging()) else {
            return;
        };
        self.store_in_inbox(row, status);
        // A receipt may arrive before the worker's outcome, and takes precedence.
        let is_finished = !matches!(status, MessageStatus::Queued | MessageStatus::Dispatched);
        let known = self.state.contact.messages.get(&row.effect);
        let has_other_receipt = known.is_some_and(|it| {
            it.status == MessageStatus::Bounced
                || (it.status == MessageStatus::Delivered && status != it.status)
        });
        if is_finished && has_other_receipt {
            return;
        }
        let policies = &self.context.catalog.policies;
        let uses_devices = (row.destination.channel()).is_some_and(|it| policies.uses_devices(it));
        // A replay has had its fallback when it became a dead letter.
        let may_fall_back = matches!(status, MessageStatus::Sent | MessageStatus::Delivered)
            && (body.address_id.is_some() || uses_devices)
            && has_fallback(self, row, body)
            && !row.is_replay()
            && row.withdrawn.is_none();
        let message = TrackedMessage {
            status,
            since: self.stamp,
            reason: shortened(reason),
            instance: row.position.instance,
            journey: row.journey.clone(),
            version: row.version,
            content: body.content.clone(),
            channel: row.destination.channel().cloned(),
            address: body.address_id,
            fallback: may_fall_back.then(|| Arc::new(without_text(row))),
            cohort: match status == MessageStatus::Dispatched {
                true => self.cohort_of(row),
                false => known.and_then(|it| it.cohort),
            },
            has_complaint: known.is_some_and(|it| it.has_complaint),
            depth: body.depth,
            created_at: row.created_at,
            step: Some(row.step.clone()),
            arms: Vec::new(),
            metrics: 0,
            send: None,
            tone: known.and_then(|it| it.tone.clone()),
            log: match known.filter(|_| status != MessageStatus::Dispatched) {
                Some(known) => known.log.clone(),
                None => self.new_log_entry(&row.purpose, &row.journey),
            },
        };
        self.set_status(row.effect, message);
    }

    /// The log entry of a message, if a policy stores the journey's messages.
    fn new_log_entry(&self, purpose: &str, journey: &JourneyId) -> Option<Arc<LogEntry>> {
        let catalog = self.context.catalog;
        let policy = catalog.policies.message_log.as_deref()?;
        let until = self.stamp.plus(policy.keep_for);
        let entry = || Arc::new(LogEntry::without_text(until, catalog.revision));
        policy.scope.covers(purpose, journey).then(entry)
    }

    /// Deletes the log entries whose retention has ended.
    pub(crate) fn expire_log(&mut self) {
        let is_expired =
            |it: &TrackedMessage| it.log.as_ref().is_some_and(|it| it.until < self.stamp);
        let messages = self.state.contact.messages.iter();
        let expired = messages.filter(|(_, it)| is_expired(it));
        let expired = expired.map(|(effect, it)| (*effect, TrackedMessage::clone(it)));
        for (effect, message) in expired.collect::<Vec<_>>() {
            self.set_status(
                effect,
                TrackedMessage {
                    log: None,
                    ..message
                },
            );
        }
    }

    /// The cohort of an email that is dispatched now.
    fn cohort_of(&self, row: &OutboxRow) -> Option<Timestamp> {
        let catalog = self.context.catalog;
        let resumed_at = || catalog.controls.get(&row.journey)?.resumed_at;
        (catalog.policies.safety_brake.is_some() && is_email(row))
            .then(|| Feedback::cohort(self.stamp, resumed_at()))
    }

    /// Counts the first complaint about a message for the safety brake.
    pub(super) fn track_complaint(&mut self, effect: EffectKey) {
        let known = self.state.contact.messages.get(&effect);
        if let Some(known) = known.filter(|it| it.cohort.is_some() && !it.has_complaint) {
            let message = TrackedMessage {
                has_complaint: true,
                ..TrackedMessage::clone(known)
            };
            self.set_status(effect, message);
        }
    }

    /// Records a message that was stopped before it reached the outbox.
    pub(super) fn track_refusal(
        &mut self,
        effect: EffectKey,
        instance: &InstanceRef,
        refusal: Refusal<'_>,
    ) {
        let Refusal {
            content,
            status,
            reason,
        } = refusal;
        if self.stores_messaging() {
            let plan = self
                .context
                .catalog
                .plan(&instance.journey, instance.version);
            let message = TrackedMessage {
                status,
                since: self.stamp,
                reason: shortened(reason),
                instance: instance.number,
                journey: instance.journey.clone(),
                version: instance.version,
                content: content.clone(),
                channel: None,
                address: None,
                fallback: None,
                cohort: None,
                has_complaint: false,
                depth: self.depth,
                created_at: self.stamp,
                step: self.message_step_of(instance.number, content),
                arms: Vec::new(),
                metrics: 0,
                send: None,
                tone: None,
                log: plan.and_then(|it| self.new_log_entry(&it.policy.purpose, &instance.journey)),
            };
            self.set_status(effect, message);
        }
    }

    /// Records a receipt for a dispatched message, and returns whether it was new. Receipts repeat
    /// and arrive in any order, so a status only moves forward: sent, delivered, bounced.
    pub(crate) fn track_receipt(
        &mut self,
        effect: EffectKey,
        status: MessageStatus,
        reason: &str,
    ) -> bool {
        let known = self.state.contact.messages.get(&effect);
        let moves_on = |it: &&Arc<TrackedMessage>| {
            it.status >= MessageStatus::Dispatched && it.status < status.min(MessageStatus::Bounced)
        };
        let Some(known) = known.filter(moves_on) else {
            return false;
        };
        // A mail server can accept an email and bounce it afterwards.
        let may_bounce = status == MessageStatus::Delivered;
        let fallback = known.fallback_at(self.stamp).filter(|_| may_bounce);
        let message = TrackedMessage {
            status,
            since: self.stamp,
            reason: shortened(reason),
            fallback: fallback.cloned(),
            ..TrackedMessage::clone(known)
        };
        if status > MessageStatus::Delivered
            && let Some(counted) = self.state.contact.counted.get(&effect)
        {
            self.freed_places.push(FreedPlace {
                journey: counted.journey.clone(),
                purpose: counted.purpose.clone(),
                channel: counted.channel.clone(),
            });
        }
        self.set_status(effect, message);
        true
    }

    /// Keeps a later bounce of a sent message from starting a fallback.
    pub(crate) fn cancel_late_fallback(&mut self, effect: EffectKey) {
        if let Some(known) = self.state.contact.messages.get(&effect) {
            let message = TrackedMessage {
                fallback: None,
                ..TrackedMessage::clone(known)
            };
            self.set_status(effect, message);
        }
    }

    /// Gives a status to the open messages that an earlier stored format has left without one.
    pub(crate) fn backfill_statuses(&mut self) {
        let open = self
            .state
            .outbox
            .values()
            .map(|row| match row.is_with_worker(self.stamp) {
                true => (row.as_ref(), MessageStatus::Dispatched, ""),
                false => (row.as_ref(), MessageStatus::Queued, ""),
            });
        let letters = self.state.incidents.dead_letters.values();
        let letters = letters.map(|it| (&it.row, MessageStatus::Failed, it.reason.as_str()));
        let tracked = &self.state.contact.messages;
        let missing = open.chain(letters);
        let missing =
            missing.filter(|(it, ..)| it.message().is_some() && !tracked.contains_key(&it.effect));
        let missing = missing.map(|(row, status, reason)| (row.clone(), status, reason.to_owned()));
        for (row, status, reason) in missing.collect::<Vec<_>>() {
            self.track(&row, status, &reason);
        }
    }

    pub(super) fn set_status(&mut self, effect: EffectKey, mut message: TrackedMessage) {
        if message.journey.is_transactional() {
            message.send = self.state.send_record(effect, message.instance);
            // The text may contain a secret, such as a password reset link.
            let allows_log = message.send.as_ref().is_some_and(|it| it.allows_log);
            message.log = message.log.filter(|_| allows_log);
        } else if self
            .context
            .catalog
            .plan(&message.journey, message.version)
            .is_none()
        {
            // The counts of retired versions are summed up under version 0.
            message.version = DefinitionVersion::new(0);
        }
        let known = self.state.contact.messages.get(&effect);
        let from = known.map(|it| it.status);
        let is_complaint = message.has_complaint && known.is_some_and(|it| !it.has_complaint);
        if let Some(entry) = &mut message.log {
            *entry = Arc::new(LogEntry::without_text(entry.until, entry.revision));
        }
        let new_metrics = self.update_metrics(effect, &mut message);
        let message = Arc::new(message);
        self.record(ContactFact::StatusChanged {
            effect,
            from,
            message,
            is_complaint,
            new_metrics,
        });
    }
}

fn shortened(reason: &str) -> String {
    reason[..reason.floor_char_boundary(STATUS_REASON_SIZE_BYTES_MAX)].to_owned()
}

fn without_text(row: &OutboxRow) -> OutboxRow {
    let mut row = row.clone();
    row.attempts.clear();
    if let EffectBody::Message(body) = &mut row.body {
        body.rendered.clear();
        body.traits.clear();
        body.why.clear();
        body.address = None;
    }
    row
}
