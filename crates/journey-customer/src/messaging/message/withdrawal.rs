//! Withdraws the messages of an instance that ends early: unclaimed messages immediately, claimed
//! ones when the worker returns them unsent.
//!
//! Exits and goals of instances that have completed while their messages still wait.
//!
//! A reminder is often the last step of its journey. If the customer buys before the reminder has
//! left, the reminder is withdrawn as if its instance were still running.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{ExitTrigger, StepKind};
use journey_types::{CustomerEvent, EffectKey, InstanceNumber, MessageStatus, StepId};

use super::{awaiting, fall_back};
use crate::journeys::{Departure, Ending, Instance, PlacedMatch, ending_text};
use crate::kernel::{ConditionPlace, EvaluationSubject, Turn};
use crate::messaging::arbiter::{Reach, Reason, reach_in};
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::effect::fact::EffectFact;
use crate::messaging::effect::request::Request;
use crate::messaging::effect::{BatchedMessage, EffectBody, OutboxRow};
use crate::messaging::intent::Intent;
use crate::messaging::transactional::ADDRESS_SUPPRESSED;

/// Withdraws the messages of an instance that ended early, except those with `keep: true`.
pub(crate) fn withdraw_all(turn: &mut Turn<'_>, instance: &Instance, ending: &Ending) {
    match ending {
        Ending::Completed => return,
        Ending::Exited(reason) if reason == Ending::RESTARTED => return,
        Ending::Goal(_) | Ending::Exited(_) => {}
    }
    let since = format!("#{} ended: {}", instance.number, ending_text(ending));
    withdraw_of(turn, instance.number, &since);
}

/// Withdraws the messages and digest items of an instance, except those of steps with `keep: true`.
fn withdraw_of(turn: &mut Turn<'_>, instance: InstanceNumber, since: &str) {
    let catalog = turn.context.catalog;
    turn.drop_fallback_intents(instance);
    withdraw_items(turn, instance, |it| !it.request().is_kept(catalog), since);
    withdraw_selected(turn, |row| row.position.instance == instance, since);
}

/// Removes the selected items of an instance from all digests. Items can be selected by their step,
/// and by the earliest time of their creation.
pub(in crate::messaging) fn withdraw_items(
    turn: &mut Turn<'_>,
    instance: InstanceNumber,
    is_selected: impl Fn(&BatchedMessage) -> bool,
    since: &str,
) {
    let is_withdrawn = |it: &BatchedMessage| it.instance.number == instance && is_selected(it);
    let of_intents = turn.remove_from_digest_intents(is_withdrawn);
    let unsent = || turn.state().digest_items().chain(&of_intents);
    let reason = if unsent().any(|it| is_withdrawn(it)) {
        since.to_owned()
    } else {
        format!("{since}; the digest was already sent, so only a fallback would change")
    };
    let items = unsent().chain(turn.state().sent_digest_items(turn.stamp));
    let items = items.filter(|it| is_withdrawn(it));
    let (steps, times): (Vec<StepId>, Vec<_>) = items
        .map(|it| (it.step.clone(), it.scope.requested_at))
        .unzip();
    let Some(created_since) = times.into_iter().min() else {
        return;
    };
    turn.record(ContactFact::ItemsWithdrawn {
        instance,
        steps,
        created_since,
        reason,
    });
}

