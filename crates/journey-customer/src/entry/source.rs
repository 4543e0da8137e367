//! By what an instance enters: an event of the customer, an enroll call, the clock, or what the
//! customer came to be.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::limits::{PROPERTIES_SIZE_BYTES_MAX, VALUE_DEPTH_MAX};
use journey_types::{CustomerEvent, EnrollmentId, JourneyId, Timestamp, Value};

use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::rejection::Rejection;

/// By what an instance entered; `entry` and `input` of its expressions.
#[derive(Debug, Clone, PartialEq)]
pub enum EntrySource {
    /// An event of the customer.
    Event(Arc<CustomerEvent>),
    /// An enroll call.
    Enrolled(Arc<Enrollment>),
    /// The journey's `qualify` came to hold.
    Qualified,
    /// The journey let everybody in at that instant who met its condition.
    Scheduled(Timestamp),
    /// Another journey ended.
    AfterJourney(Arc<EndedJourney>),
}

/// A journey that ended for the customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndedJourney {
    /// Which.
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

    /// What the enroll call brought, if it was one.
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
    /// Into which journey.
    pub journey: JourneyId,
    /// The caller's id of it: a repeat within 7 days changes nothing.
    pub id: EnrollmentId,
    /// What it brings.
    pub input: BTreeMap<String, Value>,
}

impl Enrollment {
    /// Checks what ids alone cannot: size and depth of the input.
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
