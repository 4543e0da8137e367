//! Intents: submits the messages of steps to the arbiter and applies its rulings.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_content::{Content, CopyProblem, LocaleFit, PUBLIC_REASON, Rendered, SKIP_REASON};
use journey_model::MessageAwait;
use journey_types::limits::EMIT_DEPTH_MAX;
use journey_types::{
    Channel, ContentId, ContentVersion, InstanceNumber, MessageStatus, Timestamp, Value, find_trait,
};

use crate::insight::{Habit, LearningFact};
use crate::journeys::{ArmedTimer, ArmedTimers, Departure, EntrySource, TimerKind};
use crate::kernel::limits::{RENDERED_SIZE_BYTES_MAX, STATUS_REASON_SIZE_BYTES_MAX};
use crate::kernel::{EvaluationSubject, Measure as _, Position, Turn};
use crate::messaging::arbiter::{self, Reason, Ruling, address_traits};
use crate::messaging::effect::fact::{EffectFact, MessageGranted};
use crate::messaging::effect::{DigestItems, FallbackScope, Recipient};
use crate::messaging::intent::{Intent, IntentOrigin};
use crate::messaging::message;
use crate::messaging::parallel_run::RunRecordKind;
use crate::messaging::receipts::status::SkippedMessage;
use crate::messaging::transactional::ADDRESS_SUPPRESSED;

/// Why an intent does not become a message.
pub(crate) enum SkipCause {
    /// A rule of the arbiter skips it.
    Rule(Reason),
    /// Every address of a transactional message is suppressed.
    AddressSuppressed,
    /// The content skips the message, with the author's explanation, or the step's `skip_if` does.
    ContentSkipped(String),
    /// The content does not render, with the error.
    RenderFailed(String),
}

impl SkipCause {
    /// The stored form: the code, then any detail after a colon.
    fn code(&self) -> String {
        match self {
            Self::Rule(reason) => reason.code(),
            Self::AddressSuppressed => ADDRESS_SUPPRESSED.to_owned(),
            Self::ContentSkipped(detail) => format!("content_skipped: {detail}"),
            Self::RenderFailed(detail) => format!("render_failed: {detail}"),
        }
    }

