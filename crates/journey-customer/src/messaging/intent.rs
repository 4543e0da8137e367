//! A step's request to send a message, before the arbiter has ruled on it.

use std::sync::Arc;

use journey_model::{MessageStep, Plan, Step};
use journey_types::{CapId, Channel, EffectKey, Timestamp, Value};

use super::effect::request::Request;
use super::effect::{BatchedMessage, FallbackScope};
use crate::kernel::InstanceRef;

/// The variable in which a transactional message keeps the channels of its request.
pub(super) const CHANNELS_VARIABLE: &str = "channels";
/// The variable in which a transactional message keeps the end of its TTL.
pub(super) const EXPIRY_VARIABLE: &str = "expires_at";

/// A message that a step asks for.
#[derive(Debug, Clone)]
pub(crate) struct Intent<'a> {
    /// The requesting instance. For a fallback, it may have ended.
    pub(crate) instance: InstanceRef,
    /// Its journey's version.
    pub(crate) plan: &'a Plan,
    /// The requesting step.
    pub(crate) step: &'a Step,
    /// The step's message settings.
    pub(crate) message: &'a MessageStep,
    /// The instance data needed for rendering.
    pub(crate) scope: Arc<FallbackScope>,
    /// The channels that have failed permanently for this intent.
    pub(crate) failed_channels: Vec<Channel>,
    /// The cause of the intent.
    pub(crate) origin: IntentOrigin,
    /// The digest items, if the intent comes from a digest.
    pub(crate) gathered: Option<Batched>,
    /// How many raised events led to it.
    pub(crate) depth: u8,
}

/// The messages of a cap's digest.
#[derive(Debug, Clone)]
pub(crate) struct Batched {
    /// The cap.
    pub(crate) cap: CapId,
    /// A single message, or all items of the digest.
    pub(crate) messages: Vec<Arc<BatchedMessage>>,
}

/// The cause of an intent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IntentOrigin {
    /// An instance came to a message step and waits there for the ruling.
    Step {
        /// The start of the wait.
        since: Timestamp,
    },
    /// A channel failed permanently, and the next one is tried.
    Fallback {
        /// The effect that failed.
        of: EffectKey,
        /// The send deadline of that effect.
        send_by: Option<Timestamp>,
    },
    /// A transactional request, which has no instance that could wait.
    Send,
    /// A cap's digest is due.
    Digest,
    /// This queued message is claimed. The intent is only rendered, and the arbiter never sees it.
    Claim(EffectKey),
}

impl Intent<'_> {
    /// The step's request behind the intent.
    pub(super) fn request(&self) -> Request<'_> {
        Request {
            instance: self.instance.number,
            journey: &self.instance.journey,
            version: self.instance.version,
            step: &self.step.id,
            scope: Some(&self.scope),
        }
    }

    /// The channels in order of preference: those of the step, or of a transactional request.
    pub(super) fn channels(&self) -> Vec<Channel> {
        let Some(Value::List(names)) = self.request_variable(CHANNELS_VARIABLE) else {
            return self.message.channels.clone();
        };
        let channel = |name: &Value| Channel::new(name.as_text()?).ok();
        names.iter().filter_map(channel).collect()
    }

    /// The end of a transactional message's TTL.
    pub(super) fn expires_at(&self) -> Option<Timestamp> {
        let Value::Time(at) = self.request_variable(EXPIRY_VARIABLE)? else {
            return None;
        };
        Some(*at)
    }

    fn request_variable(&self, name: &str) -> Option<&Value> {
        let value = self.scope.vars.get(name);
        value.filter(|_| self.instance.journey.is_transactional())
    }

    /// The items, if the intent is for a digest of several.
    pub(super) fn digest(&self) -> Option<&Batched> {
        self.gathered.as_ref().filter(|it| it.messages.len() > 1)
    }

    /// Whether the intent replaces an effect that has failed.
    pub(super) const fn is_fallback(&self) -> bool {
        matches!(self.origin, IntentOrigin::Fallback { .. })
    }

    /// The digest items behind the intent; nothing if it does not come from a digest.
    pub(super) fn digest_items(&self) -> impl Iterator<Item = &Arc<BatchedMessage>> {
        self.gathered.iter().flat_map(|it| &it.messages)
    }

    /// Whether the instance waits at its step for the ruling.
    pub(crate) const fn holds_its_instance(&self) -> bool {
        matches!(self.origin, IntentOrigin::Step { .. })
    }
}

/// The stored explanation of a grant. It is the timeline's only record of the purpose.
pub(super) fn grant_text(purpose: &str, channel_choice: &str) -> String {
    format!("purpose {purpose}; {channel_choice}")
}

/// The purpose in a [`grant_text`].
pub(crate) fn purpose_of_grant(text: &str) -> Option<&str> {
    text.strip_prefix("purpose ")?.split(';').next()
}
