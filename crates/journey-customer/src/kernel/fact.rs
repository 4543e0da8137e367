//! Facts: the journaled changes of a customer. State changes only through [`crate::kernel::apply()`], so
//! facts contain everything that `decide` read, drew at random or rendered.
//!
//! Each family of facts has a directory that defines its data, its effect on the state, and its
//! [`FactMeta`].

use journey_types::{Generation, Sequence, Timestamp};

use super::paused_turn::fact::TurnFact;
use super::traces::FactMeta;
use crate::identity::IdentityFact;
use crate::insight::{CareFact, LearningFact};
use crate::journeys::{
    BranchFact, ConditionFact, EntryFact, ExperimentFact, InstanceFact, OverrideFact,
};
use crate::messaging::{AddressFact, ContactFact, EffectFact, IncidentFact};
use crate::profile::{HistoryFact, ProfileFact};

/// One fact.
#[derive(Debug, Clone, PartialEq)]
pub struct Fact {
    /// The position in the customer's gapless sequence of facts.
    pub sequence: Sequence,
    /// The stamp of its turn.
    pub stamp: Timestamp,
    /// The state change.
    pub body: FactBody,
}

/// A state change, grouped by family.
#[derive(Debug, Clone, PartialEq)]
pub enum FactBody {
    /// The customer was created. Always the first fact.
    Created {
        /// Distinguishes successive customers with the same id.
        generation: Generation,
    },
    /// The profile changed.
    Profile(ProfileFact),
    /// An event or enroll call was accepted, or aggregates changed.
    History(HistoryFact),
    /// A journey entry was rejected, queued, dequeued or scheduled.
    Entry(EntryFact),
    /// A journey instance changed.
    Instance(InstanceFact),
    /// An effect was created or changed.
    Effect(EffectFact),
    /// Consent, caps, digests or message statuses changed.
    Contact(ContactFact),
    /// An address book or an address record changed.
    Address(AddressFact),
    /// An arm was assigned, or its results changed.
    Experiment(ExperimentFact),
    /// An incident was opened or closed.
    Incident(IncidentFact),
    /// Standing conditions were evaluated.
    Conditions(ConditionFact),
    /// An operation affected an instance.
    Overrides(OverrideFact),
    /// The identity state changed, as in a merge, a split or an erasure.
    Identity(IdentityFact),
    /// Emotion, struggle or intent changed.
    Care(CareFact),
    /// A branch of a `parallel` began or ended.
    Branch(BranchFact),
    /// A trial, a habit or other learning state changed.
    Learning(LearningFact),
    /// A turn was paused or resumed.
    Turn(TurnFact),
}

impl FactBody {
    /// The fact's metadata for consumers other than `apply`.
    #[must_use]
    pub fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::Created { .. } => FactMeta::new(),
            Self::Profile(fact) => fact.meta(),
            Self::History(fact) => fact.meta(),
            Self::Entry(fact) => fact.meta(),
            Self::Instance(fact) => fact.meta(),
            Self::Effect(fact) => fact.meta(),
            Self::Contact(fact) => fact.meta(),
            Self::Address(fact) => fact.meta(),
            Self::Experiment(fact) => fact.meta(),
            Self::Incident(fact) => fact.meta(),
            Self::Conditions(fact) => fact.meta(),
            Self::Overrides(fact) => fact.meta(),
            Self::Branch(fact) => fact.meta(),
            Self::Learning(fact) => fact.meta(),
            Self::Care(fact) => fact.meta(),
            Self::Identity(fact) => fact.meta(),
            Self::Turn(fact) => fact.meta(),
        }
    }
}

macro_rules! families {
    ($($family:ident($fact:ident)),*) => {$(
        impl From<$fact> for FactBody {
            fn from(fact: $fact) -> Self {
                Self::$family(fact)
            }
        }
    )*};
}
families! {
    Profile(ProfileFact), History(HistoryFact), Entry(EntryFact), Instance(InstanceFact), Effect(EffectFact),
    Contact(ContactFact), Experiment(ExperimentFact), Incident(IncidentFact), Conditions(ConditionFact),
    Overrides(OverrideFact), Address(AddressFact),
    Identity(IdentityFact), Care(CareFact),
    Branch(BranchFact), Learning(LearningFact), Turn(TurnFact)
}
