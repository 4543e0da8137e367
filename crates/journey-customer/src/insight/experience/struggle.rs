//! The struggle score of a customer and of each journey, and the journeys that a struggle holds
//! back.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::limits::DEFER_SPAN_DEFAULT;
use journey_model::{CareRules, Catalog, Contagion, Detector, Restraint, STRUGGLE_BEGINS_AT};
use journey_types::{EventName, JourneyId, TimeSpan, Timestamp};

use super::{Level, first_instant};
use crate::insight::bad_outcomes::case::OutcomeCase;
use crate::kernel::limits::EVIDENCE_MAX;
use crate::kernel::{Measure, RECORD_SIZE_BYTES};

/// A struggle ends below this score.
const ENDS_BELOW: f64 = 0.4;

const HALF_LIFE: TimeSpan = TimeSpan::from_days(1);

/// Evidence is dropped when its weight has decayed below this.
const WEIGHT_MIN: f64 = 0.01;

/// After this time, all evidence has decayed.
const DECAYED_AFTER: TimeSpan = TimeSpan::from_days(7);

/// The struggle state of one customer.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Struggles {
    /// The oldest first.
    pub evidence: Vec<Evidence>,
    /// The active struggles.
    pub episodes: Vec<Episode>,
    /// Since when the struggle in a journey has been above a score that a rule of contagion names.
    pub contagions: BTreeMap<(JourneyId, Level), Timestamp>,
    /// The deadline of the event that `no_progress` waits for.
    pub progress_due_at: Option<Timestamp>,
    /// The next time at which this state changes without an event.
    pub recheck_at: Option<Timestamp>,
    /// The latest error, while a support contact or an exit may still follow it.
    pub last_error: Option<LastError>,
    /// The open cases of bad outcomes.
    pub cases: Vec<OutcomeCase>,
}

/// An error that `error_then_support` or `error_then_exit` is watching.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastError {
    /// The name of the event.
    pub event: EventName,
    /// The time of the event.
    pub at: Timestamp,
    /// The journeys that the error belongs to.
    pub journeys: BTreeSet<JourneyId>,
    /// A support contact is evidence until this time.
    pub support_until: Option<Timestamp>,
    /// The customer has left if there is no activity until this time.
    pub exit_due_at: Option<Timestamp>,
}

/// A finding of a detector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evidence {
    /// The time of the event.
    pub at: Timestamp,
    /// The detector.
    pub detector: Detector,
    /// The event, target, topic or page.
    pub about: String,
    /// The weight before decay.
    pub weight: Level,
    /// The journeys that it happened in.
    pub journeys: BTreeSet<JourneyId>,
}

/// A struggle that has begun.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Episode {
    /// The journey; `None` for the customer as a whole.
    pub journey: Option<JourneyId>,
    /// The start.
    pub since: Timestamp,
    /// The customer's first later event that was not further evidence.
    pub next_move: Option<EventName>,
}

impl Evidence {
    /// The weight after decay.
    #[must_use]
    pub fn weight_at(&self, now: Timestamp) -> f64 {
        Some(self.weight.decayed(now.since(self.at), HALF_LIFE).get())
            .filter(|it| *it >= WEIGHT_MIN)
            .unwrap_or_default()
    }
}

