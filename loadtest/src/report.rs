//! The report of a run, rendered as JSON, text, Markdown or HTML.

mod build;
mod chart;
mod html;
mod markdown;
mod stretches;
mod text;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::latency::{Latency, Lateness};
use crate::peer::PeerResults;
use crate::sampler::Sample;
use crate::sums::Proof;

pub(crate) use build::{RunResults, build};
pub(crate) use html::html;
pub(crate) use markdown::markdown_table;
pub(crate) use stretches::Stretch;

/// The result of a run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) scenario: String,
    pub(crate) about: String,
    /// Version of the harness, which is that of the node it starts.
    pub(crate) version: String,
    /// Duration of the headline phase, which provides the top-level results.
    pub(crate) seconds: f64,
    /// Name of the headline phase.
    pub(crate) phase: String,
    pub(crate) customers: u32,
    pub(crate) form: String,
    pub(crate) connections: u32,
    pub(crate) batch: u32,
    pub(crate) in_flight: u32,
    /// Number of nodes that received traffic.
    #[serde(default = "one")]
    pub(crate) nodes: usize,
    /// Throughput relative to a single node with the same traffic in the same run. It shows the
    /// cost of replication.
    #[serde(default)]
    pub(crate) replication_ratio: Option<f64>,
    /// The single node's CPU time per event, divided by the cluster's. Unlike the throughput ratio,
    /// it stays meaningful on one machine whose cores are idle or busy with other work.
    #[serde(default)]
    pub(crate) replication_cpu_ratio: Option<f64>,
    /// The results of the single node.
    #[serde(default)]
    pub(crate) one_node: Option<OneNode>,
    /// The peer's results for the equivalent workload in the same run.
    #[serde(default)]
    pub(crate) peer: Option<PeerResults>,
    /// Events per second as a multiple of the peer's.
    #[serde(default)]
    pub(crate) peer_ratio: Option<f64>,
    /// Events acknowledged in the headline phase, or timers fired if it is a storm.
    pub(crate) events: u64,
    pub(crate) events_per_second: f64,
    /// Throughput relative to the baseline of the same run.
    pub(crate) share_of_floor: Option<f64>,
    pub(crate) floor: Option<BaselineResult>,
    /// Latency from an event's scheduled send time to its acknowledgement.
    pub(crate) ack_latency_ms: Option<Latency>,
    /// Latency from an event's scheduled send time until the worker receives its effect.
    pub(crate) effect_latency_ms: Option<Latency>,
    pub(crate) phases: Vec<PhaseReport>,
    /// Resident memory of the nodes at the end, if known.
    pub(crate) resident_bytes: Option<u64>,
    pub(crate) resident_bytes_max: Option<u64>,
    /// Growth of resident memory during the run, per customer.
    pub(crate) resident_bytes_per_customer: Option<f64>,
    /// Size of the data directories at the end, if known.
    pub(crate) disk_bytes: Option<u64>,
    /// The part of `disk_bytes` that stores customer rows.
    pub(crate) state_bytes: Option<u64>,
    pub(crate) state_bytes_per_customer: Option<f64>,
    /// Node CPU time per acknowledged event in the headline phase.
    pub(crate) cpu_us_per_event: Option<f64>,
    /// Lateness of the storm's timers or, without a storm, of all timers in the run.
    pub(crate) timer_lateness_ms: Option<Lateness>,
    pub(crate) effects: Option<EffectCounts>,
    /// Retryable rejections by reason.
    pub(crate) refused: BTreeMap<String, u64>,
    /// The first unexpected results.
    pub(crate) failures: Vec<String>,
    pub(crate) sums: Vec<Proof>,
    /// Whether all consistency checks passed.
    pub(crate) sums_proven: bool,
    pub(crate) machine: Machine,
    pub(crate) samples: Vec<Sample>,
}

/// The baseline's results.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct BaselineResult {
    pub(crate) form: String,
    pub(crate) connections: u32,
    pub(crate) batch: u32,
    pub(crate) in_flight: u32,
    pub(crate) events_per_second: f64,
    pub(crate) ack_latency_ms: Latency,
}

