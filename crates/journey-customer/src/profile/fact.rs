//! The facts about the profile, and how they change the state.

use journey_types::{SourceName, Timestamp, Value};

use super::{Interest, write};
use crate::state::CustomerState;
use crate::traces::{Change, Traces};

/// What is known of the person changed.
#[derive(Debug, Clone, PartialEq)]
pub enum ProfileFact {
    /// A trait was written (`None`: removed).
    TraitChanged {
        /// Which.
        name: String,
        /// To what.
        value: Option<Value>,
        /// When, by the word of whoever wrote it; facts of stored format 1 do not say.
        set_at: Option<Timestamp>,
    },
    /// Traits were set to what they are, or removed where they are not: only their time changes.
    TraitsSetAgain {
        /// Which.
        names: Vec<String>,
        /// When.
        set_at: Timestamp,
    },
    /// Traits are as a source told them.
    TraitsToldBy {
        /// Which.
        names: Vec<String>,
        /// The source.
        source: SourceName,
    },
    /// How much the customer cares for something was told.
    InterestTold {
        /// For what.
        name: String,
        /// How much; `None`: not at all.
        weight: Option<f64>,
    },
    /// The lifecycle stage was written (`None`: removed).
    LifecycleChanged {
        /// To what.
        stage: Option<String>,
    },
}

impl ProfileFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::TraitChanged { name, value, .. } => Traces::new()
                .told()
                .changing(Change::Trait(name))
                .carrying(name)
                .and_carrying(value),
            Self::TraitsSetAgain { names, .. } | Self::TraitsToldBy { names, .. } => {
                Traces::new().carrying(names)
            }
            Self::InterestTold { name, .. } => Traces::new()
                .told()
                .changing(Change::Interests)
                .carrying(name),
            Self::LifecycleChanged { stage } => Traces::new()
                .told()
                .changing(Change::Lifecycle)
                .carrying(stage),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let now = state.stamp;
        match self {
            Self::TraitChanged {
                name,
                value,
                set_at,
            } => {
                let profile = &mut *state.profile;
                write(&mut profile.traits, name, value.as_ref());
                profile.sources.remove(name);
                match set_at {
                    Some(set_at) => profile.date(name, *set_at, now),
                    None => {
                        profile.set_at.remove(name);
                    }
                }
            }
            Self::TraitsSetAgain { names, set_at } => {
                let profile = &mut *state.profile;
                names
                    .iter()
                    .for_each(|name| profile.date(name, *set_at, now));
            }
            Self::TraitsToldBy { names, source } => {
                state
                    .profile
                    .sources
                    .extend(names.iter().map(|name| (name.clone(), source.clone())));
            }
            Self::InterestTold { name, weight } => {
                let interests = &mut state.profile.interests;
                match weight {
                    Some(weight) => {
                        let interest = Interest {
                            weight: *weight,
                            told_at: now,
                        };
                        interests.insert(name.clone(), interest);
                    }
                    None => {
                        interests.remove(name);
                    }
                }
            }
            Self::LifecycleChanged { stage } => state.profile.lifecycle.clone_from(stage),
        }
    }
}
