//! Intents: submits the messages of steps to the arbiter and applies its rulings.

use std::sync::Arc;

use journey_content::{PUBLIC_REASON, unmark_html};
use journey_model::MessageAwait;
use journey_types::limits::EMIT_DEPTH_MAX;
use journey_types::{
    Channel, ContentVersion, InstanceNumber, MessageStatus, StoredFormat, Timestamp,
};

use super::rendering::RenderedMessage;
use super::skip_cause::SkipCause;
use super::step_data;
use crate::insight::{Habit, LearningFact};
use crate::journeys::{ArmedTimer, ArmedTimers, Departure, EntrySource, TimerKind};
use crate::kernel::{Position, Turn};
use crate::messaging::arbiter::{self, Reason, Ruling};
use crate::messaging::effect::fact::{EffectFact, MessageGranted};
use crate::messaging::effect::{DigestItems, Recipient};
use crate::messaging::intent::{Intent, IntentOrigin};
use crate::messaging::message;
use crate::messaging::parallel_run::RunRecordKind;
use crate::messaging::receipts::status::SkippedMessage;

impl<'a> Turn<'a> {
    /// Queues an intent for the next round of the arbiter.
    pub(super) fn queue_intent(&mut self, intent: Intent<'a>) {
        self.queues.intents.push(intent);
    }

    /// Drops the fallbacks of an instance that wait for the arbiter, except those with `keep: true`.
    pub(super) fn drop_fallback_intents(&mut self, instance: InstanceNumber) {
        self.queues
            .intents
            .retain(|it| !it.is_fallback() || it.instance.number != instance || it.message.keep);
    }

    /// Rules on all open intents, ordered by priority, then the journey's expected value, then
    /// entry order. Each ruling is applied before the next, so that earlier grants count.
    pub(crate) fn arbitrate(&mut self) {
        let mut intents = std::mem::take(&mut self.queues.intents);
        intents.retain(|intent| self.is_still_valid(intent));
        intents.sort_by(|one, other| {
            let expected_value =
                |intent: &Intent<'a>| self.context.expected_values.of_plan(intent.plan);
            let priority = |it: &Intent<'a>| self.priority_of(it.instance.number, it.plan);
            priority(other)
                .cmp(&priority(one))
                .then_with(|| expected_value(other).total_cmp(&expected_value(one)))
                .then_with(|| one.instance.number.cmp(&other.instance.number))
        });
        for intent in intents {
            // The ruling before may have ended its branch.
            if !self.is_still_valid(&intent) {
                continue;
            }
            if intent.holds_its_instance() {
                // An earlier ruling may have woken the instance, which would repeat its step.
                self.stop(intent.instance.number);
            }
            self.queues.depth = intent.depth;
            if self.budget.is_spent() && intent.holds_its_instance() {
                self.queues.intents.push(intent);
            } else if self.claim_external_send(&intent) {
                let cause = SkipCause::Rule(Reason::AlreadySent);
                self.record_skipped(&intent, &cause);
                self.continue_as_sent(&intent, Departure::Refused(cause.code()));
            } else {
                if !self.is_in_parallel_run(&intent) {
                    self.join_global_holdout_by(&intent);
                }
                let ruling = arbiter::rule(self, &intent);
                self.apply_ruling(&intent, ruling);
            }
        }
    }

    /// Whether the intent is still valid. It lapses if the instance it holds has ended or moved.
    fn is_still_valid(&self, intent: &Intent<'a>) -> bool {
        let instance = self.state.instances.get(&intent.instance.number);
        let stands_there = instance.is_some_and(|instance| instance.step == intent.step.id);
        stands_there || !intent.holds_its_instance()
    }

    pub(in crate::messaging) fn apply_ruling(&mut self, intent: &Intent<'a>, ruling: Ruling) {
        match ruling {
            Ruling::Grant {
                channel,
                why,
                n_fallbacks,
                held,
            } => match self.write_unless_skipped(intent, &channel) {
                Ok(_) if self.is_in_parallel_run(intent) => self.withhold(intent, channel),
                Ok((variant, message)) => {
                    let why = match variant.why {
                        Some(notes) => format!("{why}; {notes}"),
                        None => why,
                    };
                    let granted = Granted {
                        channel,
                        why,
                        version: variant.version,
                        locale: variant.locale,
                        tone: variant.tone,
                        message,
                        has_fallback: n_fallbacks > 0,
                    };
                    self.grant(intent, granted);
                    if let Some((until, reason)) = held {
                        self.record_deferred(intent, until, &reason);
                    }
                }
                Err(cause) => {
                    self.record_skipped(intent, &cause);
                    if matches!(cause, SkipCause::RenderFailed(_)) {
                        message::fail_rendering(self, intent, cause.code());
                    } else {
                        message::continue_skipped(self, intent, &cause.code());
                    }
                }
            },
            Ruling::Defer { until, reason } => self.defer(intent, until, &reason),
            // A digest is shared with live journeys.
            Ruling::Gather { reason, .. } if self.is_in_parallel_run(intent) => {
                let cause = SkipCause::Rule(reason);
                self.record_skipped(intent, &cause);
                self.continue_as_sent(intent, Departure::Refused(cause.code()));
            }
            Ruling::Gather { cap, until, reason } => {
                self.add_to_digest(intent, &cap, until, &reason)
            }
            Ruling::Refuse(reason) => {
                let cause = SkipCause::Rule(reason);
                self.record_skipped(intent, &cause);
                message::continue_skipped(self, intent, &cause.code());
            }
        }
    }

