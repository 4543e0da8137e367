//! The causes of an entry: an event, an enroll call, a schedule, a condition or a journey's end.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::limits::{PROPERTIES_SIZE_BYTES_MAX, VALUE_DEPTH_MAX};
use journey_types::{CustomerEvent, EnrollmentId, JourneyId, Timestamp, Value};

use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::rejection::Rejection;

/// The cause of an entry, which expressions read as `entry` and `input`.
#[derive(Debug, Clone, PartialEq)]
pub enum EntrySource {
    /// An event of the customer.
    Event(Arc<CustomerEvent>),
    /// An enroll call.
    Enrolled(Arc<Enrollment>),
    /// The journey's `qualify` condition became true.
    Qualified,
    /// The journey's schedule enrolled matching customers at this time.
    Scheduled(Timestamp),
    /// Another journey ended.
    AfterJourney(Arc<EndedJourney>),
}

/// A journey that ended for the customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndedJourney {
    /// The journey.
    pub journey: JourneyId,
    /// How: `completed`, the id of a goal, or `exited:<reason>`.
    pub outcome: String,
}

impl EntrySource {
    /// The event, if it was one.
    #[must_use]
    pub fn event(&self) -> Option<&CustomerEvent> {
        match self {
            Self::Event(event) => Some(event),
            Self::Enrolled(_) | Self::Qualified | Self::Scheduled(_) | Self::AfterJourney(_) => {
                None
            }
        }
    }

    /// The time of the event or of the scheduled run. The other causes have no time of their own.
    pub(crate) fn occurred_at(&self) -> Option<Timestamp> {
        match self {
            Self::Event(event) => Some(event.occurred_at),
            Self::Scheduled(due_at) => Some(*due_at),
            Self::Enrolled(_) | Self::Qualified | Self::AfterJourney(_) => None,
        }
    }

    /// The input, if the cause was an enroll call.
    #[must_use]
    pub fn input(&self) -> Option<&BTreeMap<String, Value>> {
        match self {
            Self::Enrolled(enrollment) => Some(&enrollment.input),
            Self::Event(_) | Self::Qualified | Self::Scheduled(_) | Self::AfterJourney(_) => None,
        }
    }
}

impl Measure for EntrySource {
    fn size_bytes(&self) -> usize {
        match self {
            Self::Event(event) => event.size_bytes(),
            Self::Enrolled(enrollment) => enrollment.size_bytes(),
            Self::Qualified | Self::Scheduled(_) => 0,
            Self::AfterJourney(ended) => ended.journey.as_str().len() + ended.outcome.len(),
        }
    }
}

/// One customer's part of an enroll call.
#[derive(Debug, Clone, PartialEq)]
pub struct Enrollment {
    /// The journey.
    pub journey: JourneyId,
    /// The caller's idempotency key, valid for 7 days.
    pub id: EnrollmentId,
    /// The input of the instance.
    pub input: BTreeMap<String, Value>,
}

impl Enrollment {
    /// Checks the size and depth of the input.
    ///
    /// # Errors
    /// [`Rejection::EnrollRefused`] if the input is too large or nested too deeply.
    pub fn validate(&self) -> Result<(), Rejection> {
        // A `start_journey` step stores these texts as the reason for its failure.
        let size_bytes = self.input.size_bytes();
        if size_bytes > PROPERTIES_SIZE_BYTES_MAX {
            return Err(Rejection::EnrollRefused {
                code: "input_too_large",
                reason: format!(
                    "the input takes {size_bytes} bytes, at most {PROPERTIES_SIZE_BYTES_MAX} are allowed; send a reference instead of the thing"
                ),
            });
        }
        if !self.input.values().all(Value::depth_is_fine) {
            return Err(Rejection::EnrollRefused {
                code: "input_too_deep",
                reason: format!("the input nests deeper than {VALUE_DEPTH_MAX} levels"),
            });
        }
        Ok(())
    }
}

impl Measure for Enrollment {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES
            + self.journey.as_str().len()
            + self.id.as_str().len()
            + self.input.size_bytes()
    }
}
