//! Messages that a cap has gathered, to go out together when it frees.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CapId, Timestamp};

use crate::effect::GatheredMessage;
use crate::measure::{Measure, RECORD_SIZE_BYTES};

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

impl Measure for Digest {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.messages.size_bytes()
    }
}
