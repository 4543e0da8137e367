//! Policy rules for customer emotions: signals, struggle detectors, intents, and the effect of a
//! struggle on other journeys.

pub(crate) mod bad_outcome;
pub(crate) mod canonical;
pub(crate) mod detector;
mod event_names;
pub(crate) mod read;
pub(crate) mod read_scorer;
mod scorer;
mod sentiment;

use std::collections::BTreeMap;

use journey_expression::Expression;
use journey_types::{EventName, JourneyId, TimeSpan};

pub use self::bad_outcome::{BAD_OUTCOMES, BadOutcome};
pub(crate) use self::canonical::canonical;
pub use self::detector::{Detector, DetectorRule, is_named_after};
pub use self::event_names::Failure;
pub use self::scorer::{Scorer, TEXT_SCORED};
pub use self::sentiment::{SENTIMENT, customer_text};
use crate::document::policy::JourneyPattern;
use crate::plan::{EntryRule, EntryTrigger, Plan};

/// The emotion dimensions. Every four-element array here uses this order.
pub const EMOTIONS: [&str; 4] = ["valence", "trust", "effort", "urgency"];

/// The events that the engine raises when a struggle begins and ends.
pub const STRUGGLE_EVENTS: [&str; 2] = ["struggle_began", "struggle_ended"];

/// The score at which a struggle begins.
pub const STRUGGLE_BEGINS_AT: f64 = 0.7;

/// The care rules of one policy, or of all policies merged.
#[derive(Debug, Clone, Default)]
pub struct CareRules {
    /// Whether any published document uses a care feature. If none does, no care rule runs.
    pub is_used: bool,
    /// Whether a document reads `hesitation`, which requires recording every page view.
    pub reads_hesitation: bool,
    /// The signals that change emotions.
    pub signals: Vec<Signal>,
    /// The configured detectors. In the merged rules, the enabled detectors.
    pub detectors: BTreeMap<Detector, DetectorRule>,
    /// The effects of struggles on other journeys.
    pub contagion: Vec<Contagion>,
    /// The intents, by name.
    pub intents: BTreeMap<String, IntentRule>,
    /// The outcomes whose signals are learned, by name.
    pub bad_outcomes: BTreeMap<String, BadOutcome>,
    /// The external scorer of texts; `None` for the built-in word list.
    pub scorer: Option<Box<Scorer>>,
}

/// An event that indicates a customer's emotion.
#[derive(Debug, Clone)]
pub struct Signal {
    /// The event name.
    pub event: EventName,
    /// The strength, from −1 to 1; `None` means 1.
    pub value: Option<Expression>,
    /// The signal's weight for each of the [`EMOTIONS`].
    pub weights: [f64; 4],
}

/// The effect of a struggle in one journey on other journeys.
#[derive(Debug, Clone)]
pub struct Contagion {
    /// The journey in which the customer struggles.
    pub struggle_in: JourneyId,
    /// The score threshold.
    pub above: f64,
    /// The journeys that are paused, including their timers.
    pub suspend: Vec<JourneyPattern>,
    /// The journeys whose messages are deferred.
    pub slow: Vec<JourneyPattern>,
    /// The maximum duration.
    pub lasts: TimeSpan,
}

/// The restriction on a journey while the customer struggles in another one, mildest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Restraint {
    /// No restriction.
    Continue,
    /// Messages are deferred.
    Slow,
    /// The journey is paused, including its timers.
    Suspend,
}

/// Something that a customer may be about to do.
#[derive(Debug, Clone)]
pub struct IntentRule {
    /// Each event's contribution to the score, from −1 to 1.
    pub events: BTreeMap<EventName, f64>,
    /// The half-life of the score.
    pub half_life: TimeSpan,
}

impl Restraint {
    pub(crate) const WORDS: [(&str, Self); 3] = [
        ("continue", Self::Continue),
        ("slow", Self::Slow),
        ("suspend", Self::Suspend),
    ];
}

impl Contagion {
    /// The restriction on a journey. `struggle_in` is always exempt, even if a pattern matches it.
    #[must_use]
    pub fn restraint_of(&self, journey: &JourneyId) -> Restraint {
        let covers = |patterns: &[JourneyPattern]| {
            *journey != self.struggle_in && patterns.iter().any(|it| it.matches(journey))
        };
        if covers(&self.suspend) {
            Restraint::Suspend
        } else if covers(&self.slow) {
            Restraint::Slow
        } else {
            Restraint::Continue
        }
    }
}

impl CareRules {
    pub(crate) fn add(&mut self, others: Self) {
        self.is_used |= others.is_used;
        self.signals.extend(others.signals);
        self.detectors.extend(others.detectors);
        self.contagion.extend(others.contagion);
        self.intents.extend(others.intents);
        self.bad_outcomes.extend(others.bad_outcomes);
        self.scorer = others.scorer.or(self.scorer.take());
    }

    pub(crate) fn add_expression(&mut self, expression: &Expression) {
        self.is_used |= expression.dependencies().care;
        self.reads_hesitation |= expression.dependencies().hesitation;
    }

    pub(crate) fn add_plan(&mut self, plan: &Plan) {
        plan.expressions()
            .into_iter()
            .for_each(|it| self.add_expression(it));
        self.is_used |= plan.policy.when_struggling_elsewhere != Restraint::Continue
            || STRUGGLE_EVENTS.iter().any(|it| plan.names_event(it));
    }

    /// Fills in the defaults. Call this after all documents are added.
    pub(crate) fn complete(&mut self) {
        for detector in Detector::ALL {
            // A team that has tuned the older detector has already decided what these events mean.
            let is_overruled = detector.predecessor().is_some_and(|older| {
                self.detectors
                    .get(&older)
                    .is_some_and(|it| *it != older.standard())
            });
            if !is_overruled {
                self.detectors
                    .entry(detector)
                    .or_insert_with(|| detector.standard());
            }
        }
        self.detectors.retain(|_, rule| rule.is_on && self.is_used);
    }
}

impl Plan {
    /// Whether a trigger, wait, exit or goal of the journey uses this event.
    #[must_use]
    pub fn names_event(&self, event: &str) -> bool {
        let enters = |rule: &EntryRule| matches!(&rule.trigger, EntryTrigger::Event { name, .. } if name.as_str() == event);
        self.entry.iter().any(enters) || self.event_matches().any(|it| it.event.as_str() == event)
    }
}
