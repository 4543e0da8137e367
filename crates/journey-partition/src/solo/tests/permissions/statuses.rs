//! The status counts add up, and agree with the outboxes.

use std::collections::BTreeMap;

use journey_types::MessageStatus;

use super::model::Violation;
use crate::solo::SoloPartition;
use crate::solo::tests::key;

pub(super) fn check(solo: &SoloPartition, customers: &[&str]) -> Result<(), Violation> {
    let mut by_status: BTreeMap<MessageStatus, i64> = BTreeMap::new();
    let mut n_messages = 0;
    for counts in solo.replica().lock().counts().values() {
        n_messages += counts
            .messages
            .values()
            .chain(counts.refused.values())
            .sum::<u64>();
        for (key, n) in &counts.statuses {
            *by_status.entry(key.status).or_default() += n;
        }
    }
    let states = customers
        .iter()
        .filter_map(|id| solo.customer(&key(id)).unwrap());
    let n_open: usize = states.map(|it| it.outbox.len()).sum();
    let of = |status| by_status.get(&status).copied().unwrap_or(0);
    let adds_up = by_status.values().all(|n| *n > 0)
        && by_status.values().sum::<i64>() == i64::try_from(n_messages).unwrap()
        && of(MessageStatus::Queued) + of(MessageStatus::Dispatched)
            == i64::try_from(n_open).unwrap();
    let detail = format!("{by_status:?} for {n_messages} messages, {n_open} open");
    adds_up.then_some(()).ok_or(Violation {
        rule: "status counts",
        detail,
    })
}
