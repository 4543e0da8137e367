//! Withdraws the messages of an instance that ends early: unclaimed messages immediately, claimed
//! ones when the worker returns them unsent.

use std::slice::from_ref;
use std::sync::Arc;

use journey_model::StepKind;
use journey_types::{EffectKey, InstanceNumber, MessageStatus, StepId};

use super::{awaiting, fall_back};
use crate::arbiter::{Reach, Reason, reach};
use crate::contact::fact::ContactFact;
use crate::effect::fact::EffectFact;
use crate::effect::{EffectBody, GatheredMessage, OutboxRow};
use crate::instance::{Departure, Ending, Instance};
use crate::printer::ending_text;
use crate::transactional::ADDRESS_SUPPRESSED;
use crate::turn::Turn;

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
pub(crate) fn withdraw_of(turn: &mut Turn<'_>, instance: InstanceNumber, since: &str) {
    let catalog = turn.context.catalog;
    turn.drop_fallback_intents(instance);
    withdraw_items(turn, instance, |it| !it.request().is_kept(catalog), since);
    withdraw_those(turn, |row| row.position.instance == instance, since);
}

/// Removes the selected items of an instance from all digests. Items can be selected by their step,
/// and by the earliest time of their creation.
pub(crate) fn withdraw_items(
    turn: &mut Turn<'_>,
    instance: InstanceNumber,
    is_selected: impl Fn(&GatheredMessage) -> bool,
    since: &str,
) {
    let is_withdrawn = |it: &GatheredMessage| it.instance.number == instance && is_selected(it);
    let of_intents = turn.remove_from_digest_intents(is_withdrawn);
    let unsent = || turn.state().digest_items().chain(&of_intents);
    let reason = match unsent().any(|it| is_withdrawn(it)) {
        true => since.to_owned(),
        false => format!("{since}; the digest was already sent, so only a fallback would change"),
    };
    let items = unsent().chain(turn.state().sent_digest_items(turn.stamp));
    let items = items.filter(|it| is_withdrawn(it));
    let (steps, times): (Vec<StepId>, Vec<_>) = items
        .map(|it| (it.step.clone(), it.scope.requested_at))
        .unzip();
    let Some(created_since) = times.into_iter().min() else {
        return;
    };
    turn.record(match turn.stores_messaging() {
        true => ContactFact::ItemsWithdrawn {
            instance,
            steps,
            created_since,
            reason,
        },
        false => ContactFact::GatheredWithdrawn { instance },
    });
}

/// Withdraws and returns the selected messages, except those with `keep: true`.
pub(crate) fn withdraw_those(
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
    let rows = rows.map(|row| (row, row.is_with_worker(turn.stamp)));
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
pub(crate) fn expire(turn: &mut Turn<'_>, row: &OutboxRow, reason: &str) {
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
        if row.may_have_gone_out() {
            turn.count_for_caps(row);
        }
    }
}

/// Suppresses a granted message. An instance that awaits it takes the `refused` path.
pub(crate) fn refuse_granted(turn: &mut Turn<'_>, row: &OutboxRow, reason: &Reason) {
    let reason = reason.code();
    let stays = row.is_with_worker(turn.stamp);
    remove(turn, row, reason.clone(), stays, MessageStatus::Suppressed);
    if !stays {
        lead_on(turn, row, reason);
    }
}

/// Tries the next channel for a granted message whose channel is unreachable.
pub(crate) fn redirect(turn: &mut Turn<'_>, row: &OutboxRow) {
    let stays = row.is_with_worker(turn.stamp);
    let reason = Reason::Unreachable.code();
    // The caller of a transactional message needs to know that another address would help.
    let is_suppressed = |it| reach(turn, &row.purpose, from_ref(it)) == Reach::Suppressed;
    let channel = row.destination.channel();
    let stored = match !stays && row.is_transactional() && channel.is_some_and(is_suppressed) {
        true => ADDRESS_SUPPRESSED.to_owned(),
        false => reason.clone(),
    };
    remove(turn, row, stored, stays, MessageStatus::Suppressed);
    if !stays {
        lead_on(turn, row, reason);
    }
}

/// Completes the withdrawal of an effect that was claimed when it was withdrawn. Returns false for
/// any other effect.
pub(crate) fn complete_withdrawal(turn: &mut Turn<'_>, effect: EffectKey) -> bool {
    let Some(row) = turn.state().outbox.get(&effect).cloned() else {
        return false;
    };
    let Some(reason) = row.withdrawn.clone() else {
        return false;
    };
    let is_by_policy = [Reason::NoConsent, Reason::Unreachable]
        .iter()
        .any(|it| it.code() == reason);
    let status = if is_by_policy {
        MessageStatus::Suppressed
    } else {
        MessageStatus::Withdrawn
    };
    remove(turn, &row, reason.clone(), false, status);
    lead_on(turn, &row, reason);
    true
}

/// Continues after a withdrawal. If the channel was unreachable, tries the next one; otherwise the
/// awaiting instance takes the `refused` path.
fn lead_on(turn: &mut Turn<'_>, row: &OutboxRow, reason: String) {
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
        turn.go(&position, Departure::Refused(reason), target);
    }
}

/// Whether the row is a message that its step does not keep. A digest is withdrawn item by item.
fn may_withdraw(turn: &Turn<'_>, row: &OutboxRow) -> bool {
    row.message().is_some() && !row.is_digest() && !row.request().is_kept(turn.context.catalog)
}
