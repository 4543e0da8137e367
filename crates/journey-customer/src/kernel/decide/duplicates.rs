//! `SkipDuplicates`: after a restore, skips the messages that the old cluster may have sent between
//! the backup and its end.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_types::{EffectKey, TimeSpan, Timestamp};

use super::fire::fire_before;
use crate::kernel::command::Reply;
use crate::kernel::turn::Turn;
use crate::messaging::{EffectStatus, OutboxRow, message};

/// The reason in the timeline and in the message status.
const REASON: &str = "possibly sent before the restore";

/// Fires the timers that the old cluster may have fired, and skips their messages together with
/// the possible duplicates in the outbox. A skipped message counts for frequency caps, and its
/// instance continues as if the message had been delivered.
pub(super) fn skip(turn: &mut Turn<'_>, backup_at: Timestamp, stopped_at: Timestamp) -> Reply {
    let rows = turn.state().outbox.values();
    let new = rows.filter(|row| !may_be_duplicate(row, backup_at, stopped_at));
    let mut seen: BTreeSet<EffectKey> = new.map(|row| row.effect).collect();
    turn.skip_before(stopped_at);
    let mut duplicates = Vec::new();
    loop {
        while let Some(row) = next_unseen(turn, &mut seen) {
            let requested_at = row.request().scope.and_then(|it| it.requested_at);
            let is_due_later = requested_at.is_some_and(|at| at >= stopped_at);
            if !is_due_later && row.withdrawn.is_none() && !is_paused_since(turn, &row, backup_at) {
                skip_row(turn, &row);
                duplicates.push(row);
            }
        }
        // One instant at a time, so that a skipped message ends its wait before the timeout.
        let end = stopped_at.min(turn.stamp);
        let due_at = turn.state().next_due_at().filter(|at| *at < end);
        let Some(due_at) = due_at.filter(|_| !turn.is_spent()) else {
            return Reply::Skipped { duplicates };
        };
        fire_before(turn, due_at.plus(TimeSpan::from_ms(1)));
    }
}

/// Skips the possible duplicates that a turn queues after the release, such as for a resent event.
pub(in crate::kernel) fn skip_after_release(turn: &mut Turn<'_>) {
    if turn.context.restore.skips_before.is_none() {
        return;
    }
    let mut seen = BTreeSet::new();
    while let Some(row) = next_unseen(turn, &mut seen) {
        let requested_at = row.request().scope.and_then(|it| it.requested_at);
        // A fallback has the due time of a message that was not skipped.
        let is_first = row
            .message()
            .is_some_and(|it| it.failed_channels.is_empty());
        let is_new = is_first && row.created_at == turn.stamp && row.attempt == 0;
        if is_new && turn.skips_as_duplicate(requested_at) {
            skip_row(turn, &row);
        }
    }
}

/// Calls and tasks stay.
fn skip_row(turn: &mut Turn<'_>, row: &OutboxRow) {
    if row.message().is_none() {
        return;
    }
    turn.set_cause_time(row.requested_at());
    message::withdraw(turn, row, REASON.to_owned(), false);
    turn.count_for_caps(row);
    message::receive(turn, row.effect, true);
    // The next step may send a message, which the old cluster may have sent as well.
    if !turn.is_spent() {
        turn.advance();
    }
}

/// Whether a pause that is already in the backup holds the effect. Before a later pause, the old
/// cluster may have dispatched it.
fn is_paused_since(turn: &Turn<'_>, row: &OutboxRow, backup_at: Timestamp) -> bool {
    let (catalog, state) = (turn.context.catalog, turn.state());
    let control = catalog.controls.get(&row.journey);
    let of_journey = control.and_then(|it| it.paused.as_ref()).map(|it| it.at);
    let pause = state.pause_of(row.position.instance, &row.step);
    let operations = pause.into_iter().flat_map(|it| &it.operations);
    let of_instance = operations.filter_map(|it| Some(catalog.operations.get(it)?.said.at));
    let answers = state.contact.consents.iter();
    let of_customer = answers
        .filter(|(scope, answer)| scope.is_pause() && !answer.is_granted)
        .filter(|_| row.message().is_some() && state.contact.has_paused_purpose(&row.purpose))
        .map(|(_, answer)| answer.answered_at);
    let mut pauses = of_journey.into_iter().chain(of_instance).chain(of_customer);
    turn.is_row_paused(row) && pauses.any(|at| at <= backup_at)
}

fn next_unseen(turn: &Turn<'_>, seen: &mut BTreeSet<EffectKey>) -> Option<Arc<OutboxRow>> {
    let mut rows = turn.state().outbox.values();
    rows.find(|row| seen.insert(row.effect)).cloned()
}

/// Whether the old cluster may have dispatched this effect, or the same one under another ID.
fn may_be_duplicate(row: &OutboxRow, backup_at: Timestamp, stopped_at: Timestamp) -> bool {
    if row.created_at < stopped_at {
        let is_in_flight = matches!(row.status, EffectStatus::Claimed { .. });
        return is_in_flight || row.claimable_from() < stopped_at;
    }
    // The effect was queued during the hold, and has stored its due time.
    backup_at < row.requested_at() && row.requested_at() < stopped_at
}
