//! What operators ask of many customers at once: directives, one or several under one number.
//!
//! Each customer follows first thing in the next turn. An operation is a document of the metadata, as
//! JSON that no author writes.

mod askers;
mod change_set;
pub(crate) mod directive;
pub(crate) mod draft;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{JourneyId, Timestamp, Verb, stored};
use serde::{Deserialize, Serialize};

pub use self::change_set::{ChangeSet, read_change_set};
pub use self::directive::Directive;
use crate::canonical::hash_of;
use crate::control::Instruction;
use crate::limits::{OPERATIONS_KEPT_MAX, REVERTIBLE_FOR};

/// By their numbers, which count from 1.
pub type Operations = BTreeMap<u32, Arc<Operation>>;

/// Directives that come into force together, and are reverted together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// 1, 2, 3 …
    pub number: u32,
    /// What is asked, in order.
    pub directives: Vec<Directive>,
    /// The pauses and stops that it lifted: a revert says them again.
    pub lifted: Vec<Directive>,
    /// Earlier operations whose pause or stop of a journey it lifts for everybody, whoever they are by now.
    pub lifts: Vec<(u32, String)>,
    /// [`JourneyControl::clock_at`](crate::JourneyControl::clock_at) of each journey when it was asked:
    /// customers follow later, and must all come to the same length of a pause.
    #[serde(with = "stored::instants")]
    pub clocks: BTreeMap<String, Timestamp>,
    /// How whoever asked names it: asked again under the same id it is the same one.
    pub id: String,
    /// Why, for others to read.
    pub reason: String,
    /// The catalog's sweep by which everybody has followed it and all before it.
    pub sweep: u64,
    /// How many operations up to this one had everybody visited.
    pub n_sweeps: u32,
    /// Who asked, and when.
    pub said: Instruction,
    /// Who ended it, for those who had not followed by then.
    pub cancelled: Option<Instruction>,
}

impl Operation {
    /// Whether customers have to be visited for it.
    #[must_use]
    pub fn visits(&self) -> bool {
        self.directives.iter().any(Directive::visits)
    }

    /// The operation that it takes back.
    #[must_use]
    pub fn reverts(&self) -> Option<u32> {
        let Verb::Revert(number) = self.directives.first()?.verb else {
            return None;
        };
        Some(number)
    }

    /// Until when the instances that it moved or ended can be put back.
    #[must_use]
    pub fn revertible_until(&self) -> Timestamp {
        self.said.at.plus(REVERTIBLE_FOR)
    }

    /// What it asks of one journey.
    pub fn verbs_of<'o>(&'o self, journey: &JourneyId) -> impl Iterator<Item = &'o Verb> {
        let directives = self.directives.iter();
        let directives = directives.filter(move |it| it.journey == *journey);
        directives.map(|it| &it.verb)
    }

    /// When it was asked, on the clock that stands still while the journey is paused.
    #[must_use]
    pub fn clock_of(&self, journey: &JourneyId) -> Timestamp {
        let clock = self.clocks.get(journey.as_str());
        clock.copied().unwrap_or(self.said.at)
    }

    /// The id of the enroll calls that the launch of that number stands for.
    #[must_use]
    pub fn enrollment_id(number: u32) -> String {
        format!("operation {number}")
    }

    /// The number in an [`Self::enrollment_id`].
    #[must_use]
    pub fn of_enrollment(id: &str) -> Option<u32> {
        id.strip_prefix("operation ")?.parse().ok()
    }

    /// The id of its document. They form a ring: a new one takes the place of the oldest.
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

    /// Reads what [`Self::to_document`] wrote. A field that this build does not know is an error,
    /// because it means something.
    pub(crate) fn read(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests;
