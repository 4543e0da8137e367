//! Messages that a cap gathers (`then: digest`): their instances go on at once, and when the cap
//! frees, one message goes out for those that are still wanted. A single one is sent as itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{Content, StepKind};
use journey_types::{CapId, Channel, Timestamp, Value};

use super::{EvaluationSubject, Turn};
use crate::arbiter::{self, Gathered, Intent, IntentOrigin, Reason};
use crate::contact::{ContactFact, GatheredMessage};
use crate::effect::FallbackScope;
use crate::instance::Departure;

/// What a digest can say of each message, beside the id of its journey. What a message does not
/// have is null, so that a template may name it.
const TEXTS: [&str; 5] = ["subject", "title", "body", "link", "image"];

impl<'a> Turn<'a> {
    /// Keeps what an intent is for until its cap frees, and lets the instance go on.
    pub(super) fn gather(
        &mut self,
        intent: &Intent<'a>,
        (cap, due_at): (&CapId, Timestamp),
        reason: &Reason,
    ) {
        let messages = match &intent.gathered {
            Some(gathered) => gathered.messages.clone(),
            None => vec![Arc::new(GatheredMessage {
                instance: self.root_ref(intent.instance.clone()),
                step: intent.step.id.clone(),
                scope: Arc::clone(&intent.scope),
                depth: intent.depth,
            })],
        };
        for message in messages {
            self.record(ContactFact::MessageGathered {
                cap: cap.clone(),
                due_at,
                reason: reason.code(),
                message,
            });
        }
        if intent.holds_its_instance()
            && let Some(position) = self.position(intent.instance.number)
        {
            self.go(&position, Departure::Done, position.step.next);
        }
    }

    /// Asks the arbiter for the digests that are due at that instant.
    pub(crate) fn send_digests(&mut self, due_at: Timestamp) {
        let digests = self.state.contact.digests.iter();
        let due = digests.filter(|(_, digest)| digest.due_at == due_at);
        let due: Vec<_> = due
            .map(|(cap, digest)| (cap.clone(), digest.messages.clone()))
            .collect();
        for (cap, messages) in due {
            self.record(ContactFact::DigestDue { cap: cap.clone() });
            let intents = messages.iter();
            let intents: Vec<_> = intents.filter_map(|it| self.intent_of(&cap, it)).collect();
            let mut wanted = Vec::new();
            for intent in intents {
                match arbiter::objection_to(self, &intent) {
                    None => wanted.push(intent),
                    Some(reason) => self.refuse(&intent, &reason.code()),
                }
            }
            let policies = &self.context.catalog.policies;
            let digest = policies.caps.get(&cap).and_then(|cap| cap.digest.as_ref());
            match (digest, wanted.as_slice()) {
                (Some(message), [first, _, ..]) => {
                    let messages = wanted.iter().filter_map(|intent| intent.gathered.as_ref());
                    let messages = messages.flat_map(|it| it.messages.iter().cloned());
                    let gathered = Gathered {
                        cap,
                        messages: messages.collect(),
                    };
                    let digest = Intent {
                        message,
                        gathered: Some(gathered),
                        ..first.clone()
                    };
                    self.intend(digest);
                }
                // One alone, or a policy that knows no digest any more.
                (_, _) => wanted.into_iter().for_each(|intent| self.intend(intent)),
            }
        }
    }

    /// The intent of a message that has waited; `None` where its version or step is gone.
    fn intent_of(&self, cap: &CapId, gathered: &Arc<GatheredMessage>) -> Option<Intent<'a>> {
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
            failed_channels: Vec::new(),
            origin: IntentOrigin::Digest,
            gathered: Some(Gathered {
                cap: cap.clone(),
                messages: vec![Arc::clone(gathered)],
            }),
            depth: gathered.depth,
        })
    }

    /// What the content of a digest sees as `messages`: each as it would have read on that channel,
    /// or on its own first one.
    pub(super) fn gathered_texts(&self, intent: &Intent<'a>, channel: &Channel) -> Vec<Value> {
        let gathered = intent.gathered.as_ref().filter(|it| it.messages.len() > 1);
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
            let content: &Arc<Content> = self.context.catalog.contents.get(&asked.content)?;
            let scope: &FallbackScope = &message.scope;
            let subject = EvaluationSubject::of_fallback(scope, &step.id, plan);
            let mut channels = [channel].into_iter().chain(&asked.channels);
            let channel = channels.find(|it| content.variants.contains_key(*it))?;
            let (rendered, _) = self.read(subject, |scope| content.render(channel, scope));
            let rendered = rendered.ok()?;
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
        texts.collect()
    }
}
