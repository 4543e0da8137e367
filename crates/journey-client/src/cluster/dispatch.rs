//! Sends events to their partition leaders, in order per partition, and retries each event until it
//! has a final result.
//!
//! ```text
//!   add ──► open (by partition, in order) ──► one request a node, of partitions that are not under way ──► answers
//!              ▲                                                                                            │
//!              └── failed for now: back to the front, after a pause, perhaps to another leader ◄────────────┤
//!                                                                                            stands: given out
//! ```
//!
//! Each partition has at most one request in flight, so later events cannot overtake a failed one.
//! When an event's retry time is over, it fails together with all queued events of its partition.
//! Later events are rejected with `RETRY_IN_ORDER` until the producer resends that event. When
//! slots have moved, the requests in flight finish, and the pending events are then sorted into
//! their new partitions.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt as _};
use futures::stream::{FuturesUnordered, StreamExt as _};
use journey_proto::v1 as wire;
use prost::Message as _;
use tokio::time::{Duration, Instant, sleep_until};

use super::nodes::{NodeClient, Nodes, within};
use super::table::{PartitionNumber, PartitionRule};
use crate::error::ClientError;
use crate::event_retry::{is_mailbox_full, should_retry_now};
use crate::limits::{
    ATTEMPT_MAX, REQUEST_EVENTS_SIZE_BYTES_MAX, REQUESTS_AT_ONCE_MAX, RETRY_BACKOFF,
    RETRY_PAUSE_FIRST,
};

/// Identifies an event within one `Dispatch`.
pub(super) type EventNumber = u64;

/// How events are sent.
#[derive(Debug, Clone, Copy)]
pub(super) struct DispatchOptions {
    pub(super) mode: wire::IngestMode,
    /// Maximum number of events per request.
    pub(super) n_events_max: usize,
    /// How long an event is retried while its partition makes no progress.
    pub(super) span: Duration,
}

/// The events that are queued or in flight.
pub(super) struct Dispatch {
    nodes: Arc<Nodes>,
    rule: Option<Arc<PartitionRule>>,
    options: DispatchOptions,
    lines: BTreeMap<PartitionNumber, PartitionQueue>,
    under_way: FuturesUnordered<BoxFuture<'static, FinishedRequest>>,
    /// The events whose retries are exhausted.
    breaks: Vec<Break>,
    n_events: usize,
    /// The partition that the next request starts with. It rotates to prevent starvation.
    first: PartitionNumber,
    done: Vec<(EventNumber, wire::EventResult)>,
}

/// The events of one partition.
#[derive(Default)]
struct PartitionQueue {
    open: VecDeque<OpenEvent>,
    is_under_way: bool,
    not_before: Option<Instant>,
    /// Retries since the last progress.
    n_retries: u32,
    /// When the first event of a request last got its final result.
    progress_at: Option<Instant>,
}

impl PartitionQueue {
    /// Returns the events for other queues. They keep their remaining retry time.
    fn into_events(self) -> impl Iterator<Item = OpenEvent> {
        let progress_at = self.progress_at;
        self.open.into_iter().map(move |open| OpenEvent {
            added_at: progress_at.map_or(open.added_at, |at| at.max(open.added_at)),
            ..open
        })
    }

    /// Counts a retry and returns its delay.
    fn back_off(&mut self, failed: &wire::EventResult, advice: Duration) -> Duration {
        let pause = RETRY_BACKOFF.delay_after(self.n_retries);
        self.n_retries = self.n_retries.saturating_add(1);
        wait_after(failed, pause, advice)
    }
}

/// An event whose retries are exhausted. It blocks the customers that shared its partition then.
struct Break {
    event: EventName,
    rule: Option<Arc<PartitionRule>>,
    partition: PartitionNumber,
}

fn partition_by(rule: Option<&PartitionRule>, event: &wire::CustomerEvent) -> PartitionNumber {
    rule.map_or(0, |rule| rule.partition_of(event))
}

/// Identifies an event for its producer: workspace, both customer ids, source and event id.
type EventName = [String; 5];

struct OpenEvent {
    number: EventNumber,
    event: wire::CustomerEvent,
    added_at: Instant,
    failed: Option<wire::EventResult>,
}

/// A completed request.
struct FinishedRequest {
    address: String,
    shares: Vec<(PartitionNumber, Vec<OpenEvent>)>,
    answered: Result<Vec<wire::EventResult>, ClientError>,
}

