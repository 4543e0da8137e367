//! What is sent to a partition's actor.

use std::sync::Arc;

use journey_codec::MoveRecord;
use journey_customer::Command;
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

/// One message: never one per event, always one per request and partition.
#[derive(Debug)]
pub(super) enum PartitionMessage {
    /// Commands of one request.
    Submit {
        commands: Vec<(CustomerKey, Command)>,
        order: Option<SubmissionOrder>,
        answers: oneshot::Sender<Vec<Answer>>,
        /// Held until the answers are out: this is what bounds the mailbox.
        permit: Permit,
        /// What it came in.
        span: Span,
    },
    /// A linearizable read.
    Read(oneshot::Sender<Result<(), Refusal>>),
    /// A backup is to have its place in the journal.
    MarkBackup(BackupMark, oneshot::Sender<Result<(), Refusal>>),
    /// A producer that numbers its events has come further.
    Advance(Advance, oneshot::Sender<Result<(), Refusal>>),
    /// A step of a slot move.
    Move(Box<MoveRecord>, oneshot::Sender<Result<(), Refusal>>),
    /// What became of a proposal.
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
    /// Anything that goes to the core as it is: leadership, catalogs, credit, wake-ups, operators'
    /// words.
    Input(Box<Input>),
    /// Another replica is to lead; told when nothing is under way any more.
    StepDown(oneshot::Sender<()>),
    /// The state at a glance.
    Status(oneshot::Sender<PartitionStatus>),
    /// Starts a preview of the newest operation in a catalog.
    Preview(Arc<Catalog>, oneshot::Sender<OperationPreview>),
    /// Commands whose deciding panicked.
    Quarantine(oneshot::Sender<Vec<QuarantinedCommand>>),
}

impl PartitionMessage {
    /// The span that it belongs to: that of a request, or wherever it is taken in.
    pub(super) fn span(&self) -> Option<Id> {
        let of_request = if let Self::Submit { span, .. } = self {
            span.id()
        } else {
            None
        };
        of_request.or_else(|| Span::current().id())
    }
}
