//! The journeys that recent events triggered, read from the journal while a viewer is attached.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use journey_archive::Archive;
use journey_codec::{Batch, Record, Turn};
use journey_customer::identity::IdentityFact;
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::FactBody;
use journey_customer::profile::HistoryFact;
use journey_partition::{ArchiveSink, JournalPosition};
use journey_proto::internal;
use journey_types::{ClusterKey, Fingerprint, JourneyId, Timestamp, WorkspaceId, customer_hash};
use parking_lot::Mutex;

use super::limits::ENTRIES_MAX;

/// The latest journey entries of this node's replicas. It holds no customer ids.
#[derive(Debug)]
pub struct EntryLog {
    cluster_key: ClusterKey,
    is_on: AtomicBool,
    contents: Mutex<Contents>,
}

#[derive(Debug, Default)]
struct Contents {
    entries: VecDeque<Entry>,
    /// The time of the newest entry that was dropped for lack of space.
    dropped_through: Option<Timestamp>,
}

#[derive(Debug)]
struct Entry {
    at: Timestamp,
    workspace: WorkspaceId,
    event: Fingerprint,
    /// `None` if the event was sent for a merged id and was forwarded to this customer.
    customer_hash: Option<u64>,
    journey: JourneyId,
}

impl EntryLog {
    pub(crate) fn new(cluster_key: ClusterKey) -> Self {
        Self {
            cluster_key,
            is_on: AtomicBool::new(false),
            contents: Mutex::default(),
        }
    }

    pub(super) fn is_on(&self) -> bool {
        self.is_on.load(Ordering::Relaxed)
    }

    pub(super) fn set_on(&self, is_on: bool) {
        if self.is_on.swap(is_on, Ordering::Relaxed) && !is_on {
            *self.contents.lock() = Contents::default();
        }
    }

    /// Returns the entries that these events caused.
    #[must_use]
    pub fn find(&self, request: &internal::FindEntriesRequest) -> internal::FindEntriesResponse {
        let events: BTreeSet<&[u8]> = request.events.iter().map(|it| &it[..]).collect();
        let contents = self.contents.lock();
        let found = contents.entries.iter().filter(|it| {
            events.contains(&it.event.bytes()[..]) && it.workspace.as_str() == request.workspace
        });
        let found = found.map(|it| internal::JourneyEntry {
            event: it.event.bytes().to_vec().into(),
            customer_hash: it.customer_hash,
            journey: it.journey.to_string(),
        });
        let since = Timestamp::from_unix_ms(request.since_ms);
        internal::FindEntriesResponse {
            entries: found.collect(),
            incomplete: contents.dropped_through.is_some_and(|at| at >= since),
        }
    }

    /// Attributes each entry of a turn to the event that began the turn.
    fn note(&self, turn: &Turn) {
        let (mut event, mut is_forwarded) = (None, false);
        for fact in &turn.events {
            is_forwarded |= matches!(fact.body, FactBody::Identity(IdentityFact::Received { .. }));
            if let FactBody::History(HistoryFact::EventAccepted { fingerprint, .. }) = &fact.body {
                event = event.or(*fingerprint);
            }
            let (FactBody::Instance(InstanceFact::Entered(entered)), Some(event)) =
                (&fact.body, event)
            else {
                continue;
            };
            let mut contents = self.contents.lock();
            if contents.entries.len() == ENTRIES_MAX {
                let dropped_at = contents.entries.pop_front().map(|it| it.at);
                contents.dropped_through = contents.dropped_through.max(dropped_at);
            }
            let hash = || customer_hash(&self.cluster_key, &turn.customer);
            contents.entries.push_back(Entry {
                at: fact.stamp,
                workspace: turn.customer.workspace.clone(),
                event,
                customer_hash: (!is_forwarded).then(hash),
                journey: entered.journey.clone(),
            });
        }
    }
}

/// Passes a replica's applied entries to its archives and to the [`EntryLog`].
#[derive(Debug)]
pub(crate) struct JournalTap {
    pub(crate) archives: Vec<Arc<Archive>>,
    pub(crate) entries: Arc<EntryLog>,
}

impl ArchiveSink for JournalTap {
    fn take(&self, position: JournalPosition, batch: Option<&Batch>) -> Result<(), String> {
        if let Some(batch) = batch.filter(|_| self.entries.is_on()) {
            for record in &batch.records {
                if let Record::Turn(turn) = record {
                    self.entries.note(turn);
                }
            }
        }
        self.archives
            .iter()
            .try_for_each(|it| it.take(position, batch))
    }

    fn skip_to(&self, position: JournalPosition) -> Result<(), String> {
        self.archives.iter().try_for_each(|it| it.skip_to(position))
    }

    fn make_durable(&self) -> Result<(), String> {
        self.archives.iter().try_for_each(|it| it.make_durable())
    }
}
