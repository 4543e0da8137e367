//! What trials add up to. Each term is rounded before it is added as a whole number, so sums are the same in any
//! order, on any replica, and after something was taken out again.

use std::collections::BTreeMap;

use journey_types::{Timestamp, WorkspaceId};

use super::{FATES, Trial};
use crate::frozen::MODELS_MAX;

/// Steps of a term in 1.
const WHOLE: f64 = 4_294_967_296.0;

/// The terms that come before `r·x` and the lower half of `x·xᵀ`; `w` is 1 by the propensity.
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
    /// Tenants learn apart.
    pub workspace: WorkspaceId,
    /// See [`journey_model::shape_of`].
    pub shape: u64,
    /// The arm; `<fate> at <step>`; or `<fate> foreseen <tenth>`, by which forecasts are checked.
    pub name: String,
}

/// Of the trials of one [`ModelKey`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Sums {
    /// When the latest closed.
    pub at: Timestamp,
    /// In steps of 2⁻³².
    pub terms: Vec<i128>,
}

impl Sums {
    #[expect(
        clippy::cast_possible_truncation,
        reason = "features, rewards and propensities are bounded"
    )]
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
        Self {
            at: trial.closes_at,
            terms: terms
                .map(|it| (it * WHOLE).round() as i128 * i128::from(sign))
                .collect(),
        }
    }

    /// Adds others.
    pub fn add(&mut self, other: &Self) {
        self.at = self.at.max(other.at);
        self.terms
            .resize(self.terms.len().max(other.terms.len()), 0);
        self.terms
            .iter_mut()
            .zip(&other.terms)
            .for_each(|(sum, more)| *sum += more);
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
        for (fate, chance) in FATES.into_iter().zip(&self.foreseen) {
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
