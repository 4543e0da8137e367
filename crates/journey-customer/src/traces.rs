//! What a fact means to those who do not apply it: budgets, conditions, counts, the timeline.

use journey_types::{DefinitionVersion, InstanceNumber, JourneyId};

use crate::counts::Count;
use crate::history::Feed;
use crate::instance_ref::InstanceRef;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::skip_reason::UnmetCondition;

/// The one description of a fact beside the change that it makes.
#[derive(Clone, Copy)]
pub struct Traces<'f> {
    told: Told,
    change: Option<Change<'f>>,
    count: Option<(&'f JourneyId, DefinitionVersion, Count<'f>)>,
    unmet: &'f [UnmetCondition],
    carries: [&'f dyn Measure; 2],
}

/// Whether a fact stands in the customer's timeline, which leaves out the machinery between such
/// facts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Told {
    /// It does not.
    Not,
    /// It does, and is about the customer.
    OfCustomer,
    /// It does, and is about this instance.
    Of(InstanceNumber),
}

/// What a fact changed of what conditions read.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Change<'f> {
    /// What is counted of events.
    Aggregates(&'f [Feed]),
    /// A trait.
    Trait(&'f str),
    /// The lifecycle stage.
    Lifecycle,
    /// What the customer agreed to.
    Consent,
    /// Segments that the customer is in.
    Segments,
    /// What the customer cares for.
    Interests,
    /// How the customer is doing.
    Care,
    /// Where the customer stands in a journey.
    Journey(&'f JourneyId),
    /// The step or a variable of an instance.
    Instance(InstanceNumber),
}

impl<'f> Traces<'f> {
    /// Of a fact that nobody else looks at.
    #[must_use]
    pub(crate) const fn new() -> Self {
        Self {
            told: Told::Not,
            change: None,
            count: None,
            unmet: &[],
            carries: [&(), &()],
        }
    }

    /// It stands in the timeline, for the customer.
    #[must_use]
    pub(crate) const fn told(mut self) -> Self {
        self.told = Told::OfCustomer;
        self
    }

    /// It stands in the timeline, for that instance.
    #[must_use]
    pub(crate) const fn told_of(mut self, instance: InstanceNumber) -> Self {
        self.told = Told::Of(instance);
        self
    }

    /// Conditions that read this are looked at again.
    #[must_use]
    pub(crate) const fn changing(mut self, change: Change<'f>) -> Self {
        self.change = Some(change);
        self
    }

    /// It counts for a version of a journey.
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

    /// It counts for each version that one of these conditions is of.
    #[must_use]
    pub(crate) const fn counting_unmet(mut self, conditions: &'f [UnmetCondition]) -> Self {
        self.unmet = conditions;
        self
    }

    /// It counts for the version of that instance, and stands in the timeline for it.
    #[must_use]
    pub(crate) const fn of(instance: &'f InstanceRef, count: Count<'f>) -> Self {
        Self::new()
            .told_of(instance.number)
            .counting(&instance.journey, instance.version, count)
    }

    /// It carries something of a size of its own.
    #[must_use]
    pub(crate) const fn carrying(mut self, carried: &'f dyn Measure) -> Self {
        self.carries[0] = carried;
        self
    }

    /// It carries something more.
    #[must_use]
    pub(crate) const fn and_carrying(mut self, carried: &'f dyn Measure) -> Self {
        self.carries[1] = carried;
        self
    }

    pub(crate) const fn in_timeline(&self) -> Told {
        self.told
    }

    pub(crate) const fn change(&self) -> Option<Change<'f>> {
        self.change
    }

    /// What it counts for, and what it counts as.
    pub fn counts(
        &self,
    ) -> impl Iterator<Item = (&'f JourneyId, DefinitionVersion, Count<'f>)> + use<'f> {
        let unmet = self.unmet.iter();
        let unmet = unmet.map(|it| (&it.journey, it.version, Count::Unmet(it)));
        self.count.into_iter().chain(unmet)
    }

    /// About how many bytes the fact takes when encoded.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        let carried = self.carries.iter().map(|carried| carried.size_bytes());
        RECORD_SIZE_BYTES + carried.sum::<usize>()
    }
}

impl std::fmt::Debug for Traces<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Traces")
            .field("told", &self.told)
            .field("change", &self.change)
            .field("count", &self.count)
            .field("unmet", &self.unmet)
            .field("size_bytes", &self.size_bytes())
            .finish()
    }
}
