//! What two looks come to: how the cluster is, what goes on in a second, node by node, and which
//! partitions are busiest.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_client::wire;
use journey_types::{DurationStyle, MessageStatus, duration_text, size_text};
use serde::Serialize;

use super::Look;
use super::samples::Samples;
use crate::cluster::{findings_text, word};
use crate::output::table_text;

/// Partitions that are shown: those that write most.
const PARTITIONS_SHOWN_MAX: usize = 8;
/// What the operations that take events have in common.
const INGEST: &str = "op=\"Ingest";

/// The page.
#[derive(Debug, Serialize)]
pub(super) struct Summary {
    health: &'static str,
    findings: Vec<wire::Finding>,
    events_per_second: f64,
    duplicates_per_second: f64,
    refused_per_second: f64,
    /// Until events are answered.
    answer_p50_seconds: Option<f64>,
    answer_p99_seconds: Option<f64>,
    timers_per_second: f64,
    timers_late_p99_seconds: Option<f64>,
    timers_due: u64,
    handed_over_per_second: f64,
    effects_waiting: u64,
    /// Messages by status.
    messages: BTreeMap<&'static str, u64>,
    dead_letters: f64,
    instances_active: f64,
    instances_parked: f64,
    nodes: Vec<NodeSummary>,
    partitions: Vec<BusyPartition>,
}

/// One node.
#[derive(Debug, Serialize)]
struct NodeSummary {
    node: u64,
    serving: bool,
    leads: u32,
    /// `None` of one that did not answer.
    figures: Option<NodeMetrics>,
}

#[derive(Debug, Serialize)]
struct NodeMetrics {
    events_per_second: f64,
    /// Replicated, on disk and applied.
    write_p99_seconds: Option<f64>,
    flush_p99_seconds: Option<f64>,
    processors: f64,
    memory_bytes: f64,
    disk_free_bytes: f64,
    entries_not_applied: f64,
}

/// A partition that writes much.
#[derive(Debug, Serialize)]
struct BusyPartition {
    partition: u32,
    leader_node: u64,
    writes_per_second: f64,
}

impl Summary {
    pub(super) fn between(earlier: &Look, now: &Look) -> Self {
        let seconds = (now.at - earlier.at).as_secs_f64().max(f64::EPSILON);
        let (mut all, mut grown) = (Samples::default(), Samples::default());
        for (node, metrics) in &now.samples {
            all.add(metrics);
            // Of one that was silent before nobody knows what is new.
            if let Some(then) = earlier.samples.get(node) {
                grown.add(&metrics.since(then));
            }
        }
        let rate = |metric| grown.sum(metric, "") / seconds;
        let took = |share| grown.quantile("journey_request_duration_seconds", INGEST, share);
        let status = &now.status;
        let n_messages = |of| whole(all.sum("journey_messages", &format!("status=\"{of}\"")));
        let n_ready = |kind| whole(all.sum("journey_effects_ready", &format!("kind=\"{kind}\"")));
        // Nodes report a lower bound, which the exact number of queued messages can raise.
        let n_reported: u64 = status.nodes.iter().map(|node| node.effects_waiting).sum();
        let n_queued = n_messages(MessageStatus::Queued) + n_ready("call") + n_ready("task");
        Self {
            health: word(status.health()),
            findings: status.findings.clone(),
            events_per_second: rate("journey_events_accepted_total"),
            duplicates_per_second: rate("journey_dedupe_hits_total"),
            refused_per_second: rate("journey_shed_total"),
            answer_p50_seconds: took(0.5),
            answer_p99_seconds: took(0.99),
            timers_per_second: rate("journey_timer_fires_total"),
            timers_late_p99_seconds: grown.quantile("journey_timer_lateness_seconds", "", 0.99),
            timers_due: status.nodes.iter().map(|node| node.timers_due).sum(),
            handed_over_per_second: rate("journey_effects_handed_over_total"),
            effects_waiting: n_reported.max(n_queued),
            messages: MessageStatus::ALL
                .map(|it| (it.as_str(), n_messages(it)))
                .into(),
            dead_letters: all.sum("dlq_messages", ""),
            instances_active: all.sum("journey_instances", "state=\"active\""),
            instances_parked: all.sum("journey_instances", "state=\"parked\""),
            nodes: status
                .nodes
                .iter()
                .map(|node| NodeSummary::between(node, earlier, now, seconds))
                .collect(),
            partitions: busiest(earlier, now, seconds),
        }
    }

