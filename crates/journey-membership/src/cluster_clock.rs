//! The cluster clock: the machine's clock, clamped to within 500 ms of the median of all nodes.
//!
//! ```text
//!   reports of all nodes ─► median of their clocks ─► now = own clock, between median - 500 ms and median + 500 ms
//! ```
//!
//! The coordinator polls all clocks, and the other nodes receive its median.
//!
//! Fewer than three clocks cannot identify a wrong one, so they yield no median. Without a median,
//! the machine's clock is used unchanged. A median advances with the monotonic clock until it is
//! replaced, so an unresponsive peer has no effect.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use futures::future::join_all;
use journey_consensus::{MetadataHandle, NodeRecord};
use journey_node::clock::{SystemClock, monotonic_now};
use journey_node::coordinator::{Coordinator, Received, SharedValue};
use journey_node::health::Health;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::limits::CLOCK_SKEW_MAX;
use journey_node::member_calls;
use journey_partition::Clock;
use journey_proto::internal::{ClockSummary, Topic};
use journey_transport::Dialer;
use journey_types::{NodeId, TimeSpan, Timestamp};
use parking_lot::RwLock;
use tokio_util::sync::CancellationToken;

use crate::parts::MembershipParts;

/// How far a clock may be from the median.
pub(crate) const SKEW_MAX: Duration = CLOCK_SKEW_MAX;
/// Interval between polls of the other clocks. Clocks drift by less than a millisecond in it.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The interval until the first median is known.
const FIRST_POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long startup waits for the first median. A timestamp from a fast clock cannot be undone.
const FIRST_MEDIAN_WAIT_MAX: Duration = Duration::from_secs(1);
/// Maximum round trip of a usable clock reading. A reading is wrong by at most half of this time,
/// and a median is forwarded once, so the error cannot move a correct clock.
const ANSWER_WAIT_MAX: Duration = Duration::from_millis(500);
/// Minimum number of clocks, including this node's, needed to identify a wrong one.
const CLOCKS_MIN: usize = 3;

/// A clock bounded by those of the other nodes.
pub struct ClusterClock {
    machine: Arc<dyn Clock>,
    /// The offset that tests add to the machine's clock.
    ahead_ms: i64,
    median: RwLock<Option<ClockReading>>,
    /// The last timestamp of the incarnation before a restore. All new timestamps are later.
    former_incarnation: OnceLock<Timestamp>,
}

/// A clock's value at a monotonic instant.
#[derive(Debug, Clone, Copy)]
struct ClockReading {
    unix_ms: i64,
    at: Instant,
}

impl ClockReading {
    /// A reading that arrived `at`, and was taken at some time during the round trip. Returns `None`
    /// if that is too imprecise.
    fn received(unix_ms: i64, round_trip: Duration, at: Instant) -> Option<Self> {
        let unix_ms = unix_ms.saturating_add(millis(round_trip / 2));
        (round_trip <= ANSWER_WAIT_MAX).then_some(Self { unix_ms, at })
    }

    /// Extrapolates the reading to `now`.
    fn unix_ms_at(self, now: Instant) -> i64 {
        self.unix_ms
            .saturating_add(millis(now.saturating_duration_since(self.at)))
    }
}

impl Default for ClusterClock {
    fn default() -> Self {
        Self::new(Arc::new(SystemClock), 0)
    }
}

impl fmt::Debug for ClusterClock {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "ClusterClock({:?})", self.median)
    }
}

impl Clock for ClusterClock {
    fn now(&self) -> Timestamp {
        let now = self.bounded(self.own_now(), monotonic_now());
        let former_incarnation = self.former_incarnation.get().copied();
        former_incarnation.map_or(now, |last| now.max(last.plus(TimeSpan::from_ms(1))))
    }

    fn monotonic_now(&self) -> Instant {
        monotonic_now()
    }

    fn is_confirmed(&self) -> bool {
        self.median.read().is_some()
    }
}

