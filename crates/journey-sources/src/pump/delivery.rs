//! Sends events until each has a final verdict. The source reads nothing meanwhile.

use journey_types::{CustomerEvent, Position, RejectedRecord};
use tokio::time::{Instant, sleep};

use super::Pump;
use crate::decode::Item;
use crate::error::SourceError;
use crate::limits::{
    EVENTS_AT_ONCE_MAX, EVENTS_AT_ONCE_SIZE_BYTES_MAX, ITEMS_PER_ADVANCE_MAX, RESEND_DELAY,
    STALL_MAX,
};
use crate::reader::Reader;
use crate::sink::{NumberedEvent, Verdict};

impl Pump<'_> {
    pub(super) async fn deliver(
        &mut self,
        mut items: &[Item],
        reader: &mut dyn Reader,
    ) -> Result<(), SourceError> {
        while !items.is_empty() {
            let (now, later) = items.split_at(next_request_len(items));
            items = later;
            if self.n_uncommitted + now.len() > ITEMS_PER_ADVANCE_MAX {
                self.advance().await?;
            }
            let reasons = self.send(now).await?;
            if reasons.iter().any(Option::is_some) {
                reader.on_rejected().await?;
            }
            for (item, reason) in now.iter().zip(reasons) {
                self.acknowledge(item, reason);
            }
        }
        Ok(())
    }

    /// Returns the rejection reason of each item, if any.
    pub(super) async fn send(&self, items: &[Item]) -> Result<Vec<Option<String>>, SourceError> {
        let known_reason = |item: &Item| match &item.event {
            Ok(_) => self.sent_early.get(&item.position).cloned().flatten(),
            Err(problem) => Some(problem.summary()),
        };
        let mut reasons: Vec<_> = items.iter().map(known_reason).collect();
        let open = items.iter().enumerate();
        let open = open.filter(|(_, item)| !self.sent_early.contains_key(&item.position));
        let open = open.filter_map(|(item_idx, item)| Some((item_idx, item.event.as_ref().ok()?)));
        let mut open: Vec<(usize, &NumberedEvent)> = open.collect();
        let mut moved_at = Instant::now();
        while !open.is_empty() {
            let events: Vec<&NumberedEvent> = open.iter().map(|(_, event)| *event).collect();
            let verdicts = self.sink.produce(&events).await.unwrap_or_else(|reason| {
                let after = RESEND_DELAY;
                vec![Verdict::Retry { reason, after }; events.len()]
            });
            assert_eq!(verdicts.len(), open.len(), "each event has its verdict");
            let mut first_retry = None;
            for ((item_idx, event), verdict) in std::mem::take(&mut open).into_iter().zip(verdicts)
            {
                match verdict {
                    Verdict::Accepted => self.progress.lock().n_accepted += 1,
                    Verdict::Duplicate => self.progress.lock().n_duplicates += 1,
                    Verdict::Rejected(reason) => reasons[item_idx] = Some(reason),
                    Verdict::Fenced(reason) => return Err(SourceError::Failed(reason)),
                    Verdict::Retry { reason, after } => {
                        first_retry.get_or_insert((reason, after));
                        open.push((item_idx, event));
                    }
                }
            }
            match first_retry {
                // Retry immediately after progress: a customer with many events has capacity again.
                _ if open.len() < events.len() => moved_at = Instant::now(),
                Some((reason, _)) if moved_at.elapsed() >= STALL_MAX => {
                    let problem = format!("the cluster is not accepting events: {reason}");
                    return Err(SourceError::Failed(problem));
                }
                Some((_, after)) => sleep(after.clamp(RESEND_DELAY, STALL_MAX)).await,
                None => {}
            }
        }
        Ok(reasons)
    }

    /// Records the final verdict of an item. All earlier items already have theirs.
    fn acknowledge(&mut self, item: &Item, rejection: Option<String>) {
        self.n_uncommitted += 1;
        if let Some(bookmark) = self.acknowledged.get_mut(&item.source_partition) {
            bookmark.next = bookmark.next.max(Position {
                item: item.position.item + 1,
                ..item.position
            });
        }
        if let Some(reason) = rejection {
            self.rejected.push(RejectedRecord {
                source_partition: item.source_partition,
                position: item.position,
                place: item.place.clone(),
                reason,
                at: self.sink.now(),
            });
        }
    }
}

/// The number of leading items that fit into one request.
pub(super) fn next_request_len(items: &[Item]) -> usize {
    let mut size_bytes = 0;
    let fitting = items.iter().take(EVENTS_AT_ONCE_MAX).take_while(|item| {
        let has_room = size_bytes < EVENTS_AT_ONCE_SIZE_BYTES_MAX;
        size_bytes += item.event.as_ref().map_or(0, |it| size_of_event(&it.event));
        has_room
    });
    fitting.count()
}

/// An estimate from the parts of an event that vary most in size.
fn size_of_event(event: &CustomerEvent) -> usize {
    let properties = event.properties.iter();
    let properties = properties.map(|(name, value)| name.len() + value.size_bytes());
    properties.sum::<usize>() + event.id.as_str().len() + event.customer.customer.as_str().len()
}
