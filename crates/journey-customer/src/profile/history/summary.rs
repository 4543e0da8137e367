//! Event summaries: the first time, the last time and the count of each event name.
//!
//! Unlike aggregates, summaries are kept whether or not a published document reads them. A
//! condition such as "no purchase in 90 days" is therefore right whenever it is published.

use journey_expression::aggregate_id;
use journey_types::limits::OCCURRED_AHEAD_MAX;
use journey_types::{AggregateId, CustomerEvent, EventName, TimeSpan, Timestamp, Value};

use crate::kernel::stored_constants::{
    IMPORT_CLOCK_SKEW_MAX, OVERFLOW_FILTER_WORDS, SUMMARIZED_NAMES_MAX,
};
use crate::kernel::{Empty, Measure, MeasureInMemory, PackedMap};

/// The summaries of a customer's events. Since stored format 5.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EventSummaries {
    /// At most [`SUMMARIZED_NAMES_MAX`] summaries.
    pub by_name: PackedMap<EventName, EventSummary>,
    /// A Bloom filter of the names beyond the limit. Empty if there are none.
    pub overflow: Vec<u64>,
    /// The time of the latest event with such a name.
    pub overflow_last: Option<Timestamp>,
}

/// The events of one name. The epoch, which is no valid event time, marks an unset time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct EventSummary {
    /// The number of events.
    pub n_events: u64,
    /// The earliest `occurred_at`.
    pub first: Timestamp,
    /// The latest `occurred_at`.
    pub last: Timestamp,
    /// The latest past time, if `last` was in the future on arrival. Without it, an event from a
    /// fast clock would briefly hide the previous event.
    pub last_past: Timestamp,
    /// The end of the period that an import has counted.
    pub imported_through: Timestamp,
}

/// An event that was accepted before the summaries began.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EarlierEvent {
    /// The event's name.
    pub name: EventName,
    /// When the event occurred.
    pub occurred_at: Timestamp,
}

impl Measure for EarlierEvent {
    fn size_bytes(&self) -> usize {
        self.name.as_str().len() + size_of::<Timestamp>()
    }
}

impl EventSummary {
    /// The summary of events between two times.
    #[must_use]
    pub fn new(n_events: u64, first: Timestamp, last: Timestamp) -> Self {
        Self {
            n_events,
            first,
            last,
            ..Self::default()
        }
    }

    /// Reads an object with `first`, `last` and `count`. Returns `None` if it is invalid.
    #[must_use]
    pub fn read(value: &Value, now: Timestamp) -> Option<Self> {
        let time = |name| Timestamp::parse(value.field(name)?.as_text()?);
        let (first, last) = (time("first")?, time("last")?);
        let count @ 1.. = value.field("count")?.as_integer()? else {
            return None;
        };
        let is_valid =
            Timestamp::EPOCH < first && first <= last && last <= now.plus(OCCURRED_AHEAD_MAX);
        is_valid.then(|| Self::new(count.unsigned_abs(), first, last))
    }

    /// A lower bound of the events in (now − window, now], and when time next changes it.
    pub(crate) fn within(&self, window: TimeSpan, now: Timestamp) -> (u64, Option<Timestamp>) {
        let is_inside = |at: Timestamp| at <= now && now < at.plus(window);
        let (mut n_inside, mut previous) = (0, Timestamp::EPOCH);
        let mut changes_at = None;
        for at in [self.first, self.last_past, self.last] {
            if at > previous {
                previous = at;
                n_inside += u64::from(is_inside(at));
                let changes = [at, at.plus(window)].into_iter().filter(|it| *it > now);
                changes_at = changes.chain(changes_at).min();
            }
        }
        if is_inside(self.first) && is_inside(self.last) {
            n_inside = self.n_events;
        }
        (n_inside.min(self.n_events), changes_at)
    }
}

impl EventSummaries {
    /// Counts an event, unless it is in a period that an import has counted.
    pub(super) fn add(&mut self, name: &EventName, at: Timestamp, now: Timestamp) {
        self.combine(name, &EventSummary::new(1, at, at), now, |own| {
            let is_counted = (own.first..=own.imported_through).contains(&at);
            own.n_events.saturating_add(u64::from(!is_counted))
        });
    }

    /// Adds another tool's summary. Periods that overlap may contain the same events, so the larger
    /// count wins. That also makes an import idempotent.
    pub(super) fn import(&mut self, name: &EventName, other: &EventSummary, now: Timestamp) {
        let mut other = *other;
        other.imported_through = other.last.min(now);
        self.combine(name, &other, now, |own| {
            if own.first.max(other.first) <= own.last.min(other.last).plus(IMPORT_CLOCK_SKEW_MAX) {
                own.n_events.max(other.n_events)
            } else {
                own.n_events.saturating_add(other.n_events)
            }
        });
    }