    /// Records the message of a parallel run instead of granting it.
    fn withhold(&mut self, intent: &Intent<'a>, channel: Channel) {
        if let Err(reason) = self.allow_message(intent)
            && let Some(position) = self.position(intent.instance.number)
        {
            return self.park(&position.instance, reason);
        }
        self.record_would_send(intent, channel);
        self.continue_as_sent(intent, Departure::Done);
    }

    /// Continues at `next`, as after a delivery.
    fn continue_as_sent(&mut self, intent: &Intent<'a>, how: Departure) {
        if let Some(position) = self.position(intent.instance.number) {
            self.go_to(&position, how, position.step.next);
        }
    }

    /// Keeps the instance at its step until the next ruling on the message.
    fn defer(&mut self, intent: &Intent<'a>, until: Timestamp, reason: &Reason) {
        let Some(position) = self.position(intent.instance.number) else {
            return;
        };
        self.record_deferred(intent, until, reason);
        self.record_run_decision(intent, RunRecordKind::Deferred, &reason.code());
        let timer = ArmedTimer {
            due_at: (intent
                .scope
                .requested_at
                .filter(|_| self.defers_to_release()))
            .unwrap_or(until),
            kind: TimerKind::Deferral,
        };
        self.wait_on(position, [timer].into(), None);
    }

    fn record_deferred(&mut self, intent: &Intent<'a>, until: Timestamp, reason: &Reason) {
        self.record(EffectFact::MessageDeferred {
            instance: intent.instance.clone(),
            step: intent.step.id.clone(),
            content: intent.message.content.clone(),
            until,
            reason: reason.code(),
        });
    }

    /// Records why a message is not granted; for a digest, once for each item.
    pub(in crate::messaging) fn record_skipped(&mut self, intent: &Intent<'a>, cause: &SkipCause) {
        let (status, reason) = (cause.status(), &cause.code());
        self.record_run_decision(intent, RunRecordKind::Skipped, reason);
        let instances = match intent.digest() {
            Some(digest) => digest
                .messages
                .iter()
                .map(|it| it.instance.clone())
                .collect(),
            None => vec![intent.instance.clone()],
        };
        let content = &intent.message.content;
        let refusal = SkippedMessage {
            content,
            status,
            reason,
        };
        for instance in instances {
            let effect = self.record(EffectFact::MessageRefused {
                instance: instance.clone(),
                content: content.clone(),
                reason: reason.to_owned(),
            });
            self.track_skipped(effect.into(), &instance, refusal);
        }
    }

    fn grant(&mut self, intent: &Intent<'a>, mut granted: Granted) {
        let position = match intent.origin {
            IntentOrigin::Step { .. } => self.position(intent.instance.number),
            IntentOrigin::Fallback { of, .. } => message::awaiting(self, of),
            IntentOrigin::Digest | IntentOrigin::Send | IntentOrigin::Claim(_) => None,
        };
        let number = self.root_of(intent.instance.number);
        if let Some(position) = position.as_ref().filter(|_| intent.holds_its_instance())
            && let Err(reason) = self.allow_message(intent)
        {
            self.park(&position.instance, reason);
            return;
        }
        self.record_granted(intent, &granted.channel);
        let recipient = match intent.scope.named_recipient(&granted.channel) {
            Some(to) => arbiter::recipient_of(self, &granted.channel, to),
            None => message::recipient(self, &granted.channel),
        };
        granted.message.traits.extend(recipient.traits.clone());
        if let Some(id) = recipient.address_id {
            self.refresh_untracked(id);
        }
        let size_before = self.budget.size_bytes();
        // A step that continues on the grant imposes no send deadline.
        let send_by = match (intent.message.awaits, intent.origin) {
            (MessageAwait::Granted, _) => intent.expires_at(),
            (_, IntentOrigin::Fallback { send_by, .. }) if position.is_none() => send_by,
            _ => position.as_ref().and_then(Position::times_out_at),
        };
        let tone = granted.tone.take();
        let reason = granted.message.rendered.get(PUBLIC_REASON).cloned();
        let fact = MessageGranted {
            send_by,
            ..self.granted_fact(intent, granted, recipient)
        };
        let effect = self.record(EffectFact::MessageGranted(Box::new(fact)));
        self.record_reason(effect, reason);
        let row = Arc::clone(&self.state.outbox[&effect.into()]);
        self.track(&row, MessageStatus::Queued, "");
        if let Some(tone) = tone {
            self.record_tone_sent(row.effect, tone);
        }
        self.charge(number, size_before);
        let Some(position) = position else {
            return;
        };
        crate::journeys::start_goal_windows(self, position.instance.number);
        match intent.message.awaits {
            MessageAwait::Granted => self.go_to(&position, Departure::Done, position.step.next),
            MessageAwait::Sent | MessageAwait::Delivered => {
                self.wait_on(position, ArmedTimers::new(), Some(effect.into()));
            }
        }
    }