impl Dispatch {
    /// Creates an empty dispatcher. Refreshes the routing table first if it is stale.
    pub(super) async fn begin(nodes: Arc<Nodes>, options: DispatchOptions) -> Self {
        if nodes.is_stale([]) {
            nodes.read_table().await;
        }
        let rule = nodes.rule();
        Self {
            nodes,
            rule,
            options,
            lines: BTreeMap::new(),
            under_way: FuturesUnordered::new(),
            breaks: Vec::new(),
            n_events: 0,
            first: 0,
            done: Vec::new(),
        }
    }

    /// Queues an event. [`Self::next`] sends it.
    pub(super) fn add(&mut self, number: EventNumber, event: wire::CustomerEvent) {
        let holds = |it: &Break| partition_by(it.rule.as_deref(), &event) == it.partition;
        self.breaks
            .retain(|it| !holds(it) || it.event != name_of(&event));
        if self.breaks.iter().any(holds) {
            self.done.push((number, in_order()));
            return;
        }
        let partition = partition_by(self.rule.as_deref(), &event);
        let line = self.lines.entry(partition).or_default();
        line.open.push_back(OpenEvent {
            number,
            event,
            added_at: Instant::now(),
            failed: None,
        });
        self.n_events += 1;
    }

    /// Waits for the next final results. Returns an empty list if no events are pending.
    ///
    /// # Errors
    /// A non-retryable error: the request itself is invalid.
    ///
    /// # Cancel safety
    /// Safe.
    pub(super) async fn next(
        &mut self,
    ) -> Result<Vec<(EventNumber, wire::EventResult)>, ClientError> {
        while self.done.is_empty() && self.n_events > 0 {
            let partitions = self.lines.iter().filter(|(_, line)| !line.open.is_empty());
            if self.rule.is_some()
                && self
                    .nodes
                    .is_stale(partitions.map(|(partition, _)| *partition))
            {
                self.nodes.read_table().await;
            }
            let mut wake_at = None;
            if self.follow_rule() {
                self.launch()?;
                wake_at = self.next_start();
            }
            tokio::select! {
                biased;
                Some(sent) = self.under_way.next(), if !self.under_way.is_empty() => self.take(sent)?,
                () = sleep_until(wake_at.unwrap_or_else(Instant::now)), if wake_at.is_some() => {}
            }
        }
        Ok(std::mem::take(&mut self.done))
    }

    /// Adopts a changed rule. Returns `false` while requests in flight prevent that: their events may
    /// come back, and later events of their customers must not overtake them.
    fn follow_rule(&mut self) -> bool {
        let rule = self.nodes.rule();
        if rule.as_ref().map(Arc::as_ptr) == self.rule.as_ref().map(Arc::as_ptr) {
            return true;
        }
        if !self.under_way.is_empty() {
            return false;
        }
        self.rule = rule;
        let lines = std::mem::take(&mut self.lines).into_values();
        for open in lines.flat_map(PartitionQueue::into_events) {
            let partition = partition_by(self.rule.as_deref(), &open.event);
            self.lines
                .entry(partition)
                .or_default()
                .open
                .push_back(open);
        }
        true
    }

    /// The earliest time at which a partition's backoff ends.
    fn next_start(&self) -> Option<Instant> {
        let lines = self.lines.values();
        let waiting = lines.filter(|line| !line.is_under_way && !line.open.is_empty());
        waiting.filter_map(|line| line.not_before).min()
    }

    /// Sends the events of all ready partitions, batched by node.
    fn launch(&mut self) -> Result<(), ClientError> {
        let now = Instant::now();
        let is_ready = |line: &PartitionQueue| {
            !line.is_under_way
                && !line.open.is_empty()
                && line.not_before.is_none_or(|start| start <= now)
        };
        let ready = self.lines.iter().filter(|(_, line)| is_ready(line));
        let ready: BTreeSet<PartitionNumber> = ready.map(|(partition, _)| *partition).collect();
        let (before, after): (Vec<_>, Vec<_>) = ready.into_iter().partition(|p| *p < self.first);
        let mut by_leader: BTreeMap<Option<String>, Vec<PartitionNumber>> = BTreeMap::new();
        for partition in after.into_iter().chain(before) {
            let leader = self
                .nodes
                .leader_of(partition)
                .filter(|_| self.rule.is_some());
            by_leader.entry(leader).or_default().push(partition);
        }
        for (leader, partitions) in by_leader {
            let is_direct = leader.is_some();
            let asked = match leader {
                Some(leader) => self.nodes.at(&leader)?,
                // The leader is unknown, so let any node forward the request.
                None => self.nodes.any()?,
            };
            // Use several requests to one node only if there are enough events to fill them.
            let n_open: usize = partitions
                .iter()
                .map(|partition| self.n_open(*partition))
                .sum();
            let n_requests = (n_open / self.options.n_events_max).clamp(1, REQUESTS_AT_ONCE_MAX);
            for part in partitions.chunks(partitions.len().div_ceil(n_requests)) {
                let shares = self.gather(part);
                let nodes = is_direct.then(|| Arc::clone(&self.nodes));
                let sent = send(asked.clone(), shares, self.options.mode, nodes);
                self.under_way.push(sent.boxed());
            }
        }
        Ok(())
    }

