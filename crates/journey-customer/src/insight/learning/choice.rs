//! Ranks arms. Each arm's probability is computed before the draw, so the logged propensity is
//! exact.

use std::collections::BTreeMap;

use journey_model::{DecisionPoint, Learn};
use journey_types::{CustomerId, JourneyId, Value};

use super::ArmStats;
use crate::kernel::limits::{PROPENSITY_MIN, THOMPSON_DRAWS};

/// The number of standard errors that `linucb` adds to the expected reward.
const OPTIMISM: f64 = 2.0;

/// A decision request from a page or an app.
#[derive(Debug, Clone, PartialEq)]
pub struct Question {
    /// The placement.
    pub placement: JourneyId,
    /// Expressions read it as `input`.
    pub context: BTreeMap<String, Value>,
}

/// The inputs of a choice, which are logged with it.
pub(crate) struct ChoiceInputs {
    /// The value of each feature of the decision point.
    pub(crate) features: Vec<f64>,
    /// The context of the question; null for a step.
    pub(crate) context: Value,
}

/// The reply to a [`Question`].
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Choice {
    /// The id for reporting the outcome; empty if no trial is stored.
    pub id: String,
    /// The chosen arm, then the others, best first.
    pub arms: Vec<RankedArm>,
    /// Notes on excluded arms and evaluation errors.
    pub remarks: Vec<String>,
    /// The customer to ask instead, if the identifier was merged.
    pub merged_into: Option<CustomerId>,
}

/// An arm that may be offered.
#[derive(Debug, Clone, PartialEq)]
pub struct RankedArm {
    /// Its name.
    pub arm: String,
    /// Its score, or the reward that is expected.
    pub score: f64,
    /// The standard error of the expected reward.
    pub uncertainty: f64,
    /// Its chance of being chosen.
    pub propensity: f64,
    /// Why it has this rank, for staff.
    pub reason: String,
    /// Why the customer sees it. Set only for the arms of a placement.
    pub public_reason: String,
}

/// Ranks the eligible arms, each given with its score.
pub(crate) fn rank(
    point: &DecisionPoint,
    mut offered: Vec<(&str, f64, ArmStats<'_>)>,
    features: &[f64],
    seed: u64,
) -> Vec<RankedArm> {
    offered.sort_by(|one, other| other.1.total_cmp(&one.1));
    let arms = offered.into_iter().map(|(arm, score, standing)| {
        let (expected, error) = standing.model.estimate(features);
        let error = error * standing.spread;
        let (score, uncertainty, reason) = match point.learn {
            Learn::None => (score, 0.0, format!("its score is {score}")),
            Learn::Thompson | Learn::Linucb => (
                expected,
                error,
                describe_estimate(expected, error, standing.model.cases()),
            ),
        };
        RankedArm {
            arm: arm.to_owned(),
            score,
            uncertainty,
            propensity: 0.0,
            public_reason: String::new(),
            reason,
        }
    });
    let mut arms: Vec<RankedArm> = arms.collect();
    if arms.is_empty() {
        return arms;
    }
    arms.sort_by(|one, other| other.score.total_cmp(&one.score));
    let mut chance = SplitMix64(seed);
    let votes = votes(point.learn, &arms, &mut chance);
    let (n_arms, n_votes) = (arms.len() as f64, votes.iter().sum::<f64>());
    let least = if point.explore > 0.0 {
        (point.explore / n_arms).max(PROPENSITY_MIN)
    } else {
        0.0
    };
    for (arm, votes) in arms.iter_mut().zip(votes) {
        arm.propensity = least + (1.0 - least * n_arms) * votes / n_votes;
    }
    let mut left = chance.uniform();
    let chosen = arms
        .iter()
        .position(|it| {
            left -= it.propensity;
            left < 0.0
        })
        .unwrap_or(0);
    if arms[chosen].score < arms[0].score {
        arms[chosen].reason.push_str("; chosen for exploration");
    }
    arms[..=chosen].rotate_right(1);
    arms
}

fn describe_estimate(expected: f64, error: f64, cases: f64) -> String {
    if cases < 1.0 {
        return "it has no observed outcomes yet".to_owned();
    }
    let (half, ending) = (2.0 * error, if cases < 2.0 { "" } else { "s" });
    format!("{expected:.3} ± {half:.3} is expected after {cases} case{ending}")
}

fn votes(learn: Learn, arms: &[RankedArm], chance: &mut SplitMix64) -> Vec<f64> {
    let mut votes = vec![0.0; arms.len()];
    let mut values = votes.clone();
    // Tied arms each get a vote. All arms are tied until a trial closes.
    let mut vote = |errors: &mut dyn FnMut() -> f64| {
        values
            .iter_mut()
            .zip(arms)
            .for_each(|(value, it)| *value = it.score + errors() * it.uncertainty);
        let most = values.iter().copied().fold(f64::MIN, f64::max);
        votes
            .iter_mut()
            .zip(&values)
            .for_each(|(votes, value)| *votes += f64::from(*value >= most));
    };
    match learn {
        Learn::None => votes[0] = 1.0,
        Learn::Linucb => vote(&mut || OPTIMISM),
        Learn::Thompson => (0..THOMPSON_DRAWS).for_each(|_| vote(&mut || chance.normal())),
    }
    votes
}

/// The generator SplitMix64: the same draws from a seed on every machine.
struct SplitMix64(u64);

impl SplitMix64 {
    fn uniform(&mut self) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// Approximates a standard normal draw. The sum of three uniform draws has a variance of 1/4.
    fn normal(&mut self) -> f64 {
        2.0 * (self.uniform() + self.uniform() + self.uniform() - 1.5)
    }
}