/// Withdraws and returns the selected messages, except those with `keep: true`.
pub(in crate::messaging) fn withdraw_selected(
    turn: &mut Turn<'_>,
    is_meant: impl Fn(&OutboxRow) -> bool,
    since: &str,
) -> Vec<OutboxRow> {
    let sent = turn.state().contact.messages.iter().filter(|(_, it)| {
        let row = it.fallback_at(turn.stamp).map(|row| OutboxRow {
            position: it.instance.into(),
            ..OutboxRow::clone(row)
        });
        row.is_some_and(|row| is_meant(&row) && may_withdraw(turn, &row))
    });
    for effect in sent.map(|(effect, _)| *effect).collect::<Vec<_>>() {
        turn.cancel_late_fallback(effect);
    }
    let letters = turn.state().incidents.dead_letters.values();
    let letters = letters.map(|letter| (&letter.row, true));
    let rows = turn.state().outbox.values().map(Arc::as_ref);
    let rows = rows.map(|row| (row, row.is_in_flight(turn.stamp)));
    let meant = rows
        .chain(letters)
        .filter(|(row, _)| is_meant(row) && may_withdraw(turn, row));
    let withdrawn = meant.filter_map(|(row, stays)| {
        let content = &row.message()?.content;
        let destination = &row.destination;
        let reason = format!("message {content} on {destination}, since {since}");
        Some((row.clone(), reason, stays))
    });
    let mut rows = Vec::new();
    for (row, reason, stays) in withdrawn.collect::<Vec<_>>() {
        withdraw(turn, &row, reason, stays);
        rows.push(row);
    }
    rows
}

/// Withdraws an effect. If it `stays`, the worker that claimed it may still send it. If it may
/// already have been sent, frequency caps count it as sent now.
pub(crate) fn withdraw(turn: &mut Turn<'_>, row: &OutboxRow, reason: String, stays: bool) {
    remove(turn, row, reason, stays, MessageStatus::Withdrawn);
}

/// Removes an effect that has outlived its `send_by`.
pub(in crate::messaging) fn expire(turn: &mut Turn<'_>, row: &OutboxRow, reason: &str) {
    remove(turn, row, reason.to_owned(), false, MessageStatus::Failed);
}

fn remove(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    reason: String,
    stays: bool,
    status: MessageStatus,
) {
    turn.record(EffectFact::Withdrawn {
        effect: row.effect,
        reason: reason.clone(),
        stays,
        message: row.message_ref(),
    });
    if !stays {
        turn.track(row, status, &reason);
        if row.may_have_been_sent() {
            turn.count_for_caps(row);
        }
    }
}

/// Suppresses a granted message. An instance that awaits it takes the `refused` path.
pub(in crate::messaging) fn skip_granted(turn: &mut Turn<'_>, row: &OutboxRow, reason: &Reason) {
    skip_with(turn, row, reason.code());
}

/// As [`skip_granted`], with the stored form of any reason.
pub(in crate::messaging) fn skip_with(turn: &mut Turn<'_>, row: &OutboxRow, reason: String) {
    let stays = row.is_in_flight(turn.stamp);
    remove(turn, row, reason.clone(), stays, MessageStatus::Suppressed);
    if !stays {
        continue_withdrawn(turn, row, reason);
    }
}

/// Tries the next channel for a granted message whose channel is unreachable.
pub(in crate::messaging) fn redirect(turn: &mut Turn<'_>, row: &OutboxRow) {
    let stays = row.is_in_flight(turn.stamp);
    let reason = Reason::Unreachable.code();
    // The caller of a transactional message needs to know that another address would help.
    let scope = row.request().scope;
    let is_suppressed = |it| reach_in(turn, scope, &row.purpose, it) == Reach::Suppressed;
    let channel = row.destination.channel();
    let stored = if !stays && row.is_transactional() && channel.is_some_and(is_suppressed) {
        ADDRESS_SUPPRESSED.to_owned()
    } else {
        reason.clone()
    };
    remove(turn, row, stored, stays, MessageStatus::Suppressed);
    if !stays {
        continue_withdrawn(turn, row, reason);
    }
}

/// Completes the withdrawal of an effect that was claimed when it was withdrawn. Returns false for
/// any other effect.
pub(in crate::messaging) fn complete_withdrawal(turn: &mut Turn<'_>, effect: EffectKey) -> bool {
    let Some(row) = turn.state().outbox.get(&effect).cloned() else {
        return false;
    };
    let Some(reason) = row.withdrawn.clone() else {
        return false;
    };
    let is_by_policy = [Reason::NoConsent, Reason::OptedOut, Reason::Unreachable]
        .iter()
        .any(|it| it.code() == reason);
    let status = if is_by_policy {
        MessageStatus::Suppressed
    } else {
        MessageStatus::Withdrawn
    };
    remove(turn, &row, reason.clone(), false, status);
    continue_withdrawn(turn, &row, reason);
    true
}