impl Struggles {
    fn evidence_in<'s>(
        &'s self,
        journey: Option<&'s JourneyId>,
    ) -> impl Iterator<Item = &'s Evidence> {
        self.evidence
            .iter()
            .filter(move |it| journey.is_none_or(|journey| it.journeys.contains(journey)))
    }

    /// `1 − Π(1 − faded weight)`, in a journey or over all.
    #[must_use]
    pub fn score(&self, journey: Option<&JourneyId>, now: Timestamp) -> Level {
        Level::of(
            1.0 - self
                .evidence_in(journey)
                .map(|it| 1.0 - it.weight_at(now))
                .product::<f64>(),
        )
    }

    /// The risk of a bad outcome, if the customer has an open case whose result is not known yet.
    #[must_use]
    pub fn risk(&self, outcome: &str, rules: &CareRules, now: Timestamp) -> Option<f64> {
        let rule = rules.bad_outcomes.get(outcome)?;
        let case = self
            .cases
            .iter()
            .find(|it| it.is_open(outcome, rule, now))?;
        (!case.is_decided).then(|| case.risk())
    }

    /// The detectors behind that score.
    #[must_use]
    pub fn reasons(&self, journey: Option<&JourneyId>, now: Timestamp) -> BTreeSet<Detector> {
        self.evidence_in(journey)
            .filter(|it| it.weight_at(now) > 0.0)
            .map(|it| it.detector)
            .collect()
    }

    /// The journeys in which the customer struggles.
    pub fn journeys(&self) -> impl Iterator<Item = &JourneyId> {
        self.episodes.iter().filter_map(|it| it.journey.as_ref())
    }

    /// Describes the struggle in a journey, or the first struggle, in words that a customer may
    /// see.
    #[must_use]
    pub fn words(&self, journey: Option<&JourneyId>, now: Timestamp) -> String {
        let journey = journey.or_else(|| self.journeys().next());
        let findings: Vec<&str> = self
            .reasons(journey, now)
            .iter()
            .map(|it| it.finding())
            .collect();
        format!(
            "{}{}",
            journey.map_or_else(String::new, |it| format!("in {it} ")),
            findings.join(", ")
        )
    }

    /// Describes the struggle that holds a journey back.
    #[must_use]
    pub fn describe_hold(&self, held: &JourneyId, catalog: &Catalog, now: Timestamp) -> String {
        let restraint = self.restraint_of(held, catalog, now);
        self.words(restraint.and_then(|(_, journey, _)| journey), now)
    }

    /// Whether no struggle or contagion is active.
    pub(crate) fn are_calm(&self) -> bool {
        self.episodes.is_empty() && self.contagions.is_empty()
    }

    /// The strongest restraint that struggles elsewhere put on a journey now, with the journey that
    /// causes it and its maximum duration.
    pub fn restraint_of<'c>(
        &self,
        journey: &JourneyId,
        catalog: &'c Catalog,
        now: Timestamp,
    ) -> Option<(Restraint, Option<&'c JourneyId>, TimeSpan)> {
        let rules = catalog
            .policies
            .care
            .contagion
            .iter()
            .filter(|rule| self.ends_of(rule).is_some_and(|at| now < at));
        let by_rules = rules.map(|rule| {
            (
                rule.restraint_of(journey),
                Some(&rule.struggle_in),
                rule.lasts,
            )
        });
        // The journey in which the customer struggles continues, because it can help.
        let is_elsewhere = !self.episodes.is_empty() && self.journeys().all(|it| it != journey);
        let own = catalog
            .newest_plan(journey)
            .filter(|_| is_elsewhere)
            .map(|plan| {
                (
                    plan.policy.when_struggling_elsewhere,
                    None,
                    DEFER_SPAN_DEFAULT,
                )
            });
        by_rules
            .chain(own)
            .max()
            .filter(|(restraint, ..)| *restraint > Restraint::Continue)
    }

    fn ends_of(&self, rule: &Contagion) -> Option<Timestamp> {
        self.contagions
            .get(&(rule.struggle_in.clone(), Level::of(rule.above)))
            .map(|since| since.plus(rule.lasts))
    }

    /// Starts and ends struggles according to the scores. Returns the started and the ended
    /// episodes.
    pub(super) fn settle(
        &mut self,
        rules: &[Contagion],
        has_recovered: bool,
        now: Timestamp,
    ) -> [Vec<Episode>; 2] {
        self.evidence.retain(|it| it.weight_at(now) > 0.0);
        self.evidence
            .drain(..self.evidence.len().saturating_sub(EVIDENCE_MAX));
        let (mut episodes, mut contagions) = (
            std::mem::take(&mut self.episodes),
            std::mem::take(&mut self.contagions),
        );
        let score = |journey: Option<&JourneyId>| self.score(journey, now).get();
        // After a recovery, the struggle continues only if the remaining evidence would start one.
        let mut in_journeys = episodes.iter().filter(|it| it.journey.is_some());
        let is_relieved = has_recovered
            && score(None) < STRUGGLE_BEGINS_AT
            && in_journeys.all(|it| score(it.journey.as_ref()) < ENDS_BELOW);
        let ended = episodes
            .extract_if(.., |it| {
                is_relieved || score(it.journey.as_ref()) < ENDS_BELOW
            })
            .collect();
        let scopes: BTreeSet<_> = self
            .evidence
            .iter()
            .flat_map(|it| &it.journeys)
            .map(Some)
            .chain([None])
            .collect();
        let begins = |journey: &Option<&JourneyId>| {
            score(*journey) >= STRUGGLE_BEGINS_AT
                && episodes.iter().all(|it| it.journey.as_ref() != *journey)
        };
        let begun: Vec<Episode> = scopes
            .into_iter()
            .filter(begins)
            .map(|journey| Episode {
                journey: journey.cloned(),
                since: now,
                next_move: None,
            })
            .collect();
        episodes.extend(begun.iter().cloned());
        contagions
            .retain(|(journey, above), _| score(Some(journey)) >= above.get().min(ENDS_BELOW));
        for rule in rules
            .iter()
            .filter(|it| self.score(Some(&it.struggle_in), now) >= Level::of(it.above))
        {
            contagions
                .entry((rule.struggle_in.clone(), Level::of(rule.above)))
                .or_insert(now);
        }
        (self.episodes, self.contagions) = (episodes, contagions);
        self.recheck_at = self.next_change(rules, now);
        [begun, ended]
    }

    fn next_change(&self, rules: &[Contagion], now: Timestamp) -> Option<Timestamp> {
        let episodes = self
            .episodes
            .iter()
            .map(|it| (it.journey.as_ref(), ENDS_BELOW));
        let contagions = self
            .contagions
            .keys()
            .map(|(journey, above)| (Some(journey), above.get().min(ENDS_BELOW)));
        let fades = episodes.chain(contagions).map(|(journey, least)| {
            first_instant(now, now.plus(DECAYED_AFTER), |at| {
                self.score(journey, at).get() < least
            })
        });
        let ends = rules
            .iter()
            .filter_map(|rule| self.ends_of(rule))
            .filter(|at| *at > now);
        let exit = self.last_error.as_ref().and_then(|it| it.exit_due_at);
        let cases = self.cases.iter().map(|it| it.closes_at);
        let deadlines = cases.chain(exit).chain(self.progress_due_at);
        fades.chain(ends).chain(deadlines).min()
    }

    pub(super) fn merge_from(&mut self, mut other: Self) {
        self.evidence.extend(other.evidence);
        self.evidence.sort_by_key(|it| it.at);
        other
            .episodes
            .retain(|it| self.episodes.iter().all(|own| own.journey != it.journey));
        self.episodes.extend(other.episodes);
        self.contagions.extend(other.contagions);
        self.progress_due_at = self.progress_due_at.or(other.progress_due_at);
        let errors = self.last_error.take().into_iter().chain(other.last_error);
        self.last_error = errors.max_by_key(|it| it.at);
        for case in other.cases {
            case.merge_into(&mut self.cases);
        }
    }
}

impl Measure for Struggles {
    fn size_bytes(&self) -> usize {
        let evidence = self
            .evidence
            .iter()
            .map(|it| it.about.len() + (1 + it.journeys.len()) * RECORD_SIZE_BYTES);
        let errors = self.last_error.iter();
        let errors =
            errors.map(|it| it.event.as_str().len() + (1 + it.journeys.len()) * RECORD_SIZE_BYTES);
        let cases = self.cases.iter().map(Measure::size_bytes);
        evidence.chain(errors).chain(cases).sum::<usize>()
            + (self.episodes.len() + self.contagions.len()) * RECORD_SIZE_BYTES
    }
}
