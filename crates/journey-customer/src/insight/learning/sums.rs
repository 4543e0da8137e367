//! The additive statistics of trials. Each term is rounded to an integer before it is added, so the
//! sums are the same in any order, on any replica, and after a trial is subtracted again.

use std::collections::BTreeMap;

use journey_types::{Timestamp, WorkspaceId};

use super::{OUTCOMES, Trial, calibration};
use crate::kernel::stored_constants::MODELS_MAX;

/// The fixed-point scale of a term: 2³².
const WHOLE: f64 = 4_294_967_296.0;

/// The terms that precede `r·x` and the lower half of `x·xᵀ`; `w` is the inverse propensity.
#[derive(Clone, Copy)]
pub(super) enum Term {
    Cases,
    Rewarded,
    Harmed,
    R,
    Rr,
    W,
    Wr,
    Ww,
    Wwr,
    Wwrr,
}

impl Term {
    pub(super) const COUNT: usize = Self::Wwrr as usize + 1;
}

/// Names the sums of one arm of a placement, or of one fate at a step.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ModelKey {
    /// Each workspace has separate models.
    pub workspace: WorkspaceId,
    /// See [`journey_model::shape_of`].
    pub shape: u64,
    /// The arm, `<fate> at <step>`, or a row of a calibration or purchase table. Forecasts are
    /// compared with outcomes in `<fate> foreseen <tenth>` and `<fate> interval <tenth>`.
    pub name: String,
}

/// The sums over the trials of one [`ModelKey`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Sums {
    /// When the latest trial closed.
    pub at: Timestamp,
    /// The terms, in units of 2⁻³².
    pub terms: Vec<i128>,
}

impl Sums {
    #[expect(clippy::cast_possible_truncation, reason = "all terms are bounded")]
    pub(super) fn of_terms(at: Timestamp, terms: impl IntoIterator<Item = f64>, sign: i8) -> Self {
        let rounded = |it: f64| (it * WHOLE).round() as i128 * i128::from(sign);
        Self {
            at,
            terms: terms.into_iter().map(rounded).collect(),
        }
    }

    fn of(trial: &Trial, features: &[f64], r: f64, sign: i8) -> Self {
        let w = 1.0 / trial.propensity;
        let head: [f64; Term::COUNT] = [
            1.0,
            f64::from(r != 0.0),
            f64::from(trial.is_harmed),
            r,
            r * r,
            w,
            w * r,
            w * w,
            w * w * r,
            w * w * r * r,
        ];
        let x = [&[1.0], features].concat();
        let products = x
            .iter()
            .enumerate()
            .flat_map(|(row, one)| x[..=row].iter().map(move |other| one * other));
        let terms = head
            .into_iter()
            .chain(x.iter().map(|it| r * it))
            .chain(products);
        Self::of_terms(trial.closes_at, terms, sign)
    }

    /// Adds other sums to these.
    pub fn add(&mut self, other: &Self) {
        self.at = self.at.max(other.at);
        self.terms
            .resize(self.terms.len().max(other.terms.len()), 0);
        self.terms
            .iter_mut()
            .zip(&other.terms)
            .for_each(|(sum, more)| *sum = sum.wrapping_add(*more));
    }

    pub(crate) fn add_all(all: &mut BTreeMap<ModelKey, Self>, others: &BTreeMap<ModelKey, Self>) {
        others
            .iter()
            .for_each(|(key, more)| all.entry(key.clone()).or_default().add(more));
    }

    pub(super) fn numbers(&self) -> Vec<f64> {
        self.terms.iter().map(|it| *it as f64 / WHOLE).collect()
    }
}

impl Trial {
    /// Counts a forecast's scores and intervals. Forecasts before stored format 4 have none.
    fn count_calibration(
        &self,
        all: &mut BTreeMap<ModelKey, Sums>,
        workspace: &WorkspaceId,
        met: &str,
        sign: i8,
    ) {
        let ([chances, scores, lows, highs], _) = self.foreseen.as_chunks::<3>() else {
            return;
        };
        let key = |name| ModelKey {
            workspace: workspace.clone(),
            shape: self.shape,
            name,
        };
        let outcomes = OUTCOMES.map(|fate| fate == met);
        let scored = scores.iter().copied().zip(outcomes);
        let sums = calibration::sums_of(scored, self.closes_at, sign);
        calibration::add_to_week(all, &key(self.arm.clone()), &sums);
        for at in (0..OUTCOMES.len()).filter(|at| highs[*at] - lows[*at] < 1.0) {
            let tenth = (chances[at] * 10.0).floor().min(9.0);
            let terms = [
                1.0,
                f64::from(outcomes[at]),
                chances[at],
                lows[at],
                highs[at],
            ];
            let sums = all.entry(key(format!("{} interval {tenth}", OUTCOMES[at])));
            sums.or_default()
                .add(&Sums::of_terms(self.closes_at, terms, sign));
        }
    }

    pub(crate) fn count(
        &self,
        all: &mut BTreeMap<ModelKey, Sums>,
        workspace: &WorkspaceId,
        sign: i8,
    ) {
        let mut add = |name: String, features: &[f64], reward: f64| {
            let key = ModelKey {
                workspace: workspace.clone(),
                shape: self.shape,
                name,
            };
            all.entry(key)
                .or_default()
                .add(&Sums::of(self, features, reward, sign));
        };
        for signal in &self.signals {
            add(signal.clone(), &[], 0.0);
        }
        if !self.is_forecast() {
            add(
                self.arm.clone(),
                &self.features,
                self.reward.unwrap_or_default(),
            );
        }
        let met = if self.reward.is_some() {
            "goal"
        } else if self.is_harmed {
            "leave"
        } else {
            "give_up"
        };
        for (fate, chance) in OUTCOMES.into_iter().zip(&self.foreseen) {
            add(
                format!("{fate} at {}", self.arm),
                &self.features,
                f64::from(fate == met),
            );
            add(
                format!("{fate} foreseen {}", (chance * 10.0).floor().min(9.0)),
                &[*chance],
                f64::from(fate == met),
            );
        }
        self.count_calibration(all, workspace, met, sign);
        while all.len() > MODELS_MAX
            && let Some(oldest) = all
                .iter()
                .min_by_key(|(_, it)| it.at)
                .map(|(key, _)| key.clone())
        {
            all.remove(&oldest);
        }
    }
}
