//! What policies say of a customer's feelings: signals, detectors of struggle, intents, and what a
//! struggle in one journey does to the others.

pub(crate) mod bad_outcome;
mod canonical;
pub(crate) mod detector;
mod event_names;
pub(crate) mod field;
pub(crate) mod read;
pub(crate) mod read_scorer;
mod scorer;
mod sentiment;

use std::collections::BTreeMap;

use journey_types::{EventName, JourneyId, TimeSpan};

pub use self::bad_outcome::{BAD_OUTCOMES, BadOutcome};
pub(crate) use self::canonical::canonical;
pub use self::detector::{Detector, DetectorRule, is_named_after};
pub use self::event_names::Failure;
pub use self::field::CareField;
pub use self::scorer::{Scorer, TEXT_SCORED};
pub use self::sentiment::{SENTIMENT, customer_text};
use crate::expression::Expression;
use crate::plan::{EntryRule, EntryTrigger, Plan};
use crate::policy::JourneyPattern;

/// The dimensions of an emotion, in the order of every list of four here.
pub const EMOTIONS: [&str; 4] = ["valence", "trust", "effort", "urgency"];

/// The events that the engine raises when a struggle begins and ends.
pub const STRUGGLE_EVENTS: [&str; 2] = ["struggle_began", "struggle_ended"];

/// The score at which a struggle begins.
pub const STRUGGLE_BEGINS_AT: f64 = 0.7;

/// Of one policy, or of all together.
#[derive(Debug, Clone, Default)]
pub struct CareRules {
    /// Whether any published document asks for any of it: else nothing of it runs.
    pub is_used: bool,
    /// Whether one reads `hesitation`, for which every page has to be noted.
    pub reads_hesitation: bool,
    /// What moves emotions.
    pub signals: Vec<Signal>,
    /// Those of which something is said; of all policies together, those that run.
    pub detectors: BTreeMap<Detector, DetectorRule>,
    /// What struggles do to other journeys.
    pub contagion: Vec<Contagion>,
    /// By name.
    pub intents: BTreeMap<String, IntentRule>,
    /// The outcomes whose signals are learned, by name.
    pub bad_outcomes: BTreeMap<String, BadOutcome>,
    /// The external scorer of texts; `None` for the built-in word list.
    pub scorer: Option<Box<Scorer>>,
}

/// An event that says how somebody feels.
#[derive(Debug, Clone)]
pub struct Signal {
    /// Which.
    pub event: EventName,
    /// How strongly, from −1 to 1; `None`: 1.
    pub value: Option<Expression>,
    /// What that adds to each of the [`EMOTIONS`].
    pub weights: [f64; 4],
}

/// What a struggle in one journey does to others.
#[derive(Debug, Clone)]
pub struct Contagion {
    /// Where it is.
    pub struggle_in: JourneyId,
    /// From which score on.
    pub above: f64,
    /// These are paused with their timers.
    pub suspend: Vec<JourneyPattern>,
    /// Of these the messages wait.
    pub slow: Vec<JourneyPattern>,
    /// For how long at most.
    pub lasts: TimeSpan,
}

/// What becomes of a journey while the customer struggles elsewhere, the mildest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Restraint {
    /// Nothing.
    Continue,
    /// Its messages wait.
    Slow,
    /// It is paused with its timers.
    Suspend,
}

/// Something that a customer may be about to do.
#[derive(Debug, Clone)]
pub struct IntentRule {
    /// What each event adds to its score, from −1 to 1.
    pub events: BTreeMap<EventName, f64>,
    /// How fast that fades.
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
    /// What it does to a journey. Never anything to the one of the struggle, whatever a pattern covers.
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

    pub(crate) fn note_expression(&mut self, expression: &Expression) {
        self.is_used |= expression.dependencies().care;
        self.reads_hesitation |= expression.dependencies().hesitation;
    }

    pub(crate) fn note_plan(&mut self, plan: &Plan) {
        plan.expressions()
            .into_iter()
            .for_each(|it| self.note_expression(it));
        self.is_used |= plan.policy.when_struggling_elsewhere != Restraint::Continue
            || STRUGGLE_EVENTS.iter().any(|it| plan.names_event(it));
    }

    /// Once all documents are noted: defaults hold where nothing is said.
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
    /// Whether it is entered by an event of this name, waits for one, ends by one or has it as a goal.
    #[must_use]
    pub fn names_event(&self, event: &str) -> bool {
        let enters = |rule: &EntryRule| matches!(&rule.trigger, EntryTrigger::Event { name, .. } if name.as_str() == event);
        self.entry.iter().any(enters) || self.event_matches().any(|it| it.event.as_str() == event)
    }
}
