//! Attributes goals to the features and contents that customers interacted with before.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CustomerEvent, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::encoding::millis;
use crate::error::DiscoveryError;
use crate::exact_sum::ExactSum;
use crate::fields::{field, number};
use crate::names::{Name, Names};
use crate::sighting::{Seen, Sighting};
use crate::totals::{Mergeable, NODE_FIELDS_MAX};

/// The attribution model: which touchpoints a goal is attributed to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AttributionRule {
    /// The last touchpoint.
    Last,
    /// The first touchpoint.
    First,
    /// All touchpoints in equal parts.
    Even,
}

/// Computes the [`Attribution`] for each selected field.
#[derive(Debug, Serialize, Deserialize)]
pub struct AttributionStudy {
    goal: String,
    value: Option<String>,
    rule: AttributionRule,
    #[serde(with = "millis")]
    within: TimeSpan,
    /// Each field with its values. [`Name::NONE`] holds the goals without a touchpoint.
    fields: Vec<(String, BTreeMap<Name, RowSums>)>,
    all: RowSums,
}

/// The totals of an [`AttributionRow`].
#[derive(Debug, Default, Serialize, Deserialize)]
struct RowSums {
    people: u64,
    touches: u64,
    goals: ExactSum,
    value: ExactSum,
}

impl RowSums {
    fn add(&mut self, other: &Self) {
        self.people += other.people;
        self.touches += other.touches;
        self.goals += other.goals;
        self.value += other.value;
    }

    /// Adds one of `n_shares` equal shares of a conversion.
    fn attribute(&mut self, conversion: &Seen, n_shares: usize) {
        self.goals += ExactSum::of(1.0 / n_shares as f64);
        self.value += ExactSum::of(f64::from_bits(conversion.mark) / n_shares as f64);
    }
}

/// The attribution report.
#[derive(Debug, Clone, Serialize)]
pub struct Attribution {
    /// A description of the attribution rule.
    pub rule: String,
    /// The number of times that the goal was reached.
    pub goals: f64,
    /// The total value of the goals.
    pub value: f64,
    /// By field, most goals first. The rows of each field add up to all goals.
    pub rows: Vec<AttributionRow>,
}

/// One feature or content.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct AttributionRow {
    /// The field that names it.
    pub field: String,
    /// The field's value, or `None` for unattributed goals.
    pub name: Option<String>,
    /// The number of customers who interacted with it.
    pub people: u64,
    /// The number of interactions.
    pub touches: u64,
    /// The attributed number of goals.
    pub goals: f64,
    /// The attributed value.
    pub value: f64,
}

const GOAL: Name = Name(1);

impl AttributionStudy {
    /// Attributes the event `goal`, whose value is in the property `value`, to the values of
    /// `fields`.
    #[must_use]
    pub fn new(
        goal: String,
        value: Option<String>,
        fields: Vec<String>,
        rule: AttributionRule,
        within: TimeSpan,
    ) -> Self {
        Self {
            goal,
            value,
            rule,
            within,
            fields: fields.into_iter().map(|it| (it, BTreeMap::new())).collect(),
            all: RowSums::default(),
        }
    }
}

impl Mergeable for AttributionStudy {
    const KIND: &'static str = "attribution/1";

    fn empty(&self) -> Self {
        let fields = self.fields.iter().map(|(name, _)| name.clone()).collect();
        Self::new(
            self.goal.clone(),
            self.value.clone(),
            fields,
            self.rule,
            self.within,
        )
    }

    fn fits_node(&self) -> bool {
        self.fields.len() <= NODE_FIELDS_MAX
    }

    fn merge(&mut self, other: Self) -> Result<(), DiscoveryError> {
        self.all.add(&other.all);
        for ((_, own), (_, rows)) in self.fields.iter_mut().zip(other.fields) {
            for (name, row) in rows {
                own.entry(name).or_default().add(&row);
            }
        }
        Ok(())
    }
}

impl Study for AttributionStudy {
    type Report = Attribution;

    fn extract(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let labels = self.fields.iter();
        let labels: Box<[Name]> = labels
            .map(|it| names.intern(&field(event, &it.0)))
            .collect();
        let is_goal = event.name.as_str() == self.goal;
        let value = self.value.as_ref().and_then(|it| number(event, it));
        (is_goal || labels.iter().any(|it| *it != Name::NONE)).then(|| Seen {
            step: if is_goal { GOAL } else { Name::NONE },
            mark: value.unwrap_or(0.0).to_bits(),
            labels,
            ..Seen::default()
        })
    }

    fn process(
        &mut self,
        person: &[Sighting],
        _: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
        for (field_idx, (_, rows)) in self.fields.iter_mut().enumerate() {
            let (mut touched, mut touches) = (BTreeSet::new(), Vec::new());
            for Sighting { seen, at, .. } in person {
                let name = seen.labels[field_idx];
                if name != Name::NONE {
                    let row = rows.entry(name).or_default();
                    row.touches += 1;
                    row.people += u64::from(touched.insert(name));
                    touches.push((name, *at));
                }
                if seen.step != GOAL {
                    continue;
                }
                let recent = touches.drain(..).filter(|it| at.since(it.1) <= self.within);
                let mut recent = recent.map(|it| it.0);
                let mut attributed: BTreeSet<Name> = match self.rule {
                    AttributionRule::Last => recent.next_back().into_iter().collect(),
                    AttributionRule::First => recent.next().into_iter().collect(),
                    AttributionRule::Even => recent.collect(),
                };
                if attributed.is_empty() {
                    attributed.insert(Name::NONE);
                }
                for name in &attributed {
                    let row = rows.entry(*name).or_default();
                    row.attribute(seen, attributed.len());
                }
            }
        }
        for goal in person.iter().filter(|it| it.seen.step == GOAL) {
            self.all.attribute(&goal.seen, 1);
        }
        Ok(())
    }

    fn report(self, names: &Names) -> Attribution {
        let target = match self.rule {
            AttributionRule::Last => "to the last touchpoint",
            AttributionRule::First => "to the first touchpoint",
            AttributionRule::Even => "equally to all touchpoints",
        };
        let mut all = Vec::new();
        for (field, rows) in self.fields {
            let rows = rows.into_iter().map(|(name, row)| AttributionRow {
                field: field.clone(),
                name: (name != Name::NONE).then(|| names.text(name).to_owned()),
                people: row.people,
                touches: row.touches,
                goals: row.goals.get(),
                value: row.value.get(),
            });
            let mut rows: Vec<AttributionRow> = rows.collect();
            rows.sort_by(|a, b| {
                b.goals
                    .total_cmp(&a.goals)
                    .then_with(|| a.name.cmp(&b.name))
            });
            all.extend(rows);
        }
        Attribution {
            rule: format!(
                "each `{}` is attributed {target} within {} before it and after the customer's previous one",
                self.goal, self.within
            ),
            goals: self.all.goals.get(),
            value: self.all.value.get(),
            rows: all,
        }
    }
}
