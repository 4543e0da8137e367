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
