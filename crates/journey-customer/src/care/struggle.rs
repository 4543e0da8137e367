//! Struggle: a score over fading evidence, for the customer and for each journey, and what it holds back.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::limits::DEFER_SPAN_DEFAULT;
use journey_model::{Catalog, Contagion, Detector, Restraint, STRUGGLE_BEGINS_AT};
use journey_types::{EventName, JourneyId, TimeSpan, Timestamp};

use super::{Level, first_instant};
use crate::limits::EVIDENCE_MAX;
use crate::measure::{Measure, RECORD_SIZE_BYTES};

/// A struggle ends below this score.
const ENDS_BELOW: f64 = 0.4;

const HALF_LIFE: TimeSpan = TimeSpan::from_days(1);

/// Evidence is no reason any more when less than this is left of its weight.
const WEIGHT_MIN: f64 = 0.01;

/// By then nothing is left of any.
const FADED_AFTER: TimeSpan = TimeSpan::from_days(7);

/// All of one customer.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Struggles {
    /// The oldest first.
    pub evidence: Vec<Evidence>,
    /// Those that have begun and not ended.
    pub episodes: Vec<Episode>,
    /// Since when the struggle in a journey has been above a score that a rule of contagion names.
    pub contagions: BTreeMap<(JourneyId, Level), Timestamp>,
    /// Until when the event has to come that `no_progress` waits for.
    pub progress_due_at: Option<Timestamp>,
    /// When time alone changes something of this.
    pub look_at: Option<Timestamp>,
}

/// What a detector has found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evidence {
    /// When.
    pub at: Timestamp,
    /// Which.
    pub detector: Detector,
    /// The event, target, topic or page.
    pub about: String,
    /// Its weight then.
    pub weight: Level,
    /// The journeys that it happened in.
    pub journeys: BTreeSet<JourneyId>,
}

/// A struggle that has begun.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Episode {
    /// In which journey; `None`: that of the customer as a whole.
    pub journey: Option<JourneyId>,
    /// When.
    pub since: Timestamp,
    /// The first thing that she did then which was no more of the same.
    pub next_move: Option<EventName>,
}

impl Evidence {
    /// What is left of its weight.
    #[must_use]
    pub fn weight_at(&self, now: Timestamp) -> f64 {
        Some(self.weight.faded(now.since(self.at), HALF_LIFE).get())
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

    /// The detectors behind that score.
    #[must_use]
    pub fn reasons(&self, journey: Option<&JourneyId>, now: Timestamp) -> BTreeSet<Detector> {
        self.evidence_in(journey)
            .filter(|it| it.weight_at(now) > 0.0)
            .map(|it| it.detector)
            .collect()
    }

    /// The journeys in which she struggles.
    pub fn journeys(&self) -> impl Iterator<Item = &JourneyId> {
        self.episodes.iter().filter_map(|it| it.journey.as_ref())
    }

    /// The struggle in a journey, or the first that there is, as the customer could be told.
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

    /// The same of the struggle that holds a journey back.
    #[must_use]
    pub fn words_of_hold(&self, held: &JourneyId, catalog: &Catalog, now: Timestamp) -> String {
        let restraint = self.restraint_of(held, catalog, now);
        self.words(restraint.and_then(|(_, journey, _)| journey), now)
    }

    /// Whether nothing can be held back by them.
    pub(crate) fn are_calm(&self) -> bool {
        self.episodes.is_empty() && self.contagions.is_empty()
    }

    /// The most that struggles elsewhere do to a journey now: what, by which struggle, and for how long at most.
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
        // Where she struggles the journey goes on: it is what can help.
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

    /// Begins and ends what the scores ask for now; gives the episodes that began, and those that ended.
    pub(crate) fn settle(
        &mut self,
        rules: &[Contagion],
        is_by_goal: bool,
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
        // After a goal she struggles on only where what is left would begin a struggle by itself.
        let mut in_journeys = episodes.iter().filter(|it| it.journey.is_some());
        let is_relieved = is_by_goal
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
        self.look_at = self.next_change(rules, now);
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
            first_instant(now, now.plus(FADED_AFTER), |at| {
                self.score(journey, at).get() < least
            })
        });
        let ends = rules
            .iter()
            .filter_map(|rule| self.ends_of(rule))
            .filter(|at| *at > now);
        fades.chain(ends).chain(self.progress_due_at).min()
    }

    pub(super) fn unite(&mut self, mut other: Self) {
        self.evidence.extend(other.evidence);
        self.evidence.sort_by_key(|it| it.at);
        other
            .episodes
            .retain(|it| self.episodes.iter().all(|own| own.journey != it.journey));
        self.episodes.extend(other.episodes);
        self.contagions.extend(other.contagions);
        self.progress_due_at = self.progress_due_at.or(other.progress_due_at);
    }
}

impl Measure for Struggles {
    fn size_bytes(&self) -> usize {
        let evidence = self
            .evidence
            .iter()
            .map(|it| it.about.len() + (1 + it.journeys.len()) * RECORD_SIZE_BYTES);
        evidence.sum::<usize>() + (self.episodes.len() + self.contagions.len()) * RECORD_SIZE_BYTES
    }
}
