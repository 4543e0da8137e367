//! Builds the wire result of each event.

use std::time::Duration;

use journey_customer::kernel::Reply;
use journey_customer::messaging::{ConsentStatement, ConsentWarning};
use journey_model::Catalog;
use journey_partition::{Answer, Refusal};
use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status as EventStatus;
use journey_types::{CustomerEvent, EffectOrigin, PartitionId};
use tonic::Status;

use crate::convert::id_text;
use crate::node::Node;
use crate::refusals::{CallFailure, rejection_code, retry_after};
use crate::router::forward::hint_of;

/// The reason code of an accepted event whose two IDs were not merged.
pub(super) const NOT_MERGED_YET: &str = "not_merged_yet";

/// Replaces an event's provisional result with its partition's answer.
pub(super) fn answer_event(
    node: &Node,
    result: &mut wire::EventResult,
    partition: PartitionId,
    answer: Answer,
) {
    let mut leader = None;
    if let Answer::Refused(refusal) = &answer {
        node.metrics().shed(refusal.code(), 1);
        // This node has just lost leadership, and may already know the new leader.
        if matches!(refusal, Refusal::NotLeader) {
            leader = node.routes().leader_elsewhere(partition);
        }
    }
    let noted = std::mem::replace(result, event_result(node.origin(), partition, answer));
    if let Some(leader) = leader {
        result.leader_address = leader.address;
    }
    if result.status() != EventStatus::Accepted {
        return;
    }
    result.warnings = noted.warnings;
    if noted.reason == NOT_MERGED_YET {
        result.reason = noted.reason;
        result.message = "accepted, not merged yet".to_owned();
    }
}

fn event_result(origin: EffectOrigin, partition: PartitionId, answer: Answer) -> wire::EventResult {
    match answer {
        Answer::Done { reply, lsn } => {
            let status = if reply == Reply::Duplicate {
                EventStatus::Duplicate
            } else {
                EventStatus::Accepted
            };
            wire::EventResult {
                status: status.into(),
                partition: partition.get(),
                index: lsn.get(),
                ..Default::default()
            }
        }
        Answer::Rejected(rejection) => {
            let (code, retry) = rejection_code(&rejection);
            rejected(code, rejection.to_string(), retry)
        }
        Answer::Refused(refusal) => {
            let retry = refusal.is_retryable();
            let after = if retry {
                retry_after(&refusal)
            } else {
                Duration::ZERO
            };
            let mut result = wire::EventResult {
                retry_after_ms: u32::try_from(after.as_millis()).unwrap_or(u32::MAX),
                ..rejected(refusal.code(), refusal.to_string(), retry)
            };
            if let Refusal::Quarantined {
                kept: Some(kept), ..
            } = refusal
            {
                result.quarantine_id = id_text(origin, &kept.customer, kept.generation, kept.entry);
            }
            result
        }
    }
}

/// The warnings that the sender gets if the event is accepted. An event that is not about consent
/// costs three comparisons of its name and no allocation.
pub(super) fn warnings_of(event: &CustomerEvent, catalog: &Catalog) -> Vec<wire::EventWarning> {
    let catalog = catalog.within(&event.customer.workspace);
    let Some(statement) = ConsentStatement::of(event, catalog) else {
        return Vec::new();
    };
    let to_wire = |warning: &ConsentWarning| wire::EventWarning {
        code: match warning {
            ConsentWarning::UnreadableAnswer(_) => "unreadable_consent_answer",
            ConsentWarning::UnknownPurpose(_) => "unknown_purpose",
            ConsentWarning::UnknownChannel(_) => "unknown_channel",
            ConsentWarning::IncompleteGrant => "incomplete_consent",
        }
        .to_owned(),
        message: warning.to_string(),
    };
    statement.warnings.iter().map(to_wire).collect()
}

pub(super) fn rejected(code: &str, message: String, retry: bool) -> wire::EventResult {
    let status = EventStatus::Rejected.into();
    wire::EventResult {
        status,
        reason: code.to_owned(),
        message,
        retry,
        ..Default::default()
    }
}

/// The result for each event of a failed forwarded call.
pub fn failed_as(status: &Status) -> wire::EventResult {
    let failure = CallFailure::of(status);
    let after_ms = failure.retry_after.map_or(0, |after| after.as_millis());
    wire::EventResult {
        retry_after_ms: u32::try_from(after_ms).unwrap_or(u32::MAX),
        leader_address: hint_of(status).map_or_else(String::new, |leader| leader.address),
        ..rejected(&failure.reason, failure.message, failure.is_retryable)
    }
}
