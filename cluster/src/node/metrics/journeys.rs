//! Metrics of journey instances and of dead-lettered or quarantined work. They cover only the
//! partitions that this node leads, so that the sum over all nodes counts everything once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_customer::kernel::SkipReason;
use journey_node::feedback::brake_of;
use journey_node::local_partitions::LocalPartition;
use journey_node::metric_names::MetricSink as _;
use journey_partition::InstanceMetrics;
use journey_types::{JourneyId, MessageStatus, Timestamp};

use super::gauge;
use crate::metric_names as names;
use crate::node::exposition::{Exposition, as_f64};
use crate::node::observed_node::ObservedNode;

/// Limits label cardinality. The journeys with the most instances get their own series, and the
/// rest share the label `other`.
pub(super) const DEFINITIONS_MAX: usize = 200;

pub(super) fn export(text: &mut Exposition, watched: &ObservedNode) {
    let all = watched.partitions.all();
    let led = all
        .values()
        .filter(|local| local.group.leadership().borrow().is_leader);
    let led: Vec<&Arc<LocalPartition>> = led.collect();
    incidents(text, &led, watched.node.now());
    let mut metrics: BTreeMap<JourneyId, InstanceMetrics> = BTreeMap::new();
    for local in &led {
        for (journey, more) in local.probe.instances() {
            metrics.entry(journey).or_default().add(&more);
        }
    }
    let named = bounded(metrics, DEFINITIONS_MAX);
    messages(text, &led, &named);
    ready_effects(text, &led);
    for (definition, metrics) in named {
        let states = [
            ("active", metrics.active),
            ("parked", metrics.parked),
            ("completed", metrics.completed),
            ("exited", metrics.exited),
            ("held_out", metrics.held_out),
        ];
        for (state, n) in states {
            let labels = [("definition", definition.as_str()), ("state", state)];
            text.value(&names::INSTANCES, &labels, as_f64(n));
        }
        let codes = SkipReason::CODES.into_iter().zip(metrics.skip_reasons);
        let codes = codes.chain([("others", metrics.other_skip_reasons)]);
        for (skip_reason, n) in codes.filter(|(_, n)| *n > 0) {
            let labels = [
                ("definition", definition.as_str()),
                ("obstacle", skip_reason),
            ];
            text.value(&names::OBSTACLES, &labels, as_f64(n));
        }
    }
    held(text, watched);
    safety_brakes(text, watched);
}

/// Messages by status, under the same `definition` labels as instances.
fn messages(
    text: &mut Exposition,
    led: &[&Arc<LocalPartition>],
    named: &[(String, InstanceMetrics)],
) {
    let names: BTreeSet<&str> = named.iter().map(|(name, _)| name.as_str()).collect();
    let mut sums: BTreeMap<&str, BTreeMap<MessageStatus, i64>> = BTreeMap::new();
    for (journey, counts) in led.iter().flat_map(|local| local.probe.backlog.messages()) {
        let definition = names.get(journey.as_str()).copied().unwrap_or("other");
        for (status, n) in counts {
            *sums
                .entry(definition)
                .or_default()
                .entry(status)
                .or_default() += n;
        }
    }
    for (definition, counts) in sums {
        for status in MessageStatus::ALL {
            let n = counts.get(&status).copied().unwrap_or(0);
            let size = as_f64(n.unsigned_abs());
            let labels = [("definition", definition), ("status", status.as_str())];
            text.value(&names::MESSAGES, &labels, if n < 0 { -size } else { size });
        }
    }
}

fn ready_effects(text: &mut Exposition, led: &[&Arc<LocalPartition>]) {
    let mut sums = BTreeMap::from([("call", 0), ("message", 0), ("task", 0)]);
    for (kind, n) in led.iter().flat_map(|local| local.probe.backlog.ready()) {
        *sums.entry(kind).or_default() += n;
    }
    for (kind, n) in sums {
        text.value(&names::EFFECTS_READY, &[("kind", kind)], as_f64(n));
    }
}

/// Journeys that operators have paused or stopped.
fn held(text: &mut Exposition, watched: &ObservedNode) {
    let catalog = watched.node.catalog();
    let controls = catalog.controls.iter();
    let held = controls.filter_map(|(journey, control)| Some((journey, control.refusal()?)));
    for (journey, state) in held.take(DEFINITIONS_MAX) {
        let labels = [("definition", journey.as_str()), ("state", state)];
        text.value(&names::JOURNEY_HELD, &labels, 1.0);
    }
}

/// Engaged brakes come first, so that the limit on series cannot hide one.
fn safety_brakes(text: &mut Exposition, watched: &ObservedNode) {
    let catalog = watched.node.catalog();
    let is_engaged = |journey: &JourneyId| {
        let control = catalog.controls.get(journey);
        control.is_some_and(|it| it.brake.is_some())
    };
    let (engaged, mut others): (Vec<_>, Vec<_>) =
        catalog.journeys.keys().partition(|it| is_engaged(it));
    others.retain(|it| brake_of(&catalog, it).is_some());
    for journey in engaged.into_iter().chain(others).take(DEFINITIONS_MAX) {
        let labels = [("definition", journey.as_str())];
        text.value(&names::SAFETY_BRAKE, &labels, is_engaged(journey).into());
    }
}

/// Keeps the journeys with the most instances, and sums the rest.
pub(super) fn bounded(
    metrics: BTreeMap<JourneyId, InstanceMetrics>,
    n_max: usize,
) -> Vec<(String, InstanceMetrics)> {
    let mut metrics: Vec<_> = metrics.into_iter().collect();
    let n_waiting = |metrics: &InstanceMetrics| metrics.active + metrics.parked;
    metrics.sort_by_key(|(_, metrics)| std::cmp::Reverse(n_waiting(metrics)));
    let others = metrics.split_off(metrics.len().min(n_max));
    metrics.sort_by(|(one, _), (other, _)| one.cmp(other));
    let named = metrics.into_iter();
    let mut named: Vec<_> = named.map(|(id, it)| (id.to_string(), it)).collect();
    if !others.is_empty() {
        let mut sum = InstanceMetrics::default();
        for (_, metrics) in &others {
            sum.add(metrics);
        }
        named.push(("other".to_owned(), sum));
    }
    named
}

fn incidents(text: &mut Exposition, led: &[&Arc<LocalPartition>], now: Timestamp) {
    let statuses = led.iter().filter_map(|local| local.probe.latest());
    let (mut n_letters, mut letter_bytes, mut n_quarantined, mut n_stopped) = (0, 0, 0, 0);
    for status in statuses {
        n_letters += status.dead_letters.n;
        letter_bytes += status.dead_letters.size_bytes;
        n_quarantined += status.quarantined.n;
        n_stopped += status.stopped_queues.len() as u64;
    }
    gauge(text, &names::DLQ_MESSAGES, n_letters);
    gauge(text, &names::DLQ_BYTES, letter_bytes);
    gauge(text, &names::QUARANTINED, n_quarantined);
    gauge(text, &names::STOPPED_QUEUES, n_stopped);
    let oldest = led
        .iter()
        .filter_map(|local| local.probe.oldest_dead_letter());
    let age_ms = oldest.min().map_or(0, |since| now.since(since).ms());
    let age_seconds = u64::try_from(age_ms / 1_000).unwrap_or(0);
    gauge(text, &names::DLQ_OLDEST_AGE, age_seconds);
}
