//! Struggles begin in the turn of their last evidence, and end by a goal or by time.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::{Detector, STRUGGLE_EVENTS, is_named_after};
use journey_types::{CustomerEvent, EventName, JourneyId, SourceName, Timestamp, Value};

use super::Signal;
use super::detectors::Finding;
use crate::arbiter::Reason;
use crate::care::fact::CareFact;
use crate::care::{CareCounts, Emotion, Episode, Evidence, Level, NextMove, StepCare, Struggles};
use crate::history::IngestMode;
use crate::paused_turn::RAISED_SOURCE;
use crate::turn::{Raising, Turn};

/// What evidence of weight 1 does to an emotion.
const OF_EVIDENCE: [f64; 4] = [-0.5, -0.1, 0.8, 0.0];

/// What gateways tell of messages: nothing that the customer did or met, whatever its `status`.
const REPORTS_OF_CHANNELS: [&str; 5] = [
    "message_delivered",
    "message_bounced",
    "message_failed",
    crate::engagement::MACHINE_OPENED,
    crate::engagement::MACHINE_CLICKED,
];

/// The `how` of `struggle_ended` where it has not faded.
const BY_GOAL: &str = "goal";

impl Turn<'_> {
    pub(super) fn take_evidence(&mut self, event: &CustomerEvent) {
        let is_hers = !REPORTS_OF_CHANNELS.contains(&event.name.as_str());
        let findings = if is_hers {
            self.detect(event)
        } else {
            Vec::new()
        };
        let at = event.occurred_at.min(self.stamp);
        let (known, progress_due_at) =
            (&self.state.care.struggles, self.progress_due_at(event, at));
        let is_next_move = is_hers
            && findings.is_empty()
            && known.episodes.iter().any(|it| it.next_move.is_none());
        if findings.is_empty() && !is_next_move && progress_due_at == known.progress_due_at {
            return;
        }
        let mut struggles = Struggles {
            progress_due_at,
            ..known.clone()
        };
        if is_next_move {
            for episode in &mut struggles.episodes {
                episode.next_move.get_or_insert_with(|| event.name.clone());
            }
        }
        for finding in findings {
            let journeys = self.journeys_of(
                &event.name,
                event.properties.get("journey").and_then(Value::as_text),
            );
            struggles
                .evidence
                .push(self.evidence_of(finding, at, &event.source, journeys));
        }
        self.settle_struggles(struggles, false);
    }

    /// Until when `no_progress` waits after this event.
    fn progress_due_at(&self, event: &CustomerEvent, at: Timestamp) -> Option<Timestamp> {
        let rule = self
            .context
            .catalog
            .policies
            .care
            .detectors
            .get(&Detector::NoProgress)?;
        let (from, to) = rule.from_to.as_ref()?;
        let waits_on = self
            .state
            .care
            .struggles
            .progress_due_at
            .filter(|_| event.name != *to);
        waits_on.or((event.name == *from).then(|| at.plus(rule.within)))
    }

    fn evidence_of(
        &mut self,
        finding: Finding,
        at: Timestamp,
        source: &SourceName,
        journeys: BTreeSet<JourneyId>,
    ) -> Evidence {
        let Finding {
            detector,
            about,
            weight,
        } = finding;
        // A text has moved the emotion by its sentiment.
        if detector != Detector::NegativeText {
            let change = Emotion::of(OF_EVIDENCE.map(|it| it * weight)).faded(self.stamp.since(at));
            let signal = Signal {
                name: format!("{}: {about}", detector.word()),
                source,
                confidence: 1.0,
            };
            self.feel(signal, change, IngestMode::Live);
        }
        Evidence {
            at,
            detector,
            about,
            weight: Level::of(weight),
            journeys,
        }
    }

    /// Where an event happens: in the journey that it names, else in those that it may begin, and in those that
    /// name it or whose id its name begins with. A journey that has ended counts while it waits for a goal.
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

    /// A journey has reached a goal: what was hard in it is over.
    pub(in crate::turn) fn recover_in(&mut self, journey: &JourneyId) {
        let mut struggles = self.state.care.struggles.clone();
        if struggles
            .evidence
            .extract_if(.., |it| it.journeys.contains(journey))
            .count()
            > 0
        {
            self.settle_struggles(struggles, true);
        }
    }

    /// Does what time, or a merge, asks for.
    pub(crate) fn review_struggles(&mut self) {
        let mut struggles = self.state.care.struggles.clone();
        if let Some(at) = struggles.progress_due_at.take_if(|at| *at < self.stamp)
            && let Some(rule) = self
                .context
                .catalog
                .policies
                .care
                .detectors
                .get(&Detector::NoProgress)
            && let Some((from, to)) = &rule.from_to
        {
            let journeys = &self.journeys_of(from, None) | &self.journeys_of(to, None);
            let source = SourceName::new(RAISED_SOURCE).expect("a short text");
            let finding = Finding {
                detector: Detector::NoProgress,
                about: to.to_string(),
                weight: rule.weight,
            };
            struggles
                .evidence
                .push(self.evidence_of(finding, at, &source, journeys));
        }
        self.settle_struggles(struggles, false);
    }

    fn settle_struggles(&mut self, mut struggles: Struggles, is_by_goal: bool) {
        let [begun, ended] = struggles.settle(
            &self.context.catalog.policies.care.contagion,
            is_by_goal,
            self.stamp,
        );
        let before = &self.state.care.struggles;
        if struggles == *before {
            return;
        }
        let may_speak = !ended.is_empty() || struggles.contagions.len() < before.contagions.len();
        self.record(CareFact::StrugglesSet(Box::new(struggles)));
        self.count_ended(&ended, is_by_goal);
        self.announce(&ended, Some(if is_by_goal { BY_GOAL } else { "faded" }));
        self.announce(&begun, None);
        if !begun.is_empty() {
            self.count_at_steps(
                &StepCare {
                    n_struggles: 1,
                    ..StepCare::default()
                },
                |instance| {
                    begun
                        .iter()
                        .any(|it| it.journey.as_ref() == Some(&instance.journey))
                },
            );
            self.tally.note_upset(&self.state);
            self.note_harm(None);
        }
        self.may_speak_again |= may_speak;
    }

    /// Has everything ruled on anew that a struggle may have held, once all have heard the event that ended it.
    pub(in crate::turn) fn speak_again(&mut self) {
        if std::mem::take(&mut self.may_speak_again) {
            self.reconsider_waiting(Reason::is_struggle, "the struggle has ended");
        }
    }

    fn count_ended(&mut self, ended: &[Episode], is_by_goal: bool) {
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
                n_recovered: is_by_goal.into(),
                n_faded: (!is_by_goal).into(),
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

    /// One event for all that began at once, or ended in this way.
    fn announce(&mut self, episodes: &[Episode], how: Option<&str>) {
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
                |how| ("how", Value::text(how)),
            ),
        ];
        let words = match (how, journey) {
            (None, _) => struggles.words(journey, self.stamp),
            (Some(BY_GOAL), Some(journey)) => format!("{journey} reached its goal"),
            (Some(BY_GOAL), None) => "a goal was reached".to_owned(),
            (Some(_), _) => "nothing more went wrong".to_owned(),
        };
        self.record(CareFact::StruggleTold {
            has_begun: how.is_none(),
            words,
            pauses: None,
        });
        let name =
            EventName::new(STRUGGLE_EVENTS[usize::from(how.is_some())]).expect("a short name");
        let properties = BTreeMap::from(properties.map(|(name, value)| (name.to_owned(), value)));
        if let Err(reason) = self.raise(Raising {
            depth: self.depth_of_raised(),
            raised_by: None,
            name,
            about: "",
            properties,
        }) {
            self.record(CareFact::StruggleTold {
                has_begun: how.is_none(),
                words: format!("no journey was notified: {reason}"),
                pauses: None,
            });
        }
    }
}