/// Continues after a withdrawal. If the channel was unreachable, tries the next one; otherwise the
/// awaiting instance takes the `refused` path.
fn continue_withdrawn(turn: &mut Turn<'_>, row: &OutboxRow, reason: String) {
    if reason == Reason::Unreachable.code() {
        if let EffectBody::Message(body) = &row.body
            && !row.is_replay()
        {
            fall_back(turn, row, body, &reason);
        }
    } else if let Some(position) = awaiting(turn, row.effect)
        && let StepKind::Message(message) = &position.step.kind
    {
        let target = message.refused.unwrap_or(position.step.next);
        turn.go_to(&position, Departure::Refused(reason), target);
    }
}

/// Whether the row is a message that its step does not keep. A digest is withdrawn item by item.
fn may_withdraw(turn: &Turn<'_>, row: &OutboxRow) -> bool {
    row.message().is_some() && !row.is_digest() && !row.request().is_kept(turn.context.catalog)
}

impl Turn<'_> {
    /// Withdraws the waiting messages of completed instances that the event would have ended.
    pub(crate) fn exit_completed(
        &mut self,
        event: &CustomerEvent,
        concerns: impl Fn(&Request<'_>) -> bool,
    ) {
        let state = &self.state;
        let rows = state
            .unsent_rows()
            .filter(|row| !row.is_cancelled() && !row.is_digest());
        let sent = state.contact.messages.values().filter_map(|it| {
            let row = it.fallback_at(self.stamp)?;
            Some(Request {
                instance: it.instance,
                ..row.request()
            })
        });
        let items = (state.digest_items())
            .chain(state.sent_digest_items(self.stamp))
            .chain(self.queues.intents.iter().flat_map(Intent::digest_items));
        // The same event may have started a fallback.
        let fallbacks = self.queues.intents.iter().filter(|it| it.is_fallback());
        let requests = rows
            .map(OutboxRow::request)
            .chain(sent)
            .chain(items.map(|it| it.request()))
            .chain(fallbacks.map(Intent::request));
        let ended: BTreeMap<InstanceNumber, String> = requests
            .filter(|it| !state.instances.contains_key(&it.instance) && concerns(it))
            .filter_map(|it| Some((it.instance, self.ending_by(&it, event)?)))
            .collect();
        for (instance, ending) in ended {
            withdraw_of(self, instance, &format!("{ending} after #{instance} ended"));
        }
    }

    /// Names the exit or the goal that the event meets.
    fn ending_by(&self, request: &Request<'_>, event: &CustomerEvent) -> Option<String> {
        let (scope, plan) = (request.scope?, request.plan(self.context.catalog)?);
        let subject = EvaluationSubject::of_fallback(scope, request.step, plan);
        let key = scope.key.as_deref();
        let exit = plan.exits.iter().find(|exit| {
            let place = ConditionPlace::Exit(&exit.reason);
            match &exit.trigger {
                ExitTrigger::Event(matching) => {
                    self.matches_as(PlacedMatch { matching, place }, key, subject, event)
                }
                ExitTrigger::When(condition) => {
                    self.changes
                        .touch(condition.dependencies(), request.instance)
                        && self.holds(condition, subject, place)
                }
            }
        });
        let goal = || {
            plan.goals
                .iter()
                .filter(|goal| goal.exit)
                .find(|goal| self.matches_as(PlacedMatch::of_goal(goal), key, subject, event))
        };
        let exit = exit.map(|exit| format!("exit {} matched", exit.reason));
        exit.or_else(|| goal().map(|goal| format!("goal {} was reached", goal.id)))
    }
}
