//! The stored records of a parallel run: journeyd's decisions, and the other tool's sends.

use journey_types::{Channel, JourneyId, TimeSpan, Timestamp};

use crate::kernel::stored_constants::RUN_RECORDS_MAX;
use crate::kernel::{Measure, RECORD_SIZE_BYTES};
use crate::messaging::contact::Contact;

/// Rows of one message that are closer than this are one send. A file has whole seconds, and a
/// webhook can report the same send with milliseconds.
const SAME_SEND_WITHIN: TimeSpan = TimeSpan::from_secs(1);

/// What a [`RunRecord`] records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunRecordKind {
    /// The live journey would have sent the message.
    WouldSend,
    /// The live journey would have skipped the message.
    Skipped,
    /// The message was deferred. A later record has the decision.
    Deferred,
    /// After going live, the message was skipped because the other tool had sent it.
    AlreadySent,
    /// The other tool sent a message.
    External,
}

/// One decision on a message, or one row of the send log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunRecord {
    /// The journey.
    pub journey: JourneyId,
    /// The kind.
    pub kind: RunRecordKind,
    /// The time of the decision or of the send.
    pub at: Timestamp,
    /// The step. For a row of the send log, the message's name there, which can be empty.
    pub message: String,
    /// The channel that caps count the message on.
    pub channel: Channel,
    /// The reason code of a skip or a deferral, without personal details.
    pub reason: String,
    /// When the instance was triggered. Earlier sends belong to an earlier entry.
    pub triggered_at: Timestamp,
}

impl RunRecord {
    /// Whether this is a row of the send log.
    #[must_use]
    pub fn is_external(&self) -> bool {
        self.kind == RunRecordKind::External
    }

    /// Whether both are rows of one journey with the same time.
    pub(super) fn coincides(&self, other: &Self) -> bool {
        self.is_external()
            && other.is_external()
            && self.journey == other.journey
            && self.distance(other) < SAME_SEND_WITHIN
    }

    pub(super) fn distance(&self, other: &Self) -> TimeSpan {
        self.at.max(other.at).since(self.at.min(other.at))
    }
}

impl Measure for RunRecord {
    fn size_bytes(&self) -> usize {
        let names = self.journey.as_str().len() + self.channel.as_str().len();
        RECORD_SIZE_BYTES + names + self.message.len() + self.reason.len()
    }
}

/// Inserts a record in time order, and evicts the oldest beyond the limit. Part of `apply`.
pub(crate) fn store(all: &mut Vec<RunRecord>, record: &RunRecord) {
    all.insert(all.partition_point(|it| it.at <= record.at), record.clone());
    all.drain(..all.len().saturating_sub(RUN_RECORDS_MAX));
}

/// Removes the records of a journey. Part of `apply`.
pub(crate) fn remove(contact: &mut Contact, journey: &JourneyId) {
    contact
        .run_records
        .retain(|record| record.journey != *journey);
}

/// Adds the records of a merged identifier. After a split, both sides can have the same record.
pub(crate) fn merge_from(own: &mut Vec<RunRecord>, mut others: Vec<RunRecord>) {
    let is_same = |one: &RunRecord, other: &RunRecord| {
        one == other || (one.coincides(other) && one.message == other.message)
    };
    others.retain(|other| !own.iter().any(|it| is_same(it, other)));
    for other in &others {
        store(own, other);
    }
}
