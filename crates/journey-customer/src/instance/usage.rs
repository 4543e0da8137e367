//! The share of a turn's budget that one instance has used.

use std::collections::BTreeMap;

use journey_types::{InstanceNumber, StepId};

use crate::measure::Measure;

/// An instance's usage since its last wait, across all pauses of its turn.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Usage {
    /// Steps it took.
    pub n_steps: u32,
    /// Bytes of the facts that its steps made.
    pub size_bytes: u64,
    /// Messages it was granted, by step.
    pub messages: BTreeMap<StepId, u32>,
}

impl Measure for Usage {
    fn size_bytes(&self) -> usize {
        let messages = self.messages.keys().map(|step| step.as_str().len() + 4);
        16 + messages.sum::<usize>()
    }
}

impl Measure for BTreeMap<InstanceNumber, Usage> {
    fn size_bytes(&self) -> usize {
        self.values().map(Measure::size_bytes).sum()
    }
}
