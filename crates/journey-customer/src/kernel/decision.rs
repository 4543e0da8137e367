//! The context that `decide` reads and the decision that it returns.

pub(crate) mod canary_places;
pub(crate) mod expected_value;

use std::sync::Arc;

use journey_model::Catalog;
use journey_types::{
    ClusterKey, FormerIncarnation, Generation, JourneyId, StoredFormat, Timestamp,
};

use self::canary_places::CanaryPlaces;
use self::expected_value::ExpectedValues;
use super::command::Reply;
use super::fact::Fact;
use super::state::CustomerState;
use super::timeline_segment::TimelineSegment;
use crate::insight::{DwellTimes, Learned};
use crate::messaging::{DeliverySettings, UnsubscribeSource};
use crate::profile::RowsOfIds;

/// The inputs of `decide` other than the customer's state and the command.
#[derive(Debug, Clone, Copy)]
pub struct DecideContext<'a> {
    /// The stamp of the turn: not before the customer's last.
    pub stamp: Timestamp,
    /// The adopted catalog.
    pub catalog: &'a Catalog,
    /// The cluster's key, for fingerprints.
    pub cluster_key: &'a ClusterKey,
    /// The generation for a customer created in this turn: session plus batch number, which
    /// increases monotonically.
    pub generation: Generation,
    /// The workspace's zone, `UTC` where none is set.
    pub workspace_zone: &'a str,
    /// The retry settings of each destination.
    pub delivery: &'a DeliverySettings,
    /// For a claim, the source of the unsubscribe link in its worker's emails.
    pub unsubscribe_source: UnsubscribeSource,
    /// Whether the partition can store another dead letter or quarantined command.
    pub has_incident_room: bool,
    /// The lookup result for the command's event id, if [`crate::kernel::look_up_id`] returns one.
    pub rows_of_ids: RowsOfIds,
    /// The segments of the customer's message history, if the host has read them. See
    /// [`Decision::needs_stored_messages`].
    pub stored_messages: Option<&'a [Arc<TimelineSegment>]>,
    /// Whether the latest sweep may not have reached the customer yet.
    pub may_be_behind: bool,
    /// The number of the catalog's sweeps that have reached every customer.
    pub n_sweeps: u64,
    /// The expected value of each journey's messages. The higher value wins a priority tie.
    pub expected_values: &'a ExpectedValues,
    /// The remaining places in canaries that are limited to a number of customers.
    pub canary_places: &'a CanaryPlaces,
    /// The typical dwell times of each page.
    pub dwell_norms: &'a DwellTimes,
    /// A recent snapshot of the models learned across all partitions.
    pub learned: &'a Learned,
    /// The schedule waves in progress.
    pub waves: &'a [Wave],
    /// The stored format that the partition has adopted, at least [`StoredFormat::BASE`]. A turn
    /// must not record facts of a later format.
    pub stored_format: StoredFormat,
    /// The state of the last restore or recovery.
    pub restore: RestoreState,
    /// The incarnations of the cluster that a restore or a recovery has ended.
    pub former_incarnations: &'a [FormerIncarnation],
}

/// How the last restore or recovery affects turns. The default has no effect.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RestoreState {
    /// Whether the cluster is held. Steps then record when they were due.
    pub is_held: bool,
    /// The time of the newest data that the cluster started with.
    pub backup_at: Timestamp,
    /// When the old cluster stopped, if the operator chose to skip the messages due before that.
    pub skips_before: Option<Timestamp>,
}

/// One run of a journey's schedule, in which every customer is evaluated for entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wave {
    /// The journey.
    pub journey: JourneyId,
    /// The earliest scheduled time whose run is not complete.
    pub due_at: Timestamp,
    /// The latest scheduled time when the scan began. It differs from `due_at` if runs were missed.
    pub last_due_at: Timestamp,
}

/// The result of a turn.
#[derive(Debug, Clone, PartialEq)]
pub struct Decision {
    /// The facts, in order; empty when nothing changed.
    pub events: Vec<Fact>,
    /// The resulting state. `apply` builds it on a scratch copy, so any panic occurs before the
    /// facts are proposed.
    pub state: CustomerState,
    /// The reply, which must be withheld until the facts are applied.
    pub reply: Reply,
    /// Whether a host that stores segments must discard this decision, and decide again with
    /// [`DecideContext::stored_messages`].
    pub needs_stored_messages: bool,
}
