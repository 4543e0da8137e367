//! Builds a report from the raw results of a run.

use super::stretches::{Usage, stretches};
use super::{BaselineResult, EffectCounts, Machine, PhaseReport, Report};
use crate::latency::{Latency, Lateness};
use crate::ledger::Totals;
use crate::node::Scrape;
use crate::phase_runner::PhaseSpan;
use crate::sampler::Sample;
use crate::scenario::{Extent, Phase, PhaseKind, Scenario};
use crate::sums::Proof;
use crate::worker::EffectTally;

/// The raw results of a run.
#[derive(Debug)]
pub(crate) struct RunResults {
    pub(crate) n_nodes: usize,
    pub(crate) totals: Totals,
    pub(crate) spans: Vec<PhaseSpan>,
    pub(crate) samples: Vec<Sample>,
    pub(crate) proofs: Vec<Proof>,
    pub(crate) seen: Option<EffectTally>,
    pub(crate) floor: Option<BaselineResult>,
    pub(crate) scrapes: Option<(Scrape, Scrape)>,
    pub(crate) resident_before: Option<u64>,
    pub(crate) resident_after: Option<u64>,
    pub(crate) disk_bytes: Option<u64>,
}

pub(crate) fn build(scenario: &Scenario, found: RunResults) -> Report {
    let headline = headline_of(scenario);
    let phases: Vec<PhaseReport> = (0..scenario.phases.len())
        .map(|idx| phase(scenario, &found, idx))
        .collect();
    let first = &phases[headline];
    let storm = found.spans[headline].storm;
    let events_per_second = first.events_per_second;
    let n_customers = f64::from(scenario.customers.count);
    let grown = found.resident_after.zip(found.resident_before);
    let grown = grown.map(|(after, before)| after.saturating_sub(before) as f64 / n_customers);
    let scrapes = found.scrapes.as_ref();
    let state_bytes = scrapes.and_then(|(_, after)| after.tree_bytes("state"));
    let resident_max = found
        .samples
        .iter()
        .filter_map(|sample| sample.resident_bytes)
        .max();
    Report {
        scenario: scenario.name.clone(),
        about: scenario.about.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        seconds: first.seconds,
        phase: first.name.clone(),
        customers: scenario.customers.count,
        form: scenario.traffic.form.word().to_owned(),
        connections: scenario.traffic.connections,
        batch: scenario.traffic.batch,
        in_flight: scenario.traffic.in_flight,
        nodes: found.n_nodes,
        replication_ratio: None,
        replication_cpu_ratio: None,
        one_node: None,
        peer: None,
        peer_ratio: None,
        events: first.events,
        events_per_second,
        share_of_floor: first.share_of_floor,
        floor: found.floor.clone(),
        ack_latency_ms: first.ack_latency_ms,
        effect_latency_ms: found
            .seen
            .as_ref()
            .and_then(|seen| Latency::of_some(&seen.latency_us)),
        cpu_us_per_event: first.cpu_us_per_event,
        phases,
        resident_bytes: found.resident_after,
        resident_bytes_max: resident_max,
        resident_bytes_per_customer: grown,
        disk_bytes: found.disk_bytes,
        state_bytes,
        state_bytes_per_customer: state_bytes.map(|bytes| bytes as f64 / n_customers),
        timer_lateness_ms: storm
            .map(|storm| storm.lateness)
            .or_else(|| scrapes.and_then(|(before, after)| lateness(before, after))),
        effects: found.seen.as_ref().map(|seen| EffectCounts {
            distinct: seen.by_content.values().sum(),
            again: seen.n_again,
            recorded: seen.n_recorded,
        }),
        refused: found.totals.refused.clone(),
        failures: found.totals.failures.clone(),
        sums_proven: found.proofs.iter().all(|proof| proof.holds),
        sums: found.proofs,
        machine: machine(),
        samples: found.samples,
    }
}

fn machine() -> Machine {
    let build = if cfg!(debug_assertions) {
        "debug"
    } else {
        "release"
    };
    Machine {
        cpus: std::thread::available_parallelism().map_or(0, usize::from),
        build: build.to_owned(),
    }
}

