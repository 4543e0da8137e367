//! Maps rejections to reason codes and retry advice.

use std::time::Duration;

use journey_customer::kernel::Rejection;
use journey_partition::Refusal;
use journey_types::PartitionId;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::error::ServerError;
use crate::limits::{RETRY_AFTER_BUSY, RETRY_AFTER_DEFAULT, RETRY_AFTER_DISK};
use crate::node::Submitted;
use crate::router::forward::reason_of;

/// The code of a rejection, and whether the same command may be accepted later.
pub const fn rejection_code(rejection: &Rejection) -> (&'static str, bool) {
    match rejection {
        Rejection::TooManyEventIds { .. } => ("HOT_CUSTOMER", true),
        Rejection::StateTooLarge { .. } => ("CUSTOMER_TOO_LARGE", false),
        Rejection::EventRefused { .. } => ("EVENT_REFUSED", false),
        Rejection::EnrollRejected { .. } => ("ENROLL_REFUSED", false),
        Rejection::NotClaimable { .. } | Rejection::TaskClaimed { .. } => ("NOT_CLAIMABLE", false),
        Rejection::SendRejected(_) => ("SEND_REFUSED", false),
        Rejection::WrongOutcome { .. } => ("OUTCOME_UNFIT", false),
        Rejection::NoSuchIncident => ("NOT_SET_ASIDE", false),
        Rejection::NotReplayable { .. } => ("NOT_REPLAYABLE", false),
        Rejection::Erased { .. } | Rejection::BeforeErasure { .. } => ("ERASED", false),
        Rejection::WorkspaceDeleting { .. } => ("WORKSPACE_DELETING", false),
        Rejection::NotNow { .. } => ("IDENTITY_BUSY", true),
        Rejection::IdentityRejected { .. } => ("IDENTITY_REFUSED", false),
        Rejection::QuarantineFull => ("QUARANTINE_FULL", true),
    }
}

/// If every share was rejected on admission because of overload or low disk space, returns the
/// error with the longest retry delay.
pub(crate) fn overload_of<'s>(
    shares: impl Iterator<Item = (PartitionId, &'s Submitted)>,
) -> Option<ServerError> {
    let mut longest: Option<(PartitionId, &Refusal)> = None;
    for (partition, submitted) in shares {
        let Submitted::Refused(refusal) = submitted else {
            return None;
        };
        overload_subject(partition, refusal)?;
        let is_longer =
            longest.is_none_or(|(_, longest)| retry_after(refusal) > retry_after(longest));
        if is_longer {
            longest = Some((partition, refusal));
        }
    }
    let (partition, refusal) = longest?;
    Some(ServerError::Overloaded {
        cause: refusal.code(),
        subject: overload_subject(partition, refusal)?,
        reason: refusal.to_string(),
        retry_after: retry_after(refusal),
    })
}

/// The exhausted resource, if the rejection is due to overload or low disk space.
#[must_use]
pub fn overload_subject(partition: PartitionId, refusal: &Refusal) -> Option<String> {
    match refusal {
        Refusal::PartitionBusy { .. } => Some(format!("partition:{partition}")),
        Refusal::WorkspaceBusy { .. } => Some(format!("workspace on partition:{partition}")),
        Refusal::WorkspaceRate { .. } => Some("workspace".to_owned()),
        Refusal::DiskLow => Some("disk".to_owned()),
        Refusal::HotCustomer { .. }
        | Refusal::WorkspaceFull { .. }
        | Refusal::RetryInOrder
        | Refusal::Quarantined { .. }
        | Refusal::CustomerParked { .. }
        | Refusal::SlotMoving
        | Refusal::NotLeader
        | Refusal::NoSession { .. }
        | Refusal::OutcomeUnknown
        | Refusal::Producer { .. }
        | Refusal::Stopped { .. } => None,
    }
}

/// The suggested retry delay after a rejection.
pub fn retry_after(refusal: &Refusal) -> Duration {
    match refusal {
        Refusal::PartitionBusy { .. } | Refusal::WorkspaceBusy { .. } => RETRY_AFTER_BUSY,
        Refusal::WorkspaceRate { retry_after_ms, .. } => Duration::from_millis(*retry_after_ms),
        Refusal::DiskLow => RETRY_AFTER_DISK,
        Refusal::HotCustomer { .. }
        | Refusal::WorkspaceFull { .. }
        | Refusal::RetryInOrder
        | Refusal::Quarantined { .. }
        | Refusal::CustomerParked { .. }
        | Refusal::SlotMoving
        | Refusal::NotLeader
        | Refusal::NoSession { .. }
        | Refusal::OutcomeUnknown
        | Refusal::Producer { .. }
        | Refusal::Stopped { .. } => RETRY_AFTER_DEFAULT,
    }
}

/// Why a call to another node failed, for each of the items that were in it.
#[derive(Debug)]
pub struct CallFailure {
    /// The machine-readable reason code.
    pub reason: String,
    /// The error message.
    pub message: String,
    /// Whether a retry may succeed.
    pub is_retryable: bool,
    /// The retry delay that the other node suggested.
    pub retry_after: Option<Duration>,
}

impl CallFailure {
    /// Classifies the status of a failed call.
    pub fn of(status: &Status) -> Self {
        let is_retryable = matches!(
            status.code(),
            Code::Unavailable
                | Code::ResourceExhausted
                | Code::Aborted
                | Code::Cancelled
                | Code::Unknown
                | Code::DeadlineExceeded
        );
        let retry_info = status.get_details_retry_info();
        Self {
            // No reason code means a broken connection or a timeout, so the outcome is unknown.
            reason: reason_of(status).unwrap_or_else(|| "OUTCOME_UNKNOWN".to_owned()),
            message: status.message().to_owned(),
            is_retryable,
            retry_after: retry_info.and_then(|info| info.retry_delay),
        }
    }
}
