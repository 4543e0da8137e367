//! Records each change of a message's status.
//!
//! Counts the consecutive soft bounces of an address.
//!
//! Each bounced message stores the count up to itself, so the count outlives the statuses of earlier
//! messages. An accepted message resets the count only for as long as it has not bounced, because
//! a provider reports its bounces later.

use std::sync::Arc;

use journey_types::report::Metric;
use journey_types::{ContentId, DefinitionVersion, EffectKey, JourneyId, MessageStatus, Timestamp};

use super::feedback::Feedback;
use crate::kernel::limits::{BROWSER_COPY_KEPT_FOR, STATUS_REASON_SIZE_BYTES_MAX};
use crate::kernel::{InstanceRef, Turn};
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::contact::history::recall;
use crate::messaging::contact::{FreedCapSlot, LogEntry, TrackedMessage};
use crate::messaging::effect::{EffectBody, OutboxRow};
use crate::messaging::engagement::is_email;
use crate::messaging::message::has_fallback;

/// A message that was stopped before it reached the outbox.
#[derive(Clone, Copy)]
pub(in crate::messaging) struct SkippedMessage<'r> {
    pub(in crate::messaging) content: &'r ContentId,
    pub(in crate::messaging) status: MessageStatus,
    pub(in crate::messaging) reason: &'r str,
}

