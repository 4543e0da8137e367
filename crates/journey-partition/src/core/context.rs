//! Builds the [`DecideContext`] for the leader's turns and for previews of operations.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::identity::Expiry;
use journey_customer::insight::{DwellTimes, Learned};
use journey_customer::journeys::OperationCounts;
use journey_customer::kernel::{
    CanaryPlaces, Command, CustomerState, DecideContext, Decision, ExpectedValues, Projection,
    Reply, preview_operation,
};
use journey_customer::messaging::{Reach, Review};
use journey_customer::profile::RowsOfIds;
use journey_expression::{EvaluationError, Expression};
use journey_model::{Catalog, Plan};
use journey_types::{Channel, ClusterKey, JourneyId, StoredFormat, Timestamp};

use crate::core::{CoreOptions, MemoryBounds, PartitionCore};
use crate::reader::CommittedReader;
use crate::replica::StoredMessages;

/// The time zone of all workspaces. It is not configurable.
const WORKSPACE_ZONE: &str = "UTC";

/// The partition's state that decisions depend on, besides the catalog and the customer.
#[derive(Debug, Clone, Default)]
pub(crate) struct DecideInputs {
    /// The expected value of each journey's messages, from recent counts.
    pub(crate) expected_values: ExpectedValues,
    /// The places left in canaries, as of the turns that are decided.
    pub(crate) canary_places: CanaryPlaces,
    pub(crate) dwell_norms: DwellTimes,
    pub(crate) learned: Arc<Learned>,
    /// The adopted stored format.
    pub(crate) stored_format: StoredFormat,
    pub(crate) restore: journey_customer::kernel::RestoreState,
}

impl DecideInputs {
    /// Returns the context for one customer. The caller overrides the fields that depend on the
    /// command, the batch or the sweep.
    pub(crate) fn context<'a>(
        &'a self,
        options: &'a CoreOptions,
        catalog: &'a Catalog,
        state: &CustomerState,
        stamp: Timestamp,
    ) -> DecideContext<'a> {
        DecideContext {
            stamp,
            catalog: catalog.within(&state.key.workspace),
            cluster_key: &options.cluster_key,
            generation: state.generation,
            workspace_zone: WORKSPACE_ZONE,
            delivery: &options.delivery,
            unsubscribe_source: journey_customer::messaging::UnsubscribeSource::Worker,
            has_incident_room: true,
            rows_of_ids: RowsOfIds::NotNeeded { is_known: false },
            stored_messages: None,
            may_be_behind: true,
            n_sweeps: 0,
            waves: &[],
            expected_values: &self.expected_values,
            canary_places: &self.canary_places,
            dwell_norms: &self.dwell_norms,
            learned: &self.learned,
            stored_format: self.stored_format,
            restore: self.restore,
            former_incarnations: &options.former_incarnations,
        }
    }
}

/// Decides turns on copies of a partition's customers, with a copy of the leader's context.
#[derive(Debug)]
pub struct OperationPreview {
    options: CoreOptions,
    inputs: DecideInputs,
    catalog: Arc<Catalog>,
    stamp: Timestamp,
    n_sweeps: u64,
    messages: StoredMessages,
}

