//! The messages that a partition's actor receives.

use std::sync::Arc;

use journey_codec::MoveRecord;
use journey_customer::kernel::Command;
use journey_model::Catalog;
use journey_types::{Advance, BackupMark, CustomerKey};
use tokio::sync::{mpsc, oneshot};
use tracing::Span;
use tracing::span::Id;

use super::admission::Permit;
use crate::core::{
    Answer, ConfirmationId, Dispatch, Input, OperationPreview, PartitionStatus, ProposalId,
    QuarantinedCommand, Refusal, SubmissionOrder, Subscription, WorkerId,
};
use crate::journal::ProposeResult;

/// A message to the actor. There is one per request and partition, never one per event.
#[derive(Debug)]
pub(super) enum PartitionMessage {
    /// Commands of one request.
    Submit {
        commands: Vec<(CustomerKey, Command)>,
        order: Option<SubmissionOrder>,
        answers: oneshot::Sender<Vec<Answer>>,
        /// Held until the request is answered, which bounds the mailbox.
        permit: Permit,
        /// The tracing span of the request.
        span: Span,
    },
    /// A linearizable read.
    Read(oneshot::Sender<Result<(), Refusal>>),
    /// Journals a backup mark.
    MarkBackup(BackupMark, oneshot::Sender<Result<(), Refusal>>),
    /// Advances the watermark of a producer that numbers its events.
    Advance(Advance, oneshot::Sender<Result<(), Refusal>>),
    /// A step of a slot move.
    Move(Box<MoveRecord>, oneshot::Sender<Result<(), Refusal>>),
    /// The result of a proposal.
    Proposed {
        proposal: ProposalId,
        result: ProposeResult,
    },
    /// The answer to a request for proof of leadership.
    Confirmed {
        confirmation: ConfirmationId,
        leads: bool,
    },
    /// A worker stream opened.
    Subscribe {
        subscription: Subscription,
        dispatches: mpsc::Sender<Dispatch>,
    },
    /// A worker stream closed.
    Unsubscribe(WorkerId),
    /// An input that is passed to the core unchanged: leadership, catalogs, credit, wake-ups and
    /// operator commands.
    Input(Box<Input>),
    /// Prepares a leadership transfer. The actor replies when no work is in flight.
    StepDown(oneshot::Sender<()>),
    /// Requests a summary of the partition's state.
    Status(oneshot::Sender<PartitionStatus>),
    /// Starts a preview of the newest operation in a catalog.
    Preview(Arc<Catalog>, oneshot::Sender<OperationPreview>),
    /// Requests the commands for which `decide` panicked.
    Quarantine(oneshot::Sender<Vec<QuarantinedCommand>>),
}

impl PartitionMessage {
    /// The parent span for handling this message: the request's span, or else the current span.
    pub(super) fn span(&self) -> Option<Id> {
        let of_request = if let Self::Submit { span, .. } = self {
            span.id()
        } else {
            None
        };
        of_request.or_else(|| Span::current().id())
    }
}
