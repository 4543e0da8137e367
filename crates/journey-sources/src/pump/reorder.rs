//! Restores a customer's order in an outbox.
//!
//! Positions are ordered by (transaction, row ID), but the row ID alone gives the order of the
//! writes. If the two differ for a customer, that customer's events are sent early, in the order
//! of their IDs. Partitions deduplicate them by position until the watermark passes them.

use std::collections::{HashMap, HashSet};

use journey_types::{CustomerKey, Timestamp};

use super::Pump;
use super::delivery::next_request_len;
use crate::decode::Item;
use crate::error::SourceError;
use crate::limits::EVENTS_SENT_EARLY_MAX;
use crate::reader::{Reader, with_timeout};

impl Pump<'_> {
    /// Sends the events that delivering `batch` by position would put in the wrong order.
    ///
    /// Overtaken rows get `read_at`, the default time of the batch. With a later time, their traits
    /// and consent would override those of the rows that were written after them.
    pub(super) async fn send_early(
        &mut self,
        batch: &[Item],
        read_at: Timestamp,
        reader: &mut dyn Reader,
    ) -> Result<(), SourceError> {
        if let Some(first) = batch.first() {
            self.sent_early = self.sent_early.split_off(&first.position);
        }
        let mut last_writes = HashMap::new();
        for (customer, item) in self.unsent(batch) {
            let last = last_writes.entry(customer).or_insert(item.position.part);
            *last = item.position.part.max(*last);
        }
        let room = EVENTS_SENT_EARLY_MAX.saturating_sub(self.sent_early.len());
        let mut overtaken = Vec::new();
        while !last_writes.is_empty() && overtaken.len() <= room {
            let records = with_timeout(reader.read_overtaken()).await?;
            if records.is_empty() {
                break;
            }
            let items = self.decode(records, read_at).await?;
            let earlier = self.unsent(&items).filter(|(customer, item)| {
                let last = last_writes.get(customer);
                last.is_some_and(|last| item.position.part < *last)
            });
            overtaken.extend(earlier.map(|(_, item)| item.clone()));
        }
        let mut early = misordered(self.unsent(batch).chain(self.unsent(&overtaken)).collect());
        if early.len() > room {
            tracing::warn!(
                source = %self.options.name,
                limit = EVENTS_SENT_EARLY_MAX,
                "too many outbox events to reorder, so some follow transaction order; keep \
                 transactions short"
            );
            early.truncate(room);
        }
        let mut early = &early[..];
        while !early.is_empty() {
            let (now, later) = early.split_at(next_request_len(early));
            let reasons = self.send(now).await?;
            let positions = now.iter().map(|item| item.position);
            self.sent_early.extend(positions.zip(reasons));
            early = later;
        }
        Ok(())
    }

    fn unsent<'i>(&self, items: &'i [Item]) -> impl Iterator<Item = (&'i CustomerKey, &'i Item)> {
        let unsent = items.iter();
        let unsent = unsent.filter(|item| !self.sent_early.contains_key(&item.position));
        unsent.filter_map(|item| Some((&item.event.as_ref().ok()?.event.customer, item)))
    }
}

/// Returns the items of the customers whose two orders differ, in the order of the writes.
fn misordered(mut items: Vec<(&CustomerKey, &Item)>) -> Vec<Item> {
    items.sort_by_key(|(_, item)| (item.position.part, item.position.item));
    let (mut previous, mut affected) = (HashMap::new(), HashSet::new());
    for (customer, item) in &items {
        if previous.insert(*customer, item.position) > Some(item.position) {
            affected.insert(*customer);
        }
    }
    items.retain(|(customer, _)| affected.contains(customer));
    items.into_iter().map(|(_, item)| item.clone()).collect()
}
