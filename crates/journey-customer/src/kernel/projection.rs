//! The parts of a customer that a query reads. A scan decodes only these parts, and then evaluates
//! the query as a turn would.

use journey_expression::{Dependencies, Expression, ZONE_TRAITS};
use journey_types::is_plain_name;

use crate::messaging::engagement::metric_named;

/// A selection of the indexed data. The lifecycle stage and the interests come with any trait.
#[derive(Debug, Clone, Default)]
pub struct Projection {
    /// The keys of the selected traits.
    trait_keys: Vec<String>,
    /// Each selects further traits by their name.
    trait_filters: Vec<fn(&[u8]) -> bool>,
    /// Selects the aggregates and the event summaries.
    pub history: bool,
    /// Selects the consent answers.
    pub consent: bool,
    /// Selects the recorded values of the standing conditions.
    pub conditions: bool,
}

impl Projection {
    /// Selects the recorded segment memberships.
    #[must_use]
    pub fn of_conditions() -> Self {
        Self {
            conditions: true,
            ..Self::default()
        }
    }

    /// Adds the traits whose names pass a filter.
    #[must_use]
    pub fn with_traits(mut self, filter: fn(&[u8]) -> bool) -> Self {
        self.trait_filters.push(filter);
        self
    }

    /// Adds the inputs of a condition. Returns `None` if one of them is not indexed.
    #[must_use]
    pub fn with_inputs_of(mut self, condition: &Expression) -> Option<Self> {
        if !is_indexed(condition) {
            return None;
        }
        let reads = condition.dependencies();
        if reads.traits.contains("*") {
            self.trait_filters.push(|_| true);
        }
        // Any date is read in the customer's time zone.
        self.trait_keys.extend(ZONE_TRAITS.map(str::to_owned));
        self.trait_keys.extend(reads.traits.iter().cloned());
        self.trait_keys.sort_unstable();
        self.trait_keys.dedup();
        self.history |= !reads.aggregates.is_empty();
        self.consent |= reads.consent;
        self.conditions |= reads.segments;
        Some(self)
    }

    /// Whether any trait is selected.
    #[must_use]
    pub const fn has_traits(&self) -> bool {
        !self.trait_keys.is_empty() || !self.trait_filters.is_empty()
    }

    /// Whether the trait with this name is selected.
    #[inline]
    #[must_use]
    pub fn has_trait(&self, name: &[u8]) -> bool {
        // A name that is not plain can be another spelling of any key.
        self.trait_keys.iter().any(|key| key.as_bytes() == name)
            || self.trait_filters.iter().any(|filter| filter(name))
            || !is_plain_name(name)
    }
}

/// Whether the query index has all inputs of a condition.
fn is_indexed(condition: &Expression) -> bool {
    // Destructured exhaustively, so that a new input cannot be forgotten here.
    let Dependencies {
        care,
        prediction,
        habits,
        purchases,
        journeys,
        event_properties: _,
        traits: _,
        consent: _,
        segments: _,
        aggregates: _,
        hesitation: _,
        lifecycle: _,
        interests: _,
        context: _,
        ages: _,
        time: _,
        zone: _,
        event: _,
        entry: _,
        input: _,
        instance: _,
        shift: _,
        vars: _,
        variables: _,
        variable_literals: _,
    } = condition.dependencies();
    // The aggregates of messages are backfilled from the message history.
    let mut needs = condition.aggregates().iter();
    let counts_messages = needs.any(|need| metric_named(need.event.as_str()).is_some());
    let reads_insight = *care || *prediction || *habits || purchases.is_some();
    !counts_messages && !reads_insight && journeys.is_empty()
}

/// Whether only a turn of the customer can change the value of a condition, and any reader can
/// evaluate it. Such a segment is usable before a sweep has recorded its members.
#[must_use]
pub fn is_usable_unrecorded(condition: &Expression) -> bool {
    let reads = condition.dependencies();
    is_indexed(condition) && !(reads.ages || reads.time || reads.segments)
}
