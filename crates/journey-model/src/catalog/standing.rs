//! Standing conditions, which are evaluated continuously for every customer. They define segments
//! and enroll customers who start to match.
//!
//! Conditions are indexed by input, so a turn evaluates only those whose inputs it changed.

use std::collections::BTreeMap;

use journey_expression::{Dependencies, Expression, ZONE_TRAITS};
use journey_types::{AggregateId, ConditionId, JourneyId, SegmentId};
use sha2::{Digest as _, Sha256};

/// All standing conditions, by id.
#[derive(Debug, Clone, Default)]
pub struct StandingConditions {
    by_id: BTreeMap<ConditionId, StandingCondition>,
    by_input: BTreeMap<ConditionInput, Vec<ConditionId>>,
}

/// A condition with its owner.
#[derive(Debug, Clone)]
pub struct StandingCondition {
    /// The segment or journey that defines the condition.
    pub owner: ConditionOwner,
    /// The expression that customers must match.
    pub condition: Expression,
}

/// The document that defines a standing condition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConditionOwner {
    /// A segment: matching customers are members.
    Segment(SegmentId),
    /// The `qualify` of a journey: customers enter when they start to match.
    Journey(JourneyId),
}

/// Customer data that a condition may read.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConditionInput {
    /// A trait.
    Trait(String),
    /// All traits.
    Traits,
    /// The lifecycle stage.
    Lifecycle,
    /// The customer's consent.
    Consent,
    /// The segments that the customer is in.
    Segments,
    /// Interests.
    Interests,
    /// Emotions, struggles, hesitation, intents.
    Care,
    /// The predictions from purchases.
    Purchases,
    /// An event aggregate.
    Aggregate(AggregateId),
    /// The customer's state in a journey.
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

    /// All conditions with their ids, in id order.
    pub fn iter(&self) -> impl Iterator<Item = (ConditionId, &StandingCondition)> {
        self.by_id.iter().map(|(id, condition)| (*id, condition))
    }

    /// The number of conditions.
    #[must_use]
    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    /// Whether there are no conditions.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// The conditions that depend on `input`.
    #[must_use]
    pub fn reading(&self, input: &ConditionInput) -> &[ConditionId] {
        self.by_input.get(input).map_or(&[], Vec::as_slice)
    }
}

impl ConditionOwner {
    /// The id of one of this owner's conditions. Unchanged text keeps its id in later versions, so
    /// customers who already match do not trigger it again.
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
    // A customer who leaves a journey may still qualify for it.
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
