//! The totals of a simulation, which add up over disjoint sets of customers. Nodes compute them for
//! their partitions, and a client turns their sum into the report.

use std::collections::BTreeMap;

use journey_customer::reporting::JourneyCounts;
use journey_model::Catalog;
use journey_types::{DefinitionVersion, JourneyId, Timestamp};
use serde::{Deserialize, Serialize};

use super::comparison::Differences;
use super::observed::{MESSAGES_KEPT_MAX, Observed, SentTo};
use super::report::{Finish, report};
use super::{LineCounts, SimulationReport};
use crate::compile::Compiled;

/// Maximum number of rejection reasons kept. This is more than a client prints.
const REJECTIONS_MAX: usize = 25;

/// The totals of a draft, and of the baseline that it is compared with.
#[derive(Debug, Serialize, Deserialize)]
pub struct SimulationTotals {
    pub(super) draft: Totals,
    pub(super) baseline: Option<Totals>,
    pub(super) differences: Differences,
    /// The reasons of the first rejected events. Only nodes fill it in.
    pub rejections: Vec<String>,
}

/// The totals of one set of documents.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(into = "Encoded", try_from = "Encoded")]
pub(super) struct Totals {
    pub(super) counts: BTreeMap<(JourneyId, DefinitionVersion), JourneyCounts>,
    pub(super) lines: LineCounts,
    pub(super) observed: Observed,
    pub(super) finish: Finish,
}

#[derive(Serialize, Deserialize)]
struct Encoded {
    /// The journey, the version, and the counts in the stored format.
    counts: Vec<(String, u32, Vec<u8>)>,
    lines: [u64; 6],
    durations: Vec<(String, Vec<f64>)>,
    messages: Vec<SentTo>,
    n_messages: u64,
    virtual_end_ms: i64,
    n_timers_left: u64,
    event_names: Vec<(String, u64)>,
}

impl SimulationTotals {
    /// Whether a customer was merged with another, who may belong to other totals.
    #[must_use]
    pub fn links_customers(&self) -> bool {
        (self.baseline.iter().chain([&self.draft])).any(|it| it.lines.links_customers)
    }

    /// Adds the totals of other customers.
    pub fn add(&mut self, other: Self) {
        self.draft.add(other.draft);
        if let Some((ours, theirs)) = self.baseline.as_mut().zip(other.baseline) {
            ours.add(theirs);
        }
        self.differences.add(other.differences);
        other
            .rejections
            .into_iter()
            .for_each(|it| self.note_rejection(it));
    }

    /// Keeps the reason if it is one of the first.
    pub fn note_rejection(&mut self, reason: String) {
        if self.rejections.len() < REJECTIONS_MAX {
            self.rejections.push(reason);
        }
    }

    /// Replaces the durations by their deciles. The report stays the same, but nothing can be added
    /// afterwards.
    pub fn compact(&mut self) {
        let all = self.baseline.iter_mut().chain([&mut self.draft]);
        for durations in all.flat_map(|it| it.observed.durations.values_mut()) {
            durations.sort_by(f64::total_cmp);
            let decile =
                |n: usize| durations.get((durations.len() * n).div_ceil(10).checked_sub(1)?);
            *durations = (1..=10).filter_map(decile).copied().collect();
        }
    }

    /// Builds the report. The documents must be those that were simulated.
    #[must_use]
    pub fn report(self, draft: &Compiled, baseline: Option<&Compiled>) -> SimulationReport {
        let mut report = self.draft.report(&draft.catalog);
        if let Some((totals, compiled)) = self.baseline.zip(baseline) {
            let baseline = totals.report(&compiled.catalog);
            report.comparison = Some(self.differences.finish(&baseline, &report));
        }
        report
    }
}

impl Totals {
    fn report(self, catalog: &Catalog) -> SimulationReport {
        report(
            &self.counts,
            catalog,
            self.lines,
            self.observed,
            self.finish,
        )
    }

    fn add(&mut self, mut other: Self) {
        for (key, counts) in other.counts {
            self.counts.entry(key).or_default().add(&counts);
        }
        for (ours, theirs) in numbers(&mut self.lines)
            .into_iter()
            .zip(numbers(&mut other.lines))
        {
            *ours += *theirs;
        }
        let (observed, finish) = (&mut self.observed, &mut self.finish);
        for (journey, durations) in other.observed.durations {
            (observed.durations.entry(journey).or_default()).extend(durations);
        }
        observed.messages.extend(other.observed.messages);
        observed.messages.sort_by_key(|it| it.message.at);
        observed.messages.truncate(MESSAGES_KEPT_MAX);
        observed.n_messages += other.observed.n_messages;
        finish.virtual_end = finish.virtual_end.max(other.finish.virtual_end);
        finish.n_timers_left += other.finish.n_timers_left;
        for (name, n) in other.finish.event_names {
            *finish.event_names.entry(name).or_default() += n;
        }
    }
}

const fn numbers(lines: &mut LineCounts) -> [&mut u64; 6] {
    let LineCounts {
        read,
        accepted,
        duplicate,
        rejected,
        accepted_not_merged_yet,
        after_until,
        links_customers: _,
    } = lines;
    [
        read,
        accepted,
        duplicate,
        rejected,
        accepted_not_merged_yet,
        after_until,
    ]
}

impl From<Totals> for Encoded {
    fn from(mut totals: Totals) -> Self {
        let counts = totals.counts.iter().map(|((journey, version), counts)| {
            let bytes = journey_codec::encode_counts(counts).to_vec();
            (journey.to_string(), version.get(), bytes)
        });
        let durations = totals.observed.durations.into_iter();
        let event_names = totals.finish.event_names.into_iter();
        Self {
            counts: counts.collect(),
            lines: numbers(&mut totals.lines).map(|it| *it),
            durations: durations.map(|(id, all)| (id.to_string(), all)).collect(),
            messages: totals.observed.messages,
            n_messages: totals.observed.n_messages,
            virtual_end_ms: totals.finish.virtual_end.unix_ms(),
            n_timers_left: totals.finish.n_timers_left,
            event_names: event_names.map(|(name, n)| (name.to_string(), n)).collect(),
        }
    }
}

impl TryFrom<Encoded> for Totals {
    type Error = Box<dyn std::error::Error>;

    fn try_from(encoded: Encoded) -> Result<Self, Self::Error> {
        let mut totals = Self {
            counts: BTreeMap::new(),
            lines: LineCounts::default(),
            observed: Observed::default(),
            finish: Finish {
                virtual_end: Timestamp::from_unix_ms(encoded.virtual_end_ms),
                n_timers_left: encoded.n_timers_left,
                event_names: BTreeMap::new(),
            },
        };
        for (journey, version, bytes) in encoded.counts {
            let key = (JourneyId::new(journey)?, DefinitionVersion::new(version));
            (totals.counts).insert(key, journey_codec::decode_counts(&bytes)?);
        }
        for (number, n) in numbers(&mut totals.lines).into_iter().zip(encoded.lines) {
            *number = n;
        }
        for (journey, durations) in encoded.durations {
            (totals.observed.durations).insert(JourneyId::new(journey)?, durations);
        }
        totals.observed.messages = encoded.messages;
        totals.observed.n_messages = encoded.n_messages;
        for (name, n) in encoded.event_names {
            totals.finish.event_names.insert(name.parse()?, n);
        }
        Ok(totals)
    }
}
