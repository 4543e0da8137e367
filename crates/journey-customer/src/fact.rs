//! Facts: the journaled changes of a customer. State changes only through [`crate::apply()`], so
//! facts contain everything that `decide` read, drew at random or rendered.
//!
//! Each family of facts has a directory that defines its data, its effect on the state, and its
//! [`Traces`].

use journey_types::{Generation, Sequence, Timestamp};

use crate::address::fact::AddressFact;
use crate::care::fact::CareFact;
use crate::contact::fact::ContactFact;
use crate::effect::fact::EffectFact;
use crate::entry::fact::EntryFact;
use crate::experiment::fact::ExperimentFact;
use crate::history::fact::HistoryFact;
use crate::identity::fact::IdentityFact;
use crate::incident::fact::IncidentFact;
use crate::instance::branch::BranchFact;
use crate::instance::fact::InstanceFact;
use crate::learning::fact::LearningFact;
use crate::paused_turn::fact::TurnFact;
use crate::profile::fact::ProfileFact;
use crate::standing::fact::StandingFact;
use crate::steering::fact::SteeringFact;
use crate::traces::Traces;

/// One fact.
#[derive(Debug, Clone, PartialEq)]
pub struct Fact {
    /// The position in the customer's gapless sequence of facts.
    pub sequence: Sequence,
    /// The stamp of its turn.
    pub stamp: Timestamp,
    /// What happened.
    pub body: FactBody,
}

/// What happened, by family.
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
    Standing(StandingFact),
    /// An operation affected an instance.
    Steering(SteeringFact),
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
    pub fn traces(&self) -> Traces<'_> {
        match self {
            Self::Created { .. } => Traces::new(),
            Self::Profile(fact) => fact.traces(),
            Self::History(fact) => fact.traces(),
            Self::Entry(fact) => fact.traces(),
            Self::Instance(fact) => fact.traces(),
            Self::Effect(fact) => fact.traces(),
            Self::Contact(fact) => fact.traces(),
            Self::Address(fact) => fact.traces(),
            Self::Experiment(fact) => fact.traces(),
            Self::Incident(fact) => fact.traces(),
            Self::Standing(fact) => fact.traces(),
            Self::Steering(fact) => fact.traces(),
            Self::Branch(fact) => fact.traces(),
            Self::Learning(fact) => fact.traces(),
            Self::Care(fact) => fact.traces(),
            Self::Identity(fact) => fact.traces(),
            Self::Turn(fact) => fact.traces(),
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
    Contact(ContactFact), Experiment(ExperimentFact), Incident(IncidentFact), Standing(StandingFact),
    Steering(SteeringFact), Address(AddressFact),
    Identity(IdentityFact), Care(CareFact),
    Branch(BranchFact), Learning(LearningFact), Turn(TurnFact)
}
