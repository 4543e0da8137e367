//! The errors of API calls, before they are mapped to a gRPC status.

use std::time::Duration;

use journey_consensus::MetadataError;
use journey_partition::{PartitionError, Refusal};
use journey_types::PartitionId;

use crate::limits::VIOLATIONS_SIZE_BYTES_MAX;
use crate::routes::Leader;

/// A rejected or failed call. It converts to a gRPC status with `google.rpc` details.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ServerError {
    /// Fields of the request do not fit.
    #[error("invalid request: {}", violations.iter().map(|v| format!("{}: {}", v.field, v.description)).collect::<Vec<_>>().join("; "))]
    Invalid {
        /// Every field that does not fit.
        violations: Vec<Violation>,
    },
    /// Nobody knows who calls.
    #[error("{reason}")]
    Unauthenticated {
        /// What was wrong, and what to do.
        reason: String,
    },
    /// The caller may not do it.
    #[error("{reason}")]
    Forbidden {
        /// What it would take.
        reason: String,
    },
    /// There is no such thing.
    #[error("there is no {kind} `{name}`; {hint}")]
    NotFound {
        /// `customer`, `journey` …
        kind: &'static str,
        /// Which.
        name: String,
        /// What to do.
        hint: &'static str,
    },
    /// There is no such journey.
    #[error("there is no journey `{name}`; {}", near.as_ref().map_or_else(|| PUBLISHED.to_owned(), |near| format!("did you mean `{near}`?")))]
    NoJourney {
        /// Which.
        name: String,
        /// One that is written nearly so.
        near: Option<String>,
    },
    /// What is asked for exists in the contract and is not built yet.
    #[error("{what} is not available yet")]
    NotAvailableYet {
        /// What.
        what: String,
    },
    /// Too much at once; nothing was taken in.
    #[error("{reason}; nothing was accepted; send it again after {} ms", retry_after.as_millis())]
    Overloaded {
        /// `PARTITION_BUSY`, `HOT_CUSTOMER` …
        cause: &'static str,
        /// What is exhausted: `partition:3`, `workspace:default`, `disk`.
        subject: String,
        /// In words.
        reason: String,
        /// When to try again.
        retry_after: Duration,
    },
    /// The command may or may not have taken effect.
    #[error("the outcome is unknown: {reason}; send it again with the same ids")]
    OutcomeUnknown {
        /// Why.
        reason: String,
    },
    /// Not at the moment; nothing took effect.
    #[error("temporarily unavailable: {reason}")]
    Unavailable {
        /// Why.
        reason: String,
    },
    /// Another node leads the partition, or none does. Nothing took effect.
    #[error("this node does not lead partition {partition}; {}", leader.as_ref().map_or_else(|| "no leader is known at the moment, an election may be under way or this node is cut off from the others".to_owned(), |leader| format!("node {} at {} does", leader.node, leader.address)))]
    NotLeader {
        /// Which.
        partition: PartitionId,
        /// Who leads, where that is known.
        leader: Option<Leader>,
    },
    /// The customer's slot is moving to another partition. Nothing took effect.
    #[error("{}", Refusal::SlotMoving)]
    SlotMoving,
    /// The state of things does not allow it; the same call is refused until that has changed.
    #[error("{reason}")]
    Precondition {
        /// What stands against it, and what would have to be done first.
        reason: String,
    },
    /// Another change came between.
    #[error("{reason}; read the current state and retry")]
    Conflict {
        /// What came between.
        reason: String,
    },
    /// A fault of the node.
    #[error("the node failed: {reason}; see its log")]
    Internal {
        /// Why.
        reason: String,
    },
}

/// Where the names of journeys are found.
const PUBLISHED: &str = "`journeyctl journey list` shows what is published";

/// One field that does not fit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The path of the field, such as `events[3].customer_id`.
    pub field: String,
    /// What is wrong and what would be right.
    pub description: String,
}

