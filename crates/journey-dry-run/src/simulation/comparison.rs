//! Compares a draft with a baseline. Both replay the same events in lockstep, so matching
//! observations are discarded immediately.

use std::collections::{BTreeMap, BTreeSet};

use journey_content::Rendered;
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::{Fact, FactBody};
use journey_types::{CustomerKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::{JourneyReport, SimulationReport};
use crate::sent_message::{SentMessage, as_text, instant_of_text};

/// Maximum number of differences kept as examples. The others are only counted.
const EXAMPLES_MAX: usize = 10;

/// How a draft differs from its baseline.
#[derive(Debug, Clone, Serialize)]
pub struct Comparison {
    /// Whether there are no differences.
    pub equal: bool,
    /// The number of customers whose entries, messages or endings differ in content or time.
    pub customers: u64,
    /// The counts that differ.
    pub counts: Vec<CountDifference>,
    /// The earliest observations that occur on only one side.
    pub examples: Vec<Difference>,
}

/// A count that differs.
#[derive(Debug, Clone, Serialize)]
pub struct CountDifference {
    /// The journey. Empty for event counts.
    pub journey: String,
    /// The name of the count, such as `entered` or `messages reminder`.
    pub what: String,
    /// The value in the baseline.
    pub baseline: u64,
    /// The value in the draft.
    pub draft: u64,
}

/// An observation that occurs on only one side.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Difference {
    /// Whether it occurs in the draft, as opposed to the baseline.
    pub in_draft: bool,
    /// The observation.
    #[serde(flatten)]
    pub observation: Observation,
}

/// An entry, a message or an ending.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Observation {
    /// The time.
    #[serde(serialize_with = "as_text", deserialize_with = "instant_of_text")]
    pub at: Timestamp,
    /// The customer's workspace.
    pub workspace: String,
    /// The customer.
    pub customer_id: String,
    /// A human-readable description.
    pub what: String,
    /// The fields of a message.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub rendered: Rendered,
}

impl Observation {
    pub(super) fn of(customer: &CustomerKey, fact: &Fact) -> Option<Self> {
        let mut rendered = Rendered::new();
        let what = if let FactBody::Instance(InstanceFact::Entered(entered)) = &fact.body {
            format!("enters {}", entered.journey)
        } else if let FactBody::Instance(InstanceFact::Ended {
            instance, ending, ..
        }) = &fact.body
        {
            format!("leaves {} ({})", instance.journey, ending.outcome())
        } else {
            let sent = SentMessage::of(fact)?;
            rendered = sent.rendered;
            format!(
                "gets {} on {} from {}",
                sent.content, sent.channel, sent.journey
            )
        };
        Some(Self {
            at: fact.stamp,
            workspace: customer.workspace.to_string(),
            customer_id: customer.customer.to_string(),
            what,
            rendered,
        })
    }
}

/// The differences so far.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Differences {
    #[serde(skip)]
    customers: BTreeSet<(String, String)>,
    /// The size of `customers`, plus the customers of added differences.
    n_customers: u64,
    examples: Vec<Difference>,
}

impl Differences {
    /// Compares the observations of both sides for the same time span.
    pub(super) fn record(&mut self, baseline: Vec<Observation>, draft: Vec<Observation>) {
        let mut surplus: BTreeMap<Observation, i64> = BTreeMap::new();
        for (observations, sign) in [(baseline, -1), (draft, 1)] {
            for observation in observations {
                *surplus.entry(observation).or_default() += sign;
            }
        }
        for (observation, n) in surplus.into_iter().filter(|(_, n)| *n != 0) {
            let customer = (
                observation.workspace.clone(),
                observation.customer_id.clone(),
            );
            self.n_customers += u64::from(self.customers.insert(customer));
            if self.examples.len() < EXAMPLES_MAX {
                let in_draft = n > 0;
                self.examples.push(Difference {
                    in_draft,
                    observation,
                });
            }
        }
    }

    /// Adds the differences of other customers.
    pub(super) fn add(&mut self, other: Self) {
        self.n_customers += other.n_customers;
        self.examples.extend(other.examples);
        (self.examples).sort_by(|one, next| one.observation.cmp(&next.observation));
        self.examples.truncate(EXAMPLES_MAX);
    }

    pub(super) fn finish(
        self,
        baseline: &SimulationReport,
        draft: &SimulationReport,
    ) -> Comparison {
        let mut both: BTreeMap<(&str, String), [u64; 2]> = BTreeMap::new();
        for (side, report) in [baseline, draft].into_iter().enumerate() {
            both.entry(("", "events accepted".to_owned())).or_default()[side] =
                report.lines.accepted;
            for (journey, report) in &report.journeys {
                for (what, n) in counts_of(report) {
                    both.entry((journey, what)).or_default()[side] = n;
                }
            }
        }
        both.retain(|_, [baseline, draft]| baseline != draft);
        let counts = both
            .into_iter()
            .map(|((journey, what), [baseline, draft])| CountDifference {
                journey: journey.to_owned(),
                what,
                baseline,
                draft,
            });
        Comparison {
            equal: self.n_customers == 0 && counts.len() == 0,
            customers: self.n_customers,
            counts: counts.collect(),
            examples: self.examples,
        }
    }
}

fn counts_of(report: &JourneyReport) -> Vec<(String, u64)> {
    let totals = [
        ("entered", report.entered),
        ("active", report.active),
        ("parked", report.parked),
        ("completed", report.completed),
        ("held out", report.held_out),
    ];
    let mut counts = totals.map(|(what, n)| (what.to_owned(), n)).to_vec();
    let steps = report.steps.iter();
    counts.extend(steps.map(|(id, step)| (format!("step {id}"), step.entered)));
    for (family, by_name) in [
        ("exited", &report.exited),
        ("arms", &report.arms),
        ("goals", &report.goals),
        ("messages", &report.messages),
        ("refused", &report.refused),
        ("emitted", &report.emitted),
    ] {
        counts.extend(
            by_name
                .iter()
                .map(|(name, n)| (format!("{family} {name}"), *n)),
        );
    }
    counts
}
