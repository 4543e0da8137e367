//! The facts about the profile, and how they change the state.

use journey_types::{SourceName, Timestamp, Value};

use super::{Interest, write};
use crate::kernel::{Change, CustomerState, FactMeta};

/// A change to the profile.
#[derive(Debug, Clone, PartialEq)]
pub enum ProfileFact {
    /// A trait was written (`None`: removed).
    TraitChanged {
        /// The trait's name.
        name: String,
        /// The new value.
        value: Option<Value>,
        /// The time according to the source; `None` in stored format 1.
        set_at: Option<Timestamp>,
    },
    /// Traits were set or removed with no effect on their values. Only their times change.
    TraitsSetAgain {
        /// The trait names.
        names: Vec<String>,
        /// The new time.
        set_at: Timestamp,
    },
    /// Records the source of traits.
    TraitsSourceSet {
        /// The trait names.
        names: Vec<String>,
        /// The source.
        source: SourceName,
    },
    /// An interest was set or removed.
    InterestUpdated {
        /// The interest's name.
        name: String,
        /// The new weight; `None` removes the interest.
        weight: Option<f64>,
    },
    /// The lifecycle stage was written (`None`: removed).
    LifecycleChanged {
        /// The new stage.
        stage: Option<String>,
    },
}

impl ProfileFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::TraitChanged { name, value, .. } => FactMeta::new()
                .shown()
                .changing(Change::Trait(name))
                .payload(name)
                .and_payload(value),
            Self::TraitsSetAgain { names, .. } | Self::TraitsSourceSet { names, .. } => {
                FactMeta::new().payload(names)
            }
            Self::InterestUpdated { name, .. } => FactMeta::new()
                .shown()
                .changing(Change::Interests)
                .payload(name),
            Self::LifecycleChanged { stage } => FactMeta::new()
                .shown()
                .changing(Change::Lifecycle)
                .payload(stage),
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
            Self::TraitsSourceSet { names, source } => {
                state
                    .profile
                    .sources
                    .extend(names.iter().map(|name| (name.clone(), source.clone())));
            }
            Self::InterestUpdated { name, weight } => {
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
