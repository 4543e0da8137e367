//! The latest events of this node for each filter that a viewer uses. They are held only in memory.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use journey_proto::internal;
use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status;
use journey_types::Timestamp;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::entries::EntryLog;
use super::limits::{
    FILTER_LEASE, FILTERS_MAX, LIVE_DELAY, LIVE_EVENTS_FIRST, LIVE_EVENTS_PER_SECOND_MAX,
    LIVE_SIZE_BYTES_MAX,
};
use super::record::{Record, matches_event};
use crate::error::ServerError;

/// The live views of one node.
pub struct LiveEvents {
    entries: Arc<EntryLog>,
    watches: Mutex<Vec<Watch>>,
}

/// The events for one filter, which any number of viewers share.
struct Watch {
    filter: wire::ReceivedEventFilter,
    is_rejected_only: bool,
    polled_at: Instant,
    /// The start of the current second, and the number of events recorded in it.
    window: (Instant, u32),
    n_skipped: u64,
    /// Starts from the clock, so that it is above any cursor of an earlier watch or process.
    last_position: u64,
    size_bytes: usize,
    events: VecDeque<Seen>,
}

struct Seen {
    position: u64,
    recorded_at: Instant,
    /// Whether the journeys are filled in, so that viewers can read the event.
    is_ready: bool,
    size_bytes: usize,
    record: Record,
}

/// The events that become visible with the current call.
#[derive(Debug)]
pub struct Due {
    /// The position of the last of them.
    pub through: u64,
    /// The accepted ones by position. The caller fills in their journeys.
    pub accepted: BTreeMap<u64, wire::ReceivedEvent>,
}

impl fmt::Debug for LiveEvents {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("LiveEvents")
    }
}

impl LiveEvents {
    /// Creates the views. They switch `entries` on while any viewer is attached.
    #[must_use]
    pub fn new(entries: Arc<EntryLog>) -> Self {
        let watches = Mutex::default();
        Self { entries, watches }
    }

    /// The journey entries of this node's replicas.
    #[must_use]
    pub fn entries(&self) -> &EntryLog {
        &self.entries
    }

    /// Whether any filter can record one of the events. If not, counts the matches as skipped.
    pub(super) fn wants_any<'e>(
        &self,
        sender: &wire::Sender,
        events: impl Iterator<Item = &'e wire::CustomerEvent> + Clone,
    ) -> bool {
        if !self.entries.is_on() {
            return false;
        }
        let (mut watches, now) = (self.watches.lock(), Instant::now());
        let n_matches = |watch: &Watch| {
            let matches = events
                .clone()
                .filter(|it| matches_event(&watch.filter, sender, it));
            matches.count() as u64
        };
        let counts: Vec<u64> = watches.iter().map(n_matches).collect();
        // A filter on the result needs the events even to count them.
        let wants = |watch: &Watch| watch.has_room(now) || watch.depends_on_result();
        if watches
            .iter()
            .zip(&counts)
            .any(|(it, n)| *n > 0 && wants(it))
        {
            return true;
        }
        for (watch, n_skipped) in watches.iter_mut().zip(counts) {
            watch.n_skipped += n_skipped;
        }
        false
    }

    /// Records an event for each filter that selects it. Calls `describe` only if one does.
    pub(super) fn offer(
        &self,
        sender: &wire::Sender,
        event: &wire::CustomerEvent,
        rejection: Option<&str>,
        describe: impl FnOnce() -> Record,
    ) {
        if !self.entries.is_on() {
            return;
        }
        let (mut watches, now) = (self.watches.lock(), Instant::now());
        let mut takers = Vec::new();
        for watch in watches
            .iter_mut()
            .filter(|it| it.selects(sender, event, rejection))
        {
            if watch.has_room(now) {
                takers.push(watch);
            } else {
                watch.n_skipped += 1;
            }
        }
        if !takers.is_empty() {
            let record = describe();
            takers
                .into_iter()
                .for_each(|it| it.push(record.clone(), now));
        }
    }

    /// Starts or renews the use of a filter, and returns the events that are due.
    ///
    /// # Errors
    /// [`ServerError::Precondition`] if too many other filters are in use.
    pub fn poll(
        &self,
        request: &internal::ReadLiveRequest,
        clock: Timestamp,
    ) -> Result<Due, ServerError> {
        let (mut watches, now) = (self.watches.lock(), Instant::now());
        let found = watches.iter().position(|it| it.serves(request));
        if found.is_none() {
            if watches.len() == FILTERS_MAX {
                let reason = format!(
                    "{FILTERS_MAX} event filters are in use, which is the limit; close a live view"
                );
                return Err(ServerError::Precondition { reason });
            }
            watches.push(Watch::new(request, clock, now));
            self.entries.set_on(true);
        }
        let idx = found.unwrap_or(watches.len() - 1);
        let watch = &mut watches[idx];
        watch.polled_at = now;
        let due = watch.events.iter().filter(|it| !it.is_ready);
        let due = due.take_while(|it| it.recorded_at + LIVE_DELAY <= now);
        let (mut through, mut accepted) = (0, BTreeMap::new());
        for seen in due {
            through = seen.position;
            if seen.record.received.status() == Status::Accepted {
                accepted.insert(seen.position, seen.record.received.clone());
            }
        }
        Ok(Due { through, accepted })
    }

    /// Makes the due events visible, and returns the events after the request's position.
    #[must_use]
    pub fn read(
        &self,
        request: &internal::ReadLiveRequest,
        mut due: Due,
    ) -> internal::ReadLiveResponse {
        let mut watches = self.watches.lock();
        let Some(watch) = watches.iter_mut().find(|it| it.serves(request)) else {
            return internal::ReadLiveResponse::default();
        };
        let events = watch.events.iter_mut();
        for seen in events.filter(|it| !it.is_ready && it.position <= due.through) {
            seen.is_ready = true;
            if let Some(resolved) = due.accepted.remove(&seen.position) {
                seen.record.received = resolved;
            }
        }
        let after = request.after.unwrap_or(0);
        let ready = watch.events.iter().filter(|it| it.is_ready);
        let new: Vec<&Seen> = ready.filter(|it| it.position > after).collect();
        let n_older = match request.after {
            Some(_) => 0,
            None => new.len().saturating_sub(LIVE_EVENTS_FIRST),
        };
        let events = new[n_older..].iter().map(|it| it.record.received.clone());
        internal::ReadLiveResponse {
            events: events.collect(),
            position: new.last().map_or(after, |it| it.position),
            skipped: watch.n_skipped,
        }
    }

    /// Ends the filters that no viewer uses any more.
    pub fn expire(&self) {
        let mut watches = self.watches.lock();
        watches.retain(|it| it.polled_at.elapsed() < FILTER_LEASE);
        self.entries.set_on(!watches.is_empty());
    }

    /// Calls `visit` for each record, and removes those for which it returns true.
    pub(super) fn remove(&self, visit: &mut dyn FnMut(&Record) -> bool) {
        for watch in self.watches.lock().iter_mut() {
            watch.events.retain(|it| !visit(&it.record));
            watch.size_bytes = watch.events.iter().map(|it| it.size_bytes).sum();
        }
    }
}

