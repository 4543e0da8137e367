//! The pure function that turns a command into facts. Each handler is in the area of its command,
//! or in `decide/` if it spans areas.

mod backfill;
pub(crate) mod deletion;
pub(crate) mod duplicates;
mod enroll;
mod fire;
mod ids;
pub(crate) mod ingest;
mod placeholder;
pub(crate) mod quarantine;
mod receive;
mod upgrade;

use journey_types::limits::CUSTOMER_STATE_SIZE_BYTES_MAX;

pub use self::ids::look_up_id;
use super::command::{Command, Reply};
use super::decision::{DecideContext, Decision};
use super::phases::decide_in;
use super::rejection::Rejection;
use super::relay::message::RelayBody;
use super::state::CustomerState;
use super::turn::Turn;
use crate::journeys::retry;
use crate::messaging::{assign, claim, dead_letters, discard, external, send, settle};

/// The size up to which a customer accepts opt-outs. The extra room covers the failure reasons that
/// can take a state past its limit, and still bounds events that also set traits.
const OPT_OUT_SIZE_BYTES_MAX: usize = CUSTOMER_STATE_SIZE_BYTES_MAX / 4 * 5;

/// Decides what a command does. The source keeps the state before the turn.
///
/// A turn that reached its budget leaves a `paused_turn`. [`Command::ContinueTurn`] must precede
/// any other command for that customer, and is decided at the stamp of the pause, regardless of the
/// context.
///
/// # Errors
/// A [`Rejection`], which is deterministic and changes nothing.
///
/// # Panics
/// If the stamp precedes the customer's last stamp, or the event belongs to another customer. If a
/// turn is paused and the command is none of [`Command::ContinueTurn`], [`Command::Quarantine`],
/// [`Command::Park`] and [`Command::Release`]. If the customer is parked and the command is not
/// [`Command::Release`].
pub fn decide(
    source: &CustomerState,
    command: &Command,
    context: &DecideContext<'_>,
) -> Result<Decision, Rejection> {
    let turn = Turn::open(source, context);
    let state = turn.state();
    assert!(
        state.paused_turn.is_none()
            || matches!(
                command,
                Command::ContinueTurn
                    | Command::Quarantine { .. }
                    | Command::Park { .. }
                    | Command::Release
            ),
        "a paused turn of {} goes on before anything else",
        state.key
    );
    assert!(
        state.incidents.parked.is_none() || matches!(command, Command::Release),
        "nothing is decided for {}, which is parked",
        state.key
    );
    let decision = decide_in(turn, source, command)?;
    let size_bytes = decision.state.bounded_size_bytes();
    if size_bytes <= CUSTOMER_STATE_SIZE_BYTES_MAX || decision.events.is_empty() {
        send::require_upload(command, &decision)?;
        return Ok(decision);
    }
    if let Some(smaller) = decide_within(source, command, context, &decision) {
        return Ok(smaller);
    }
    match command {
        Command::Ingest { .. }
        | Command::Enroll(_)
        | Command::Send(_)
        | Command::BackfillAggregates(_)
        | Command::BackfillSummaries(_)
        | Command::Decide(_)
        | Command::ReplayQuarantined { .. } => Err(Rejection::StateTooLarge { size_bytes }),
        Command::Receive(message)
            if matches!(
                message.body,
                RelayBody::Event { .. } | RelayBody::Enroll { .. } | RelayBody::Import { .. }
            ) =>
        {
            Err(Rejection::StateTooLarge { size_bytes })
        }
        // Transferred holdings cannot be rejected, because no other customer can store them.
        Command::Receive(_) => Ok(decision),
        // Timers and outcomes cannot be rejected. The instances that they would advance are parked
        // instead, which shrinks the state.
        Command::FireTimers
        | Command::ContinueTurn
        | Command::Claim { .. }
        | Command::Settle { .. }
        | Command::ReplayDeadLetter { .. }
        | Command::RetryParked(_)
        | Command::AssignTask(_)
        | Command::Contact(_)
        | Command::BackfillSuppressions(_)
        | Command::SkipDuplicates { .. }
        | Command::Expire
        | Command::DeleteWithWorkspace
        | Command::ApplyControls
        | Command::Discard { .. }
        | Command::Quarantine { .. }
        | Command::Park { .. }
        | Command::Release => decide_in(Turn::open(source, context).over_size(), source, command),
    }
}