impl ClusterClock {
    /// Creates a clock that runs `ahead_ms` ahead of the machine's clock. Only tests set an offset.
    pub fn new(machine: Arc<dyn Clock>, ahead_ms: i64) -> Self {
        Self {
            machine,
            ahead_ms,
            median: RwLock::default(),
            former_incarnation: OnceLock::new(),
        }
    }

    /// Keeps the clock later than the last timestamp of the cluster's previous incarnation.
    pub fn go_on_behind(&self, former_incarnation: Timestamp) {
        self.former_incarnation.get_or_init(|| former_incarnation);
    }

    /// The machine's time, not clamped to the median.
    pub(crate) fn own_now(&self) -> Timestamp {
        let now_ms = self.machine.now().unix_ms();
        Timestamp::from_unix_ms(now_ms.saturating_add(self.ahead_ms))
    }

    fn bounded(&self, own: Timestamp, now: Instant) -> Timestamp {
        let Some(median) = *self.median.read() else {
            return own;
        };
        let (median_ms, skew_max_ms) = (median.unix_ms_at(now), millis(SKEW_MAX));
        let earliest = median_ms.saturating_sub(skew_max_ms);
        let latest = median_ms.saturating_add(skew_max_ms);
        Timestamp::from_unix_ms(own.unix_ms().clamp(earliest, latest))
    }

    /// How many milliseconds this machine's clock is ahead of the median; `None` before there is
    /// one.
    fn skew_ms(&self) -> Option<i64> {
        let (own, now) = (self.own_now(), monotonic_now());
        let median = (*self.median.read())?;
        Some(own.unix_ms().saturating_sub(median.unix_ms_at(now)))
    }

    /// Updates and returns the median of `clocks`, which includes this node's reading.
    fn learn(&self, clocks: &[ClockReading], now: Instant) -> Option<i64> {
        if clocks.len() < CLOCKS_MIN {
            return None;
        }
        let mut all: Vec<i64> = clocks.iter().map(|seen| seen.unix_ms_at(now)).collect();
        all.sort_unstable();
        // For an even count, use the lower median: a timestamp in the future cannot be undone.
        let unix_ms = all[(all.len() - 1) / 2];
        *self.median.write() = Some(ClockReading { unix_ms, at: now });
        Some(unix_ms)
    }
}

/// Polls the clocks of the other nodes, and keeps cluster time close to their median.
#[derive(Debug, Clone)]
pub struct Clocks {
    dialer: Dialer,
    clock: Arc<ClusterClock>,
    metadata: MetadataHandle,
    own: NodeId,
    /// Receives the clock skew and the nodes that do not respond.
    health: Arc<Health>,
    summary: SharedValue,
    /// The nodes that did not respond to this node's last poll.
    silent: BTreeSet<NodeId>,
    /// Selects the node that is probed next.
    n_rounds: usize,
}

impl Job for Clocks {
    fn spec(&self) -> JobSpec {
        JobSpec::new("clock-sync")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let delay = match self.summary.receive(&BTreeSet::new()).await {
            Some(received) => {
                self.adopt(&received).await;
                Duration::ZERO
            }
            None => {
                self.poll_all().await;
                if self.lacks_median() {
                    FIRST_POLL_INTERVAL
                } else {
                    POLL_INTERVAL
                }
            }
        };
        self.health.set_clock_skew(self.clock.skew_ms());
        Next::After(delay)
    }
}

impl Clocks {
    /// Creates the job that compares the clocks of the nodes.
    #[must_use]
    pub fn new(parts: &MembershipParts) -> Self {
        let (dialer, board) = (parts.own.directory.dialer(), Arc::clone(&parts.own.board));
        let coordinator =
            Coordinator::new(parts.node, parts.metadata.clone(), board, dialer.clone());
        Self {
            dialer,
            summary: coordinator.value(Topic::Clock, POLL_INTERVAL),
            silent: BTreeSet::new(),
            n_rounds: 0,
            clock: Arc::clone(&parts.own.clock),
            metadata: parts.metadata.clone(),
            own: parts.node,
            health: Arc::clone(&parts.own.health),
        }
    }

