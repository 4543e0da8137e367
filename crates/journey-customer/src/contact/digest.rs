//! Messages that a cap has gathered, to go out together when it frees.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CapId, InstanceNumber, StepId, Timestamp};

use crate::effect::{EffectBody, FallbackScope, OutboxRow};
use crate::fact::InstanceRef;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::state::CustomerState;

/// What one cap has gathered.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Digest {
    /// When it is sent.
    pub due_at: Timestamp,
    /// In the order in which they were asked for.
    pub messages: Vec<Arc<GatheredMessage>>,
}

impl Digest {
    /// The `due_at` of a digest whose items are all paused. It has no timer: a resume wakes it.
    pub const PAUSED: Timestamp = Timestamp::MAX;
}

/// The items from which a digest in the outbox was rendered.
#[derive(Debug, Clone, PartialEq)]
pub struct DigestItems {
    /// The cap that gathered the items.
    pub cap: CapId,
    /// The items that have not been withdrawn.
    pub messages: Vec<Arc<GatheredMessage>>,
    /// Whether an item was withdrawn, so that the rendered text must not leave.
    pub is_stale: bool,
}

/// A message that waits for others. Its instance has gone on.
#[derive(Debug, Clone, PartialEq)]
pub struct GatheredMessage {
    /// Who asked.
    pub instance: InstanceRef,
    /// At which step.
    pub step: StepId,
    /// What the message sees of its instance.
    pub scope: Arc<FallbackScope>,
    /// How many raised events led to it.
    pub depth: u8,
}

/// Adds a message to those of its cap, which are sent then.
pub(super) fn gather(
    digests: &mut BTreeMap<CapId, Digest>,
    cap: &CapId,
    due_at: Timestamp,
    message: &Arc<GatheredMessage>,
) {
    let digest = digests.entry(cap.clone()).or_default();
    digest.due_at = due_at;
    digest.messages.push(Arc::clone(message));
}

/// Removes items that wait for their cap.
pub(super) fn withdraw(
    digests: &mut BTreeMap<CapId, Digest>,
    is_withdrawn: impl Fn(&GatheredMessage) -> bool,
) {
    for digest in digests.values_mut() {
        digest.messages.retain(|it| !is_withdrawn(it));
    }
    digests.retain(|_, digest| !digest.messages.is_empty());
}

/// Removes the items of these steps from waiting digests, the outbox and dead letters.
pub(super) fn withdraw_everywhere(
    state: &mut CustomerState,
    instance: InstanceNumber,
    steps: &[StepId],
) {
    let is_withdrawn =
        |it: &GatheredMessage| it.instance.number == instance && steps.contains(&it.step);
    let has_item = |row: &OutboxRow| row.digest_items().any(|it| is_withdrawn(it));
    let remove = |row: &mut OutboxRow| {
        if let EffectBody::Message(body) = &mut row.body
            && let Some(digest) = &mut body.digest
        {
            digest.messages.retain(|it| !is_withdrawn(it));
            digest.is_stale = true;
        }
    };
    withdraw(&mut state.contact.digests, is_withdrawn);
    let rows = state.outbox.values_mut().filter(|row| has_item(row));
    rows.for_each(|row| remove(Arc::make_mut(row)));
    let letters = state
        .incidents
        .dead_letters
        .values_mut()
        .filter(|it| has_item(&it.row));
    letters.for_each(|letter| remove(&mut Arc::make_mut(letter).row));
}

impl Measure for DigestItems {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.messages.size_bytes()
    }
}

impl Measure for GatheredMessage {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.step.as_str().len() + self.scope.size_bytes()
    }
}

impl Measure for Digest {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.messages.size_bytes()
    }
}
