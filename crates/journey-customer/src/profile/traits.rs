//! The profile: customer attributes that are independent of journeys.

pub(crate) mod fact;
mod interest;
pub(super) mod update;

use std::collections::BTreeMap;

use journey_model::IdentityRules;
use journey_types::{CustomerEvent, SourceName, Timestamp, Value, trait_key};

pub use self::interest::Interest;
use crate::kernel::limits::IDENTIFIERS_MAX;
use crate::kernel::stored_constants::{TRAIT_DELETIONS_KEPT_FOR, TRAIT_DELETIONS_MAX};
use crate::kernel::{Empty, Measure, MeasureInMemory};

/// The memory overhead of a named value: a slot in a two-thirds full map, plus two allocations.
const VALUE_MEMORY_SIZE_BYTES: usize = 112;
/// The size of a trait's timestamp without the name, encoded and in memory.
const TIME_SIZE_BYTES: usize = 16;
const TIME_MEMORY_SIZE_BYTES: usize = 64;

/// A customer's attributes.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Profile {
    /// The traits.
    pub traits: BTreeMap<String, Value>,
    /// The lifecycle stage.
    pub lifecycle: Option<String>,
    /// When each trait was set, according to its source. Traits from stored format 1 have no time
    /// until the next event.
    pub set_at: BTreeMap<String, Timestamp>,
    /// Tombstones of recently removed traits, so that older events cannot restore them.
    pub deleted: BTreeMap<String, Deletion>,
    /// The customer's interests.
    pub interests: BTreeMap<String, Interest>,
    /// The source of each trait, if recorded.
    pub sources: BTreeMap<String, SourceName>,
}

/// The tombstone of a removed trait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Deletion {
    /// When the trait was removed, according to the source.
    pub deleted_at: Timestamp,
    /// When the tombstone expires.
    pub until: Timestamp,
}

impl Empty for Profile {
    const EMPTY: &'static Self = &Self {
        traits: BTreeMap::new(),
        lifecycle: None,
        set_at: BTreeMap::new(),
        deleted: BTreeMap::new(),
        interests: BTreeMap::new(),
        sources: BTreeMap::new(),
    };
}

impl Profile {
    /// Identifiers that may be this person's.
    pub(crate) fn also_known_as(&self) -> Vec<Value> {
        if let Some(Value::List(known)) = self.traits.get(ALSO_KNOWN_AS) {
            known.clone()
        } else {
            Vec::new()
        }
    }

    /// Whether the event adds a candidate identifier beyond the limit.
    pub(crate) fn has_too_many_identifiers(
        &self,
        rules: &IdentityRules,
        event: &CustomerEvent,
    ) -> bool {
        rules.merge_candidate(event).is_some_and(|other| {
            let known = self.also_known_as();
            known.len() >= IDENTIFIERS_MAX && !known.contains(&Value::Text(other))
        })
    }

    /// When a trait was last set or removed, as far as that is known now.
    #[must_use]
    pub fn last_set(&self, name: &str, now: Timestamp) -> Option<Timestamp> {
        let deletion = || self.deleted.get(name).filter(|it| it.until > now);
        let deleted_at = || deletion().map(|deletion| deletion.deleted_at);
        self.set_at.get(name).copied().or_else(deleted_at)
    }

    /// The stored and removed traits that may be other spellings of the written ones, by their key.
    fn other_spellings(
        &self,
        written: &BTreeMap<&String, &Value>,
    ) -> BTreeMap<String, Vec<String>> {
        // Two standard names are never the same trait, so the result is usually empty.
        let are_standard = written.keys().all(|name| trait_key(name) == name.as_str());
        let mut by_key: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for name in self.traits.keys().chain(self.deleted.keys()) {
            let key = trait_key(name);
            if (!are_standard || key != name.as_str()) && !written.contains_key(name) {
                by_key
                    .entry(key.into_owned())
                    .or_default()
                    .push(name.clone());
            }
        }
        by_key
    }

    /// Prepares a merge: if the two profiles spell a trait differently, removes the older value.
    pub(crate) fn remove_older_spellings(&mut self, other: &mut Self) {
        let unshared = other
            .traits
            .keys()
            .filter(|name| !self.traits.contains_key(*name));
        let unshared: BTreeMap<_, _> = unshared
            .map(|name| (trait_key(name).into_owned(), name.clone()))
            .collect();
        let own = self
            .traits
            .keys()
            .filter(|name| !other.traits.contains_key(*name));
        let pairs = own.filter_map(|name| Some((name.clone(), unshared.get(&*trait_key(name))?)));
        for (own_name, other_name) in pairs.collect::<Vec<_>>() {
            // The name breaks timestamp ties, so that the merge order does not matter.
            let is_older = (self.set_at.get(&own_name), &own_name)
                < (other.set_at.get(other_name), other_name);
            let (profile, name) = if is_older {
                (&mut *self, &own_name)
            } else {
                (&mut *other, other_name)
            };
            profile.traits.remove(name);
            profile.set_at.remove(name);
            profile.sources.remove(name);
        }
    }

    /// Whether some traits have no time.
    fn has_undated(&self) -> bool {
        self.set_at.len() < self.traits.len()
    }

    /// Records when a trait was set or, if it is absent, when it was removed.
    fn date(&mut self, name: &str, set_at: Timestamp, now: Timestamp) {
        if self.traits.contains_key(name) {
            self.deleted.remove(name);
            self.set_at.insert(name.to_owned(), set_at);
            return;
        }
        self.set_at.remove(name);
        let deletion = Deletion {
            deleted_at: set_at,
            until: now.plus(TRAIT_DELETIONS_KEPT_FOR),
        };
        self.deleted.retain(|_, deletion| deletion.until > now);
        self.deleted.insert(name.to_owned(), deletion);
        if self.deleted.len() > TRAIT_DELETIONS_MAX {
            let oldest = self.deleted.iter().min_by_key(|(_, it)| it.deleted_at);
            if let Some(name) = oldest.map(|(name, _)| name.clone()) {
                self.deleted.remove(&name);
            }
        }
    }

    fn dated_names(&self) -> impl Iterator<Item = &String> {
        let interests = self.interests.keys();
        self.set_at
            .keys()
            .chain(self.deleted.keys())
            .chain(interests)
            .chain(self.sources.keys())
    }
}

impl Measure for Profile {
    fn size_bytes(&self) -> usize {
        let times = self.dated_names().map(|name| name.len() + TIME_SIZE_BYTES);
        self.traits.size_bytes() + times.sum::<usize>()
    }
}

impl MeasureInMemory for Profile {
    fn memory_size_bytes(&self) -> usize {
        let n_times =
            self.set_at.len() + self.deleted.len() + self.interests.len() + self.sources.len();
        self.size_bytes()
            + self.traits.len() * VALUE_MEMORY_SIZE_BYTES
            + n_times * TIME_MEMORY_SIZE_BYTES
    }
}

/// Writes a named value; `None` removes it.
pub(crate) fn write(values: &mut BTreeMap<String, Value>, name: &str, value: Option<&Value>) {
    match value {
        Some(value) => values.insert(name.to_owned(), value.clone()),
        None => values.remove(name),
    };
}

/// The trait that lists identifiers which may be this person's, and are not merged.
pub const ALSO_KNOWN_AS: &str = "also_known_as";

/// The time of a default trait. It is earlier than any event, so that every explicit value wins,
/// also in a merge.
pub const DEFAULT_TRAIT_SET_AT: Timestamp = Timestamp::from_unix_ms(1);
