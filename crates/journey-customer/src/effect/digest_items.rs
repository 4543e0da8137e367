//! The messages that are collected into a digest.

use std::sync::Arc;

use journey_types::{CapId, Channel, StepId};

use super::FallbackScope;
use crate::instance_ref::InstanceRef;
use crate::measure::{Measure, RECORD_SIZE_BYTES};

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

/// A message that waits in a digest. Its instance has continued.
#[derive(Debug, Clone, PartialEq)]
pub struct GatheredMessage {
    /// The requesting instance.
    pub instance: InstanceRef,
    /// The requesting step.
    pub step: StepId,
    /// The instance data needed for rendering.
    pub scope: Arc<FallbackScope>,
    /// How many raised events led to it.
    pub depth: u8,
    /// The channels on which a digest with this item has failed. Empty before stored format 4.
    pub failed_channels: Vec<Channel>,
}

impl Measure for DigestItems {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.messages.size_bytes()
    }
}

impl Measure for GatheredMessage {
    fn size_bytes(&self) -> usize {
        let channels: usize = self
            .failed_channels
            .iter()
            .map(|it| it.as_str().len())
            .sum();
        RECORD_SIZE_BYTES + self.step.as_str().len() + self.scope.size_bytes() + channels
    }
}
