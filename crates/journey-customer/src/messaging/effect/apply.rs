//! Applies effect facts to the outbox. A grant adds a row, and a terminal outcome or a withdrawal
//! removes it.

use std::sync::Arc;

use journey_types::{Destination, EffectKey, InstanceNumber, TimeSpan, Timestamp};

use super::fact::{EffectFact, MessageGranted, WorkEmitted};
use super::{EffectBody, EffectStatus, MessageBody, NO_ANSWER, OutboxRow, Outcome, WorkBody};
use crate::kernel::CustomerState;
use crate::messaging::contact::fact::uncount;

impl EffectFact {
    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::MessageGranted(granted) => grant(state, granted),
            Self::MessageRefused { .. } | Self::MessageDeferred { .. } => {}
            Self::Held {
                effect,
                until,
                reason,
            } => {
                of(state, *effect).status = EffectStatus::Held {
                    until: *until,
                    reason: reason.clone(),
                };
            }
            Self::WorkEmitted(emitted) => emit(state, emitted),
            Self::TaskOverdue {
                effect,
                escalated_to,
                ..
            } => escalate(state, *effect, escalated_to.as_ref()),
            Self::TaskAssigned { effect, assignee } => {
                if let EffectBody::Work(work) = &mut of(state, *effect).body {
                    work.assignee.clone_from(assignee);
                }
            }
            Self::Claimed {
                effect,
                attempt,
                until,
                worker,
                rendering,
            } => {
                claim(state, *effect, *attempt, *until, worker);
                if let Some(rendering) = rendering {
                    of(state, *effect).set_rendering(rendering);
                }
            }
            Self::Withdrawn {
                effect,
                reason,
                stays: true,
                ..
            } => withdraw_after_attempt(state, *effect, reason),
            Self::Withdrawn { effect, .. } => {
                state.outbox.remove(effect);
                uncount(state, *effect);
            }
            Self::Settled {
                effect, outcome, ..
            } => settle(state, *effect, outcome),
            Self::Readdressed {
                effect,
                recipient,
                clears_text,
                ..
            } => of(state, *effect).readdress(recipient, *clears_text),
        }
    }
}

/// Puts a granted message into the outbox under the sequence of its own fact.
fn grant(state: &mut CustomerState, granted: &MessageGranted) {
    let effect = state.last_sequence.into();
    let row = OutboxRow {
        effect,
        generation: state.generation,
        emitter: None,
        created_at: state.stamp,
        position: granted.position,
        journey: granted.journey.clone(),
        version: granted.version,
        step: granted.step.clone(),
        destination: Destination::Channel(granted.channel.clone()),
        purpose: granted.purpose.clone(),
        send_by: granted.send_by,
        body: EffectBody::Message(MessageBody {
            content: granted.content.clone(),
            content_version: granted.content_version,
            locale: granted.locale.clone(),
            rendered: granted.rendered.clone(),
            traits: granted.traits.clone(),
            address: granted.address.clone(),
            why: granted.why.clone(),
            failed_channels: granted.failed_channels.clone(),
            fallback: granted.fallback.clone(),
            depth: granted.depth,
            address_id: granted.address_id,
            scope: granted.scope.clone(),
            digest: granted.digest.clone(),
        }),
        attempt: 0,
        status: EffectStatus::Open,
        attempts: Vec::new(),
        attempts_before_replay: 0,
        attempts_returned: 0,
        returned_in_a_row: 0,
        withdrawn: None,
        launch: granted.launch,
    };
    state.outbox.insert(effect, Arc::new(row));
}

/// Puts a call or task into the outbox under the sequence of its own fact.
fn emit(state: &mut CustomerState, emitted: &WorkEmitted) {
    let effect = state.last_sequence.into();
    let row = OutboxRow {
        effect,
        generation: state.generation,
        emitter: None,
        created_at: state.stamp,
        position: emitted.position,
        journey: emitted.journey.clone(),
        version: emitted.version,
        step: emitted.step.clone(),
        destination: emitted.destination.clone(),
        purpose: emitted.purpose.clone(),
        send_by: emitted.send_by,
        body: EffectBody::Work(WorkBody {
            kind: emitted.kind,
            input: emitted.input.clone(),
            due_at: emitted.due_at,
            assignee: None,
        }),
        attempt: 0,
        status: EffectStatus::Open,
        attempts: Vec::new(),
        attempts_before_replay: 0,
        attempts_returned: 0,
        returned_in_a_row: 0,
        withdrawn: None,
        launch: None,
    };
    state.outbox.insert(effect, Arc::new(row));
}