    /// Waits briefly for the first median, if the cluster has enough nodes for one.
    pub async fn look_first(mut self) {
        let began = monotonic_now();
        while self.lacks_median() {
            self.poll_all().await;
            if !self.lacks_median() || monotonic_now() - began >= FIRST_MEDIAN_WAIT_MAX {
                break;
            }
            tokio::time::sleep(FIRST_POLL_INTERVAL).await;
        }
    }

    /// Whether the cluster has enough clocks for a median, and this node has none yet.
    fn lacks_median(&self) -> bool {
        !self.clock.is_confirmed() && self.others().len() + 1 >= CLOCKS_MIN
    }

    /// The other members that have a peer address.
    fn others(&self) -> Vec<NodeRecord> {
        let state = self.metadata.current();
        let members = state.nodes().filter(|node| node.is_member());
        let others =
            members.filter(|node| node.id != self.own && !node.place.peer_address.is_empty());
        others.cloned().collect()
    }

    /// Computes the median from the clocks of all nodes, and offers it to the other nodes.
    async fn poll_all(&mut self) {
        let others = self.others();
        let mut clocks = self.poll(&others).await;
        let now = monotonic_now();
        clocks.push(ClockReading {
            unix_ms: self.clock.own_now().unix_ms(),
            at: now,
        });
        let median_unix_ms = self.clock.learn(&clocks, now);
        if median_unix_ms.is_none() && others.len() + 1 >= CLOCKS_MIN {
            // Without a value, the other nodes poll for themselves, and may reach more clocks.
            return;
        }
        self.summary.publish(&ClockSummary {
            median_unix_ms,
            silent_nodes: self.silent.iter().map(|node| node.get()).collect(),
        });
    }

    /// Takes the coordinator's median. Probes the nodes that are silent to either node, and one
    /// further node in rotation, to find a split that the coordinator cannot see.
    async fn adopt(&mut self, received: &Received<ClockSummary>) {
        let summary = &received.value;
        let median = summary.median_unix_ms.and_then(|unix_ms| {
            let unix_ms = unix_ms.saturating_add(millis(received.age));
            ClockReading::received(unix_ms, received.transit, monotonic_now())
        });
        if median.is_some() {
            *self.clock.median.write() = median;
        }
        let mut others = self.others();
        others.retain(|node| node.id != received.from);
        self.n_rounds += 1;
        let next = others.get(self.n_rounds % others.len().max(1));
        let next = next.map(|node| node.id);
        others.retain(|node| {
            Some(node.id) == next
                || self.silent.contains(&node.id)
                || summary.silent_nodes.contains(&node.id.get())
        });
        self.poll(&others).await;
    }

    /// Returns the clocks of the nodes that respond, and records the others as silent.
    async fn poll(&mut self, nodes: &[NodeRecord]) -> Vec<ClockReading> {
        let dialer = &self.dialer;
        let asked = nodes.iter().map(|node| async move {
            let asked_at = monotonic_now();
            let report = member_calls::report(dialer, &node.place.peer_address, false);
            let report = tokio::time::timeout(ANSWER_WAIT_MAX, report).await;
            let unix_ms = report.ok()?.ok()?.clock_unix_ms;
            let at = monotonic_now();
            Some(ClockReading::received(unix_ms, at - asked_at, at).filter(|_| unix_ms > 0))
        });
        let answers = join_all(asked).await;
        let asked = nodes.iter().zip(&answers);
        let silent = asked.filter(|(_, answer)| answer.is_none());
        self.silent = silent.map(|(node, _)| node.id).collect();
        self.health.set_unheard(self.silent.clone());
        answers.into_iter().flatten().flatten().collect()
    }
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests;