impl OperationPreview {
    /// The customer with the message history, if a new condition is still to be filled from it.
    fn with_messages<'s>(&self, state: &'s CustomerState) -> Cow<'s, CustomerState> {
        if !state.awaits_message_backfill(self.catalog.within(&state.key.workspace)) {
            return Cow::Borrowed(state);
        }
        self.messages.include(state).unwrap_or_else(|error| {
            tracing::warn!(%error, "a preview could not read a message history");
            Cow::Borrowed(state)
        })
    }

    pub(crate) const fn stamp(&self) -> Timestamp {
        self.stamp
    }

    pub(crate) const fn cluster_key(&self) -> ClusterKey {
        self.options.cluster_key
    }

    /// A core for virtual time that decides with the leader's inputs, as one of `n_partitions`.
    pub(crate) fn core(
        &self,
        reader: Box<dyn CommittedReader>,
        n_partitions: u32,
    ) -> PartitionCore {
        let options = CoreOptions {
            memory: MemoryBounds::default(),
            clock_step_max: None,
            n_partitions,
            ..self.options.clone()
        };
        let inputs = DecideInputs {
            restore: Default::default(),
            ..self.inputs.clone()
        };
        PartitionCore {
            inputs,
            ..PartitionCore::new(options, reader)
        }
    }

    /// Adds to `counts` the changes that the operation would make in the turn of this command.
    pub fn decide(
        &mut self,
        state: &CustomerState,
        command: &Command,
        counts: &mut BTreeMap<JourneyId, OperationCounts>,
    ) {
        let context = DecideContext {
            n_sweeps: self.n_sweeps,
            ..self
                .inputs
                .context(&self.options, &self.catalog, state, self.stamp)
        };
        let facts = preview_operation(&self.with_messages(state), command, &context, counts);
        self.inputs.canary_places.take(&facts);
    }

    /// The places left in each canary, so that the next page of a preview can continue with them.
    pub fn canary_places(&mut self) -> impl Iterator<Item = &mut u64> {
        self.inputs.canary_places.left_mut()
    }

    /// Decides a command on a copy of the customer. Returns `None` if the command is rejected, or
    /// if the customer takes no commands at the moment.
    #[must_use]
    pub fn dry_run(&self, state: &CustomerState, command: &Command) -> Option<Decision> {
        if state.incidents.parked.is_some() || state.paused_turn.is_some() {
            return None;
        }
        let stamp = self.stamp.max(state.stamp);
        let context = DecideContext {
            n_sweeps: self.n_sweeps,
            ..self
                .inputs
                .context(&self.options, &self.catalog, state, stamp)
        };
        journey_customer::kernel::decide(&self.with_messages(state), command, &context).ok()
    }

    /// Evaluates a condition on the customer.
    ///
    /// # Errors
    /// When the condition fails for this customer.
    pub fn satisfies(
        &self,
        state: &CustomerState,
        condition: &Expression,
    ) -> Result<bool, EvaluationError> {
        let context = DecideContext {
            may_be_behind: self.n_sweeps < self.catalog.n_sweeps(),
            ..self
                .inputs
                .context(&self.options, &self.catalog, state, self.stamp)
        };
        self.with_messages(state).satisfies(condition, &context)
    }

    /// Adds the data that [`Self::satisfies`] reads for a condition. Returns `None` if it needs the
    /// whole customer.
    #[must_use]
    pub fn with_inputs(
        &self,
        projection: Projection,
        condition: &Expression,
    ) -> Option<Projection> {
        // During a sweep, the segments are evaluated first.
        let is_behind = self.n_sweeps < self.catalog.n_sweeps();
        let needs_all = is_behind && condition.dependencies().segments;
        projection.with_inputs_of(condition).filter(|_| !needs_all)
    }

    /// Whether a message with this purpose would reach the customer on one of the channels.
    #[must_use]
    pub fn reach(&self, state: &CustomerState, purpose: &str, channels: &[Channel]) -> Reach {
        let context = self
            .inputs
            .context(&self.options, &self.catalog, state, self.stamp);
        state.reach(purpose, channels, &context)
    }

    /// Reviews a journey's first message. Returns `None` for a customer outside its audience.
    ///
    /// # Errors
    /// When the condition of the audience fails for this customer.
    pub fn review(
        &self,
        state: &CustomerState,
        plan: &Plan,
    ) -> Result<Option<Review>, EvaluationError> {
        let context = DecideContext {
            may_be_behind: self.n_sweeps < self.catalog.n_sweeps(),
            n_sweeps: self.n_sweeps,
            ..self
                .inputs
                .context(&self.options, &self.catalog, state, self.stamp)
        };
        self.with_messages(state).review(plan, &context)
    }

    /// Returns the result that [`Command::Expire`] would have for the customer.
    #[must_use]
    pub fn expiry(&self, state: &CustomerState) -> Option<Expiry> {
        let catalog = self.catalog.within(&state.key.workspace);
        // Most customers are active, and need no dry run.
        state.due_retention_rules(catalog, self.stamp).next()?;
        let Reply::Expiry(expiry) = self.dry_run(state, &Command::Expire)?.reply else {
            return None;
        };
        expiry
    }
}

impl PartitionCore {
    /// Starts a preview of the newest operation in `catalog`, which need not be published.
    pub(crate) fn preview(&self, catalog: Arc<Catalog>, now: Timestamp) -> OperationPreview {
        // A new leader has not copied these values from its replica until its session is open.
        let control = self.reader.control();
        let inputs = DecideInputs {
            canary_places: self
                .reader
                .canary_places(&catalog, self.options.n_partitions),
            stored_format: control.stored_format.max(StoredFormat::BASE),
            ..self.inputs.clone()
        };
        OperationPreview {
            options: self.options.clone(),
            inputs,
            catalog,
            stamp: self.clock.peek(now),
            n_sweeps: control.n_sweeps,
            messages: self.reader.stored_messages(),
        }
    }
}
