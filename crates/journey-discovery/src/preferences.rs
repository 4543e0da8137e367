//! What people prefer, for others to use: never about fewer than a stated number of them.
//!
//! Every count is rounded down to a multiple of that number. So is every sum and difference of rows
//! then, and none tells of a smaller group.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::encoding::pairs;
use crate::error::{DiscoveryError, at_most};
use crate::fields::{Grouping, items};
use crate::limits::KINDS_MAX;
use crate::names::{Name, Names};
use crate::sighting::{Seen, Sighting};
use crate::totals::{Mergeable, NODE_FIELDS_MAX};

/// Finds every [`Preference`].
#[derive(Debug, Serialize, Deserialize)]
pub struct PreferenceStudy {
    attributes: Vec<String>,
    by: Option<Grouping>,
    min_people: NonZeroU64,
    /// By group and the attribute's place: people by value.
    #[serde(with = "pairs")]
    people: BTreeMap<(Option<String>, usize), BTreeMap<Name, u64>>,
    #[serde(skip)]
    n_rows: usize,
    #[serde(skip)]
    last_person: Option<u64>,
}

/// How many people prefer something.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Preference {
    /// Where people are grouped; `group` is a word of SQL.
    pub cohort: Option<String>,
    /// Such as the colour.
    pub attribute: String,
    /// Such as blue; `None` for all values that too few prefer, together.
    pub value: Option<String>,
    /// At least so many, and fewer than `min_people` more.
    pub people: u64,
    /// No row is about fewer.
    pub min_people: u64,
}

impl PreferenceStudy {
    /// Nothing seen yet.
    #[must_use]
    pub const fn new(
        attributes: Vec<String>,
        by: Option<Grouping>,
        min_people: NonZeroU64,
    ) -> Self {
        Self {
            attributes,
            by,
            min_people,
            people: BTreeMap::new(),
            n_rows: 0,
            last_person: None,
        }
    }

    /// Sums the rare values under [`Name::NONE`], and rounds all counts down. Idempotent.
    fn apply_threshold(&mut self) {
        let min_people = self.min_people.get();
        for values in self.people.values_mut() {
            for (value, n) in std::mem::take(values) {
                let value = if n >= min_people { value } else { Name::NONE };
                *values.entry(value).or_default() += n;
            }
            values.retain(|_, n| {
                *n -= *n % min_people;
                *n > 0
            });
        }
        self.people.retain(|_, values| !values.is_empty());
    }
}

impl Mergeable for PreferenceStudy {
    const KIND: &'static str = "preferences/1";

    fn empty(&self) -> Self {
        Self::new(self.attributes.clone(), self.by.clone(), self.min_people)
    }

    fn fits_node(&self) -> bool {
        self.attributes.len() <= NODE_FIELDS_MAX
    }

    fn merge(&mut self, other: Self) -> Result<(), DiscoveryError> {
        for (key, values) in other.people {
            let own = self.people.entry(key).or_default();
            for (value, n) in values {
                *own.entry(value).or_default() += n;
            }
        }
        self.n_rows = self.people.values().map(BTreeMap::len).sum();
        at_most(self.n_rows, KINDS_MAX, "values in groups")
    }

    fn conceal(&mut self, names: &mut Names) {
        self.apply_threshold();
        let shown: BTreeSet<&Name> = self.people.values().flat_map(BTreeMap::keys).collect();
        names.retain(|name| shown.contains(name));
    }
}

impl Study for PreferenceStudy {
    type Report = Vec<Preference>;

    fn look_at(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        // The values of each attribute, and a gap behind them.
        let mut labels = Vec::new();
        for attribute in &self.attributes {
            labels.extend(items(event, attribute).iter().map(|it| names.learn(it)));
            labels.push(Name::NONE);
        }
        (labels.len() > self.attributes.len()).then(|| Seen {
            step: self
                .by
                .as_ref()
                .map_or(Name::NONE, |by| by.label(event, names)),
            labels: labels.into(),
            ..Seen::default()
        })
    }

    fn take(
        &mut self,
        person: &[Sighting],
        names: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
        // Who comes in pieces must not pass for several people.
        let who = person.first().map(|it| it.person);
        if std::mem::replace(&mut self.last_person, who) == who {
            return Ok(());
        }
        // How often she chose each value, and when last.
        let mut chosen: BTreeMap<_, BTreeMap<Name, (u64, Timestamp)>> = BTreeMap::new();
        for Sighting { seen, at, .. } in person {
            let group = self
                .by
                .as_ref()
                .map(|by| by.group(names.text(seen.step), *at));
            for (attribute_idx, values) in seen.labels.split(|it| *it == Name::NONE).enumerate() {
                for value in values {
                    let of_attribute = chosen.entry((group.clone(), attribute_idx)).or_default();
                    let choice = of_attribute.entry(*value).or_default();
                    *choice = (choice.0 + 1, *at);
                }
            }
        }
        for (key, values) in chosen {
            if let Some((favourite, _)) = values.into_iter().max_by_key(|it| it.1) {
                let n = self
                    .people
                    .entry(key)
                    .or_default()
                    .entry(favourite)
                    .or_default();
                self.n_rows += usize::from(*n == 0);
                *n += 1;
            }
        }
        at_most(self.n_rows, KINDS_MAX, "values in groups")
    }

    fn report(mut self, names: &Names) -> Vec<Preference> {
        self.apply_threshold();
        let min_people = self.min_people.get();
        let mut all = Vec::new();
        for ((group, attribute_idx), values) in self.people {
            let rows = values.into_iter().map(|(value, people)| Preference {
                cohort: group.clone(),
                attribute: self.attributes[attribute_idx].clone(),
                value: (value != Name::NONE).then(|| names.text(value).to_owned()),
                people,
                min_people,
            });
            let mut rows: Vec<Preference> = rows.collect();
            rows.sort_by_cached_key(|it| {
                (it.value.is_none(), Reverse(it.people), it.value.clone())
            });
            all.extend(rows);
        }
        all
    }
}
