//! The reference by which facts name an instance.

use journey_types::{DefinitionVersion, InstanceNumber, JourneyId};

/// Names an instance together with its journey, so that counts per journey and version can be kept
/// from the facts alone, without the customer's state (a replica replays facts of customers whose
/// rows are already ahead).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct InstanceRef {
    /// Its number.
    pub number: InstanceNumber,
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
}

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