    pub(super) fn text(&self) -> String {
        let messages = MessageStatus::ALL.map(|it| format!("{} {it}", self.messages[it.as_str()]));
        let lines = [
            format!(
                "cluster     {}{}",
                self.health,
                findings_text(&self.findings)
            ),
            format!(
                "events      {}/s accepted, {}/s duplicate, {}/s rejected; latency p50 {}, p99 {}",
                format_number(self.events_per_second),
                format_number(self.duplicates_per_second),
                format_number(self.refused_per_second),
                span(self.answer_p50_seconds),
                span(self.answer_p99_seconds),
            ),
            format!(
                "timers      {}/s fired, p99 {} late; {} due",
                format_number(self.timers_per_second),
                span(self.timers_late_p99_seconds),
                self.timers_due
            ),
            format!(
                "deliveries  {}/s dispatched; {} waiting, {} dead letters",
                format_number(self.handed_over_per_second),
                self.effects_waiting,
                format_number(self.dead_letters)
            ),
            format!("messages    {}", messages.join(", ")),
            format!(
                "instances   {} active, {} parked",
                format_number(self.instances_active),
                format_number(self.instances_parked)
            ),
        ];
        let nodes = self.nodes.iter().map(NodeSummary::row).collect();
        let mut text = format!(
            "{}\n\n{}",
            lines.join("\n"),
            table_text(&NODE_HEADINGS, nodes)
        );
        if !self.partitions.is_empty() {
            let rows = self.partitions.iter().map(BusyPartition::row).collect();
            text.push_str("\n\n");
            text.push_str(&table_text(
                &["busiest partition", "leader", "writes/s"],
                rows,
            ));
        }
        text
    }
}

const NODE_HEADINGS: [&str; 10] = [
    "node",
    "serving",
    "leads",
    "events/s",
    "write p99",
    "flush p99",
    "cpu",
    "memory",
    "disk free",
    "apply lag",
];

impl NodeSummary {
    fn between(node: &wire::ClusterNode, earlier: &Look, now: &Look, seconds: f64) -> Self {
        let metrics = now.samples.get(&node.node);
        let then = earlier.samples.get(&node.node);
        let metrics = metrics.zip(then).map(|(metrics, then)| {
            let grown = metrics.since(then);
            NodeMetrics {
                events_per_second: grown.sum("journey_events_accepted_total", "") / seconds,
                write_p99_seconds: grown.quantile("raft_proposal_duration_seconds", "", 0.99),
                flush_p99_seconds: grown.quantile("store_flush_duration_seconds", "", 0.99),
                processors: grown.sum("process_cpu_seconds_total", "") / seconds,
                memory_bytes: metrics.sum("process_resident_memory_bytes", ""),
                disk_free_bytes: metrics.sum("store_disk_free_bytes", ""),
                entries_not_applied: metrics.sum("raft_apply_lag_entries", ""),
            }
        });
        Self {
            node: node.node,
            serving: node.serving,
            leads: node.leads,
            figures: metrics,
        }
    }

    fn row(&self) -> Vec<String> {
        let serves = match (&self.figures, self.serving) {
            (None, _) => "silent",
            (Some(_), true) => "yes",
            (Some(_), false) => "no",
        };
        let mut row = vec![
            self.node.to_string(),
            serves.to_owned(),
            self.leads.to_string(),
        ];
        match &self.figures {
            Some(metrics) => row.extend([
                format_number(metrics.events_per_second),
                span(metrics.write_p99_seconds),
                span(metrics.flush_p99_seconds),
                format!("{:.0}%", metrics.processors * 100.0),
                size(metrics.memory_bytes),
                size(metrics.disk_free_bytes),
                format_number(metrics.entries_not_applied),
            ]),
            None => row.resize(NODE_HEADINGS.len(), "-".to_owned()),
        }
        row
    }
}

impl BusyPartition {
    fn row(&self) -> Vec<String> {
        vec![
            self.partition.to_string(),
            format!("node {}", self.leader_node),
            format_number(self.writes_per_second),
        ]
    }
}

/// The partitions that write most, as far as they write.
fn busiest(earlier: &Look, now: &Look, seconds: f64) -> Vec<BusyPartition> {
    let busy = now.partitions.iter().filter_map(|partition| {
        let mut before = earlier.partitions.iter();
        let before = before.find(|before| before.partition == partition.partition)?;
        let n = partition.last_index.saturating_sub(before.last_index);
        (n > 0).then(|| BusyPartition {
            partition: partition.partition,
            leader_node: partition.leader_node,
            writes_per_second: f64::from(u32::try_from(n).unwrap_or(u32::MAX)) / seconds,
        })
    });
    let mut busy: Vec<BusyPartition> = busy.collect();
    busy.sort_by(|one, other| other.writes_per_second.total_cmp(&one.writes_per_second));
    busy.truncate(PARTITIONS_SHOWN_MAX);
    busy
}

/// A number for people: what is small with a digit more.
fn format_number(value: f64) -> String {
    if value > 0.0 && value < 10.0 && value.fract() > 0.0 {
        format!("{value:.1}")
    } else {
        format!("{value:.0}")
    }
}

/// A span in the unit that fits it; `-` where nothing was measured.
fn span(seconds: Option<f64>) -> String {
    let duration = seconds.and_then(|it| Duration::try_from_secs_f64(it).ok());
    let text = duration.map(|it| duration_text(it, DurationStyle::Latency));
    text.unwrap_or_else(|| "-".to_owned())
}

fn size(bytes: f64) -> String {
    size_text(whole(bytes))
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "no metric is near 2^53, and a sum that lacks a node's share is clamped at 0"
)]
const fn whole(value: f64) -> u64 {
    value as u64
}

#[cfg(test)]
mod tests;
