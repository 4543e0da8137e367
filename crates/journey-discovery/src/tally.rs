//! A number of cases, and some of them by name.

use std::sync::Arc;

use journey_types::Timestamp;
use serde::ser::SerializeStruct as _;
use serde::{Serialize, Serializer};

/// One passage of one person. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Case {
    /// Cases are counted in the order of this and their beginning, which has nothing to do with
    /// who they are.
    order: (u64, u64),
    began: Timestamp,
    /// The customer, a line break, the key.
    whose: Arc<str>,
}

impl Case {
    pub(crate) fn new(order: (u64, u64), began: Timestamp, whose: &str) -> Self {
        let whose = whose.into();
        Self {
            order,
            began,
            whose,
        }
    }

    /// Whose it is.
    #[must_use]
    pub fn customer(&self) -> &str {
        self.whose.split('\n').next().unwrap_or_default()
    }

    /// What tells it from the customer's others; empty where nothing does.
    #[must_use]
    pub fn key(&self) -> &str {
        self.whose.split_once('\n').map_or("", |(_, key)| key)
    }

    /// Its first event.
    #[must_use]
    pub const fn began(&self) -> Timestamp {
        self.began
    }
}

impl Serialize for Case {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut case = serializer.serialize_struct("Case", 3)?;
        case.serialize_field("customer_id", self.customer())?;
        case.serialize_field("key", self.key())?;
        case.serialize_field("began", &self.began.to_string())?;
        case.end()
    }
}

/// The cases behind a number.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Tally {
    /// How many.
    pub cases: u64,
    /// Some of them, the same in any order of events.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<Case>,
    #[serde(skip)]
    last: Option<((u64, u64), Timestamp)>,
}

impl Tally {
    /// Counts a case, unless it was the last one counted; says whether it did.
    pub(crate) fn count(&mut self, case: &Case, n_examples: usize) -> bool {
        let this = Some((case.order, case.began));
        if self.last == this {
            return false;
        }
        self.last = this;
        self.cases += 1;
        if self.examples.len() < n_examples {
            self.examples.push(case.clone());
        }
        true
    }

    pub(crate) fn add(&mut self, other: &Self, n_examples: usize) {
        self.cases += other.cases;
        self.examples.extend_from_slice(&other.examples);
        self.examples.sort();
        self.examples.truncate(n_examples);
    }
}

/// The form of a [`Tally`] in totals. Unlike the form in reports, it keeps the order of the examples.
pub(crate) mod mergeable {
    use journey_types::Timestamp;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{Case, Tally};

    type Example = ((u64, u64), i64, String);

    pub(crate) fn serialize<S: Serializer>(
        tally: &Tally,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let examples = tally.examples.iter();
        let examples = examples.map(|it| (it.order, it.began.unix_ms(), &*it.whose));
        (tally.cases, examples.collect::<Vec<_>>()).serialize(serializer)
    }

    pub(crate) fn deserialize<'d, D: Deserializer<'d>>(deserializer: D) -> Result<Tally, D::Error> {
        let (cases, examples) = <(u64, Vec<Example>)>::deserialize(deserializer)?;
        let case =
            |(order, ms, whose): Example| Case::new(order, Timestamp::from_unix_ms(ms), &whose);
        Ok(Tally {
            cases,
            examples: examples.into_iter().map(case).collect(),
            last: None,
        })
    }
}
