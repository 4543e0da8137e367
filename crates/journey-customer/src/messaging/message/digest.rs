//! Digests (`then: digest`). Instances of capped messages continue immediately. When the cap
//! allows, one message is sent for all remaining items. A single item is sent as the original
//! message.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_content::{Content, DIGEST_BODY_HTML};
use journey_model::{MessageStep, StepKind};
use journey_types::{CapId, Channel, Timestamp, Value};

use super::skip_cause::SkipCause;
use crate::journeys::Departure;
use crate::kernel::{EvaluationSubject, Turn};
use crate::messaging::arbiter::{self, Clearance, Dispatch, Reason};
use crate::messaging::contact::Digest;
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::effect::{BatchedMessage, FallbackScope, OutboxRow};
use crate::messaging::intent::{Batched, Intent, IntentOrigin};
use crate::messaging::message;

/// The fields of a digest item besides its journey id. Missing fields are null, so that templates
/// can refer to them.
const TEXTS: [&str; 6] = [
    "subject",
    "title",
    "body",
    "link",
    "image",
    DIGEST_BODY_HTML,
];

impl<'a> Turn<'a> {
    /// Adds the intent's messages to the cap's digest, and continues the instance.
    pub(super) fn add_to_digest(
        &mut self,
        intent: &Intent<'a>,
        cap: &CapId,
        due_at: Timestamp,
        reason: &Reason,
    ) {
        let messages = match &intent.gathered {
            Some(gathered) => gathered.messages.clone(),
            None => vec![Arc::new(BatchedMessage {
                instance: self.root_ref(intent.instance.clone()),
                step: intent.step.id.clone(),
                scope: Arc::new(FallbackScope {
                    requested_at: Some(self.stamp),
                    ..FallbackScope::clone(&intent.scope)
                }),
                depth: intent.depth,
                failed_channels: Vec::new(),
            })],
        };
        for message in messages {
            self.record(ContactFact::MessageBatched {
                cap: cap.clone(),
                due_at,
                reason: reason.code(),
                message,
            });
        }
        if intent.holds_its_instance()
            && let Some(position) = self.position(intent.instance.number)
        {
            crate::journeys::start_goal_windows(self, position.instance.number);
            self.go_to(&position, Departure::Done, position.step.next);
        }
    }

    /// Sends the digests that are due at that instant.
    pub(crate) fn send_digests(&mut self, due_at: Timestamp) {
        self.send_digests_where(|_, digest| digest.due_at == due_at);
    }

    /// Wakes the paused digests that have an item which is not paused any more.
    pub(crate) fn resume_digests(&mut self) {
        self.send_digests_where(|turn, digest| {
            digest.due_at == Digest::PAUSED
                && !digest.messages.iter().all(|it| turn.pauses_item(it))
        });
    }

    fn send_digests_where(&mut self, is_due: impl Fn(&Self, &Digest) -> bool) {
        let due = self
            .state
            .contact
            .digests
            .iter()
            .filter(|(_, it)| is_due(self, it));
        let due: Vec<_> = due
            .map(|(cap, it)| (cap.clone(), it.messages.clone()))
            .collect();
        for (cap, messages) in due {
            self.record(ContactFact::DigestDue { cap: cap.clone() });
            self.send_digest(&cap, &messages, &[]);
        }
    }

    /// Asks the arbiter for one message with the items that pass the gate. The other items are
    /// skipped, gathered again, or sent as themselves on another channel.
    pub(super) fn send_digest(
        &mut self,
        cap: &CapId,
        items: &[Arc<BatchedMessage>],
        failed_channels: &[Channel],
    ) {
        let mut wanted = Vec::new();
        for item in items {
            let item = &with_failed_channels(item, failed_channels);
            let Some(intent) = self.intent_of(cap, item) else {
                continue;
            };
            self.join_global_holdout_by(&intent);
            match arbiter::permitted_channels(self, &intent) {
                Err(reason) => self.record_skipped(&intent, &SkipCause::Rule(reason)),
                Ok(_) if self.pauses_item(item) => {
                    self.add_to_digest(&intent, cap, Digest::PAUSED, &Reason::Paused);
                }
                Ok(_) => wanted.push(intent),
            }
        }
        let policy = self.context.catalog.policies.caps.get(cap);
        let Some(message) = policy
            .and_then(|cap| cap.digest.as_ref())
            .filter(|_| wanted.len() > 1)
        else {
            return wanted
                .into_iter()
                .for_each(|intent| self.queue_intent(intent));
        };
        let cleared = self.clear_items(cap, message, wanted);
        let Some(first) = cleared.first().cloned() else {
            return;
        };
        if cleared.len() == 1 {
            return self.queue_intent(first);
        }
        let failed_channels = failed_for_all(&cleared);
        let messages = cleared.into_iter().flat_map(|it| it.gathered);
        let gathered = Some(Batched {
            cap: cap.clone(),
            messages: messages.flat_map(|it| it.messages).collect(),
        });
        self.queue_intent(Intent {
            message,
            failed_channels,
            gathered,
            ..first
        });
    }

