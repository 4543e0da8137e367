//! The turns of customers and address records while their workspace is being deleted.

use journey_types::{Sequence, WorkspaceId};

use crate::kernel::command::{Command, Reply};
use crate::kernel::rejection::Rejection;
use crate::kernel::relay::message::RelayBody;
use crate::kernel::turn::Turn;

/// Erases the customer or address record, if its workspace is being deleted.
pub(super) fn delete(turn: &mut Turn<'_>) -> Reply {
    let (state, catalog) = (turn.state(), turn.context.catalog);
    let deletion = state.deletable_workspace();
    if let Some(deletion) = deletion.and_then(|it| catalog.running_deletion(it)) {
        turn.erase_with_workspace(deletion.started_at);
    }
    Reply::Recorded
}

/// Answers the commands that would add data to a workspace that is being deleted, send one of its
/// effects, or hide a customer in a tombstone. One pass over each partition is then enough. Returns
/// `None` for other commands.
pub(in crate::kernel) fn intercept(
    turn: &Turn<'_>,
    command: &Command,
) -> Option<Result<Reply, Rejection>> {
    let workspace = workspace_of(turn, command);
    turn.context.catalog.running_deletion(workspace)?;
    let rejection = Rejection::WorkspaceDeleting {
        workspace: workspace.clone(),
    };
    if let Command::Receive(message) = command {
        let is_receipt = matches!(
            message.body,
            RelayBody::Delivered { .. } | RelayBody::FromAddress(_)
        );
        // A relay would repeat a rejected message, so the message is dropped instead.
        let is_relayed = message.number > Sequence::default();
        return (!is_receipt).then(|| is_relayed.then_some(Reply::Recorded).ok_or(rejection));
    }
    let is_rejected = command.creates_customer()
        || matches!(
            command,
            Command::Claim { .. } | Command::Expire | Command::Contact(_)
        );
    is_rejected.then_some(Err(rejection))
}

fn workspace_of<'t>(turn: &'t Turn<'_>, command: &'t Command) -> &'t WorkspaceId {
    if let Command::Receive(message) = command
        && let RelayBody::ToAddress(request) = &message.body
    {
        return &request.workspace;
    }
    &turn.state().key.workspace
}