    const fn status(&self) -> MessageStatus {
        match self {
            Self::RenderFailed(_) => MessageStatus::Failed,
            Self::Rule(_) | Self::AddressSuppressed | Self::ContentSkipped(_) => {
                MessageStatus::Suppressed
            }
        }
    }
}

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
            IntentOrigin::Digest | IntentOrigin::Send => None,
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
        let reads_scope = may_exit
            || has_request_time
            || has_run
            || intent.scope.envelope.is_some()
            || self.context.restore.is_held;
        let needs_scope = reads_scope && !has_fallback && !is_digest;
        MessageGranted {
            position: self.root_of(intent.instance.number).into(),
            journey: intent.instance.journey.clone(),
            version: intent.instance.version,
            step: intent.step.id.clone(),
            channel: granted.channel,
            content: intent.message.content.clone(),
            content_version: granted.version,
            locale: granted.locale,
            rendered: granted.message.rendered,
            traits: granted.message.traits,
            address: recipient.address,
            why: granted.why,
            purpose: intent.plan.policy.purpose.clone(),
            send_by: None,
            failed_channels: intent.failed_channels.clone(),
            fallback: has_fallback.then(|| Arc::clone(&intent.scope)),
            depth: intent.depth,
            // A digest also contains messages of other instances.
            launch: intent.scope.entry.launch().filter(|_| !is_digest),
            address_id: recipient.address_id,
            scope: needs_scope.then(|| Arc::clone(&intent.scope)),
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

    /// Why the message cannot be rendered for a channel; `None` if it can.
    pub(in crate::messaging) fn render_error(
        &mut self,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Option<String> {
        self.write(intent, channel).err()
    }

    /// Renders a message, unless its template or the step's `skip_if` skips it.
    fn write_unless_skipped(
        &mut self,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Result<(ChosenVariant, RenderedMessage), SkipCause> {
        let skip_if = &intent.message.skip_if;
        let excluded =
            |it: CopyProblem| SkipCause::ContentSkipped(format!("skip_if {}", it.code()));
        let (variant, message) = match self.write(intent, channel) {
            Ok(written) => written,
            Err(_) if skip_if.contains(&CopyProblem::RenderFailed) => {
                return Err(excluded(CopyProblem::RenderFailed));
            }
            Err(reason) => return Err(SkipCause::RenderFailed(reason)),
        };
        if let Some(reason) = message.rendered.get(SKIP_REASON) {
            let end = reason.floor_char_boundary(STATUS_REASON_SIZE_BYTES_MAX);
            return Err(SkipCause::ContentSkipped(reason[..end].to_owned()));
        }
        let has = |problem: &&CopyProblem| {
            self.find_problem(**problem, intent, channel, &variant, &message.rendered)
                .is_some()
        };
        match skip_if.iter().find(has) {
            Some(problem) => Err(excluded(*problem)),
            None => Ok((variant, message)),
        }
    }

    /// Describes a problem of a rendered copy, if the copy has it.
    pub(super) fn find_problem(
        &self,
        problem: CopyProblem,
        intent: &Intent<'a>,
        channel: &Channel,
        variant: &ChosenVariant,
        rendered: &Rendered,
    ) -> Option<String> {
        let (catalog, scope) = (self.context.catalog, &*intent.scope);
        if problem != CopyProblem::BlankValue {
            return catalog.find_problem(problem, channel, rendered, intent.plan);
        }
        let mut versions = catalog.contents_for(&intent.message.content, scope.entered_at);
        let content = versions.find(|it| it.version == variant.version)?;
        let subject = EvaluationSubject::of_fallback(scope, &intent.step.id, intent.plan);
        let tone = variant.tone.as_deref();
        self.read(subject, |it| content.blank_value(channel, tone, it))
            .0
    }

    /// Renders a message. The template of a digest can read its items.
    pub(super) fn write(
        &mut self,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Result<(ChosenVariant, RenderedMessage), String> {
        if let Some((state, intent)) = super::visibility::restrict(self, intent, channel) {
            let mut restricted = Turn::open(&state, self.context);
            restricted.stamp = self.stamp;
            return restricted.write(&intent, channel);
        }
        let (texts, item_notes, skip_reason) = self.digest_texts(intent, channel);
        let skip_reason = skip_reason.filter(|_| texts.is_empty());
        self.evaluation.gathered = texts;
        let written =
            self.render_newest_possible(&intent.message.content, &intent.scope, |content| {
                self.render(content, intent, channel)
            });
        self.evaluation.gathered = Vec::new();
        let ((mut variant, mut message), note) = written?;
        // A digest without items is skipped like them.
        message
            .rendered
            .extend(skip_reason.map(|it| (SKIP_REASON.to_owned(), it)));
        let notes = variant.why.take().into_iter().chain(note).chain(item_notes);
        variant.why = notes.reduce(|all, note| format!("{all}; {note}"));
        Ok((variant, message))
    }

    /// Renders the newest version of a content. If that fails, falls back to the versions that were
    /// live since the instance entered, and also returns a note for the timeline.
    pub(super) fn render_newest_possible<T>(
        &self,
        id: &ContentId,
        scope: &FallbackScope,
        render: impl Fn(&Content) -> Result<T, String>,
    ) -> Result<(T, Option<String>), String> {
        let mut versions = self.context.catalog.contents_for(id, scope.entered_at);
        let newest = versions.next().ok_or("the content is not there")?;
        let reason = match render(newest) {
            Ok(rendered) => return Ok((rendered, None)),
            Err(reason) => reason,
        };
        let earlier = versions.find_map(|it| Some((it.version, render(it).ok()?)));
        let Some((version, rendered)) = earlier else {
            return Err(reason);
        };
        let reason = &reason[..reason.floor_char_boundary(STATUS_REASON_SIZE_BYTES_MAX)];
        let note = format!(
            "kept version {version} of content {id}, because version {} does not render: {reason}",
            newest.version
        );
        Ok((rendered, Some(note)))
    }

    fn render(
        &self,
        content: &Content,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> Result<(ChosenVariant, RenderedMessage), String> {
        let scope: &FallbackScope = &intent.scope;
        let subject = EvaluationSubject::of_fallback(scope, &intent.step.id, intent.plan);
        let profile = intent.with_default_traits(&self.state.profile.traits);
        let (toned, _) = self.read(subject, |scope| {
            let mut scope = *scope;
            scope.customer.traits = &profile;
            self.render_in_tone(content, channel, &scope)
        });
        let toned = toned.map_err(|error| error.reason)?;
        let mut rendered = toned.rendered;
        let (plan, step) = (intent.plan, &intent.step.id);
        if let Some(reason) = plan.authored_reason(step, self.reason_locale()) {
            rendered.insert(PUBLIC_REASON.to_owned(), reason.to_owned());
        }
        let traits = self.attached_traits(content);
        let size_bytes = rendered.size_bytes() + traits.size_bytes();
        if size_bytes > RENDERED_SIZE_BYTES_MAX {
            return Err(format!(
                "it takes {size_bytes} bytes, at most {RENDERED_SIZE_BYTES_MAX} are allowed"
            ));
        }
        let locale = profile.get("locale").and_then(Value::as_text);
        let choice = content.choose(channel, locale);
        let choice = choice.filter(|choice| choice.fit != LocaleFit::Only);
        let why_locale = choice.map(|choice| match &choice.variant.locale {
            Some(locale) => format!("locale {locale} is {}", choice.fit),
            None => format!("locale is {}", choice.fit),
        });
        let notes = why_locale.into_iter().chain(toned.why);
        let chosen = ChosenVariant {
            version: content.version,
            locale: choice.and_then(|choice| choice.variant.locale.clone()),
            tone: toned.learned_tone,
            why: notes.reduce(|all, note| format!("{all}; {note}")),
        };
        Ok((chosen, RenderedMessage { rendered, traits }))
    }

    /// The traits sent to the worker with a message: known addresses and the traits that the
    /// content lists.
    fn attached_traits(&self, content: &Content) -> BTreeMap<String, Value> {
        let traits = &self.state.profile.traits;
        let listed = content.traits.iter();
        let listed =
            listed.filter_map(|name| Some((name.clone(), find_trait(traits, name)?.clone())));
        listed.chain(address_traits(self)).collect()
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

/// A rendered message with its accompanying traits.
pub(super) struct RenderedMessage {
    pub(super) rendered: BTreeMap<String, String>,
    traits: BTreeMap<String, Value>,
}

/// Which variant of the content is sent.
pub(super) struct ChosenVariant {
    version: ContentVersion,
    locale: Option<String>,
    /// Set if tone learning chose the variant.
    tone: Option<String>,
    /// The reason for the choice, if there were alternatives.
    why: Option<String>,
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
