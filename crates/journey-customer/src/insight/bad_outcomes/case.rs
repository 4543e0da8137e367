//! A case: one period in which a customer is observed for a bad outcome.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::{BadOutcome, Detector};
use journey_types::{EventName, Timestamp};

use crate::insight::learning::Trial;
use crate::kernel::{Measure, RECORD_SIZE_BYTES};

/// Maximum number of signals in a case, which bounds the customer's state. Further event names are
/// ignored. Detectors are few, and are always added.
const SIGNALS_MAX: usize = 32;

/// The first character of a closed case's trial ID. Decisions use `d`, and forecasts use `f`.
pub(in crate::insight) const CASE_ID_PREFIX: char = 'o';

/// The risks, in thousandths, at which precision and recall are measured. The low ones serve rare
/// outcomes.
pub(super) const THRESHOLDS: [u32; 11] = [20, 50, 100, 200, 300, 400, 500, 600, 700, 800, 900];

/// The name of the sum of all cases. Sums are stored by name, so the names in this file must not
/// change.
pub(super) const ALL_CASES: &str = "all";

/// The name of the sum of the cases whose highest threshold was this one.
pub(super) fn threshold_key(threshold: u32) -> String {
    format!("risk {threshold}")
}

pub(super) fn event_signal(event: &EventName) -> String {
    format!("event:{event}")
}

pub(in crate::insight) fn detector_signal(detector: Detector) -> String {
    format!("detector:{}", detector.word())
}

/// The kind and the name of a signal; `None` for the name of another sum.
pub(super) fn split_signal(key: &str) -> Option<(&str, &str)> {
    key.split_once(':')
}

/// An open case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutcomeCase {
    /// The name of the bad outcome.
    pub outcome: String,
    /// See [`BadOutcome::shape`].
    pub shape: u64,
    /// The end of the window. Even a decided case counts only then, so that early results are not
    /// overrepresented.
    pub closes_at: Timestamp,
    /// The signals that were seen.
    pub signals: BTreeSet<String>,
    /// The highest risk that was estimated before the result was known, in thousandths.
    pub risk_per_mille: u32,
    /// Whether the event that decides the case has occurred.
    pub is_decided: bool,
}

impl OutcomeCase {
    pub(super) fn new(outcome: &str, rule: &BadOutcome, now: Timestamp) -> Self {
        Self {
            outcome: outcome.to_owned(),
            shape: rule.shape(),
            closes_at: now.plus(rule.within),
            signals: BTreeSet::new(),
            risk_per_mille: 0,
            is_decided: false,
        }
    }

    pub(in crate::insight) fn is_open(
        &self,
        outcome: &str,
        rule: &BadOutcome,
        now: Timestamp,
    ) -> bool {
        self.outcome == outcome && now <= self.closes_at && self.shape == rule.shape()
    }

    pub(in crate::insight) fn risk(&self) -> f64 {
        f64::from(self.risk_per_mille) / 1_000.0
    }

    #[expect(clippy::cast_possible_truncation, reason = "a risk is at most 1")]
    pub(super) fn raise_risk(&mut self, risk: f64) {
        self.risk_per_mille = self.risk_per_mille.max((risk * 1_000.0).round() as u32);
    }

    /// Adds a signal, and returns whether it is new.
    ///
    /// A signal after a bad event did not predict it, and is ignored. A signal after a good event
    /// still counts, as a false alarm. Otherwise the bad cases would be observed for longer than
    /// the good ones, and any random event would seem to predict them.
    pub(super) fn add_signal(&mut self, rule: &BadOutcome, signal: String) -> bool {
        let is_bad = self.is_decided && !rule.is_absence;
        let has_room = self.signals.len() < SIGNALS_MAX
            || split_signal(&signal).is_some_and(|(kind, _)| kind == "detector");
        !is_bad && has_room && self.signals.insert(signal)
    }

    /// Adds the case of a merged customer. One person has one case for each outcome.
    pub(in crate::insight) fn merge_into(self, cases: &mut Vec<Self>) {
        let is_same = |it: &&mut Self| it.outcome == self.outcome && it.shape == self.shape;
        let Some(own) = cases.iter_mut().find(is_same) else {
            return cases.push(self);
        };
        // If only one half knows the result, the other half's signals and risk may be later than
        // the result.
        if own.is_decided == self.is_decided {
            let room = SIGNALS_MAX.saturating_sub(own.signals.len());
            own.signals.extend(self.signals.into_iter().take(room));
            own.risk_per_mille = own.risk_per_mille.max(self.risk_per_mille);
            own.closes_at = own.closes_at.max(self.closes_at);
        } else if self.is_decided {
            *own = self;
        }
    }

    /// The closed case, as it is added to the sums.
    pub(super) fn into_trial(self, rule: &BadOutcome, id: u64) -> Trial {
        let reached = THRESHOLDS
            .into_iter()
            .rfind(|it| *it <= self.risk_per_mille);
        Trial {
            id: format!("{CASE_ID_PREFIX}{id:016x}"),
            subject: rule.subject.clone(),
            arm: ALL_CASES.to_owned(),
            shape: self.shape,
            features: Vec::new(),
            propensity: 1.0,
            foreseen: Vec::new(),
            inputs: BTreeMap::new(),
            instance: None,
            rewarded_by: None,
            closes_at: self.closes_at,
            reward: None,
            is_harmed: self.is_decided != rule.is_absence,
            signals: self
                .signals
                .into_iter()
                .chain(reached.map(threshold_key))
                .collect(),
        }
    }
}

impl Measure for OutcomeCase {
    fn size_bytes(&self) -> usize {
        let signals = self.signals.iter().map(|it| size_of::<String>() + it.len());
        RECORD_SIZE_BYTES + self.outcome.len() + signals.sum::<usize>()
    }
}
