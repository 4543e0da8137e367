//! Event history: the aggregates of a customer's events, and the ids used for deduplication.

mod aggregate;
pub(crate) mod fact;
pub(crate) mod recent_event;
pub(crate) mod summary;
pub(super) mod update;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{AggregateId, CatalogRevision, CustomerEvent, Sequence, TimeSpan, Timestamp};

pub use self::aggregate::Aggregate;
pub(crate) use self::aggregate::{WindowEvents, sum};
use crate::kernel::{Measure, MeasureInMemory, RECORD_SIZE_BYTES};

/// The event aggregates that published journeys use.
pub type History = BTreeMap<AggregateId, Aggregate>;

impl Measure for History {
    fn size_bytes(&self) -> usize {
        self.values().map(Measure::size_bytes).sum()
    }
}

impl MeasureInMemory for History {
    fn memory_size_bytes(&self) -> usize {
        // The nodes of an ordered map are about two thirds full.
        self.size_bytes() + self.len() * 2 * size_of::<Aggregate>()
    }
}

/// A customer's archived events, for the backfill of new aggregates.
#[derive(Debug, Clone, PartialEq)]
pub struct EarlierEvents {
    /// The aggregates, each with the revision that added it or with [`Self::WINDOW_ONLY`].
    pub aggregates: Arc<BTreeMap<AggregateId, CatalogRevision>>,
    /// Each event, addressed to its original identifier, with the fact that accepted it. The order
    /// must be newest first, also across commands, because a skipped event is never counted.
    pub events: Vec<(Sequence, CustomerEvent)>,
}

impl EarlierEvents {
    /// Marks an existing aggregate whose window was extended. No publish has this revision.
    pub const WINDOW_ONLY: CatalogRevision = CatalogRevision::new(0);
}

/// Ranks the equal events of one backfill command, so that a window gets each of them once.
#[derive(Debug, Default)]
pub(crate) struct WindowRanks(BTreeMap<(AggregateId, Timestamp, i128), u32>);

impl WindowRanks {
    /// The feed that adds an event to an extended window, if the event is inside that window.
    pub(crate) fn rank(
        &mut self,
        feed: Feed,
        occurred_at: Timestamp,
        now: Timestamp,
    ) -> Option<Feed> {
        feed.window_max
            .filter(|window| occurred_at.plus(*window) > now)?;
        let key = (feed.aggregate, occurred_at, feed.amount_nanos);
        let rank = self.0.entry(key).or_default();
        *rank += 1;
        Some(Feed {
            since: None,
            window_rank: Some(*rank),
            ..feed
        })
    }
}

/// A history aggregate fed by an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Feed {
    /// The aggregate.
    pub aggregate: AggregateId,
    /// How far back single events must be kept for windows; `None`: totals only.
    pub window_max: Option<TimeSpan>,
    /// The property's number in units of 10⁻⁹, where the aggregate sums; absent or no number: 0.
    pub amount_nanos: i128,
    /// The fact that accepted the event, if it is the aggregate's earliest event.
    pub since: Option<Sequence>,
    /// Set if the totals already include the event, and only an extended window may lack it. The
    /// rank counts equal events: the event is added unless the window has that many with the same
    /// time and amount.
    pub window_rank: Option<u32>,
}

impl Measure for Feed {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES
    }
}

/// How an event is processed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum IngestMode {
    /// The event can trigger entries, end waits and cause messages.
    Live,
    /// The event updates the profile and aggregates, but triggers no entry, wait or message.
    History,
}