    fn n_open(&self, partition: PartitionNumber) -> usize {
        self.lines.get(&partition).map_or(0, |line| line.open.len())
    }

    /// Dequeues the events for one request, with an equal quota for each partition.
    fn gather(&mut self, partitions: &[PartitionNumber]) -> Vec<(PartitionNumber, Vec<OpenEvent>)> {
        let mut shares = Vec::with_capacity(partitions.len());
        let n_events_max = self.options.n_events_max;
        let n_each = n_events_max.div_ceil(partitions.len().max(1));
        let (mut n_left, mut bytes_left) = (n_events_max, REQUEST_EVENTS_SIZE_BYTES_MAX);
        for partition in partitions {
            let Some(line) = self.lines.get_mut(partition) else {
                continue;
            };
            let mut share = Vec::new();
            while share.len() < n_each.min(n_left) {
                let Some(size_bytes) = line.open.front().map(|open| open.event.encoded_len())
                else {
                    break;
                };
                let is_first = shares.is_empty() && share.is_empty();
                if size_bytes > bytes_left && !is_first {
                    break;
                }
                bytes_left = bytes_left.saturating_sub(size_bytes);
                share.extend(line.open.pop_front());
            }
            if share.is_empty() {
                self.first = *partition;
                break;
            }
            n_left -= share.len();
            line.is_under_way = true;
            shares.push((*partition, share));
        }
        shares
    }

    /// Processes the results of a request.
    fn take(&mut self, sent: FinishedRequest) -> Result<(), ClientError> {
        let FinishedRequest {
            address,
            shares,
            answered,
        } = sent;
        match answered {
            Ok(results) => {
                let mut results = results.into_iter();
                for (partition, share) in shares {
                    let answers = results.by_ref().take(share.len()).collect();
                    self.take_share(partition, share, answers, &address);
                }
                Ok(())
            }
            Err(error) if !error.is_retryable() => Err(error),
            Err(error) => {
                if !error.is_overload() {
                    self.nodes.suspect(&address);
                }
                let failed = error.as_result();
                for (partition, share) in shares {
                    let answers = vec![failed.clone(); share.len()];
                    self.take_share(partition, share, answers, &address);
                }
                Ok(())
            }
        }
    }

    fn take_share(
        &mut self,
        partition: PartitionNumber,
        share: Vec<OpenEvent>,
        answers: Vec<wire::EventResult>,
        address: &str,
    ) {
        let Some(line) = self.lines.get_mut(&partition) else {
            return;
        };
        line.is_under_way = false;
        let now = Instant::now();
        let has_progress = answers.first().is_some_and(|it| !should_retry_now(it));
        if has_progress {
            (line.n_retries, line.not_before, line.progress_at) = (0, None, Some(now));
        }
        let mut answers = answers.into_iter();
        let mut again = Vec::new();
        let mut advice = Duration::ZERO;
        for mut open in share {
            // An event without a result is retried.
            let result = answers.next().unwrap_or_else(in_order);
            let is_elsewhere = result.index > 0 && result.partition != partition;
            if is_elsewhere || [NOT_LEADER, SLOT_MOVING].contains(&result.reason.as_str()) {
                self.nodes.doubt_rule();
            }
            if !should_retry_now(&result) {
                self.n_events -= 1;
                self.done.push((open.number, result));
                continue;
            }
            if result.reason == NOT_LEADER {
                self.nodes
                    .redirected(partition, address, &result.leader_address);
            }
            advice = advice.max(Duration::from_millis(u64::from(result.retry_after_ms)));
            open.failed = Some(result);
            again.push(open);
        }
        let Some(first) = again.first() else {
            return;
        };
        let progress_at = line.progress_at.unwrap_or(first.added_at);
        let give_up_at = progress_at.max(first.added_at) + self.options.span;
        if give_up_at <= now {
            self.breaks.push(Break {
                event: name_of(&first.event),
                rule: self.rule.clone(),
                partition,
            });
            let given_up = again.into_iter().chain(line.open.drain(..));
            for open in given_up {
                self.n_events -= 1;
                let result = open.failed.unwrap_or_else(in_order);
                self.done.push((open.number, result));
            }
            return;
        }
        let wait = match &first.failed {
            Some(failed) if !(has_progress && is_mailbox_full(failed)) => {
                line.back_off(failed, advice)
            }
            _ => Duration::ZERO,
        };
        line.not_before = Some((now + wait).min(give_up_at));
        for open in again.into_iter().rev() {
            line.open.push_front(open);
        }
    }
}

