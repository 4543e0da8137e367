//! Standing conditions: what is asked of every customer, whatever happens. Segments are made of
//! them, and journeys let in whoever comes to meet one.
//!
//! A turn looks only at those that read something it changed, so each is found by what it reads.

use std::collections::BTreeMap;

use journey_types::{AggregateId, ConditionId, JourneyId, SegmentId};
use sha2::{Digest as _, Sha256};

use crate::calendar::ZONE_TRAITS;
use crate::expression::{Dependencies, Expression};

/// All of them, by their ids.
#[derive(Debug, Clone, Default)]
pub struct StandingConditions {
    by_id: BTreeMap<ConditionId, StandingCondition>,
    by_input: BTreeMap<ConditionInput, Vec<ConditionId>>,
}

/// A condition with whoever asks it.
#[derive(Debug, Clone)]
pub struct StandingCondition {
    /// Who asks it.
    pub owner: ConditionOwner,
    /// What customers have to meet.
    pub condition: Expression,
}

/// Who asks something of every customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConditionOwner {
    /// A segment: whoever meets it is in.
    Segment(SegmentId),
    /// The `qualify` of a journey: whoever comes to meet it enters.
    Journey(JourneyId),
}

/// Something of a customer that a condition may read.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConditionInput {
    /// A trait.
    Trait(String),
    /// All traits.
    Traits,
    /// The lifecycle stage.
    Lifecycle,
    /// What the customer agreed to.
    Consent,
    /// The segments that the customer is in.
    Segments,
    /// Interests.
    Interests,
    /// Emotions, struggles, hesitation, intents.
    Care,
    /// The predictions from purchases.
    Purchases,
    /// What is counted of events.
    Aggregate(AggregateId),
    /// Where the customer stands in a journey.
    Journey(JourneyId),
}

impl StandingConditions {
    pub(super) fn add(&mut self, owner: ConditionOwner, condition: &Expression) {
        let id = owner.ask(condition);
        for input in inputs_of(&owner, condition.dependencies()) {
            self.by_input.entry(input).or_default().push(id);
        }
        let condition = condition.clone();
        self.by_id
            .insert(id, StandingCondition { owner, condition });
    }

    /// The condition of that id, while it is published.
    #[must_use]
    pub fn get(&self, id: ConditionId) -> Option<&StandingCondition> {
        self.by_id.get(&id)
    }

    /// Each with its id, in the order of these.
    pub fn iter(&self) -> impl Iterator<Item = (ConditionId, &StandingCondition)> {
        self.by_id.iter().map(|(id, condition)| (*id, condition))
    }

    /// How many there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    /// Whether there is none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// Those whose value may differ when that does.
    #[must_use]
    pub fn reading(&self, input: &ConditionInput) -> &[ConditionId] {
        self.by_input.get(input).map_or(&[], Vec::as_slice)
    }
}

impl ConditionOwner {
    /// The id of a condition that it asks. The same text asks the same thing in every later
    /// version: nobody meets it anew.
    #[must_use]
    pub fn ask(&self, condition: &Expression) -> ConditionId {
        let (kind, owner) = match self {
            Self::Segment(segment) => ("segment", segment.as_str()),
            Self::Journey(journey) => ("journey", journey.as_str()),
        };
        let mut hash = Sha256::new();
        hash.update(b"journeyd condition 1\0");
        for text in [kind, owner, condition.source()] {
            hash.update((text.len() as u64).to_be_bytes());
            hash.update(text.as_bytes());
        }
        let digest = hash.finalize();
        let (first, _) = digest.split_first_chunk().expect("a SHA-256 has 32 bytes");
        ConditionId::new(u64::from_be_bytes(*first))
    }
}

fn inputs_of(owner: &ConditionOwner, reads: &Dependencies) -> Vec<ConditionInput> {
    // A date is read in the customer's zone when it is compared with `now`.
    let zones = ZONE_TRAITS.into_iter().filter(|_| reads.time);
    let names = reads.traits.iter().map(String::as_str).chain(zones);
    let traits = names.map(|name| match name {
        "*" => ConditionInput::Traits,
        name => ConditionInput::Trait(name.to_owned()),
    });
    let aggregates = reads.aggregates.iter().copied();
    let mut journeys = reads.journeys.clone();
    // Whoever leaves a journey may qualify for it still.
    if let ConditionOwner::Journey(journey) = owner {
        journeys.insert(journey.clone());
    }
    let flags = [
        (reads.lifecycle, ConditionInput::Lifecycle),
        (reads.consent, ConditionInput::Consent),
        (reads.segments, ConditionInput::Segments),
        (reads.care, ConditionInput::Care),
        (reads.interests, ConditionInput::Interests),
        (reads.purchases.is_some(), ConditionInput::Purchases),
    ];
    let flags = flags.into_iter().filter(|(reads, _)| *reads);
    traits
        .chain(aggregates.map(ConditionInput::Aggregate))
        .chain(journeys.into_iter().map(ConditionInput::Journey))
        .chain(flags.map(|(_, input)| input))
        .collect()
}
