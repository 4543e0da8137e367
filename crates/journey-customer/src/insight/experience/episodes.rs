//! Struggles begin in the turn of their last evidence, and end by a goal, a payment or decay.

mod failures;

use std::collections::{BTreeMap, BTreeSet};

use journey_model::{Detector, DetectorRule, STRUGGLE_EVENTS, is_named_after};
use journey_types::{CustomerEvent, EventName, JourneyId, SourceName, Timestamp, Value};

use super::detectors::Finding;
use super::fact::CareFact;
use super::signals::Signal;
use super::{CareCounts, Emotion, Episode, Evidence, Level, NextMove, StepCare, Struggles};
use crate::insight::bad_outcomes::case::detector_signal;
use crate::kernel::{MACHINE_CLICKED, MACHINE_OPENED, RAISED_SOURCE, Turn};
use crate::profile::IngestMode;

/// The change of emotion for evidence of weight 1.
const EVIDENCE_EMOTION: [f64; 4] = [-0.5, -0.1, 0.8, 0.0];

/// Delivery reports. They are not activity of the customer, whatever their `status`.
const DELIVERY_REPORTS: [&str; 5] = [
    "message_delivered",
    "message_bounced",
    "message_failed",
    MACHINE_OPENED,
    MACHINE_CLICKED,
];

/// The reason why struggles end in a turn.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::insight) enum EndCause {
    Decay,
    Goal,
    Payment,
}

impl EndCause {
    /// The property `how` of `struggle_ended`.
    const fn word(self) -> &'static str {
        match self {
            Self::Decay => "faded",
            Self::Goal => "goal",
            Self::Payment => "payment",
        }
    }
}

/// The time, the source and the journeys of evidence.
struct Origin<'o> {
    at: Timestamp,
    source: &'o SourceName,
    journeys: BTreeSet<JourneyId>,
}