/// The results of one phase.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct PhaseReport {
    pub(crate) name: String,
    pub(crate) kind: String,
    pub(crate) measured: bool,
    pub(crate) seconds: f64,
    pub(crate) offered_per_second: Option<f64>,
    /// An open phase's throughput relative to the first measured closed phase. Under overload, this
    /// is the goodput.
    #[serde(default)]
    pub(crate) share_of_maximum: Option<f64>,
    /// Like `share_of_maximum`, but per second of node CPU time. The harness generates the rejected
    /// events on the same cores, which takes CPU from the nodes. A harness on a separate machine
    /// would not.
    #[serde(default)]
    pub(crate) share_of_maximum_per_cpu: Option<f64>,
    /// Average number of cores that the nodes used.
    #[serde(default)]
    pub(crate) node_cores: Option<f64>,
    #[serde(default)]
    pub(crate) harness_cores: Option<f64>,
    /// Events acknowledged during the phase, or timers fired in a storm.
    pub(crate) events: u64,
    pub(crate) events_per_second: f64,
    pub(crate) share_of_floor: Option<f64>,
    /// Node CPU time per acknowledged event. It stays comparable if the machine has other load.
    #[serde(default)]
    pub(crate) cpu_us_per_event: Option<f64>,
    pub(crate) ack_latency_ms: Option<Latency>,
    /// Delay behind schedule in an open loop, caused by the in-flight limit or a busy harness. The
    /// latencies include it.
    pub(crate) send_lag_ms: Option<Latency>,
    pub(crate) refused: u64,
    /// Rejected events in partly accepted batches, whose response waited for the accepted events.
    pub(crate) refused_in_part: u64,
    /// Latency of fully rejected batches, from the scheduled send time.
    pub(crate) refusal_latency_ms: Option<Latency>,
    /// Latency of fully rejected batches, from the actual send time: the node's response time.
    #[serde(default)]
    pub(crate) refusal_answer_ms: Option<Latency>,
    /// Time from the start of the process to its first acknowledgement.
    pub(crate) first_ack_ms: Option<f64>,
    /// Time that the process took to exit.
    pub(crate) ending_ms: Option<f64>,
    /// Results for each twentieth of an event-bounded phase. They show costs that grow with
    /// history.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) stretches: Vec<Stretch>,
}

const fn one() -> usize {
    1
}

/// The results of one node with one replica, for comparison with a cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct OneNode {
    pub(crate) events_per_second: f64,
    pub(crate) share_of_floor: Option<f64>,
    pub(crate) ack_latency_ms: Option<Latency>,
    pub(crate) cpu_us_per_event: Option<f64>,
    pub(crate) phases: Vec<PhaseReport>,
}

/// The effects that the worker received.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct EffectCounts {
    pub(crate) distinct: u64,
    /// Redeliveries.
    pub(crate) again: u64,
    pub(crate) recorded: u64,
}

/// The machine and build profile of the run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Machine {
    pub(crate) cpus: usize,
    pub(crate) build: String,
}

impl Report {
    /// Adds the results of the single-node run, whose consistency checks must also pass.
    pub(crate) fn beside_one_node(mut self, one_node: Self) -> Self {
        let alone = one_node.events_per_second;
        self.replication_ratio = (alone > 0.0).then(|| self.events_per_second / alone);
        let cpu = one_node.cpu_us_per_event.zip(self.cpu_us_per_event);
        self.replication_cpu_ratio = cpu.map(|(alone, together)| alone / together);
        self.sums_proven &= one_node.sums_proven;
        self.failures.extend(one_node.failures);
        let proofs = one_node.sums.into_iter().map(|proof| Proof {
            sum: format!("one node: {}", proof.sum),
            ..proof
        });
        self.sums.extend(proofs);
        let share_of_floor = self
            .floor
            .as_ref()
            .map(|baseline| alone / baseline.events_per_second.max(1.0));
        self.one_node = Some(OneNode {
            events_per_second: alone,
            share_of_floor,
            ack_latency_ms: one_node.ack_latency_ms,
            cpu_us_per_event: one_node.cpu_us_per_event,
            phases: one_node.phases,
        });
        self
    }

    /// Adds the peer's results and the throughput ratio.
    pub(crate) fn beside_peer(self, peer: PeerResults) -> Self {
        let theirs = peer.events_per_second;
        Self {
            peer_ratio: (theirs > 0.0).then(|| self.events_per_second / theirs),
            peer: Some(peer),
            ..self
        }
    }

    /// The consistency checks that failed.
    pub(crate) fn missing(&self) -> impl Iterator<Item = &Proof> {
        self.sums.iter().filter(|proof| !proof.holds)
    }
}