impl Turn<'_> {
    /// Records the new status of an outbox row, after the fact that changed the row. Calls and
    /// tasks have no status.
    pub(crate) fn track(&mut self, row: &OutboxRow, status: MessageStatus, reason: &str) {
        if status > MessageStatus::Delivered
            && let Some(channel) = row.destination.channel()
        {
            self.messaging.freed_slots.push(FreedCapSlot {
                journey: row.journey.clone(),
                purpose: row.purpose.clone(),
                channel: channel.clone(),
            });
        }
        let Some(body) = row.message() else {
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
            cohort: if status == MessageStatus::Dispatched {
                self.cohort_of(row)
            } else {
                known.and_then(|it| it.cohort)
            },
            has_complaint: known.is_some_and(|it| it.has_complaint),
            n_soft_bounces: known.map_or(0, |it| it.n_soft_bounces),
            depth: body.depth,
            created_at: row.created_at,
            step: Some(row.step.clone()),
            arms: Vec::new(),
            metrics: 0,
            clicked_links: Vec::new(),
            send: None,
            details: None,
            tone: known.and_then(|it| it.tone.clone()),
            log: match known.filter(|_| status != MessageStatus::Dispatched) {
                Some(known) => known.log.clone(),
                None => (self.new_log_entry(&row.purpose, &row.journey))
                    .or_else(|| self.browser_copy(&body.content)),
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

    /// The log entry of a message whose `browser_url` shows the stored text.
    fn browser_copy(&self, content: &ContentId) -> Option<Arc<LogEntry>> {
        let catalog = self.context.catalog;
        let until = self.stamp.plus(BROWSER_COPY_KEPT_FOR);
        let entry = || Arc::new(LogEntry::without_text(until, catalog.revision));
        catalog
            .contents
            .get(content)?
            .needs_stored_copy()
            .then(entry)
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

    /// The cohort of a message that is dispatched now, if the safety brake or a warm-up reads it.
    fn cohort_of(&self, row: &OutboxRow) -> Option<Timestamp> {
        let catalog = self.context.catalog;
        let resumed_at = || catalog.controls.get(&row.journey)?.resumed_at;
        let rule = || catalog.policies.channels.get(row.destination.channel()?);
        let is_watched =
            catalog.policies.safety_brake.is_some() && is_email(row, &catalog.policies);
        (is_watched || rule().is_some_and(|it| it.warm_up.is_some()))
            .then(|| Feedback::cohort(self.stamp, resumed_at()))
    }

    /// Counts the first complaint about a message for the safety brake and for reports.
    pub(super) fn track_complaint(&mut self, effect: EffectKey) {
        let Some(known) = self.state.contact.messages.get(&effect) else {
            return;
        };
        let mut message = TrackedMessage::clone(known);
        message.has_complaint |= message.cohort.is_some();
        message.metrics |= Metric::Complained.bit();
        if message != **known {
            self.set_status(effect, message);
        }
    }

    /// Records a message that was stopped before it reached the outbox.
    pub(in crate::messaging) fn track_skipped(
        &mut self,
        effect: EffectKey,
        instance: &InstanceRef,
        refusal: SkippedMessage<'_>,
    ) {
        let SkippedMessage {
            content,
            status,
            reason,
        } = refusal;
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
            n_soft_bounces: 0,
            depth: self.queues.depth,
            created_at: self.stamp,
            step: self.message_step_of(instance.number, content),
            arms: Vec::new(),
            metrics: 0,
            clicked_links: Vec::new(),
            send: None,
            tone: None,
            details: None,
            log: plan.and_then(|it| self.new_log_entry(&it.policy.purpose, &instance.journey)),
        };
        self.set_status(effect, message);
    }

    /// Records a receipt for a dispatched message, and returns whether it was new. Receipts repeat
    /// and arrive in any order, so a status only moves forward: sent, delivered, bounced.
    pub(in crate::messaging) fn track_receipt(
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
            self.messaging.freed_slots.push(FreedCapSlot {
                journey: counted.journey.clone(),
                purpose: counted.purpose.clone(),
                channel: counted.channel.clone(),
            });
        }
        self.set_status(effect, message);
        true
    }

    /// Keeps a later bounce of a sent message from starting a fallback.
    pub(in crate::messaging) fn cancel_late_fallback(&mut self, effect: EffectKey) {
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
        let open = self.state.outbox.values().map(|row| {
            if row.is_in_flight(self.stamp) {
                (row.as_ref(), MessageStatus::Dispatched, "")
            } else {
                (row.as_ref(), MessageStatus::Queued, "")
            }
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

    pub(in crate::messaging) fn set_status(
        &mut self,
        effect: EffectKey,
        mut message: TrackedMessage,
    ) {
        if message.journey.is_transactional() {
            message.send = self.state.send_record(effect, message.instance);
            // The text may contain a secret, such as a password reset link.
            let allows_log = message.send.as_ref().is_some_and(|it| it.allows_log)
                || self.browser_copy(&message.content).is_some();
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
        let is_by_provider = Metric::OF_PROVIDERS
            .iter()
            .any(|it| new_metrics & it.bit() != 0);
        let provider = known
            .filter(|_| is_by_provider)
            .and_then(|it| it.mailbox_provider());
        self.feed_message_aggregates(&message, new_metrics);
        message.details = None;
        let message = Arc::new(message);
        self.record(ContactFact::StatusChanged {
            effect,
            from,
            message,
            is_complaint,
            new_metrics,
            keep_days: recall::keep_days(self),
            provider: provider.unwrap_or_default().to_owned(),
        });
    }

    /// Counts the first soft bounce of a message. Returns whether the address has reached its limit.
    pub(super) fn count_soft_bounce(&mut self, effect: EffectKey) -> bool {
        let messages = &self.state.contact.messages;
        let known = messages.get(&effect).filter(|it| it.n_soft_bounces == 0);
        let Some((bounced, channel)) = known.and_then(|it| Some((it, it.channel.as_ref()?))) else {
            return false;
        };
        let limit = self.context.catalog.policies.soft_bounce_limit(channel);
        if limit == 0 {
            return false;
        }
        let earlier = messages.iter().filter(|(key, it)| {
            it.address == bounced.address
                && (it.address.is_some() || it.channel == bounced.channel)
                && (it.created_at, **key) < (bounced.created_at, effect)
        });
        let mut earlier: Vec<_> = earlier.collect();
        earlier.sort_by_key(|(key, it)| (it.created_at, **key));
        let n_before = earlier.iter().fold(0, |n_before: u8, (_, it)| {
            let is_accepted = matches!(it.status, MessageStatus::Sent | MessageStatus::Delivered);
            // After the limit, further messages mean that the suppression was lifted.
            if is_accepted || it.n_soft_bounces >= limit {
                0
            } else if it.n_soft_bounces == 0 {
                n_before
            } else {
                // Reports can arrive out of order, so the stored count can be too low.
                it.n_soft_bounces.max(n_before.saturating_add(1))
            }
        });
        let n_soft_bounces = n_before.saturating_add(1);
        let message = TrackedMessage {
            n_soft_bounces,
            ..TrackedMessage::clone(bounced)
        };
        self.set_status(effect, message);
        n_soft_bounces >= limit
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
