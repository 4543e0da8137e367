//! What happened to a customer, as the journal carries it. The only way a customer's state changes
//! is [`crate::apply()`] of facts; whatever was read, drawn or rendered in the deciding stands in
//! them.
//!
//! Facts come in families, one directory each: with what they hold, what they do to the state, and
//! what they mean to others ([`Traces`]).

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
    /// Its place in the customer's own row of facts; each is exactly one after the last.
    pub sequence: Sequence,
    /// The stamp of its turn.
    pub stamp: Timestamp,
    /// What happened.
    pub body: FactBody,
}

/// What happened, by family.
#[derive(Debug, Clone, PartialEq)]
pub enum FactBody {
    /// The customer was heard of for the first time. Always its first fact.
    Created {
        /// Tells its lives apart.
        generation: Generation,
    },
    /// What is known of the person changed.
    Profile(ProfileFact),
    /// Something was taken in.
    History(HistoryFact),
    /// Someone would enter a journey.
    Entry(EntryFact),
    /// An instance of a journey did something.
    Instance(InstanceFact),
    /// Something is to be done outside, or was.
    Effect(EffectFact),
    /// What may be said to the customer changed.
    Contact(ContactFact),
    /// An address book or an address record changed.
    Address(AddressFact),
    /// Something fell to the customer by chance, or came of it.
    Experiment(ExperimentFact),
    /// Something went wrong and was set aside.
    Incident(IncidentFact),
    /// The customer was held against what journeys ask of everybody.
    Standing(StandingFact),
    /// An operation did something to an instance.
    Steering(SteeringFact),
    /// Something happened between identifiers.
    Identity(IdentityFact),
    /// Something was learned of how the customer is doing.
    Care(CareFact),
    /// A branch of a `parallel` began or ended.
    Branch(BranchFact),
    /// Something was tried, or learned.
    Learning(LearningFact),
    /// A turn did not end at once.
    Turn(TurnFact),
}

impl FactBody {
    /// What it means to those who do not apply it.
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
