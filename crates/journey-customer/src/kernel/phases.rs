//! The order of a turn. [`PHASES`] lists every phase with the reason for its position.
//!
//! [`Turn::advance`] repeats [`ROUND`] until no work is left. Commands and timers also call it.

use journey_types::{Sequence, Timestamp};

use self::Phase::{Always, CatchUp, Closing, Comparing, RunCommand};
use super::command::Command;
use super::decide::{deletion, duplicates, execute};
use super::decision::Decision;
use super::rejection::Rejection;
use super::relay::message::RelayBody;
use super::state::CustomerState;
use super::turn::Turn;
use crate::messaging::count_subscriber;
use crate::messaging::parallel_run::expire_run_records;

/// One phase of a turn, by the condition under which it runs.
enum Phase {
    /// Applies the changes since the customer's last turn. Runs if [`Input::catches_up`].
    CatchUp(fn(&mut Turn<'_>, &Input<'_>)),
    Always(fn(&mut Turn<'_>, &Input<'_>)),
    /// Runs the command's handler. A rejection discards the turn.
    RunCommand,
    /// Runs if the turn has facts. An empty turn must stay empty, or it would be retried forever.
    Closing(fn(&mut Turn<'_>)),
    /// Like `Closing`, and also gets the customer as it was before the turn.
    Comparing(fn(&mut Turn<'_>, &CustomerState)),
}

/// The phases of a turn, in order.
const PHASES: [Phase; 28] = [
    // First, because it reads the stamp of the last turn, which the first fact overwrites.
    CatchUp(|turn, _| turn.sync_schedules()),
    // Before new conditions read these aggregates, and before a message evicts an older status.
    CatchUp(|turn, _| turn.backfill_sent_messages()),
    // Before the customer changes, so that only a change triggers a newly published condition.
    CatchUp(record_new_conditions),
    // Before operations: after a restore, their work counts as due at the time of their request.
    CatchUp(|turn, _| turn.begin_overdue_work()),
    // Before the command, so that the result is the same as if the sweep had arrived first.
    CatchUp(|turn, input| turn.apply_operations(input.is_new)),
    // After older operations, and before the command, which must not move a stopped journey.
    CatchUp(|turn, _| turn.apply_controls()),
    // After operations and controls, because later work has another cause.
    CatchUp(|turn, _| turn.end_overdue_work()),
    // Before the command, so that a claim or a timer sees the suspensions that apply now.
    CatchUp(|turn, _| turn.apply_suspensions()),
    // After every phase that lifts pauses.
    CatchUp(|turn, _| turn.resume_digests()),
    // Before the command, which may claim a resumed digest or compete with it for a cap.
    CatchUp(arbitrate_resumed_digests),
    // Between the conditions and the command: it notes the conditions that hold without input.
    CatchUp(mark_new_customer),
    // Directly before the command, so that only the command's work counts as due at its event.
    Always(set_event_time),
    RunCommand,
    // After the command, which only queues the instances, events and messages that it causes.
    Always(|turn, _| turn.advance_if_moving()),
    // After the arbiter, because a possible duplicate must be in the outbox to be skipped.
    Always(|turn, _| duplicates::skip_after_release(turn)),
    // After fallbacks, which take the place of their failed message under a cap first.
    Always(|turn, _| turn.offer_freed_slots()),
    // After the last step, which may have changed the time zone or a date.
    Always(|turn, _| turn.rearm_schedules()),
    // After the last evaluation, so that one fact sums up the remaining skip reasons.
    Closing(|turn| turn.record_unmet()),
    // After the last goal and message, which count for the customer's experiment arms.
    Closing(|turn| turn.record_results()),
    // Here and not with the operations, so that one that changes nothing causes no write.
    Closing(|turn| turn.record_applied()),
    // After operations, so that a revert that arrives late still finds its savepoint.
    Closing(|turn| turn.drop_expired_savepoints()),
    // After the last step, because a running instance keeps its records.
    Closing(expire_run_records),
    // After the last change of a trait or a device.
    Closing(|turn| turn.sync_changed_addresses()),
    // After the address book, which shows a proved or a changed address.
    Closing(crate::identity::unproved::review),
    // After the address book, whose addresses need no watch, and after the last fallback.
    Closing(|turn| turn.sync_watched()),
    // After the last event, merge or split, which change the purchase history.
    Closing(|turn| turn.sync_purchases()),
    // After the last change of consent and of the address book.
    Comparing(count_subscriber),
    // Last, because earlier phases send relay messages, and it may pseudonymize the customer.
    Closing(|turn| turn.close_identity()),
];

/// One round of [`Turn::advance`], in order.
const ROUND: [fn(&mut Turn<'_>); 8] = [
    // First, so that an event's exits and goals end an instance before it runs another step.
    |turn| turn.apply_raised(),
    // After events, which end instances and so free places for queued entries.
    |turn| turn.admit_queued(),
    // Before steps, so that a struggle or a pause that an event began stops them.
    |turn| turn.apply_suspensions(),
    // After all journeys have seen the event that ended a struggle.
    |turn| turn.release_struggle_holds(),
    // After suspensions are lifted, and before the arbiter.
    |turn| turn.resume_digests(),
    // After every phase that makes instances ready, so that they run in the order of entry.
    |turn| turn.run_ready(),
    // After steps change data, and before the arbiter, so that an exit prevents a message.
    |turn| turn.reevaluate_instances(),
    // Last, so that the messages of all journeys compete by priority.
    |turn| turn.arbitrate(),
];

/// The command of a turn, and the customer's status before the first phase.
struct Input<'c> {
    command: &'c Command,
    /// Whether the customer did not exist, or had expired.
    is_new: bool,
    /// False for an address record, a merged or erased identifier, and the commands that must
    /// work on a paused or parked customer.
    catches_up: bool,
}

/// Runs the [`PHASES`], unless the customer's workspace is being deleted. The turn was opened on
/// `source`.
pub(super) fn decide_in(
    mut turn: Turn<'_>,
    source: &CustomerState,
    command: &Command,
) -> Result<Decision, Rejection> {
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
    let input = Input {
        command,
        is_new,
        catches_up: follows_first && turn.state().is_person(),
    };
    let mut reply = None;
    for phase in &PHASES {
        match phase {
            CatchUp(run) if input.catches_up => run(&mut turn, &input),
            Always(run) => run(&mut turn, &input),
            RunCommand => reply = Some(execute(&mut turn, command)?),
            Closing(run) if turn.has_recorded() => run(&mut turn),
            Comparing(run) if turn.has_recorded() => run(&mut turn, source),
            CatchUp(_) | Closing(_) | Comparing(_) => {}
        }
    }
    Ok(turn.close(reply.expect("one phase runs the command")))
}

impl Turn<'_> {
    /// Runs until no work is left or the budget is spent.
    pub(crate) fn advance(&mut self) {
        loop {
            ROUND.iter().for_each(|run| run(self));
            if !self.can_move() || self.budget.is_spent() {
                break;
            }
        }
    }
}

fn record_new_conditions(turn: &mut Turn<'_>, input: &Input<'_>) {
    // A query must not create a customer.
    let is_heard_of = turn.state().last_sequence > Sequence::default()
        || matches!(
            input.command,
            Command::Ingest { .. } | Command::Enroll(_) | Command::Send(_) | Command::Receive(_)
        );
    if is_heard_of {
        turn.init_conditions();
    }
}

fn arbitrate_resumed_digests(turn: &mut Turn<'_>, _: &Input<'_>) {
    if turn.has_intents() {
        turn.advance();
    }
}

fn mark_new_customer(turn: &mut Turn<'_>, input: &Input<'_>) {
    if input.is_new && input.command.introduces_customer() {
        turn.init_new_customer();
    }
}

fn set_event_time(turn: &mut Turn<'_>, input: &Input<'_>) {
    if let Some(at) = event_time(input.command) {
        turn.set_cause_time(at);
    }
}

fn event_time(command: &Command) -> Option<Timestamp> {
    if let Command::Ingest { event, .. } = command {
        Some(event.occurred_at)
    } else if let Command::Receive(message) = command
        && let RelayBody::Event { event, .. } = &message.body
    {
        Some(event.occurred_at)
    } else {
        None
    }
}
