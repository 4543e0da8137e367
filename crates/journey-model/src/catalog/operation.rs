//! Bulk operations: one or more directives under one operation number.
//!
//! Each customer applies an operation at the start of the next turn. An operation is stored as a
//! generated JSON document in the metadata.

mod change_set;
pub(crate) mod directive;
pub(crate) mod draft;
mod requesters;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{JourneyId, Timestamp, Verb, stored};
use serde::{Deserialize, Serialize};

pub use self::change_set::{ChangeSet, read_change_set};
pub use self::directive::Directive;
use crate::catalog::Catalog;
use crate::catalog::control::{Instruction, JourneyControl};
use crate::document::canonical::hash_of;
use crate::limits::{CANCELLED_LAUNCHES_KEPT_MAX, OPERATIONS_KEPT_MAX, REVERTIBLE_FOR};

/// Operations by number, starting at 1.
pub type Operations = BTreeMap<u32, Arc<Operation>>;

/// Directives that take effect together and are reverted together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// 1, 2, 3 …
    pub number: u32,
    /// The directives, in order.
    pub directives: Vec<Directive>,
    /// The pauses and stops that this operation lifted. A revert reapplies them.
    pub lifted: Vec<Directive>,
    /// Earlier operations whose pause or stop of a journey is lifted for all customers, whether or
    /// not they still match.
    pub lifts: Vec<(u32, String)>,
    /// [`JourneyControl::clock_at`](crate::JourneyControl::clock_at) of each journey at request
    /// time. Customers apply the operation later, and must all compute the same pause duration.
    #[serde(with = "stored::instants")]
    pub clocks: BTreeMap<String, Timestamp>,
    /// The caller's idempotency key.
    pub id: String,
    /// The operator's reason.
    pub reason: String,
    /// The catalog sweep after which all customers have applied this and all earlier operations.
    pub sweep: u64,
    /// The number of operations up to this one that required a sweep.
    pub n_sweeps: u32,
    /// The requester and the time of the request.
    pub said: Instruction,
    /// The cancellation, which affects customers who had not yet applied the operation.
    pub cancelled: Option<Instruction>,
}

impl Operation {
    /// Whether the operation requires a sweep of the customers.
    #[must_use]
    pub fn visits(&self) -> bool {
        self.directives.iter().any(Directive::visits)
    }

    /// The number of the operation that this one reverts.
    #[must_use]
    pub fn reverts(&self) -> Option<u32> {
        let Verb::Revert(number) = self.directives.first()?.verb else {
            return None;
        };
        Some(number)
    }

    /// The deadline for restoring the instances that the operation moved or ended.
    #[must_use]
    pub fn revertible_until(&self) -> Timestamp {
        self.said.at.plus(REVERTIBLE_FOR)
    }

    /// The operation's verbs for one journey.
    pub fn verbs_of<'o>(&'o self, journey: &JourneyId) -> impl Iterator<Item = &'o Verb> {
        let directives = self.directives.iter();
        let directives = directives.filter(move |it| it.journey == *journey);
        directives.map(|it| &it.verb)
    }

    /// The request time on the journey's clock, which stops during a pause.
    #[must_use]
    pub fn clock_of(&self, journey: &JourneyId) -> Timestamp {
        let clock = self.clocks.get(journey.as_str());
        clock.copied().unwrap_or(self.said.at)
    }

    /// The controls to store when this operation is cancelled: one for each journey that it launches.
    #[must_use]
    pub fn controls_after_cancel(&self, catalog: &Catalog) -> BTreeMap<JourneyId, JourneyControl> {
        let mut controls = BTreeMap::new();
        for Directive { journey, verb, .. } in &self.directives {
            if matches!(verb, Verb::Launch { .. }) && catalog.journeys.contains_key(journey) {
                let mut control = catalog.controls.get(journey).cloned().unwrap_or_default();
                if control.cancelled_launches.len() >= CANCELLED_LAUNCHES_KEPT_MAX {
                    control.cancelled_launches.remove(0);
                }
                control.cancelled_launches.push(self.number);
                controls.insert(journey.clone(), control);
            }
        }
        controls
    }

    /// The id of the enroll calls made by the launch with this number.
    #[must_use]
    pub fn enrollment_id(number: u32) -> String {
        format!("operation {number}")
    }

    /// The number in an [`Self::enrollment_id`].
    #[must_use]
    pub fn of_enrollment(id: &str) -> Option<u32> {
        id.strip_prefix("operation ")?.parse().ok()
    }

    /// The document id. Ids form a ring, so a new operation overwrites the oldest.
    #[must_use]
    pub fn document_id(&self) -> String {
        (self.number % OPERATIONS_KEPT_MAX).to_string()
    }

    /// Its text, and the hash by which it is stored.
    #[must_use]
    pub fn to_document(&self) -> (String, String) {
        let text = serde_json::to_string(self).expect("numbers and texts are JSON");
        let hash = hash_of(&text);
        (text, hash)
    }

    /// Parses the output of [`Self::to_document`]. An unknown field is an error, because ignoring
    /// it could change the meaning.
    pub(crate) fn read(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests;
