//! The first law: what a command does to a customer is decided here, purely. One file per command
//! in `decide/`.

mod address_record;
mod assign;
mod backfill;
mod claim;
mod contact;
mod dead_letters;
mod deletion;
mod discard;
mod duplicates;
mod early_receipt;
mod enroll;
mod fire;
mod ids;
mod ingest;
mod moved_receipt;
mod quarantine;
mod receive;
mod retry;
mod send;
mod settle;
mod size_limit;

pub use self::ids::look_up_id;

use journey_types::Sequence;
use journey_types::limits::CUSTOMER_STATE_SIZE_BYTES_MAX;

use crate::command::{Command, Reply};
use crate::decision::{DecideContext, Decision};
use crate::identity::RelayBody;
use crate::rejection::Rejection;
use crate::state_source::StateSource;
use crate::turn::Turn;

/// Decides what a command does. The source keeps the state before the turn.
///
/// A turn that reached its budget leaves a `paused_turn`: [`Command::ContinueTurn`] comes before
/// any other command of that customer, and is decided at the stamp of the pause whatever the
/// context says.
///
/// # Errors
/// A [`Rejection`]: deterministic, and nothing changed.
///
/// # Panics
/// When the stamp lies before the customer's last, when the event is another customer's, and when a
/// turn is paused and the command is none of [`Command::ContinueTurn`], [`Command::Quarantine`],
/// [`Command::Park`] and [`Command::Release`]; when the customer is parked and the command is not
/// [`Command::Release`].
pub fn decide(
    source: &dyn StateSource,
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
    let decision = decide_in(turn, command)?;
    let size_bytes = decision.state.bounded_size_bytes();
    if size_bytes <= CUSTOMER_STATE_SIZE_BYTES_MAX || decision.events.is_empty() {
        return Ok(decision);
    }
    if let Some(smaller) = size_limit::decide_within(source, command, context, &decision) {
        return Ok(smaller);
    }
    match command {
        Command::Ingest { .. }
        | Command::Enroll(_)
        | Command::Send(_)
        | Command::BackfillAggregates(_)
        | Command::Decide(_)
        | Command::ReplayQuarantined { .. } => Err(Rejection::StateTooLarge { size_bytes }),
        Command::Receive(message) => match matches!(
            message.body,
            RelayBody::Event { .. } | RelayBody::Enroll { .. } | RelayBody::Import { .. }
        ) {
            true => Err(Rejection::StateTooLarge { size_bytes }),
            // Holdings have nowhere else to go.
            false => Ok(decision),
        },
        // Time and outcomes cannot be refused: what they would move is parked instead, which
        // shrinks the customer.
        Command::FireTimers
        | Command::ContinueTurn
        | Command::Claim { .. }
        | Command::Settle { .. }
        | Command::ReplayDeadLetter { .. }
        | Command::RetryParked(_)
        | Command::AssignTask(_)
        | Command::Contact(_)
        | Command::SkipDuplicates { .. }
        | Command::Expire
        | Command::DeleteWithWorkspace
        | Command::FollowControls
        | Command::Discard { .. }
        | Command::Quarantine { .. }
        | Command::Park { .. }
        | Command::Release => decide_in(Turn::open(source, context).over_size(), command),
    }
}

/// The one order of a turn: what operators said of journeys, the command, what follows from both
/// until nothing moves.
fn decide_in(mut turn: Turn<'_>, command: &Command) -> Result<Decision, Rejection> {
    if let Some(answer) = deletion::intercept(&turn, command) {
        return Ok(turn.close(answer?));
    }
    let mut is_new = turn.state().last_sequence == Sequence::default();
    if turn.state().may_return(turn.context.catalog) && command.creates_customer() {
        turn.revive();
        is_new = true;
    }
    let follows_first = !matches!(
        command,
        Command::ContinueTurn
            | Command::DeleteWithWorkspace
            | Command::Quarantine { .. }
            | Command::Park { .. }
            | Command::Release
    );
    if follows_first && turn.state().is_person() {
        // Nobody is created by a question.
        let is_heard_of = turn.state().last_sequence > Sequence::default()
            || matches!(
                command,
                Command::Ingest { .. }
                    | Command::Enroll(_)
                    | Command::Send(_)
                    | Command::Receive(_)
            );
        turn.follow_schedules();
        if is_heard_of {
            turn.meet_conditions();
        }
        turn.begin_overdue_work();
        turn.follow_operations(is_new);
        turn.follow_controls();
        turn.end_overdue_work();
        turn.follow_suspensions();
        turn.resume_digests();
        if turn.has_intents() {
            turn.advance();
        }
        if is_new && command.introduces_customer() {
            turn.introduce_customer();
        }
    }
    let reply = carry_out(&mut turn, command)?;
    turn.advance_if_moving();
    turn.offer_freed_places();
    turn.rearm_schedules();
    Ok(turn.close(reply))
}

/// A command's own part of its turn.
fn carry_out(turn: &mut Turn<'_>, command: &Command) -> Result<Reply, Rejection> {
    match command {
        Command::FollowControls if !turn.state().is_person() => Ok(Reply::Continued),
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
        Command::FireTimers => Ok(fire::decide(turn)),
        Command::ContinueTurn => {
            turn.go_on_after_pause();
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
        Command::Contact(call) => Ok(Reply::Contact(Box::new(contact::decide(turn, call)?))),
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
        Command::FollowControls => {
            turn.sync_addresses();
            turn.backfill_statuses();
            turn.enter_waves();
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

#[cfg(test)]
mod tests;
