//! The reference to an instance's position, used by timers, effects and run queues.

use journey_types::InstanceNumber;

/// A position of an instance. Each instance currently has exactly one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct PositionRef {
    /// The instance.
    pub instance: InstanceNumber,
    /// The position number; 0 for the main position.
    pub number: u16,
}

impl From<InstanceNumber> for PositionRef {
    fn from(instance: InstanceNumber) -> Self {
        let number = 0;
        Self { instance, number }
    }
}
