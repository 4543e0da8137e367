//! Updates emotion, intents and struggle evidence from an event, before any journey sees the event.

use std::collections::BTreeMap;

use journey_expression::Expression;
use journey_model::{SENTIMENT, TEXT_SCORED, customer_text};
use journey_types::{CustomerEvent, IDENTIFY, JourneyId, SourceName, TimeSpan, Timestamp, Value};

use super::fact::CareFact;
use super::{
    CareCounts, CurvePoint, Emotion, IntentScore, Level, StepCare, SurveyCounts, first_instant,
};
use crate::kernel::limits::{DECAY_SEARCH_RANGE, INTENT_EVIDENCE_MAX, UPSET_BELOW, VISIT_GAP_MAX};
use crate::kernel::{EvaluationSubject, Incoming, Turn};
use crate::profile::IngestMode;

/// Built-in surveys: the event name, the minimum, neutral and maximum `score`, and the weights.
const SURVEYS: [(&str, [f64; 3], [f64; 4]); 3] = [
    ("csat", [1.0, 3.0, 5.0], [0.6, 0.2, 0.0, 0.0]),
    ("nps", [0.0, 7.0, 10.0], [0.3, 0.5, 0.0, 0.0]),
    // 7 is "very easy".
    ("ces", [1.0, 4.0, 7.0], [0.2, 0.0, -0.6, 0.0]),
];

/// The emotion weights of a text's sentiment.
pub(super) const TEXT_EMOTION: [f64; 4] = [0.4, 0.0, 0.0, 0.0];

/// The cause of a change of emotion.
pub(super) struct Signal<'s> {
    /// Its label in the emotion curve.
    pub(super) name: String,
    pub(super) source: &'s SourceName,
    /// From 0 to 1.
    pub(super) confidence: f64,
}

