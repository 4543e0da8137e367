//! Relations between journeys: audience overlaps and dependencies.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_model::{DocumentKind, EntryTrigger, Plan, StepKind};
use journey_proto::v1::AtlasRelation;
use journey_types::{EventName, JourneyId};

use super::estate::Portfolio;
use super::limits::LINES_MAX;
use crate::limits::{SHARED_AUDIENCE_PEOPLE_MIN, SHARED_AUDIENCE_PERCENT_MIN};

/// Indexes for finding each journey's relations.
pub(super) struct Relations<'e> {
    estate: &'e Portfolio,
    /// Each journey's sampled customers, as a bitset because a thousand journeys make a million
    /// pairs.
    inside: BTreeMap<&'e JourneyId, Vec<u128>>,
    /// Journeys by the events that they raise.
    raising: BTreeMap<&'e EventName, BTreeSet<&'e JourneyId>>,
    /// Journeys by their trigger events.
    beginning: BTreeMap<&'e EventName, BTreeSet<&'e JourneyId>>,
}

impl<'e> Relations<'e> {
    pub(super) fn of(estate: &'e Portfolio) -> Self {
        let mut inside = BTreeMap::new();
        let nobody = || vec![0; estate.sample.len().div_ceil(128)];
        for (idx, customer) in estate.sample.iter().enumerate() {
            for instance in customer.instances.values() {
                let people = inside.entry(&instance.journey).or_insert_with(nobody);
                people[idx / 128] |= 1 << (idx % 128);
            }
        }
        let mut raising: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        let mut beginning = raising.clone();
        for (plan, _) in estate.journeys() {
            let journey = &plan.journey;
            for step in &plan.steps {
                if let StepKind::Emit(emit) = &step.kind {
                    raising.entry(&emit.event).or_default().insert(journey);
                }
            }
            for event in entry_events(plan) {
                beginning.entry(event).or_default().insert(journey);
            }
        }
        Self {
            estate,
            inside,
            raising,
            beginning,
        }
    }

    /// Journeys that share customers with `plan`, followed by journeys with the same trigger event.
    pub(super) fn overlaps(&self, plan: &Plan) -> Vec<AtlasRelation> {
        let own = self.inside.get(&plan.journey).map_or(&[][..], |own| own);
        let n_shared = |others: &[u128]| -> usize {
            let pairs = own.iter().zip(others);
            pairs.map(|(a, b)| (a & b).count_ones() as usize).sum()
        };
        let n_people = n_shared(own);
        let mut shared = Vec::new();
        if n_people >= SHARED_AUDIENCE_PEOPLE_MIN {
            shared.extend(self.inside.iter().map(|(id, it)| (*id, n_shared(it))));
        }
        shared.retain(|(_, n)| n * 100 >= n_people * SHARED_AUDIENCE_PERCENT_MIN);
        shared.sort_by_key(|(_, n)| Reverse(*n));
        let shared = shared.into_iter().map(|(other, n)| {
            let percent = (n * 100 + n_people / 2) / n_people;
            let text = format!(
                "shares about {percent}% of its customers with `{other}` ({n} of {n_people} sampled)"
            );
            (other, text)
        });
        let alike = entry_events(plan).flat_map(|event| {
            let others = self.beginning.get(event).into_iter().flatten();
            others.map(move |other| (*other, format!("begins with `{event}`, as `{other}` does")))
        });
        self.first_relations(plan, shared.chain(alike))
    }

    /// Journeys whose end, events or state `plan` depends on.
    pub(super) fn dependencies(&self, plan: &Plan) -> Vec<AtlasRelation> {
        let mut found = Vec::new();
        for rule in &plan.entry {
            if let EntryTrigger::AfterJourney { journey, .. } = &rule.trigger {
                found.push((journey, format!("begins when `{journey}` ends")));
            }
        }
        for expression in plan.expressions() {
            let read = expression.dependencies().journeys.iter();
            found.extend(read.map(|other| (other, format!("has a condition on `{other}`"))));
        }
        let heard = self.raising.iter().filter(|(event, _)| {
            plan.listeners.of_event(event).is_some() || entry_events(plan).any(|it| it == **event)
        });
        let raising = heard.flat_map(|(event, others)| {
            let others = others.iter();
            others.map(move |it| (*it, format!("listens for `{event}`, which `{it}` raises")))
        });
        self.first_relations(plan, found.into_iter().chain(raising))
    }

    /// Keeps the first relation to each other journey that is visible to the caller and can have
    /// the same customers.
    fn first_relations<'j>(
        &self,
        plan: &'j Plan,
        found: impl Iterator<Item = (&'j JourneyId, String)>,
    ) -> Vec<AtlasRelation> {
        let catalog = &self.estate.catalog;
        let workspace = |id: &JourneyId| catalog.owners.of(DocumentKind::Journey, id.as_str());
        let mut named = BTreeSet::from([&plan.journey]);
        let found = found.filter(|(other, _)| {
            let both = workspace(&plan.journey).zip(workspace(other));
            both.is_none_or(|(own, theirs)| own == theirs)
                && catalog.journeys.contains_key(*other)
                && named.insert(*other)
        });
        let relations = found.map(|(other, text)| AtlasRelation {
            journey: other.to_string(),
            text,
        });
        relations.take(LINES_MAX).collect()
    }
}

fn entry_events(plan: &Plan) -> impl Iterator<Item = &EventName> {
    plan.entry.iter().filter_map(|rule| {
        let EntryTrigger::Event { name, .. } = &rule.trigger else {
            return None;
        };
        Some(name)
    })
}
