//! `experiment`: an A/B test that assigns customers to arms at random.

use journey_types::{CustomerKey, draw};

use super::{Plan, Step, Target};

/// An `experiment` step.
#[derive(Debug, Clone)]
pub struct Experiment {
    /// The arms in listed order, at least one.
    pub arms: Vec<ExperimentArm>,
    /// The control arm, if any.
    pub control: Option<ExperimentArm>,
    /// The salt that is hashed with the customer; `None` uses the journey and the step.
    pub salt: Option<String>,
    /// A new phase begins when arms, weights or salt change, because earlier results no longer
    /// apply.
    pub phase: u32,
}

/// One arm of an experiment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExperimentArm {
    /// Its name, unique in the experiment.
    pub name: String,
    /// The arm's relative weight, in thousandths.
    pub weight: u64,
    /// The arm's target.
    pub next: Target,
}

impl Experiment {
    pub(crate) fn new(
        arms: Vec<ExperimentArm>,
        control: Option<ExperimentArm>,
        salt: Option<String>,
    ) -> Self {
        let mut experiment = Self {
            arms,
            control,
            salt,
            phase: 0,
        };
        let arms = experiment.in_order_of_names();
        let arms = arms.iter();
        let arms = arms.flat_map(|(_, arm)| [arm.name.clone(), arm.weight.to_string()]);
        let words: Vec<String> = arms.chain(experiment.salt.clone()).collect();
        let [_, _, _, _, phase @ ..] = draw(words.iter().map(String::as_str)).to_be_bytes();
        experiment.phase = u32::from_be_bytes(phase);
        experiment
    }

    /// Every arm: those listed, then the control.
    pub fn all_arms(&self) -> impl Iterator<Item = &ExperimentArm> {
        self.arms.iter().chain(&self.control)
    }

    /// The baseline for comparisons: the control, or else the first arm.
    #[must_use]
    pub fn baseline(&self) -> &ExperimentArm {
        self.control.as_ref().unwrap_or(&self.arms[0])
    }

    /// Sends all customers to one arm.
    pub(crate) fn settle(&mut self, name: &str) {
        for arm in self.arms.iter_mut().chain(&mut self.control) {
            arm.weight = u64::from(arm.name == name);
        }
    }

    /// The arms with their positions, sorted by name so that the listed order has no effect.
    fn in_order_of_names(&self) -> Vec<(u16, &ExperimentArm)> {
        let mut arms: Vec<_> = (0..).zip(self.all_arms()).collect();
        arms.sort_by_key(|(_, arm)| arm.name.as_str());
        arms
    }

    /// The arm at this point of the cumulative weights. A weight change moves only the boundaries,
    /// so most customers keep their arm.
    fn arm_at(&self, drawn: u64) -> (u16, &ExperimentArm) {
        let weights: u64 = self.all_arms().map(|arm| arm.weight).sum();
        let point = (u128::from(drawn) * u128::from(weights)) >> 64;
        let mut end = 0;
        let mut arms = self.in_order_of_names().into_iter();
        let drawn = arms.find(|(_, arm)| {
            end += u128::from(arm.weight);
            point < end
        });
        drawn.expect("the point lies before the end of all weights")
    }
}

impl Plan {
    /// A customer's arm at a step, with its position among all arms. The draw is deterministic
    /// across versions and nodes.
    #[must_use]
    pub fn draw_arm<'e>(
        &self,
        step: &Step,
        experiment: &'e Experiment,
        customer: &CustomerKey,
    ) -> (u16, &'e ExperimentArm) {
        let (workspace, id) = (customer.workspace.as_str(), customer.customer.as_str());
        experiment.arm_at(match &experiment.salt {
            Some(salt) => draw(["experiment", salt, workspace, id]),
            None => {
                let (journey, step) = (self.journey.as_str(), step.id.as_str());
                draw(["experiment", journey, step, workspace, id])
            }
        })
    }
}

/// The denominator of customer shares: 1 is a hundredth of a percent.
pub const HOLDOUT_WHOLE: u16 = 10_000;

impl Plan {
    /// Whether the customer is held out. A held-out customer stays held out in every version with
    /// the same or a larger share.
    #[must_use]
    pub fn holds_out(&self, customer: &CustomerKey) -> bool {
        let (workspace, id) = (customer.workspace.as_str(), customer.customer.as_str());
        // Most journeys have no holdout, and skip the hash.
        self.policy.holdout > 0
            && draw(["holdout", workspace, self.journey.as_str(), id]) % u64::from(HOLDOUT_WHOLE)
                < u64::from(self.policy.holdout)
    }
}

#[cfg(test)]
mod tests;