impl Turn<'_> {
    pub(crate) fn uses_care(&self) -> bool {
        self.context.catalog.policies.care.is_used
    }

    pub(crate) fn update_care(&mut self, incoming: &Incoming) {
        let event = &incoming.event;
        // The properties of `identify` are traits.
        if !self.uses_care() || event.name.as_str() == IDENTIFY {
            return;
        }
        self.apply_signals(incoming);
        if incoming.fingerprint.is_some() {
            self.submit_text(event, incoming.mode);
        }
        self.score_intents(event);
        if incoming.fingerprint.is_some() && incoming.mode == IngestMode::Live {
            self.count_survey(event);
            self.collect_evidence(event);
        } else if incoming.mode == IngestMode::Live {
            self.apply_raised_outcome(event);
        }
    }

    /// A declared signal replaces the built-in signal of its event.
    fn apply_signals(&mut self, incoming: &Incoming) {
        let (event, mode) = (&*incoming.event, incoming.mode);
        // `apply_score` has applied the built-in signal of this event.
        let is_applied = incoming.fingerprint.is_none()
            && incoming.raised_by.is_none()
            && event.name.as_str() == TEXT_SCORED;
        let declared = self
            .context
            .catalog
            .policies
            .care
            .signals
            .iter()
            .filter(|it| it.event == event.name);
        let subject = EvaluationSubject::default().with_event(event);
        let value_of = |value: &Expression| number(&self.evaluate(value, subject).ok()?);
        let mut signals: Vec<_> = declared
            .map(|it| (it.value.as_ref().map_or(Some(1.0), value_of), it.weights))
            .collect();
        if signals.is_empty() && !is_applied {
            let survey = SURVEYS
                .into_iter()
                .find(|(name, ..)| *name == event.name.as_str());
            signals.extend(survey.map(|(_, [least, neutral, greatest], weights)| {
                let score = property(event, "score").filter(|it| (least..=greatest).contains(it));
                (
                    score.map(|it| {
                        (it - neutral)
                            / if it < neutral {
                                neutral - least
                            } else {
                                greatest - neutral
                            }
                    }),
                    weights,
                )
            }));
            let said = event.properties.get(SENTIMENT);
            // Neutral texts, such as button labels, would push real signals out of the curve.
            let is_neutral_text =
                || sentiment(event) == Some(0.0) && customer_text(event).is_some();
            signals.extend(
                said.filter(|it| **it != Value::Null && !is_neutral_text())
                    .map(|_| (sentiment(event), TEXT_EMOTION)),
            );
        }
        for (value, weights) in signals {
            // An unreadable value also appears in the curve, so that the author can see it.
            let name = format!(
                "{}{}",
                event.name,
                value.map_or(" (its value does not read)", |_| "")
            );
            let confidence = property(event, "confidence").map_or(1.0, |it| it.clamp(0.0, 1.0));
            let change = Emotion::of(
                weights.map(|it| it * value.unwrap_or_default().clamp(-1.0, 1.0) * confidence),
            );
            let change = change.decayed(self.stamp.since(event.occurred_at));
            let signal = Signal {
                name,
                source: &event.source,
                confidence,
            };
            self.add_emotion(signal, change, mode);
        }
    }

    pub(super) fn add_emotion(&mut self, signal: Signal<'_>, change: Emotion, mode: IngestMode) {
        let emotion = self.state.care.emotion(self.stamp).plus(change);
        let point = CurvePoint {
            at: self.stamp,
            signal: signal.name,
            source: signal.source.clone(),
            confidence: Level::of(signal.confidence),
            change,
            emotion,
        };
        self.record(CareFact::Felt(Box::new(point)));
        // The current step or canary did not cause an imported emotion.
        if mode == IngestMode::History {
            return;
        }
        self.count_at_steps(
            &StepCare {
                n_signals: 1,
                sum: emotion,
                ..StepCare::default()
            },
            |_| true,
        );
        if change.valence.0 < 0 && emotion.valence.get() < UPSET_BELOW {
            self.on_upset();
            self.record_harm(None);
        }
    }

    /// Counts the answer to a survey, and its distance from `expected`.
    fn count_survey(&mut self, event: &CustomerEvent) {
        let survey = SURVEYS.iter().find(|it| it.0 == event.name.as_str());
        let Some((name, [least, _, greatest], _)) = survey else {
            return;
        };
        let on_scale = |field| property(event, field).filter(|it| (least..=greatest).contains(&it));
        if let Some(score) = on_scale("score") {
            let answer = SurveyCounts::of(score, on_scale("expected"));
            let count = StepCare {
                surveys: [((*name).to_owned(), answer)].into(),
                ..StepCare::default()
            };
            self.count_at_steps(&count, |_| true);
        }
    }

    /// Adds `count` once to each of the customer's current steps.
    pub(super) fn count_at_steps(
        &mut self,
        count: &StepCare,
        is_meant: impl Fn(&JourneyId) -> bool,
    ) {
        let mut by_version: BTreeMap<_, CareCounts> = BTreeMap::new();
        for instance in self
            .state
            .instances
            .values()
            .filter(|it| !it.held_out && is_meant(&it.journey))
        {
            by_version
                .entry((instance.journey.clone(), instance.version))
                .or_default()
                .steps
                .insert(instance.step.clone(), count.clone());
        }
        for ((journey, version), counts) in by_version {
            self.record(CareFact::Counted {
                journey,
                version,
                counts,
            });
        }
    }

    fn score_intents(&mut self, event: &CustomerEvent) {
        for (name, rule) in &self.context.catalog.policies.care.intents {
            let Some(weight) = rule.events.get(&event.name) else {
                continue;
            };
            let (known, before) = (
                self.state.care.intents.get(name),
                self.state.care.intent(name, rule.half_life, self.stamp),
            );
            let score = Level::of(
                before.get()
                    + Level::of(*weight)
                        .decayed(self.stamp.since(event.occurred_at), rule.half_life)
                        .get(),
            );
            let mut evidence = known
                .filter(|_| before.0 > 0)
                .map(|it| it.evidence.clone())
                .unwrap_or_default();
            evidence.push_back((self.stamp, event.name.clone()));
            evidence.drain(..evidence.len().saturating_sub(INTENT_EVIDENCE_MAX));
            if score.0 > 0 || known.is_some() {
                self.record(CareFact::IntentSet {
                    name: name.clone(),
                    intent: (score.0 > 0).then_some(IntentScore { score, evidence }),
                });
            }
        }
    }

    /// The time at which decay alone flips a condition. The expression is arbitrary, so it is
    /// sampled at spans that grow by 10%, between which no level decays by more than 0.04. The
    /// interval with the change is then searched.
    pub(crate) fn decay_flips_at(
        &self,
        condition: &Expression,
        subject: EvaluationSubject<'_>,
        holds: bool,
    ) -> Option<Timestamp> {
        let (reads, care) = (condition.dependencies(), &self.state.care);
        // All evidence has left a point on the curve.
        let has_levels =
            !care.curve.is_empty() || !care.intents.is_empty() || !care.unscored_texts.is_empty();
        let may_fade = has_levels || (reads.hesitation && !care.sightings.is_empty());
        if !reads.care || !may_fade {
            return None;
        }
        let differs = |at| {
            let subject = EvaluationSubject {
                faded_to: Some(at),
                ..subject
            };
            self.passes(Some(condition), subject) != holds
        };
        let (mut before, mut span) = (self.stamp, *DECAY_SEARCH_RANGE.start());
        while DECAY_SEARCH_RANGE.contains(&span) {
            let at = self.stamp.plus(span);
            if differs(at) {
                return Some(first_instant(before, at, differs));
            }
            if !has_levels && span > VISIT_GAP_MAX {
                // The visit has ended, and nothing else decays.
                break;
            }
            (before, span) = (at, TimeSpan::from_ms(span.ms() * 11 / 10));
        }
        None
    }
}

pub(super) fn property(event: &CustomerEvent, name: &str) -> Option<f64> {
    number(event.properties.get(name)?)
}

/// A value outside −1 to 1 uses another scale and is ignored: 2 out of 5 would read as very
/// positive.
pub(super) fn sentiment(event: &CustomerEvent) -> Option<f64> {
    property(event, SENTIMENT).filter(|it| (-1.0..=1.0).contains(it))
}

/// Forms send numbers as text.
pub(in crate::insight) fn number(value: &Value) -> Option<f64> {
    match value {
        Value::Int(number) => Some(*number as f64),
        Value::Double(number) => Some(*number),
        Value::Text(text) => text.trim().parse().ok(),
        Value::Null | Value::Bool(_) | Value::Time(_) | Value::List(_) | Value::Map(_) => None,
    }
    .filter(|it| it.is_finite())
}
