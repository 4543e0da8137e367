//! Work limits. A turn that exceeds its limit is journaled and continued, so that no customer
//! blocks its partition. An instance that exceeds its limit is treated as an endless loop.

use std::collections::BTreeMap;

use journey_types::limits::{INSTANCE_STEPS_PER_TURN_MAX, TURN_SIZE_BYTES_MAX, TURN_STEPS_MAX};
use journey_types::{InstanceNumber, StepId};

use crate::journeys::Usage;
use crate::kernel::limits::{LOOP_MESSAGES_MAX, LOOP_SIZE_BYTES_MAX, LOOP_STEPS_MAX};
use crate::kernel::packed_map::PackedMap;

/// The resource usage of a turn.
#[derive(Debug, Default)]
pub(crate) struct Budget {
    /// Since its last pause.
    n_steps: usize,
    size_bytes: usize,
    instances: PackedMap<InstanceNumber, Account>,
}

/// The resource usage of one instance.
#[derive(Debug, Default)]
struct Account {
    /// Since the last pause.
    n_steps: usize,
    /// Over all pauses.
    usage: Usage,
}

/// Whether an instance may take another step.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Allowance {
    /// The step may run.
    Step,
    /// The step must wait until the turn is continued.
    Pause,
    /// The instance loops without waiting, and is parked with this reason.
    Park(String),
}

impl Budget {
    /// The budget of a turn that resumes after a pause.
    pub(super) fn resumed(usage: &BTreeMap<InstanceNumber, Usage>) -> Self {
        let accounts = usage.iter().map(|(number, usage)| {
            let (n_steps, usage) = (0, usage.clone());
            (*number, Account { n_steps, usage })
        });
        Self {
            instances: accounts.collect(),
            ..Self::default()
        }
    }

    /// Whether the turn is to be paused.
    pub(crate) const fn is_spent(&self) -> bool {
        self.n_steps >= TURN_STEPS_MAX || self.size_bytes >= TURN_SIZE_BYTES_MAX
    }

    /// Counts something about as costly as a step.
    pub(crate) const fn spend_step(&mut self) {
        self.n_steps += 1;
    }

    /// Counts a fact.
    pub(super) const fn spend_bytes(&mut self, size_bytes: usize) {
        self.size_bytes += size_bytes;
    }

    /// Bytes of the facts since the last pause.
    pub(crate) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// Counts a step of an instance, if it may take one.
    pub(super) fn spend_step_of(&mut self, instance: InstanceNumber) -> Allowance {
        let account = self.instances.get_or_default(instance);
        let usage = &mut account.usage;
        if usage.n_steps >= LOOP_STEPS_MAX {
            let reason = format!("endless loop: {LOOP_STEPS_MAX} steps without a wait");
            return Allowance::Park(reason);
        }
        if usage.size_bytes >= LOOP_SIZE_BYTES_MAX {
            let size_mib = LOOP_SIZE_BYTES_MAX >> 20;
            let reason = format!("endless loop: it wrote {size_mib} MiB without a wait");
            return Allowance::Park(reason);
        }
        if account.n_steps >= INSTANCE_STEPS_PER_TURN_MAX {
            return Allowance::Pause;
        }
        account.n_steps += 1;
        usage.n_steps += 1;
        self.spend_step();
        Allowance::Step
    }

    /// Refunds a step that is postponed until after the pause.
    pub(super) fn return_step_of(&mut self, instance: InstanceNumber) {
        if let Some(account) = self.instances.get_mut(&instance) {
            account.usage.n_steps = account.usage.n_steps.saturating_sub(1);
        }
    }

    /// Counts facts that an instance made.
    pub(super) fn spend_bytes_of(&mut self, instance: InstanceNumber, size_bytes: usize) {
        if let Some(account) = self.instances.get_mut(&instance) {
            account.usage.size_bytes += size_bytes as u64;
        }
    }

    /// Counts a message that is about to be granted to a step.
    ///
    /// # Errors
    /// The step has reached its limit of messages without a wait.
    pub(crate) fn spend_message_of(
        &mut self,
        instance: InstanceNumber,
        step: &StepId,
    ) -> Result<(), String> {
        let account = self.instances.get_or_default(instance);
        let messages = &mut account.usage.messages;
        let n_granted = messages.get(step).copied().unwrap_or_default();
        if n_granted >= LOOP_MESSAGES_MAX {
            return Err(format!(
                "endless loop: step {step} sent {LOOP_MESSAGES_MAX} messages without a wait"
            ));
        }
        messages.insert(step.clone(), n_granted + 1);
        Ok(())
    }

    /// An instance's usage so far.
    pub(crate) fn usage_of(&self, instance: InstanceNumber) -> Option<&Usage> {
        let account = self.instances.get(&instance);
        account.map(|account| &account.usage)
    }

    /// Restores an instance's usage from before its wait, unless it already has usage in this turn.
    pub(crate) fn restore(&mut self, instance: InstanceNumber, usage: &Usage) {
        let account = self.instances.get_or_default(instance);
        if account.usage == Usage::default() {
            account.usage = usage.clone();
        }
    }

    /// The usage of all instances, to be stored across a pause.
    pub(super) fn into_usage(self) -> BTreeMap<InstanceNumber, Usage> {
        let accounts = self.instances.iter();
        accounts
            .map(|(number, account)| (*number, account.usage.clone()))
            .collect()
    }
}
