//! The settings of decisions and predictions.

mod purchases;
pub(crate) mod read;

use std::collections::BTreeMap;

use journey_expression::Expression;
use journey_types::{Channel, EventName, JourneyId, TimeSpan, Value, draw};

pub use self::purchases::PurchasePolicy;
use crate::document::canonical::{map, text, texts};
use crate::plan::canonical::value_source;
use crate::plan::{JourneyPolicy, Plan, StepKind, Target, ValueSource};

/// The event that reports the outcome of a decision.
pub const DECISION_OUTCOME: &str = "decision_outcome";

/// The event that is raised when an outcome is ignored, so that it is not dropped silently.
pub const OUTCOME_IGNORED: &str = "decision_outcome_ignored";

/// The event that is raised when the window of a decision closes: a line of the decision log.
pub const DECISION_CLOSED: &str = "decision_closed";

/// A model's numeric inputs about the customer.
pub type Features = BTreeMap<String, Expression>;

/// How arms are ranked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Learn {
    /// By their score.
    None,
    /// Thompson sampling: each arm is chosen with its probability of being the best.
    Thompson,
    /// By the upper confidence bound of their value.
    Linucb,
}

/// A choice among arms.
#[derive(Debug, Clone)]
pub struct DecisionPoint {
    /// The key of the learning counters, used like a journey id.
    pub placement: JourneyId,
    /// In listed order; the first is the control.
    pub arms: Vec<String>,
    /// The score of each arm; 0 by default.
    pub score: BTreeMap<String, ValueSource>,
    /// The eligibility condition of each arm.
    pub when: BTreeMap<String, Expression>,
    /// No arm is chosen unless this condition is true.
    pub guard: Option<Expression>,
    /// How arms are ranked.
    pub learn: Learn,
    /// The model's inputs.
    pub features: Features,
    /// The share of decisions that choose a random arm.
    pub explore: f64,
    /// The attribution window for outcomes.
    pub window: TimeSpan,
    /// An event that counts as an outcome of 1.
    pub reward: Option<EventName>,
}

/// `decide`.
#[derive(Debug, Clone)]
pub struct DecideStep {
    /// The choice.
    pub point: DecisionPoint,
    /// Where each arm leads.
    pub targets: Vec<Target>,
    /// The target if no arm is chosen.
    pub otherwise: Target,
}

/// A placement in a policy: a decision that a page or an app requests.
#[derive(Debug, Clone)]
pub struct InboundPoint {
    /// The choice.
    pub point: DecisionPoint,
    /// The placement's purpose, in the form that the arbiter expects.
    pub policy: JourneyPolicy,
    /// For consent and caps.
    pub channel: Channel,
    /// The author's reason for each arm that has one.
    pub public_reasons: BTreeMap<String, crate::document::localized_text::LocalizedText>,
}

/// `predict` of a journey.
#[derive(Debug, Clone)]
pub struct PredictionRule {
    /// The prediction horizon.
    pub within: TimeSpan,
    /// The model's inputs in addition to the step.
    pub features: Features,
}

/// The learning rules of one policy, or of all documents combined.
#[derive(Debug, Clone, Default)]
pub struct LearningRules {
    /// By name.
    pub placements: BTreeMap<JourneyId, InboundPoint>,
    /// Whether any document uses habits. Otherwise habits are not stored.
    pub uses_habits: bool,
    /// The settings of churn risk and lifetime value; off unless a policy configures them.
    pub purchases: Option<Box<PurchasePolicy>>,
}

/// A hash that separates sums with different features or windows, which must not be added.
#[must_use]
pub fn shape_of(features: &Features, window: TimeSpan) -> u64 {
    draw(features.values().map(Expression::source)).wrapping_add_signed(window.ms())
}

impl Learn {
    const WORDS: [(&str, Self); 3] = [
        ("none", Self::None),
        ("thompson", Self::Thompson),
        ("linucb", Self::Linucb),
    ];
}

impl DecisionPoint {
    /// Whether decisions must be stored to attribute their outcomes.
    #[must_use]
    pub fn is_logged(&self) -> bool {
        self.explore > 0.0 || self.reward.is_some()
    }

    pub(crate) fn expressions(&self) -> impl Iterator<Item = &Expression> {
        let scores = self.score.values().filter_map(|it| {
            if let ValueSource::Expression(it) = it {
                Some(it)
            } else {
                None
            }
        });
        scores
            .chain(self.when.values())
            .chain(&self.guard)
            .chain(self.features.values())
    }

    pub(crate) fn canonical(&self) -> Value {
        map([
            ("placement", text(&self.placement)),
            ("arms", texts(&self.arms)),
            (
                "score",
                Value::Map(
                    self.score
                        .iter()
                        .map(|(arm, it)| (arm.clone(), value_source(it)))
                        .collect(),
                ),
            ),
            ("when", sources(&self.when)),
            ("guard", texts(self.guard.iter().map(Expression::source))),
            ("learn", text(Learn::WORDS[self.learn as usize].0)),
            ("features", sources(&self.features)),
            ("explore", text(self.explore)),
            ("window", text(self.window)),
            ("reward", texts(&self.reward)),
        ])
    }
}

impl InboundPoint {
    pub(crate) fn canonical(&self) -> Value {
        let mut canonical = map([
            ("by", self.point.canonical()),
            ("purpose", text(&self.policy.purpose)),
            ("channel", text(&self.channel)),
        ]);
        if let Value::Map(fields) = &mut canonical {
            let reasons = self.public_reasons.iter();
            fields.extend(reasons.map(|(arm, it)| (format!("reason of {arm}"), it.canonical())));
        }
        canonical
    }
}

impl PredictionRule {
    pub(crate) fn canonical(&self) -> Value {
        map([
            ("within", text(self.within)),
            ("features", sources(&self.features)),
        ])
    }
}

fn sources(expressions: &Features) -> Value {
    Value::Map(
        expressions
            .iter()
            .map(|(name, it)| (name.clone(), text(it.source())))
            .collect(),
    )
}

impl Plan {
    pub(crate) fn decision_points(&self) -> impl Iterator<Item = &DecisionPoint> {
        self.steps.iter().filter_map(|step| {
            if let StepKind::Decide(it) = &step.kind {
                Some(&it.point)
            } else {
                None
            }
        })
    }

    pub(crate) fn uses_habits(&self) -> bool {
        self.steps
            .iter()
            .any(|step| matches!(&step.kind, StepKind::Message(it) if it.is_placed_best))
            || self.expressions().iter().any(|it| it.dependencies().habits)
    }
}