/// Selects the headline phase. In order of preference: a storm, the first measured phase that sends
/// traffic, the last start phase.
fn headline_of(scenario: &Scenario) -> usize {
    let phases = &scenario.phases;
    let storm = phases
        .iter()
        .position(|phase| phase.kind == PhaseKind::Storm);
    let is_traffic =
        |kind: &PhaseKind| matches!(kind, PhaseKind::Closed { .. } | PhaseKind::Open { .. });
    let first = || {
        phases
            .iter()
            .position(|phase| phase.is_measured && is_traffic(&phase.kind))
    };
    let start = || {
        phases
            .iter()
            .rposition(|phase| matches!(phase.kind, PhaseKind::Start { .. }))
    };
    storm.or_else(first).or_else(start).unwrap_or(0)
}

fn phase(scenario: &Scenario, found: &RunResults, idx: usize) -> PhaseReport {
    let (phase, span, tally) = (
        &scenario.phases[idx],
        &found.spans[idx],
        &found.totals.phases[idx],
    );
    let events = span.storm.map_or(tally.n_in_time, |storm| storm.n_fired);
    let ms = |span: std::time::Duration| span.as_secs_f64() * 1e3;
    let events_per_second = if span.seconds > 0.0 {
        events as f64 / span.seconds
    } else {
        0.0
    };
    // Timers and restarts have no baseline.
    let baseline = found.floor.as_ref().filter(|_| tally.n_in_time > 0);
    let share_of_floor =
        baseline.map(|baseline| events_per_second / baseline.events_per_second.max(1.0));
    // The samples of a storm phase mostly cover the wait until the timers are due.
    let used = match span.storm {
        Some(storm) => Usage::of_storm(&storm, span.seconds),
        None => Usage::in_phase(&found.samples, idx),
    };
    PhaseReport {
        name: phase.name.clone(),
        kind: phase.kind.word().to_owned(),
        measured: phase.is_measured,
        seconds: span.seconds,
        offered_per_second: span.offered_per_second,
        share_of_maximum: span
            .offered_per_second
            .and_then(|_| Some(events_per_second / maximum(scenario, found)?)),
        events,
        events_per_second,
        share_of_floor,
        cpu_us_per_event: used.us_per_event(),
        node_cores: used.node_cores(),
        harness_cores: used.harness_cores(),
        share_of_maximum_per_cpu: span
            .offered_per_second
            .and_then(|_| Some(used.events_per_cpu_second()? / most_per_cpu(scenario, found)?)),
        stretches: stretches(&found.samples, idx, &phase.kind),
        send_lag_ms: Latency::of_some(&tally.send_lag_us),
        ack_latency_ms: Latency::of_some(&tally.latency_us),
        refused: tally.n_refused,
        refused_in_part: tally.n_refused_in_part,
        refusal_latency_ms: Latency::of_some(&tally.refusal_us),
        refusal_answer_ms: Latency::of_some(&tally.refusal_answer_us),
        first_ack_ms: span.first_ack.map(ms),
        ending_ms: span.ending.map(ms),
    }
}

/// Events per second in the phase that [`maximum_of`] selects.
fn maximum(scenario: &Scenario, found: &RunResults) -> Option<f64> {
    let idx = maximum_of(scenario)?;
    let (span, tally) = (&found.spans[idx], &found.totals.phases[idx]);
    let maximum = tally.n_in_time as f64 / span.seconds;
    (maximum.is_finite() && maximum > 0.0).then_some(maximum)
}

/// Events per second of node CPU time in the phase that [`maximum_of`] selects.
fn most_per_cpu(scenario: &Scenario, found: &RunResults) -> Option<f64> {
    let used = Usage::in_phase(&found.samples, maximum_of(scenario)?);
    used.events_per_cpu_second()
}

/// The first measured closed phase that is bounded by time.
fn maximum_of(scenario: &Scenario) -> Option<usize> {
    let is_it = |phase: &Phase| {
        let is_closed = matches!(
            phase.kind,
            PhaseKind::Closed {
                extent: Extent::Seconds(_)
            }
        );
        phase.is_measured && is_closed
    };
    scenario.phases.iter().position(is_it)
}

fn lateness(before: &Scrape, after: &Scrape) -> Option<Lateness> {
    let of = |share| {
        let bound = after.quantile_since(before, "journey_timer_lateness_seconds", share)?;
        Some(bound * 1e3)
    };
    Some(Lateness {
        p50: of(0.5)?,
        p99: of(0.99)?,
        p999: of(0.999)?,
    })
}