    fn granted_fact(
        &self,
        intent: &Intent<'a>,
        granted: Granted,
        recipient: Recipient,
    ) -> MessageGranted {
        let digest = intent.digest();
        let is_digest = digest.is_some();
        // A digest falls back with the scopes of its items.
        let has_fallback = granted.has_fallback && !is_digest;
        let may_exit = !intent.plan.exits.is_empty() || intent.plan.goals.iter().any(|it| it.exit);
        // A revert needs the time of the request behind a fallback or a digest item.
        let has_request_time = intent.scope.requested_at.is_some();
        // The copies of a scheduled message are recognized by the time of their run.
        let has_run = matches!(intent.scope.entry, EntrySource::Scheduled(_));
        let renders_at_claim = self.context.stored_format >= StoredFormat::RENDERING_AT_CLAIM;
        let reads_scope = renders_at_claim
            || may_exit
            || has_request_time
            || has_run
            || intent.scope.envelope.is_some()
            || self.context.restore.is_held;
        let needs_scope = reads_scope && !has_fallback && !is_digest;
        let scope = if renders_at_claim {
            step_data::scope_at_grant(intent, &self.state)
        } else {
            Arc::clone(&intent.scope)
        };
        let mut rendered = granted.message.rendered;
        // A transactional message must also leave if its content is deleted in the meantime.
        let has_text =
            intent.instance.journey.is_transactional() || self.context.delivery.grants_have_text;
        if !renders_at_claim {
            unmark_html(&mut rendered);
        } else if !has_text {
            rendered.clear();
        }
        MessageGranted {
            position: self.root_of(intent.instance.number).into(),
            journey: intent.instance.journey.clone(),
            version: intent.instance.version,
            step: intent.step.id.clone(),
            channel: granted.channel,
            content: intent.message.content.clone(),
            content_version: granted.version,
            locale: granted.locale,
            rendered,
            traits: granted.message.traits,
            address: recipient.address,
            why: granted.why,
            purpose: intent.plan.policy.purpose.clone(),
            send_by: None,
            failed_channels: intent.failed_channels.clone(),
            fallback: has_fallback.then(|| Arc::clone(&scope)),
            depth: intent.depth,
            // A digest also contains messages of other instances.
            launch: intent.scope.entry.launch().filter(|_| !is_digest),
            address_id: recipient.address_id,
            scope: needs_scope.then_some(scope),
            digest: digest.map(|it| DigestItems {
                cap: it.cap.clone(),
                messages: it.messages.clone(),
                is_stale: false,
            }),
        }
    }

    /// Counts a message that a step asks for.
    ///
    /// # Errors
    /// The message exceeds a loop limit.
    fn allow_message(&mut self, intent: &Intent<'a>) -> Result<(), String> {
        if usize::from(intent.depth) > EMIT_DEPTH_MAX {
            return Err(format!(
                "endless loop: messages that fail lead to new ones more than {EMIT_DEPTH_MAX} deep"
            ));
        }
        let number = self.root_of(intent.instance.number);
        self.budget.spend_message_of(number, &intent.step.id)
    }

    fn record_granted(&mut self, intent: &Intent<'_>, channel: &Channel) {
        if let Some(question) = intent.question() {
            self.record(LearningFact::Asked(question.to_owned()));
        }
        if self.keeps_habits() {
            self.add_habit(
                format!("channel:{channel}"),
                Habit {
                    at: self.stamp,
                    sent: 1.0,
                    responses: 0.0,
                },
            );
        }
    }
}

/// A grant with its rendered message.
struct Granted {
    channel: Channel,
    why: String,
    version: ContentVersion,
    locale: Option<String>,
    tone: Option<String>,
    message: RenderedMessage,
    has_fallback: bool,
}
