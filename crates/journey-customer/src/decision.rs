//! The context that `decide` reads and the decision that it returns.

use journey_model::Catalog;
use journey_types::{ClusterKey, Generation, JourneyId, StoredFormat, Timestamp};

use crate::command::Reply;
use crate::dedupe::RowsOfIds;
use crate::delivery::DeliverySettings;
use crate::expected_value::ExpectedValues;
use crate::experiment::canary_places::CanaryPlaces;
use crate::fact::Fact;
use crate::state::CustomerState;

/// What deciding may look at beside the customer itself.
#[derive(Debug, Clone, Copy)]
pub struct DecideContext<'a> {
    /// The stamp of the turn: not before the customer's last.
    pub stamp: Timestamp,
    /// The adopted catalog.
    pub catalog: &'a Catalog,
    /// The cluster's key, for fingerprints.
    pub cluster_key: &'a ClusterKey,
    /// The generation a customer gets that is created in this turn: session plus batch number,
    /// which grows for ever.
    pub generation: Generation,
    /// The workspace's zone, `UTC` where none is set.
    pub workspace_zone: &'a str,
    /// How often the effects of a destination are tried.
    pub delivery: &'a DeliverySettings,
    /// Whether the partition has room for what the command may set aside.
    pub has_incident_room: bool,
    /// The lookup result for the command's event id, if [`crate::look_up_id`] returns one.
    pub rows_of_ids: RowsOfIds,
    /// Whether the customer may not have been visited since something was last asked of everybody.
    pub may_be_behind: bool,
    /// Up to which of the catalog's sweeps everybody was visited.
    pub n_sweeps: u64,
    /// What messages of journeys are worth: of equal priority the dearest comes first.
    pub expected_values: &'a ExpectedValues,
    /// What is left in canaries for a number of customers.
    pub canary_places: &'a CanaryPlaces,
    /// How long others stay on each page.
    pub dwell_norms: &'a crate::DwellNorms,
    /// What all partitions had learned a moment ago.
    pub learned: &'a crate::Learned,
    /// Journeys whose schedule has everybody visited now.
    pub waves: &'a [Wave],
    /// What facts may say: one that came with a later stored format is not emitted yet.
    pub stored_format: StoredFormat,
    /// Whether the cluster is held after a restore. Messages then keep their instance's entry, from
    /// which [`crate::Command::SkipDuplicates`] recognizes a resent event or a repeated schedule.
    pub is_restore_held: bool,
}

/// An instant of a journey's schedule, at which everybody is asked whether they enter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wave {
    /// Which journey.
    pub journey: JourneyId,
    /// The instant.
    pub due_at: Timestamp,
}

/// What was decided.
#[derive(Debug, Clone, PartialEq)]
pub struct Decision {
    /// The facts, in order; empty when nothing changed.
    pub events: Vec<Fact>,
    /// The state after them, made by `apply` on a scratch copy: a panic there shows before anything
    /// is proposed.
    pub state: CustomerState,
    /// The answer, to be held back until the facts are applied.
    pub reply: Reply,
}