impl ServerError {
    /// The error for an unknown customer.
    pub fn no_customer(key: &journey_types::CustomerKey) -> Self {
        Self::NotFound {
            kind: "customer",
            name: key.customer.to_string(),
            hint: "a customer exists after its first accepted event; check the id and the workspace",
        }
    }

    /// The error for a command that its partition did not process.
    #[must_use]
    pub fn refused(refusal: &Refusal) -> Self {
        if *refusal == Refusal::SlotMoving {
            return Self::SlotMoving;
        }
        let reason = refusal.to_string();
        Self::Unavailable { reason }
    }

    /// A request with one field that does not fit.
    #[must_use]
    pub fn invalid(field: impl Into<String>, description: impl Into<String>) -> Self {
        let violation = Violation {
            field: field.into(),
            description: description.into(),
        };
        Self::Invalid {
            violations: vec![violation],
        }
    }

    /// A refusal for several reasons: as many of them as every client takes with an answer, and how
    /// many more there are.
    #[must_use]
    pub fn invalid_all(mut violations: Vec<Violation>) -> Self {
        let mut left = VIOLATIONS_SIZE_BYTES_MAX;
        let fits = |violation: &&Violation| {
            let size_bytes = violation.field.len() + violation.description.len();
            let fits = size_bytes <= left;
            left = left.saturating_sub(size_bytes);
            fits
        };
        let n_shown = violations.iter().take_while(fits).count().max(1);
        let n_more = violations.len().saturating_sub(n_shown);
        if n_more > 0 {
            violations.truncate(n_shown);
            violations.push(Violation {
                field: "files".to_owned(),
                description: format!("{n_more} more problems; CheckJourneys returns all of them"),
            });
        }
        Self::Invalid { violations }
    }

    /// The machine-readable reason, upper snake case.
    #[must_use]
    pub const fn reason(&self) -> &'static str {
        match self {
            Self::Invalid { .. } => "INVALID_ARGUMENT",
            Self::Unauthenticated { .. } => "UNAUTHENTICATED",
            Self::Forbidden { .. } => "PERMISSION_DENIED",
            Self::NotFound { .. } | Self::NoJourney { .. } => "NOT_FOUND",
            Self::NotAvailableYet { .. } => "NOT_AVAILABLE_YET",
            Self::Overloaded { cause, .. } => cause,
            Self::OutcomeUnknown { .. } => "OUTCOME_UNKNOWN",
            Self::Unavailable { .. } => "UNAVAILABLE",
            Self::NotLeader { .. } => "NOT_LEADER",
            Self::SlotMoving => Refusal::SlotMoving.code(),
            Self::Precondition { .. } => "FAILED_PRECONDITION",
            Self::Conflict { .. } => "CONFLICT",
            Self::Internal { .. } => "INTERNAL",
        }
    }
}

impl From<MetadataError> for ServerError {
    fn from(error: MetadataError) -> Self {
        let reason = error.to_string();
        match error {
            MetadataError::RevisionConflict { .. } | MetadataError::Conflict { .. } => {
                Self::Conflict { reason }
            }
            MetadataError::OutcomeUnknown => Self::OutcomeUnknown { reason },
            MetadataError::Refused { .. } | MetadataError::NotBootstrapped => {
                Self::Unavailable { reason }
            }
            MetadataError::NoDocuments
            | MetadataError::DocumentTwice { .. }
            | MetadataError::DocumentName { .. }
            | MetadataError::DocumentTooLarge { .. }
            | MetadataError::PublishTooLarge { .. }
            | MetadataError::CatalogFull { .. }
            | MetadataError::NodePlace { .. }
            | MetadataError::Setting { .. } => Self::invalid("files", reason),
        }
    }
}

impl From<PartitionError> for ServerError {
    fn from(error: PartitionError) -> Self {
        if matches!(error, PartitionError::SlotMoving { .. }) {
            return Self::SlotMoving;
        }
        internal(error)
    }
}

/// Wraps an error as [`ServerError::Internal`].
pub fn internal(error: impl std::fmt::Display) -> ServerError {
    ServerError::Internal {
        reason: error.to_string(),
    }
}