/// Runs the command's handler.
pub(super) fn execute(turn: &mut Turn<'_>, command: &Command) -> Result<Reply, Rejection> {
    placeholder::reject(turn, command)?;
    match command {
        Command::ApplyControls if !turn.state().is_person() => Ok(Reply::Continued),
        Command::Ingest { .. } | Command::Enroll(_) | Command::Send(_) | Command::Decide(_)
            if turn.state().key.is_address_record() =>
        {
            let workspace = &turn.state().key.workspace;
            let reason = format!("workspace {workspace} is reserved; use another name");
            Err(Rejection::EventRefused { reason })
        }
        Command::Receive(message) => receive::decide(turn, message),
        Command::Ingest { event, mode } => ingest::decide(turn, event, *mode),
        Command::Enroll(enrollment) => enroll::decide(turn, enrollment),
        Command::Send(request) => send::decide(turn, request),
        Command::BackfillAggregates(earlier) => backfill::decide(turn, earlier),
        Command::BackfillSummaries(events) => upgrade::summarize(turn, events),
        Command::BackfillSuppressions(events) => upgrade::suppress(turn, events),
        Command::FireTimers => Ok(fire::decide(turn)),
        Command::ContinueTurn => {
            turn.continue_paused_turn();
            Ok(Reply::Continued)
        }
        Command::Claim {
            effect,
            until,
            worker,
        } => claim::decide(turn, *effect, *until, worker),
        Command::Settle {
            generation,
            effect,
            attempt,
            outcome,
        } => settle::decide(turn, *generation, *effect, *attempt, outcome),
        Command::Contact(call) => Ok(Reply::Contact(Box::new(external::decide(turn, call)?))),
        Command::AssignTask(assignment) => assign::decide(turn, assignment),
        Command::ReplayDeadLetter {
            generation,
            effect,
            even_withdrawn,
        } => dead_letters::replay_dead_letter(turn, *generation, *effect, *even_withdrawn),
        Command::ReplayQuarantined { generation, entry } => {
            quarantine::replay_command(turn, *generation, *entry)
        }
        Command::Decide(question) => Ok(Reply::Decided(Box::new(turn.answer(question)?))),
        Command::RetryParked(parked) => Ok(retry::decide(turn, parked)),
        Command::SkipDuplicates {
            backup_at,
            stopped_at,
        } => Ok(duplicates::skip(turn, *backup_at, *stopped_at)),
        Command::Expire => Ok(Reply::Expiry(turn.expire_if_inactive())),
        Command::DeleteWithWorkspace => Ok(deletion::delete(turn)),
        Command::ApplyControls => {
            turn.sync_addresses();
            turn.backfill_statuses();
            turn.enter_shared_runs();
            Ok(Reply::Continued)
        }
        Command::Discard { generation, what } => discard::decide(turn, *generation, *what),
        Command::Quarantine {
            command,
            reason,
            parks,
        } => quarantine::quarantine(turn, command, reason, *parks),
        Command::Park { reason } => Ok(quarantine::park(turn, reason)),
        Command::Release => Ok(quarantine::release(turn)),
    }
}

/// Returns a decision to use instead of `too_large`, if the command has one.
fn decide_within(
    source: &CustomerState,
    command: &Command,
    context: &DecideContext<'_>,
    too_large: &Decision,
) -> Option<Decision> {
    let within = |turn: Turn<'_>, size_bytes_max: usize| {
        let decision = decide_in(turn, source, command).ok();
        decision.filter(|it| it.state.bounded_size_bytes() <= size_bytes_max)
    };
    let repeated = Turn::open(source, context);
    if is_opt_out(&repeated, command) {
        return within(repeated.over_size(), OPT_OUT_SIZE_BYTES_MAX);
    }
    // Otherwise every retry would park all of its instances again.
    let Reply::Retried { mut n_instances } = too_large.reply else {
        return None;
    };
    while n_instances > 1 {
        n_instances /= 2;
        let mut turn = Turn::open(source, context);
        turn.journeys.limit_retries(n_instances);
        if let Some(decision) = within(turn, CUSTOMER_STATE_SIZE_BYTES_MAX) {
            return Some(decision);
        }
    }
    None
}

fn is_opt_out(turn: &Turn<'_>, command: &Command) -> bool {
    let event = if let Command::Receive(message) = command
        && let RelayBody::Event { event, .. } = &message.body
    {
        Some(event)
    } else {
        command.event().map(|(event, _)| event)
    };
    event.is_some_and(|it| turn.is_opt_out(it))
}

#[cfg(test)]
mod tests;
