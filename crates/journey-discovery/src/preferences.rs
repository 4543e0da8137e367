//! Aggregated customer preferences for sharing, with a minimum group size (k-anonymity).
//!
//! Every count is rounded down to a multiple of the minimum. Sums and differences of rows are then
//! multiples too, so none reveals a smaller group.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::encoding::pairs;
use crate::error::{DiscoveryError, check_limit};
use crate::fields::{Grouping, items};
use crate::limits::KINDS_MAX;
use crate::names::{Name, Names};
use crate::sighting::{Seen, Sighting};
use crate::totals::{Mergeable, NODE_FIELDS_MAX};

/// Computes every [`Preference`].
#[derive(Debug, Serialize, Deserialize)]
pub struct PreferenceStudy {
    attributes: Vec<String>,
    by: Option<Grouping>,
    min_people: NonZeroU64,
    /// The number of customers per value, by group and attribute index.
    #[serde(with = "pairs")]
    people: BTreeMap<(Option<String>, usize), BTreeMap<Name, u64>>,
    #[serde(skip)]
    n_rows: usize,
    #[serde(skip)]
    last_person: Option<u64>,
}

/// The number of customers who prefer a value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Preference {
    /// The group, if the report is grouped. Not named `group`, which is an SQL keyword.
    pub cohort: Option<String>,
    /// The attribute, such as colour.
    pub attribute: String,
    /// The value, such as blue. `None` combines all values below the minimum.
    pub value: Option<String>,
    /// The number of customers, rounded down to a multiple of `min_people`.
    pub people: u64,
    /// The minimum group size.
    pub min_people: u64,
}

impl PreferenceStudy {
    /// Creates a study without totals.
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
        check_limit(self.n_rows, KINDS_MAX, "values in groups")
    }

    fn conceal(&mut self, names: &mut Names) {
        self.apply_threshold();
        let shown: BTreeSet<&Name> = self.people.values().flat_map(BTreeMap::keys).collect();
        names.retain(|name| shown.contains(name));
    }
}

impl Study for PreferenceStudy {
    type Report = Vec<Preference>;

    fn extract(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        // The values of each attribute, followed by `Name::NONE` as a separator.
        let mut labels = Vec::new();
        for attribute in &self.attributes {
            labels.extend(items(event, attribute).iter().map(|it| names.intern(it)));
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

    fn process(
        &mut self,
        person: &[Sighting],
        names: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
        // A customer whose events are split into several batches must count only once.
        let person_id = person.first().map(|it| it.person);
        if std::mem::replace(&mut self.last_person, person_id) == person_id {
            return Ok(());
        }
        // How often the customer chose each value, and the time of the last choice.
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
        check_limit(self.n_rows, KINDS_MAX, "values in groups")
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