impl Watch {
    fn new(request: &internal::ReadLiveRequest, clock: Timestamp, now: Instant) -> Self {
        Self {
            filter: request.filter.clone().unwrap_or_default(),
            is_rejected_only: request.rejected_only,
            polled_at: now,
            window: (now, 0),
            n_skipped: 0,
            last_position: clock.unix_ms().unsigned_abs(),
            size_bytes: 0,
            events: VecDeque::new(),
        }
    }

    fn serves(&self, request: &internal::ReadLiveRequest) -> bool {
        self.is_rejected_only == request.rejected_only
            && request.filter.as_ref() == Some(&self.filter)
    }

    const fn depends_on_result(&self) -> bool {
        self.is_rejected_only || !self.filter.reason.is_empty()
    }

    fn selects(
        &self,
        sender: &wire::Sender,
        event: &wire::CustomerEvent,
        rejection: Option<&str>,
    ) -> bool {
        let has_result = match rejection {
            Some(reason) => self.filter.reason.is_empty() || self.filter.reason == reason,
            None => !self.depends_on_result(),
        };
        has_result && matches_event(&self.filter, sender, event)
    }

    fn is_window_over(&self, now: Instant) -> bool {
        self.window.0 + Duration::from_secs(1) <= now
    }

    fn has_room(&self, now: Instant) -> bool {
        self.window.1 < LIVE_EVENTS_PER_SECOND_MAX || self.is_window_over(now)
    }

    fn push(&mut self, record: Record, now: Instant) {
        if self.is_window_over(now) {
            self.window = (now, 0);
        }
        self.window.1 += 1;
        self.last_position += 1;
        let size_bytes = record.size_bytes();
        self.size_bytes += size_bytes;
        self.events.push_back(Seen {
            position: self.last_position,
            recorded_at: now,
            is_ready: false,
            size_bytes,
            record,
        });
        while self.size_bytes > LIVE_SIZE_BYTES_MAX
            && let Some(oldest) = self.events.pop_front()
        {
            self.size_bytes -= oldest.size_bytes;
            self.n_skipped += u64::from(!oldest.is_ready);
        }
    }
}
