//! The metadata of a fact for consumers other than `apply`: budgets, conditions, counts and the
//! timeline.

use journey_types::{DefinitionVersion, InstanceNumber, JourneyId};

use super::count::Count;
use super::instance_ref::InstanceRef;
use super::measure::{Measure, RECORD_SIZE_BYTES};
use super::skip_reason::UnmetCondition;
use crate::profile::Feed;

/// Everything that a fact affects apart from its state change.
#[derive(Clone, Copy)]
pub struct FactMeta<'f> {
    visibility: Visibility,
    change: Option<Change<'f>>,
    count: Option<(&'f JourneyId, DefinitionVersion, Count<'f>)>,
    unmet: &'f [UnmetCondition],
    carries: [&'f dyn Measure; 2],
}

/// Whether a fact appears in the customer's timeline, which omits internal facts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Visibility {
    /// Not shown.
    Not,
    /// Shown for the customer.
    OfCustomer,
    /// Shown for this instance.
    Of(InstanceNumber),
}

/// The input of conditions that a fact changed.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Change<'f> {
    /// Event aggregates.
    Aggregates(&'f [Feed]),
    /// A trait.
    Trait(&'f str),
    /// The lifecycle stage.
    Lifecycle,
    /// Consent answers.
    Consent,
    /// Segments that the customer is in.
    Segments,
    /// Interests.
    Interests,
    /// Emotion, struggle or intent.
    Care,
    /// The customer's status in a journey.
    Journey(&'f JourneyId),
    /// The step or a variable of an instance.
    Instance(InstanceNumber),
}

impl<'f> FactMeta<'f> {
    /// The traces of a fact that only `apply` uses.
    #[must_use]
    pub(crate) const fn new() -> Self {
        Self {
            visibility: Visibility::Not,
            change: None,
            count: None,
            unmet: &[],
            carries: [&(), &()],
        }
    }

    /// Shows the fact in the timeline, for the customer.
    #[must_use]
    pub(crate) const fn shown(mut self) -> Self {
        self.visibility = Visibility::OfCustomer;
        self
    }

    /// Shows the fact in the timeline, for that instance.
    #[must_use]
    pub(crate) const fn shown_for(mut self, instance: InstanceNumber) -> Self {
        self.visibility = Visibility::Of(instance);
        self
    }

    /// Causes the conditions that read this input to be evaluated again.
    #[must_use]
    pub(crate) const fn changing(mut self, change: Change<'f>) -> Self {
        self.change = Some(change);
        self
    }

    /// Counts the fact for a journey version.
    #[must_use]
    pub(crate) const fn counting(
        mut self,
        journey: &'f JourneyId,
        version: DefinitionVersion,
        count: Count<'f>,
    ) -> Self {
        self.count = Some((journey, version, count));
        self
    }

    /// Counts the fact for the journey version of each condition.
    #[must_use]
    pub(super) const fn counting_unmet(mut self, conditions: &'f [UnmetCondition]) -> Self {
        self.unmet = conditions;
        self
    }

    /// Counts the fact for the instance's version, and shows it in the timeline for that instance.
    #[must_use]
    pub(crate) const fn of(instance: &'f InstanceRef, count: Count<'f>) -> Self {
        Self::new()
            .shown_for(instance.number)
            .counting(&instance.journey, instance.version, count)
    }

    /// Lists the totals of a workspace among the counts, so that their series are found and expire.
    #[must_use]
    pub(crate) const fn of_totals(totals: &'f JourneyId) -> Self {
        Self::new().counting(totals, DefinitionVersion::new(0), Count::Totals)
    }

    /// Adds a variable-size payload to the fact's size.
    #[must_use]
    pub(crate) const fn payload(mut self, carried: &'f dyn Measure) -> Self {
        self.carries[0] = carried;
        self
    }

    /// Adds a second payload to the fact's size.
    #[must_use]
    pub(crate) const fn and_payload(mut self, carried: &'f dyn Measure) -> Self {
        self.carries[1] = carried;
        self
    }

    pub(crate) const fn in_timeline(&self) -> Visibility {
        self.visibility
    }

    pub(super) const fn change(&self) -> Option<Change<'f>> {
        self.change
    }

    /// The fact's counts, each with its journey version.
    pub fn counts(
        &self,
    ) -> impl Iterator<Item = (&'f JourneyId, DefinitionVersion, Count<'f>)> + use<'f> {
        let unmet = self.unmet.iter();
        let unmet = unmet.map(|it| (&it.journey, it.version, Count::Unmet(it)));
        self.count.into_iter().chain(unmet)
    }

    /// The approximate encoded size of the fact.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        let carried = self.carries.iter().map(|carried| carried.size_bytes());
        RECORD_SIZE_BYTES + carried.sum::<usize>()
    }
}

impl std::fmt::Debug for FactMeta<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Traces")
            .field("told", &self.visibility)
            .field("change", &self.change)
            .field("count", &self.count)
            .field("unmet", &self.unmet)
            .field("size_bytes", &self.size_bytes())
            .finish()
    }
}