impl<'a> Turn<'a> {
    /// The rule of a detector that is on.
    fn detector_rule(&self, detector: Detector) -> Option<&'a DetectorRule> {
        self.context.catalog.policies.care.detectors.get(&detector)
    }

    pub(super) fn collect_evidence(&mut self, event: &CustomerEvent) {
        let is_activity = !DELIVERY_REPORTS.contains(&event.name.as_str());
        let mut findings = if is_activity {
            self.detect(event)
        } else {
            Vec::new()
        };
        let failure = is_activity.then(|| self.classify(event));
        let at = event.occurred_at.min(self.stamp);
        let (known, progress_due_at) =
            (&self.state.care.struggles, self.progress_due_at(event, at));
        let is_ordinary = findings.is_empty()
            && failure.as_ref().is_none_or(|it| it.is_ordinary(known))
            && known.episodes.iter().all(|it| it.next_move.is_some())
            && progress_due_at == known.progress_due_at
            && self.context.catalog.policies.care.bad_outcomes.is_empty();
        if is_ordinary {
            return;
        }
        let mut struggles = Struggles {
            progress_due_at,
            ..known.clone()
        };
        // First, so that the evidence of an event that decides a case is not a signal of that case.
        self.advance_cases(&mut struggles.cases, &event.name, is_activity);
        let mut cause = EndCause::Decay;
        if let Some(failure) = failure {
            if findings.is_empty() && !failure.is_payment {
                for episode in &mut struggles.episodes {
                    episode.next_move.get_or_insert_with(|| event.name.clone());
                }
            }
            findings.extend(self.failed_payment(&struggles, event, &failure));
            self.track_error(&mut struggles, event, &failure);
            if self.resolve_payment(&mut struggles, event, &failure) {
                cause = EndCause::Payment;
            }
        }
        for finding in findings {
            let origin = Origin {
                at,
                source: &event.source,
                journeys: self.journeys_of_event(event),
            };
            self.add_evidence(&mut struggles, finding, origin);
        }
        // An unchanged state needs no new scores. Decay has its own timer.
        if struggles != self.state.care.struggles {
            self.update_struggles(struggles, cause);
        }
    }

    /// Records the evidence for a frustrated text that was scored after its event.
    pub(super) fn record_frustrated_text(
        &mut self,
        name: &EventName,
        journey: Option<&str>,
        at: Timestamp,
        source: &SourceName,
    ) {
        let rule = self.detector_rule(Detector::NegativeText);
        let Some(rule) = rule.filter(|it| it.covers(name.as_str())) else {
            return;
        };
        if DELIVERY_REPORTS.contains(&name.as_str()) {
            return;
        }
        let finding = Finding {
            detector: Detector::NegativeText,
            about: name.to_string(),
            weight: rule.weight,
        };
        let origin = Origin {
            at: at.min(self.stamp),
            source,
            journeys: self.journeys_of(name, journey),
        };
        let mut struggles = self.state.care.struggles.clone();
        self.add_evidence(&mut struggles, finding, origin);
        self.update_struggles(struggles, EndCause::Decay);
    }

    /// The deadline of `no_progress` after this event.
    fn progress_due_at(&self, event: &CustomerEvent, at: Timestamp) -> Option<Timestamp> {
        let rule = self.detector_rule(Detector::NoProgress)?;
        let (from, to) = rule.from_to.as_ref()?;
        let waits_on = self
            .state
            .care
            .struggles
            .progress_due_at
            .filter(|_| event.name != *to);
        waits_on.or((event.name == *from).then(|| at.plus(rule.within)))
    }

    fn add_evidence(&mut self, struggles: &mut Struggles, finding: Finding, origin: Origin<'_>) {
        let Origin {
            at,
            source,
            journeys,
        } = origin;
        let Finding {
            detector,
            about,
            weight,
        } = finding;
        // A text has already changed the emotion through its sentiment.
        if detector != Detector::NegativeText {
            let change =
                Emotion::of(EVIDENCE_EMOTION.map(|it| it * weight)).decayed(self.stamp.since(at));
            let signal = Signal {
                name: format!("{}: {about}", detector.word()),
                source,
                confidence: 1.0,
            };
            self.add_emotion(signal, change, IngestMode::Live);
        }
        for case in struggles.cases.iter_mut().filter(|it| at <= it.closes_at) {
            self.add_signal(case, detector_signal(detector));
        }
        struggles.evidence.push(Evidence {
            at,
            detector,
            about,
            weight: Level::of(weight),
            journeys,
        });
    }

    fn journeys_of_event(&self, event: &CustomerEvent) -> BTreeSet<JourneyId> {
        self.journeys_of(
            &event.name,
            event.properties.get("journey").and_then(Value::as_text),
        )
    }

    /// The journeys that an event belongs to: the one that it names, or else those that it may start, that
    /// refer to it, or whose id is a prefix of its name. An ended journey counts while its goal is open.
    fn journeys_of(&self, event: &EventName, named: Option<&str>) -> BTreeSet<JourneyId> {
        let catalog = self.context.catalog;
        let running = self.state.instances.values();
        let running = running.map(|it| (&it.journey, it.version));
        let watched = self.state.journeys.watched_goals.iter();
        let watched = watched.filter(|it| self.stamp <= it.until);
        let open = running.chain(watched.map(|it| (&it.journey, it.version)));
        if let Some((journey, _)) = open.clone().find(|(it, _)| Some(it.as_str()) == named) {
            return [journey.clone()].into();
        }
        let concerned = open.filter(|(journey, version)| {
            is_named_after(event, journey)
                || catalog
                    .plan(journey, *version)
                    .is_some_and(|plan| plan.names_event(event.as_str()))
        });
        concerned
            .map(|(journey, _)| journey)
            .chain(catalog.entries.get(event).into_iter().flatten())
            .cloned()
            .collect()
    }

    /// Removes the evidence of a journey that has reached a goal.
    pub(crate) fn clear_evidence(&mut self, journey: &JourneyId) {
        let mut struggles = self.state.care.struggles.clone();
        if struggles
            .evidence
            .extract_if(.., |it| it.journeys.contains(journey))
            .count()
            > 0
        {
            self.update_struggles(struggles, EndCause::Goal);
        }
    }

    /// Updates the struggles after a deadline or a merge.
    pub(crate) fn reevaluate_struggles(&mut self) {
        let mut struggles = self.state.care.struggles.clone();
        let source = SourceName::new(RAISED_SOURCE).expect("a short text");
        if let Some(at) = struggles.progress_due_at.take_if(|at| *at < self.stamp)
            && let Some(rule) = self.detector_rule(Detector::NoProgress)
            && let Some((from, to)) = &rule.from_to
        {
            let journeys = &self.journeys_of(from, None) | &self.journeys_of(to, None);
            let finding = Finding {
                detector: Detector::NoProgress,
                about: to.to_string(),
                weight: rule.weight,
            };
            self.add_evidence(
                &mut struggles,
                finding,
                Origin {
                    at,
                    source: &source,
                    journeys,
                },
            );
        }
        self.detect_exit(&mut struggles, &source);
        self.close_cases(&mut struggles.cases);
        self.update_struggles(struggles, EndCause::Decay);
    }

    pub(in crate::insight) fn update_struggles(
        &mut self,
        mut struggles: Struggles,
        cause: EndCause,
    ) {
        let has_recovered = cause != EndCause::Decay;
        let contagion = &self.context.catalog.policies.care.contagion;
        let [begun, ended] = struggles.settle(contagion, has_recovered, self.stamp);
        let before = &self.state.care.struggles;
        if struggles == *before {
            return;
        }
        let may_speak = !ended.is_empty() || struggles.contagions.len() < before.contagions.len();
        self.record(CareFact::StrugglesSet(Box::new(struggles)));
        self.count_ended(&ended, has_recovered);
        self.announce(&ended, Some(cause));
        self.announce(&begun, None);
        if !begun.is_empty() {
            self.count_at_steps(
                &StepCare {
                    n_struggles: 1,
                    ..StepCare::default()
                },
                |journey| begun.iter().any(|it| it.journey.as_ref() == Some(journey)),
            );
            self.on_upset();
            self.record_harm(None);
        }
        self.insight.struggle_ended |= may_speak;
    }

    fn count_ended(&mut self, ended: &[Episode], has_recovered: bool) {
        for episode in ended {
            let Some(plan) = episode
                .journey
                .as_ref()
                .and_then(|it| self.context.catalog.newest_plan(it))
            else {
                continue;
            };
            let next_move = episode
                .next_move
                .as_ref()
                .map(ToString::to_string)
                .unwrap_or_default();
            let how = NextMove {
                n_recovered: has_recovered.into(),
                n_faded: (!has_recovered).into(),
            };
            let counts = CareCounts {
                next_moves: [(next_move, how)].into(),
                ..CareCounts::default()
            };
            self.record(CareFact::Counted {
                journey: plan.journey.clone(),
                version: plan.version,
                counts,
            });
        }
    }

    /// Raises one event for all episodes that began, or that ended for the cause `how`.
    fn announce(&mut self, episodes: &[Episode], how: Option<EndCause>) {
        if episodes.is_empty() {
            return;
        }
        let struggles = &self.state.care.struggles;
        let journeys: Vec<&JourneyId> = episodes
            .iter()
            .filter_map(|it| it.journey.as_ref())
            .collect();
        let journey = journeys.first().copied();
        let reasons = struggles
            .reasons(journey, self.stamp)
            .into_iter()
            .map(|it| Value::text(it.word()));
        let properties = [
            (
                "journey",
                Value::text(journey.map_or("", JourneyId::as_str)),
            ),
            (
                "journeys",
                Value::List(journeys.iter().map(|it| Value::text(it.as_str())).collect()),
            ),
            (
                "score",
                Value::number(struggles.score(journey, self.stamp).get()),
            ),
            how.map_or_else(
                || ("reasons", Value::List(reasons.collect())),
                |how| ("how", Value::text(how.word())),
            ),
        ];
        let words = match (how, journey) {
            (None, _) => struggles.words(journey, self.stamp),
            (Some(EndCause::Goal), Some(journey)) => format!("{journey} reached its goal"),
            (Some(EndCause::Goal), None) => "a goal was reached".to_owned(),
            (Some(EndCause::Payment), _) => "a payment succeeded".to_owned(),
            (Some(EndCause::Decay), _) => "nothing more went wrong".to_owned(),
        };
        self.record(CareFact::StruggleReported {
            has_begun: how.is_none(),
            words,
            pauses: None,
        });
        let name = STRUGGLE_EVENTS[usize::from(how.is_some())];
        let properties = BTreeMap::from(properties.map(|(name, value)| (name.to_owned(), value)));
        if let Err(reason) = self.raise_internal(name, properties) {
            self.record(CareFact::StruggleReported {
                has_begun: how.is_none(),
                words: format!("no journey was notified: {reason}"),
                pauses: None,
            });
        }
    }
}
