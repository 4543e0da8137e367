//! The events of a stretch of a journal, as they are gathered, stored, read and sent to peers.

use bytes::Bytes;
use journey_codec::{Batch, Record, decode_event, decode_event_name, encode_event_in};
use journey_customer::identity::IdentityFact;
use journey_customer::kernel::FactBody;
use journey_customer::profile::{HistoryFact, IngestMode};
use journey_partition::{ErasableEvent, ErasedEvents, JournalPosition};
use journey_types::{CustomerEvent, CustomerId, Lsn, Sequence, Timestamp};
use prost::Message;

use crate::error::ArchiveError;

/// Initial capacity for an encoded event. Most events fit.
const USUAL_EVENT_SIZE_BYTES: usize = 256;

/// Every event behind one position of a journal, up to and with another.
#[derive(Clone, PartialEq, Eq)]
pub struct Page {
    /// Where the page before it ends.
    pub from: JournalPosition,
    /// Where it ends.
    pub to: JournalPosition,
    /// The events, encoded.
    pub records: Vec<u8>,
}

/// An event with how it was taken in.
#[derive(Debug, Clone, PartialEq)]
pub struct ArchivedEvent {
    /// The journal entry that contains it.
    pub index: Lsn,
    /// The stamp of its turn.
    pub received_at: Timestamp,
    /// Its place among the facts of its customer.
    pub sequence: Sequence,
    /// Live, or loaded from the past.
    pub mode: IngestMode,
    /// Whether a journey or a segment raised it, and no producer sent it.
    pub is_raised: bool,
    /// The event.
    pub event: CustomerEvent,
    /// The merged identifier that it was sent for, where a split could follow.
    pub sent_for: Option<CustomerId>,
}

/// The durable form of an [`ArchivedEvent`].
#[derive(Message)]
pub(crate) struct StoredEvent {
    #[prost(uint64, tag = "1")]
    pub(crate) lsn: u64,
    #[prost(int64, tag = "2")]
    pub(crate) received_at_ms: i64,
    #[prost(uint64, tag = "3")]
    pub(crate) sequence: u64,
    #[prost(bool, tag = "4")]
    pub(crate) is_history: bool,
    #[prost(bool, tag = "5")]
    pub(crate) is_raised: bool,
    #[prost(bytes = "vec", tag = "6")]
    pub(crate) event: Vec<u8>,
    #[prost(string, optional, tag = "7")]
    pub(crate) sent_for: Option<String>,
}

impl Page {
    /// Its events, in the order of the journal.
    ///
    /// # Errors
    /// When a later release wrote one.
    pub fn events(&self) -> Result<Vec<ArchivedEvent>, ArchiveError> {
        self.events_named(|_| true)
    }

    /// Like [`Self::events`], but decodes only the events whose name passes a filter.
    ///
    /// # Errors
    /// When a later release wrote one.
    pub fn events_named(
        &self,
        is_wanted: impl Fn(&str) -> bool,
    ) -> Result<Vec<ArchivedEvent>, ArchiveError> {
        let (mut events, mut stored) = (Vec::new(), StoredEvent::default());
        let mut rest = self.records.as_slice();
        while !rest.is_empty() {
            stored.clear();
            let merged = stored.merge_length_delimited(&mut rest);
            merged.map_err(undecodable)?;
            if !is_wanted(decode_event_name(&stored.event).map_err(undecodable)?) {
                continue;
            }
            events.push(ArchivedEvent {
                index: Lsn::new(stored.lsn),
                received_at: Timestamp::from_unix_ms(stored.received_at_ms),
                sequence: Sequence::new(stored.sequence),
                mode: if stored.is_history {
                    IngestMode::History
                } else {
                    IngestMode::Live
                },
                is_raised: stored.is_raised,
                event: decode_event(&stored.event).map_err(undecodable)?,
                sent_for: stored.sent_for.as_ref().and_then(|id| id.parse().ok()),
            });
        }
        Ok(events)
    }

    pub(crate) const fn empty_at(position: JournalPosition) -> Self {
        Self {
            from: position,
            to: position,
            records: Vec::new(),
        }
    }

    /// Appends the events of the entry at which the page ends.
    pub(crate) fn push_events(&mut self, batch: &Batch) {
        let mut buffer = Vec::with_capacity(USUAL_EVENT_SIZE_BYTES);
        for record in &batch.records {
            let Record::Turn(turn) = record else {
                continue;
            };
            let mut speaker = None;
            for fact in &turn.events {
                if let FactBody::Identity(IdentityFact::Attributed { to }) = &fact.body {
                    speaker = to.as_ref();
                }
                if let FactBody::History(HistoryFact::EventAccepted {
                    fingerprint,
                    event,
                    mode,
                    ..
                }) = &fact.body
                {
                    let stored = StoredEvent {
                        lsn: self.to.lsn.get(),
                        received_at_ms: fact.stamp.unix_ms(),
                        sequence: fact.sequence.get(),
                        is_history: *mode == IngestMode::History,
                        is_raised: fingerprint.is_none()
                            || event.source.as_str() == journey_customer::kernel::EMITTED_SOURCE,
                        event: encode_event_in(event, buffer),
                        sent_for: speaker.map(ToString::to_string),
                    };
                    self.write(&stored);
                    buffer = stored.event;
                }
            }
        }
    }

    /// Leaves the entries behind `after`, up to and with `through`: every replica cuts its blocks
    /// at other entries. The stamps stay, as bounds.
    pub(crate) fn cut(mut self, after: Lsn, through: Lsn) -> Result<Self, ArchiveError> {
        if after <= self.from.lsn && self.to.lsn <= through {
            return Ok(self);
        }
        self.from.lsn = self.from.lsn.max(after);
        self.to.lsn = self.to.lsn.min(through);
        let mut rest = Bytes::from(std::mem::take(&mut self.records));
        while !rest.is_empty() {
            let stored = StoredEvent::decode_length_delimited(&mut rest).map_err(undecodable)?;
            if after.get() < stored.lsn && stored.lsn <= through.get() {
                self.write(&stored);
            }
        }
        Ok(self)
    }

    /// Leaves out the events of erased people.
    pub(crate) fn without(mut self, erased: &ErasedEvents) -> Result<Self, ArchiveError> {
        let mut rest = Bytes::from(std::mem::take(&mut self.records));
        while !rest.is_empty() {
            let stored = StoredEvent::decode_length_delimited(&mut rest).map_err(undecodable)?;
            let customer = decode_event(&stored.event).map_err(undecodable)?.customer;
            let sent_for: Option<CustomerId> =
                stored.sent_for.as_ref().and_then(|id| id.parse().ok());
            let event = ErasableEvent {
                customer: &customer,
                sent_for: sent_for.as_ref(),
                sequence: Sequence::new(stored.sequence),
                stamp: Timestamp::from_unix_ms(stored.received_at_ms),
                is_raised: stored.is_raised,
            };
            if !erased.cover(event) {
                self.write(&stored);
            }
        }
        Ok(self)
    }

    pub(crate) fn write(&mut self, stored: &StoredEvent) {
        let written = stored.encode_length_delimited(&mut self.records);
        written.expect("a vector grows");
    }
}

impl std::fmt::Debug for Page {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Page({}, {}]", self.from.lsn, self.to.lsn)
    }
}

pub(crate) fn undecodable(error: impl std::error::Error) -> ArchiveError {
    let reason = error.to_string();
    ArchiveError::Undecodable { reason }
}
