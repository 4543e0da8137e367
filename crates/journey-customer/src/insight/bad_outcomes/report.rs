//! Derives the predictive signals, a customer's risk and the accuracy from the sums of closed
//! cases.

use std::collections::BTreeSet;

use journey_model::BadOutcome;
use journey_types::WorkspaceId;

use super::case::{ALL_CASES, THRESHOLDS, split_signal, threshold_key};
use crate::insight::learning::{Learned, Model, half_width};

/// The intended probability that any unrelated signal of an outcome is ever called predictive.
const ERROR_CHANCE: f64 = 0.05;

/// The number of cases with a signal for which the test is most sensitive. Signals of trouble are
/// rare.
const TIGHTEST_AT: f64 = 100.0;

/// The test uses the normal approximation. It needs this many bad cases with a signal,
const BAD_CASES_MIN: u64 = 10;

/// and this many cases without the signal. With fewer cases in total, every risk is 0.
const CASES_MIN: u64 = 30;

/// The learned results for one bad outcome.
#[derive(Debug)]
pub struct OutcomeReport<'l> {
    /// All closed cases.
    pub all: Accuracy,
    /// Predictive signals first, then by precision.
    pub signals: Vec<SignalReport<'l>>,
    /// The cases whose risk reached each threshold, by ascending threshold.
    pub thresholds: Vec<(f64, Accuracy)>,
}

/// How well one signal predicts the outcome.
#[derive(Debug)]
pub struct SignalReport<'l> {
    /// `event` or `detector`.
    pub kind: &'l str,
    /// The name of the event or the detector.
    pub name: &'l str,
    /// The cases with the signal.
    pub accuracy: Accuracy,
    /// Whether these cases end badly significantly more often than the others.
    pub is_predictive: bool,
}

/// The results of a set of closed cases.
#[derive(Debug, Clone, Copy, Default)]
pub struct Accuracy {
    /// The number of cases.
    pub cases: u64,
    /// The number of cases that ended badly.
    pub bad_cases: u64,
}

impl Accuracy {
    #[expect(clippy::cast_possible_truncation, reason = "counts are whole numbers")]
    fn of(model: &Model) -> Self {
        Self {
            cases: model.cases() as u64,
            bad_cases: model.harmed().min(model.cases()) as u64,
        }
    }

    /// The share of these cases that ended badly.
    #[must_use]
    pub fn precision(self) -> f64 {
        self.bad_cases as f64 / self.cases.max(1) as f64
    }

    /// The share of all bad cases that are among these cases.
    #[must_use]
    pub fn recall(self, all: Self) -> f64 {
        self.bad_cases as f64 / all.bad_cases.max(1) as f64
    }

    const fn without(self, part: Self) -> Self {
        Self {
            cases: self.cases.saturating_sub(part.cases),
            bad_cases: self.bad_cases.saturating_sub(part.bad_cases),
        }
    }

    /// Compares these cases with the others. The bound holds however often it is checked, and is
    /// corrected for the number of signals.
    fn is_predictive(self, all: Self, n_signals: usize) -> bool {
        let others = all.without(self);
        let excess = self.precision() - others.precision();
        excess > 0.0 && self.bad_cases >= BAD_CASES_MIN && others.cases >= CASES_MIN && {
            let n_effective = self.cases as f64 * others.cases as f64 / all.cases as f64;
            let variance = all.precision() * (1.0 - all.precision());
            excess
                > half_width(
                    n_effective,
                    variance,
                    ERROR_CHANCE / n_signals as f64,
                    TIGHTEST_AT,
                )
        }
    }
}

/// The sums of one bad outcome in one workspace.
pub(crate) struct OutcomeModel<'l> {
    all: Accuracy,
    signals: Vec<(&'l str, Accuracy)>,
}

impl<'l> OutcomeModel<'l> {
    pub(super) fn of(learned: &'l Learned, workspace: &WorkspaceId, rule: &BadOutcome) -> Self {
        let shape = rule.shape();
        let models = learned
            .models_of(workspace, &rule.subject, shape)
            .into_iter();
        let signals = models.filter(|(key, _)| split_signal(key).is_some());
        Self {
            all: Accuracy::of(learned.model(workspace, &rule.subject, shape, ALL_CASES)),
            signals: signals
                .map(|(key, model)| (key, Accuracy::of(model)))
                .collect(),
        }
    }

    /// The precision of the strongest predictive signal among `seen`. Signals are not combined,
    /// because they overlap: an event and the detector that it triggers would count twice.
    ///
    /// If no predictive signal was seen, returns the lowest rate among the cases that lack one.
    pub(super) fn risk(&self, seen: &BTreeSet<String>) -> f64 {
        if self.all.cases < CASES_MIN {
            return 0.0;
        }
        let (mut strongest, mut baseline) = (0.0_f64, self.all.precision());
        for (key, accuracy) in &self.signals {
            if !accuracy.is_predictive(self.all, self.signals.len()) {
                continue;
            }
            if seen.contains(*key) {
                strongest = strongest.max(accuracy.precision());
            } else {
                baseline = baseline.min(self.all.without(*accuracy).precision());
            }
        }
        strongest.max(baseline)
    }
}

impl<'l> OutcomeReport<'l> {
    /// Reports on one bad outcome in one workspace.
    #[must_use]
    pub fn of(learned: &'l Learned, workspace: &WorkspaceId, rule: &BadOutcome) -> Self {
        let OutcomeModel { all, signals } = OutcomeModel::of(learned, workspace, rule);
        let n_signals = signals.len();
        let signals = signals.into_iter().filter_map(|(key, accuracy)| {
            let (kind, name) = split_signal(key)?;
            let is_predictive = accuracy.is_predictive(all, n_signals);
            Some(SignalReport {
                kind,
                name,
                accuracy,
                is_predictive,
            })
        });
        let mut signals: Vec<_> = signals.collect();
        signals.sort_by(|one, other| {
            let by_precision = other
                .accuracy
                .precision()
                .total_cmp(&one.accuracy.precision());
            other
                .is_predictive
                .cmp(&one.is_predictive)
                .then(by_precision)
        });
        let (mut thresholds, mut reached) = (Vec::new(), Accuracy::default());
        for threshold in THRESHOLDS.into_iter().rev() {
            let key = threshold_key(threshold);
            let more = Accuracy::of(learned.model(workspace, &rule.subject, rule.shape(), &key));
            reached.cases += more.cases;
            reached.bad_cases += more.bad_cases;
            // A threshold without cases of its own has the numbers of the next one.
            if more.cases > 0 {
                thresholds.push((f64::from(threshold) / 1_000.0, reached));
            }
        }
        thresholds.reverse();
        Self {
            all,
            signals,
            thresholds,
        }
    }
}