/// Offers an overdue task to its escalation queue, if any, even if a worker has claimed it.
fn escalate(state: &mut CustomerState, effect: EffectKey, escalated_to: Option<&Destination>) {
    let row = of(state, effect);
    if let Some(destination) = escalated_to {
        row.destination = destination.clone();
        row.returned_in_a_row = 0;
        row.status = EffectStatus::Open;
    }
}

/// Marks a row as handed to a worker.
fn claim(
    state: &mut CustomerState,
    effect: EffectKey,
    attempt: u32,
    until: Timestamp,
    worker: &str,
) {
    let at = state.stamp;
    let row = of(state, effect);
    assert!(
        attempt == row.attempt + 1,
        "attempt {attempt} of effect {effect} after {}",
        row.attempt
    );
    if matches!(row.status, EffectStatus::Claimed { .. }) {
        row.returned_in_a_row = 0;
    }
    row.end_attempt(NO_ANSWER);
    row.attempt = attempt;
    row.begin_attempt(at, worker);
    row.status = EffectStatus::Claimed { until };
}

/// Records an outcome: a terminal one removes the row. The row may be gone already, when a receipt
/// comes after `Sent`.
fn settle(state: &mut CustomerState, effect: EffectKey, outcome: &Outcome) {
    match outcome {
        Outcome::Sent | Outcome::Delivered | Outcome::Completed { .. } => {
            state.outbox.remove(&effect);
        }
        Outcome::FailedForGood { .. } => {
            state.outbox.remove(&effect);
            uncount(state, effect);
        }
        Outcome::FailedForNow { reason, retry_at } => {
            let row = of(state, effect);
            row.end_attempt(reason);
            row.returned_in_a_row = 0;
            row.status = EffectStatus::Retrying {
                retry_at: *retry_at,
                reason: reason.clone(),
            };
        }
        Outcome::Returned { retry_at } => {
            let row = of(state, effect);
            let reason = row.return_attempt();
            row.status = match *retry_at {
                None => EffectStatus::Open,
                Some(retry_at) => EffectStatus::Retrying { retry_at, reason },
            };
        }
    }
}

/// Prevents retries after the current attempt, or marks a dead letter as withdrawn.
fn withdraw_after_attempt(state: &mut CustomerState, effect: EffectKey, reason: &str) {
    let row = match state.incidents.dead_letters.get_mut(&effect) {
        Some(letter) => &mut Arc::make_mut(letter).row,
        None => of(state, effect),
    };
    row.withdrawn = Some(reason.to_owned());
}

fn of(state: &mut CustomerState, effect: EffectKey) -> &mut OutboxRow {
    let row = state.outbox.get_mut(&effect);
    assert!(
        row.is_some(),
        "a fact speaks of effect {effect}, which is not in the outbox"
    );
    Arc::make_mut(row.expect("asserted above"))
}

/// Extends the deadlines of an instance's effects.
pub(crate) fn extend_deadlines(
    state: &mut CustomerState,
    number: InstanceNumber,
    delayed_by: TimeSpan,
) {
    let of_instance = |row: &Arc<OutboxRow>| row.position.instance == number;
    // Check first, because mutable access copies a shared outbox.
    if !state.outbox.values().any(of_instance) {
        return;
    }
    for row in state.outbox.values_mut().filter(|row| of_instance(row)) {
        let row = Arc::make_mut(row);
        row.send_by = row.send_by.map(|send_by| send_by.plus(delayed_by));
        if let EffectBody::Work(work) = &mut row.body {
            work.due_at = work.due_at.map(|due_at| due_at.plus(delayed_by));
        }
    }
}