/// The reason code of a redirect to the leader.
const NOT_LEADER: &str = "NOT_LEADER";
/// The reason of an event whose customer is moving to another partition.
const SLOT_MOVING: &str = "SLOT_MOVING";

/// The retry delay for a partition whose first event failed with this result.
fn wait_after(failed: &wire::EventResult, pause: Duration, advice: Duration) -> Duration {
    // The first redirect is followed immediately.
    if !failed.leader_address.is_empty() && pause == RETRY_PAUSE_FIRST {
        return Duration::ZERO;
    }
    match failed.reason.as_str() {
        // Ignore the retry hint: it is for single-node clients and lasts a whole election. A
        // leadership transfer takes milliseconds, and the new leader has requested no delay.
        NOT_LEADER | SLOT_MOVING | "UNAVAILABLE" | "OUTCOME_UNKNOWN" => pause,
        _ => pause.max(advice),
    }
}

/// Sends one request. Stops waiting for the response if the leader is replaced.
async fn send(
    asked: NodeClient,
    shares: Vec<(PartitionNumber, Vec<OpenEvent>)>,
    mode: wire::IngestMode,
    directly: Option<Arc<Nodes>>,
) -> FinishedRequest {
    let events = shares.iter().flat_map(|(_, share)| share);
    let request = wire::IngestRequest {
        events: events.map(|open| open.event.clone()).collect(),
        mode: mode.into(),
    };
    let n_events = request.events.len();
    let call = asked.client.ingest_at(request, directly.is_some());
    let replaced = async {
        let Some(nodes) = directly else {
            return std::future::pending().await;
        };
        let partitions: Vec<PartitionNumber> = shares.iter().map(|share| share.0).collect();
        nodes.replaced(&asked.address, &partitions).await
    };
    let answered = tokio::select! {
        answered = within(ATTEMPT_MAX, call) => answered,
        within = replaced => Err(ClientError::NoAnswer { within }),
    };
    let answered = answered.and_then(|answered| {
        let is_whole = answered.results.len() == n_events;
        is_whole
            .then_some(answered.results)
            .ok_or(ClientError::StreamEnded)
    });
    FinishedRequest {
        address: asked.address,
        shares,
        answered,
    }
}

fn name_of(event: &wire::CustomerEvent) -> EventName {
    [
        event.workspace.clone(),
        event.customer_id.clone(),
        event.anonymous_id.clone(),
        event.source.clone(),
        event.id.clone(),
    ]
}

/// The result of an event that is blocked by an earlier failed event.
fn in_order() -> wire::EventResult {
    wire::EventResult {
        status: wire::event_result::Status::Rejected.into(),
        reason: "RETRY_IN_ORDER".to_owned(),
        message: "an earlier event of its partition failed; send that one again first".to_owned(),
        retry: true,
        ..Default::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_to_wait_holds_for_load_and_not_for_a_leader_that_goes() {
        let (pause, advice) = (RETRY_PAUSE_FIRST, Duration::from_millis(200));
        for (reason, wait) in [
            ("PARTITION_BUSY", advice),
            ("UNAVAILABLE", pause),
            (NOT_LEADER, pause),
        ] {
            let failed = wire::EventResult {
                reason: reason.to_owned(),
                ..in_order()
            };
            assert_eq!(wait_after(&failed, pause, advice), wait, "{reason}");
        }
    }
}
