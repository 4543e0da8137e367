//! The profile: customer attributes that are independent of journeys.

pub(crate) mod fact;
mod interest;
pub(super) mod update;

use std::collections::BTreeMap;

use journey_model::IdentityRules;
use journey_types::{CustomerEvent, SourceName, Timestamp, Value};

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