    /// Adds the summaries of a merged customer.
    pub(crate) fn merge_from(&mut self, other: &Self) {
        for (name, other) in other.by_name.iter() {
            // A merge has no clock, so it treats only the latest time as a future one.
            let last = self.by_name.get(name).map(|it| it.last).unwrap_or_default();
            let now = last.max(other.last).minus(TimeSpan::from_ms(1));
            let sum = |own: &EventSummary| own.n_events.saturating_add(other.n_events);
            self.combine(name, other, now, sum);
        }
        let n_words = self.overflow.len().max(other.overflow.len());
        self.overflow.resize(n_words, 0);
        let words = self.overflow.iter_mut().zip(&other.overflow);
        words.for_each(|(own, other)| *own |= other);
        self.overflow_last = self.overflow_last.max(other.overflow_last);
    }

    fn combine(
        &mut self,
        name: &EventName,
        other: &EventSummary,
        now: Timestamp,
        n_events: impl FnOnce(&EventSummary) -> u64,
    ) {
        if let Some(own) = self.by_name.get_mut(name) {
            let times = [own.last, own.last_past, other.last, other.last_past];
            own.n_events = n_events(own);
            (own.first, own.last) = (own.first.min(other.first), own.last.max(other.last));
            let past = times.into_iter().filter(|at| *at <= now && now < own.last);
            own.last_past = past.max().unwrap_or_default();
            own.imported_through = own.imported_through.max(other.imported_through);
        } else if self.by_name.len() < SUMMARIZED_NAMES_MAX {
            self.by_name.insert(name.clone(), *other);
        } else {
            self.overflow.resize(OVERFLOW_FILTER_WORDS, 0);
            for (word, bit) in filter_bits(aggregate_id(name, None, None)) {
                self.overflow[word] |= bit;
            }
            self.overflow_last = self.overflow_last.max(Some(other.last));
        }
    }

    /// The latest time at which the event of an unfiltered aggregate may have happened without a
    /// summary.
    pub(crate) fn unsummarized_until(&self, aggregate: AggregateId) -> Option<Timestamp> {
        let is_set = |(at, bit): (usize, u64)| self.overflow.get(at).unwrap_or(&0) & bit != 0;
        let is_listed = filter_bits(aggregate).into_iter().all(is_set);
        self.overflow_last.filter(|_| is_listed)
    }
}

/// The words and the masks of a name's bits in the Bloom filter.
fn filter_bits(aggregate: AggregateId) -> [(usize, u64); 3] {
    let hash = aggregate.get().to_be_bytes().map(usize::from);
    [0, 2, 4].map(|at| (hash[at] % OVERFLOW_FILTER_WORDS, 1 << (hash[at + 1] % 64)))
}

/// Reads the properties of the event [`journey_types::EVENT_SUMMARIES`].
///
/// # Errors
/// When a summary is invalid.
pub(crate) fn read_summaries(
    event: &CustomerEvent,
    now: Timestamp,
) -> Result<PackedMap<EventName, EventSummary>, String> {
    let summaries = event.properties.iter().map(|(name, value)| {
        let summary = EventName::new(name)
            .ok()
            .zip(EventSummary::read(value, now));
        summary.ok_or_else(|| format!(
            "bad_summary: the summary of `{name:.128}` needs a valid event name, a `count` of at \
             least 1, and `first` and `last` as past RFC 3339 timestamps in this order"
        ))
    });
    summaries.collect()
}

impl Empty for EventSummaries {
    const EMPTY: &'static Self = &Self {
        by_name: PackedMap::new(),
        overflow: Vec::new(),
        overflow_last: None,
    };
}

impl Measure for PackedMap<EventName, EventSummary> {
    fn size_bytes(&self) -> usize {
        let names = self.keys().map(|name| name.as_str().len());
        names.sum::<usize>() + self.len() * size_of::<EventSummary>()
    }
}

impl Measure for EventSummaries {
    fn size_bytes(&self) -> usize {
        self.by_name.size_bytes() + size_of_val(self.overflow.as_slice())
    }
}

impl MeasureInMemory for EventSummaries {
    fn memory_size_bytes(&self) -> usize {
        self.size_bytes() + self.by_name.len() * size_of::<EventName>()
    }
}
