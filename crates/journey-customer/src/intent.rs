//! A step's request to send a message, before the arbiter has ruled on it.

use std::sync::Arc;

use journey_model::{MessageStep, Plan, Step};
use journey_types::{CapId, Channel, EffectKey, Timestamp, Value};

use crate::effect::request::Request;
use crate::effect::{FallbackScope, GatheredMessage};
use crate::instance_ref::InstanceRef;

/// The variable in which a transactional message keeps the channels of its request.
pub(crate) const CHANNELS_VARIABLE: &str = "channels";
/// The variable in which a transactional message keeps the end of its TTL.
pub(crate) const EXPIRY_VARIABLE: &str = "expires_at";

/// A message that a step asks for.
#[derive(Debug, Clone)]
pub(crate) struct Intent<'a> {
    /// Who asks; it may have ended when a channel failed later.
    pub(crate) instance: InstanceRef,
    /// Its journey's version.
    pub(crate) plan: &'a Plan,
    /// At which step.
    pub(crate) step: &'a Step,
    /// What it asks for.
    pub(crate) message: &'a MessageStep,
    /// What the message sees of its instance.
    pub(crate) scope: Arc<FallbackScope>,
    /// Channels that failed for good for this intent.
    pub(crate) failed_channels: Vec<Channel>,
    /// How it came about.
    pub(crate) origin: IntentOrigin,
    /// What it was gathered from, where it was.
    pub(crate) gathered: Option<Gathered>,
    /// How many raised events led to it.
    pub(crate) depth: u8,
}

/// Messages that a cap had gathered.
#[derive(Debug, Clone)]
pub(crate) struct Gathered {
    /// Which cap.
    pub(crate) cap: CapId,
    /// One, or all that a digest says.
    pub(crate) messages: Vec<Arc<GatheredMessage>>,
}

/// How an intent came about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IntentOrigin {
    /// An instance came to a message step and waits there for the ruling.
    Step {
        /// From when on its wait counts.
        since: Timestamp,
    },
    /// A channel failed for good, and the next one is asked for.
    Fallback {
        /// The effect that failed.
        of: EffectKey,
    },
    /// A transactional request, which has no instance that could wait.
    Send,
    /// A cap that gathers messages has come to free.
    Digest,
}

impl Intent<'_> {
    /// The step's request behind the intent.
    pub(crate) fn request(&self) -> Request<'_> {
        Request {
            instance: self.instance.number,
            journey: &self.instance.journey,
            version: self.instance.version,
            step: &self.step.id,
            scope: Some(&self.scope),
        }
    }

    /// The channels in order of preference: those of the step, or of a transactional request.
    pub(crate) fn channels(&self) -> Vec<Channel> {
        let Some(Value::List(names)) = self.request_variable(CHANNELS_VARIABLE) else {
            return self.message.channels.clone();
        };
        let channel = |name: &Value| Channel::new(name.as_text()?).ok();
        names.iter().filter_map(channel).collect()
    }

    /// The end of a transactional message's TTL.
    pub(crate) fn expires_at(&self) -> Option<Timestamp> {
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
    pub(crate) fn digest(&self) -> Option<&Gathered> {
        self.gathered.as_ref().filter(|it| it.messages.len() > 1)
    }

    /// Whether the instance stands at the step until this is ruled on.
    pub(crate) const fn holds_its_instance(&self) -> bool {
        matches!(self.origin, IntentOrigin::Step { .. })
    }
}
