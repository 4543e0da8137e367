//! Digests: messages that a cap holds back and sends together once it has room.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CapId, Timestamp};

use crate::effect::GatheredMessage;
use crate::measure::{Measure, RECORD_SIZE_BYTES};

/// The pending digest of one cap.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Digest {
    /// When it is sent.
    pub due_at: Timestamp,
    /// The items, in request order.
    pub messages: Vec<Arc<GatheredMessage>>,
}

impl Digest {
    /// The `due_at` of a digest whose items are all paused. It has no timer: a resume wakes it.
    pub const PAUSED: Timestamp = Timestamp::MAX;
}

/// Adds a message to its cap's digest and sets the due time.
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

impl Measure for Digest {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.messages.size_bytes()
    }
}
