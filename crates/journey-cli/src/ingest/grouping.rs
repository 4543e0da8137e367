//! Groups the events of a large history by customer. A node then loads and writes each customer
//! once, instead of once for each event.
//!
//! The events of one customer keep their order. Once an event links two identifiers, the order
//! between customers matters too, so the rest is sent in file order.

use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, Read, Write};
use std::sync::Arc;

use anyhow::Context as _;
use journey_client::wire;
use journey_event_files::{Sortable, Sorter};
use journey_types::{ANONYMOUS_ID, CustomerEvent, CustomerKey};
use prost::Message as _;

use super::batches::ReadEvent;

/// The first events are sent in file order, so that a mistake shows at once.
const UNGROUPED_EVENTS: u64 = 10_000;
/// Memory for sorting. Further events go to temporary files.
const SORT_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;
const SORT_FAILED: &str = "cannot sort the events in the temporary directory; set TMPDIR to a \
                           directory with room for a copy of the events";

/// The events that are held back for sorting.
#[derive(Debug)]
pub(super) struct Grouping {
    sorter: Sorter<Grouped>,
    hasher: RandomState,
    files: Vec<Arc<str>>,
    n_events: u64,
}

/// An encoded event. The fields are in sort order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Grouped {
    /// The hash of the customer.
    group: u64,
    number: u64,
    file_idx: u64,
    line: u64,
    event: Box<[u8]>,
}

impl Default for Grouping {
    fn default() -> Self {
        Self {
            sorter: Sorter::new(SORT_SIZE_BYTES_MAX),
            hasher: RandomState::new(),
            files: Vec::new(),
            n_events: 0,
        }
    }
}

impl Grouping {
    /// Whether an event ends the grouping.
    pub(super) fn ends_at(event: &CustomerEvent) -> bool {
        event.other_identifier().is_some() || event.properties.contains_key(ANONYMOUS_ID)
    }

    /// Holds an event back, or returns it if it is to be sent at once.
    pub(super) fn push(
        &mut self,
        customer: &CustomerKey,
        read: ReadEvent,
    ) -> anyhow::Result<Option<ReadEvent>> {
        self.n_events += 1;
        if self.n_events <= UNGROUPED_EVENTS {
            return Ok(Some(read));
        }
        if self.files.last() != Some(&read.file) {
            self.files.push(read.file);
        }
        let grouped = Grouped {
            group: self.hasher.hash_one(customer),
            number: self.n_events,
            file_idx: self.files.len() as u64 - 1,
            line: read.line,
            event: read.event.encode_to_vec().into(),
        };
        self.sorter.push(grouped).context(SORT_FAILED)?;
        Ok(None)
    }

    /// Returns the held events, grouped by customer.
    pub(super) fn finish(self) -> anyhow::Result<impl Iterator<Item = anyhow::Result<ReadEvent>>> {
        let Self { sorter, files, .. } = self;
        Ok(sorter.finish().context(SORT_FAILED)?.map(move |grouped| {
            let grouped = grouped.context(SORT_FAILED)?;
            Ok(ReadEvent {
                file: Arc::clone(&files[usize::try_from(grouped.file_idx)?]),
                line: grouped.line,
                event: wire::CustomerEvent::decode(&*grouped.event)?,
            })
        }))
    }
}

impl Sortable for Grouped {
    fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.event.len()
    }

    fn write(&self, out: &mut impl Write) -> io::Result<()> {
        let size_bytes = self.event.len() as u64;
        let header = [
            self.group,
            self.number,
            self.file_idx,
            self.line,
            size_bytes,
        ];
        out.write_all(header.map(u64::to_le_bytes).as_flattened())?;
        out.write_all(&self.event)
    }

    fn read(run: &mut impl Read) -> io::Result<Self> {
        let mut header = [[0; 8]; 5];
        run.read_exact(header.as_flattened_mut())?;
        let [group, number, file_idx, line, size_bytes] = header.map(u64::from_le_bytes);
        let mut event = vec![0; usize::try_from(size_bytes).map_err(io::Error::other)?];
        run.read_exact(&mut event)?;
        Ok(Self {
            group,
            number,
            file_idx,
            line,
            event: event.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use journey_types::{Timestamp, Value, WorkspaceId};
    use tokio::sync::mpsc;

    use super::super::batches::{Batcher, Read};
    use super::*;

    /// Sends events after the ungrouped ones. Each has a customer, and perhaps a visitor to link.
    /// Returns their positions in the order of sending.
    fn order_of(events: &[(&str, Option<&str>)]) -> Vec<u64> {
        let (queue, mut batches) = mpsc::channel(1);
        let mut batcher = Batcher::new(queue, usize::MAX).grouped();
        let first = (0..UNGROUPED_EVENTS).map(|_| ("first", None));
        for (line, (customer, visitor)) in (0..).zip(first.chain(events.iter().copied())) {
            let link = visitor.map(|id| (ANONYMOUS_ID.to_owned(), Value::text(id)));
            let event = CustomerEvent {
                customer: CustomerKey {
                    workspace: WorkspaceId::default_workspace(),
                    customer: customer.parse().unwrap(),
                },
                source: "shop".parse().unwrap(),
                id: line.to_string().parse().unwrap(),
                name: "identify".parse().unwrap(),
                occurred_at: Timestamp::from_unix_ms(1),
                channel: None,
                device: None,
                properties: BTreeMap::from_iter(link),
            };
            batcher
                .push(&"events.jsonl".into(), line, Ok(event))
                .unwrap();
        }
        batcher.finish().unwrap();
        let Ok(Read::Batch(sent)) = batches.try_recv() else {
            panic!("no batch was sent");
        };
        assert!(sent.iter().all(|it| it.event.id == it.line.to_string()));
        let lines = sent.iter().map(|it| it.line);
        lines
            .filter_map(|line| line.checked_sub(UNGROUPED_EVENTS))
            .collect()
    }

    #[test]
    fn events_are_grouped_in_each_customers_order_until_the_first_link() {
        let (ann, bob) = (("ann", None), ("bob", None));
        let order = order_of(&[ann, bob, ann, bob, ("ann", Some("visitor")), bob, ann, bob]);
        let (grouped, rest) = order.split_at(4);
        assert!(matches!(grouped, [0, 2, 1, 3] | [1, 3, 0, 2]), "{order:?}");
        assert_eq!(rest, [4, 5, 6, 7]);
    }
}