    /// Returns the items that pass the gate on the digest's channel, and disposes of the others.
    fn clear_items(
        &mut self,
        cap: &CapId,
        message: &'a MessageStep,
        items: Vec<Intent<'a>>,
    ) -> Vec<Intent<'a>> {
        let digest = items.first().map(|first| Intent {
            message,
            failed_channels: failed_for_all(&items),
            ..first.clone()
        });
        let channel = digest.and_then(|digest| arbiter::digest_channel(self, &digest, &items));
        let (mut cleared, mut held) = (Vec::new(), Vec::new());
        for item in items {
            let clearance = channel.as_ref().map_or(Clearance::TryOther, |channel| {
                let dispatch = Dispatch {
                    request: item.request(),
                    purpose: &item.plan.policy.purpose,
                    channel,
                    effect: None,
                };
                arbiter::gate(self, &dispatch)
            });
            match clearance {
                Clearance::Go => cleared.push(item),
                Clearance::Hold(until, reason) => held.push((until, reason, item)),
                Clearance::Paused | Clearance::Suppress(_) | Clearance::TryOther => {
                    self.queue_intent(item)
                }
            }
        }
        if let Some(earliest) = held.iter().map(|(until, ..)| *until).min() {
            for (_, reason, item) in held {
                self.add_to_digest(&item, cap, earliest, &reason);
            }
        }
        cleared
    }

    fn pauses_item(&self, item: &BatchedMessage) -> bool {
        let request = item.request();
        self.pauses(&request, Some(self.purpose_of(&request)))
    }

    /// Takes rendered digests apart before a split, because their items may belong to both halves.
    /// A digest that a worker or the dead letters hold gets no further attempt.
    pub(crate) fn dissolve_digests(&mut self) {
        let messages = self.state.contact.messages.iter();
        let sent =
            messages.filter(|(_, it)| it.fallback.as_ref().is_some_and(|row| row.is_digest()));
        for effect in sent.map(|(effect, _)| *effect).collect::<Vec<_>>() {
            self.cancel_late_fallback(effect);
        }
        let rows = self
            .state
            .unsent_rows()
            .filter(|row| row.is_digest() && row.withdrawn.is_none());
        let (held, queued): (Vec<_>, Vec<_>) = rows.cloned().partition(|row| {
            row.is_in_flight(self.stamp) || !self.state.outbox.contains_key(&row.effect)
        });
        let waiting = self.state.contact.digests.clone();
        for row in &held {
            message::withdraw(self, row, Reason::DigestChanged.code(), true);
        }
        let held_items = held.iter().flat_map(OutboxRow::digest_items);
        let instances: BTreeSet<_> = held_items.map(|it| it.instance.number).collect();
        for &instance in &instances {
            message::withdraw_items(self, instance, |_| true, "of a split");
        }
        // That has also removed the waiting items of these instances.
        for (cap, digest) in &waiting {
            let items = digest.messages.iter();
            for item in items.filter(|it| instances.contains(&it.instance.number)) {
                self.return_to_digest(cap, item, digest.due_at);
            }
        }
        for row in &queued {
            message::withdraw(self, row, Reason::DigestChanged.code(), false);
            if let Some(digest) = row.message().and_then(|it| it.digest.as_ref()) {
                for item in &digest.messages {
                    self.return_to_digest(&digest.cap, item, self.stamp);
                }
            }
        }
    }

    fn return_to_digest(&mut self, cap: &CapId, item: &Arc<BatchedMessage>, due_at: Timestamp) {
        if let Some(intent) = self.intent_of(cap, item) {
            self.add_to_digest(&intent, cap, due_at, &Reason::DigestChanged);
        }
    }

    /// Rebuilds the digests that wait for the arbiter without the selected items, and returns those.
    pub(super) fn remove_from_digest_intents(
        &mut self,
        is_selected: impl Fn(&BatchedMessage) -> bool,
    ) -> Vec<Arc<BatchedMessage>> {
        let affected = self
            .queues
            .intents
            .extract_if(.., |intent| intent.digest_items().any(|it| is_selected(it)));
        let affected = affected.filter_map(|it| Some((it.gathered?, it.failed_channels)));
        let mut removed = Vec::new();
        for (mut digest, failed_channels) in affected.collect::<Vec<_>>() {
            removed.extend(digest.messages.extract_if(.., |it| is_selected(it)));
            self.send_digest(&digest.cap, &digest.messages, &failed_channels);
        }
        removed
    }

    /// The intent of a digest item; `None` if its version or step is gone.
    fn intent_of(&self, cap: &CapId, gathered: &Arc<BatchedMessage>) -> Option<Intent<'a>> {
        let instance = &gathered.instance;
        let catalog = self.context.catalog;
        let plan = catalog.plan(&instance.journey, instance.version)?;
        let step = plan.step(plan.step_idx(&gathered.step)?);
        let StepKind::Message(message) = &step.kind else {
            return None;
        };
        Some(Intent {
            instance: instance.clone(),
            plan,
            step,
            message,
            scope: Arc::clone(&gathered.scope),
            failed_channels: gathered.failed_channels.clone(),
            origin: IntentOrigin::Digest,
            gathered: Some(Batched {
                cap: cap.clone(),
                messages: vec![Arc::clone(gathered)],
            }),
            depth: gathered.depth,
        })
    }

    /// The template variable `messages`: each item rendered for that channel, or else for its own
    /// first channel. Also returns a note if an item keeps an earlier content version, and the reason
    /// if the template of an item skips it.
    pub(super) fn digest_texts(
        &self,
        intent: &Intent<'a>,
        channel: &Channel,
    ) -> (Vec<Value>, Option<String>, Option<String>) {
        let (mut first_note, mut skip_reason) = (None, None);
        let gathered = intent.digest();
        let messages = gathered.into_iter().flat_map(|it| &it.messages);
        let texts = messages.filter_map(|message| {
            let instance = &message.instance;
            let plan = self
                .context
                .catalog
                .plan(&instance.journey, instance.version)?;
            let step = plan.step(plan.step_idx(&message.step)?);
            let StepKind::Message(asked) = &step.kind else {
                return None;
            };
            let scope: &FallbackScope = &message.scope;
            let subject = EvaluationSubject::of_fallback(scope, &step.id, plan);
            let render = |content: &Content| {
                let mut channels = [channel].into_iter().chain(&asked.channels);
                let own = channels.find(|it| content.variants.contains_key(*it));
                let channel = own.unwrap_or(channel);
                let (rendered, _) =
                    self.read(subject, |scope| content.render_digest_item(channel, scope));
                rendered.map_err(|error| error.reason)
            };
            let rendered = self.render_newest_possible(&asked.content, scope, render);
            let (mut rendered, note) = rendered.ok()?;
            if let Some(reason) = rendered.remove(journey_content::SKIP_REASON) {
                skip_reason = Some(reason);
                return None;
            }
            first_note = first_note.take().or(note);
            let texts = TEXTS.into_iter().map(|name| {
                let text = rendered.get(name);
                let text = text.map_or(Value::Null, |text| Value::text(text.as_str()));
                (name.to_owned(), text)
            });
            let journey = ("journey".to_owned(), Value::text(instance.journey.as_str()));
            Some(Value::Map(
                texts.chain([journey]).collect::<BTreeMap<_, _>>(),
            ))
        });
        let texts = texts.collect();
        (texts, first_note, skip_reason)
    }
}

/// Adds failed channels to an item, which keeps them if it has to wait again.
fn with_failed_channels(item: &Arc<BatchedMessage>, failed: &[Channel]) -> Arc<BatchedMessage> {
    let mut item = Arc::clone(item);
    for channel in failed {
        if !item.failed_channels.contains(channel) {
            let channels = &mut Arc::make_mut(&mut item).failed_channels;
            channels.push(channel.clone());
        }
    }
    item
}

/// The channels that have failed for every item. A digest with a new item can use all channels.
fn failed_for_all(items: &[Intent<'_>]) -> Vec<Channel> {
    let of_first = items.iter().take(1).flat_map(|it| &it.failed_channels);
    of_first
        .filter(|channel| items.iter().all(|it| it.failed_channels.contains(channel)))
        .cloned()
        .collect()
}
