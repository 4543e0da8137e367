//! A single-threaded partition in virtual time. It runs the same core and replica as a node, with a
//! journal that commits immediately.
//!
//! ```text
//!   ingest(event), advance_to(time) ──► PartitionCore ──Propose──► Replica (rows in the engine)
//!                                           ▲                          │
//!                                           └──── Applied ◄────────────┴──► observer(customer,
//! fact) ```

mod fork;
mod relay;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{JournalEntry, Record};
use journey_customer::insight::Learned;
use journey_customer::kernel::{Command, CustomerState, Fact};
use journey_customer::messaging::{DeliverySettings, EffectBody, OutboxRow, Outcome};
use journey_customer::profile::IngestMode;
use journey_model::{Catalog, SENTIMENT};
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{Engine, MemoryEngine};
use journey_types::{
    ClusterKey, CustomerEvent, CustomerKey, IsOver, PartitionId, StepId, TimeSpan, Timestamp,
    Value, WorkspaceId,
};
use parking_lot::Mutex;

pub use self::fork::{ForkedCustomers, PartitionFork};
use crate::core::limits::CLAIM_SPAN_DEFAULT;
use crate::core::{
    Answer, CoreOptions, Decide, Destinations, Dispatch, Input, MemoryBounds, Output,
    PartitionCore, Subscription, TicketId, WorkerCredit, WorkerId,
};
use crate::decided::DecidedEntry;
use crate::error::PartitionError;
use crate::journal::ProposeResult;
use crate::reader::CommittedReader;
use crate::replica::{ApplyVerdict, Checkpointer, Replica, ReplicaOptions, SharedReplica};

/// The memory budget of the replica's customer cache.
const CLEAN_SIZE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Number of applied entries between two checks of the size of dirty customers.
const ENTRIES_BETWEEN_LOOKS: u64 = 1_024;
/// Customers read at a time when timers are counted.
const PAGE_CUSTOMERS: usize = 1_024;

/// A callback for every fact that takes effect.
pub type FactObserver = Box<dyn FnMut(&CustomerKey, &Fact) + Send>;

/// The effects that a simulated worker immediately reports as successful.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AnsweredEffects {
    /// None.
    Nothing,
    /// Messages, which are reported as delivered.
    Messages,
    /// Messages, calls and tasks. The result of a call or task is null by default.
    Everything,
}

/// The options of a simulated partition.
#[derive(Debug, Clone)]
pub struct SoloOptions {
    /// The function that decides commands: `journey_customer::kernel::decide`.
    pub decide: Decide,
    /// The hash key for fingerprints and slots.
    pub cluster_key: ClusterKey,
    /// When virtual time begins.
    pub start: Timestamp,
    /// The published catalog.
    pub catalog: Arc<Catalog>,
    /// Customers that the core keeps in memory, at least 1.
    pub hosted_customers_max: usize,
    /// The size of dirty customers above which a checkpoint runs.
    pub dirty_size_bytes_max: usize,
    /// The effects that succeed automatically.
    pub answers: AnsweredEffects,
}

/// A partition in virtual time.
pub struct SoloPartition {
    core: PartitionCore,
    replica: SharedReplica,
    checkpointer: Checkpointer,
    dirty_size_bytes_max: usize,
    now: Timestamp,
    /// When a fact was last applied.
    last_fact_at: Timestamp,
    wake_at: Option<Timestamp>,
    inbox: VecDeque<Input>,
    answers: BTreeMap<TicketId, Vec<Answer>>,
    dispatches: Vec<Dispatch>,
    observer: Option<FactObserver>,
    is_over: Option<IsOver>,
    answers_to: AnsweredEffects,
    /// The results of calls and tasks, by step. Other steps return null.
    results: BTreeMap<StepId, Value>,
    served: BTreeSet<WorkspaceId>,
    credit: WorkerCredit,
    n_tickets: u64,
    /// When the core's learned models are next updated.
    learns_at: Timestamp,
    /// The models that the core got last.
    learned: Arc<Learned>,
    catalog: Arc<Catalog>,
    /// Customers with relay messages.
    senders: BTreeSet<CustomerKey>,
    has_linked_customers: bool,
    /// Whether `dispatches` also gets the effects that are answered at once.
    keeps_answered: bool,
}

impl std::fmt::Debug for SoloPartition {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "SoloPartition(at {})", self.now)
    }
}

impl SoloPartition {
    /// Creates an in-memory partition that is the leader and has adopted the catalog.
    ///
    /// # Errors
    /// When the partition cannot be opened.
    pub fn in_memory(options: SoloOptions) -> Result<Self, PartitionError> {
        let engine = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
        Self::open(options, engine)
    }

    /// Opens a partition at the engine's last checkpoint. It becomes the leader and adopts the
    /// catalog.
    ///
    /// # Errors
    /// When the rows cannot be read, or the catalog is older than the one the rows were decided
    /// with.
    pub fn open(options: SoloOptions, engine: Arc<dyn Engine>) -> Result<Self, PartitionError> {
        let replica = open_replica(options.cluster_key, engine)?;
        let core_options = CoreOptions {
            decide: options.decide,
            cluster_key: options.cluster_key,
            former_incarnations: [].into(),
            hosted_customers_max: options.hosted_customers_max,
            memory: MemoryBounds::default(),
            opener_seed: 0,
            clock_step_max: None,
            delivery: DeliverySettings {
                grants_have_text: true,
                ..DeliverySettings::default()
            },
            n_partitions: 1,
        };
        let core = PartitionCore::new(core_options, Box::new(Arc::clone(&replica)));
        let mut solo = Self::idle(&options, core, replica);
        solo.input(Input::CatalogOffered(options.catalog))?;
        solo.input(Input::LeadershipGained)?;
        Ok(solo)
    }

    fn idle(options: &SoloOptions, core: PartitionCore, replica: SharedReplica) -> Self {
        Self {
            core,
            replica,
            checkpointer: Checkpointer,
            dirty_size_bytes_max: options.dirty_size_bytes_max,
            now: options.start,
            last_fact_at: options.start,
            wake_at: None,
            inbox: VecDeque::new(),
            answers: BTreeMap::new(),
            dispatches: Vec::new(),
            observer: None,
            is_over: None,
            answers_to: options.answers,
            results: BTreeMap::new(),
            served: BTreeSet::new(),
            credit: WorkerCredit::new(),
            n_tickets: 0,
            learns_at: Timestamp::EPOCH,
            learned: Arc::default(),
            catalog: Arc::default(),
            senders: BTreeSet::new(),
            has_linked_customers: false,
            keeps_answered: false,
        }
    }

    /// Passes every later fact to the observer, in journal order.
    pub fn observe(&mut self, observer: FactObserver) {
        self.observer = Some(observer);
    }

    /// Fails every call with [`PartitionError::Interrupted`] once `is_over` returns `true`, even
    /// between inputs at the same virtual time.
    pub fn interrupt_when(&mut self, is_over: IsOver) {
        self.is_over = Some(is_over);
    }

    /// Sets the results that the calls and tasks of these steps return instead of null.
    pub fn answer_steps(&mut self, results: BTreeMap<StepId, Value>) {
        self.results = results;
    }

    /// Whether one customer has sent a relay message to another, as in a merge.
    #[must_use]
    pub const fn has_linked_customers(&self) -> bool {
        self.has_linked_customers
    }

    /// Virtual time.
    #[must_use]
    pub const fn now(&self) -> Timestamp {
        self.now
    }

    /// The time of the partition's next wake-up.
    #[must_use]
    pub const fn next_wake(&self) -> Option<Timestamp> {
        self.wake_at
    }

    /// Ingests one event at the current virtual time.
    ///
    /// # Errors
    /// When the partition stops.
    pub fn ingest(
        &mut self,
        event: CustomerEvent,
        mode: IngestMode,
    ) -> Result<Answer, PartitionError> {
        let customer = event.customer.clone();
        let mut answers = self.submit(vec![(customer, Command::ingest(event, mode))])?;
        Ok(answers.pop().expect("one command has one answer"))
    }

    /// Submits commands at the current virtual time, and returns their answers in order.
    ///
    /// # Errors
    /// When the partition stops.
    pub fn submit(
        &mut self,
        mut commands: Vec<(CustomerKey, Command)>,
    ) -> Result<Vec<Answer>, PartitionError> {
        for (customer, command) in &mut commands {
            // Score the sentiment, as a node does during ingestion.
            if let Command::Ingest { event, .. } = command
                && let Some(score) = self
                    .catalog
                    .within(&customer.workspace)
                    .policies
                    .care
                    .sentiment_of(event)
            {
                Arc::make_mut(event)
                    .properties
                    .insert(SENTIMENT.to_owned(), score);
            }
            if !self.served.contains(&customer.workspace) {
                self.serve(customer.workspace.clone())?;
            }
        }
        let ticket = self.next_ticket();
        self.input(Input::Submit {
            ticket,
            commands,
            order: None,
        })?;
        // The other answers belong to automatic settlements, and are discarded.
        let answers = std::mem::take(&mut self.answers).remove(&ticket);
        Ok(answers.expect("the journal commits at once, so every submission is answered"))
    }

    /// Gives the core an input of any kind, such as a worker's subscription.
    ///
    /// # Errors
    /// When the partition stops.
    pub fn input(&mut self, input: Input) -> Result<(), PartitionError> {
        if let Input::CatalogOffered(catalog) = &input {
            self.catalog = Arc::clone(catalog);
        }
        self.run(input)?;
        while let Some(sender) = self.senders.pop_first() {
            self.run_relay(&sender)?;
        }
        Ok(())
    }

    fn run(&mut self, input: Input) -> Result<(), PartitionError> {
        // Update the learned models as a node does, but only once per virtual minute.
        if self.learns_at <= self.now {
            self.learns_at = self.now.plus(TimeSpan::from_secs(60));
            let sums = self.replica.lock().learned_sums();
            if !sums.is_empty() {
                self.learned = Arc::new(Learned::of(sums).with_purchase_models(&self.learned));
                let learned = Arc::clone(&self.learned);
                self.inbox.push_back(Input::Learned(learned));
            }
        }
        self.inbox.push_back(input);
        loop {
            let Some(input) = self.inbox.pop_front() else {
                if self.wake_at.is_some_and(|at| at <= self.now) {
                    self.wake_at = None;
                    self.inbox.push_back(Input::Wake);
                    continue;
                }
                return Ok(());
            };
            if self.is_over.as_ref().is_some_and(|is_over| is_over()) {
                return Err(PartitionError::Interrupted { at: self.now });
            }
            for output in self.core.handle(input, self.now) {
                self.carry_out(output)?;
            }
        }
    }

    /// Advances virtual time to `instant`, and runs each wake-up at its due time. Time never moves
    /// backwards.
    ///
    /// # Errors
    /// When the partition stops.
    pub fn advance_to(&mut self, instant: Timestamp) -> Result<(), PartitionError> {
        while let Some(at) = self.wake_at.filter(|at| *at <= instant) {
            self.now = self.now.max(at);
            self.wake_at = None;
            self.input(Input::Wake)?;
        }
        self.now = self.now.max(instant);
        Ok(())
    }

    /// Advances virtual time until no wake-up is left, or the next one is after `end`. Returns the
    /// time of the last change.
    ///
    /// # Errors
    /// When the partition stops.
    pub fn run_out(&mut self, end: Timestamp) -> Result<Timestamp, PartitionError> {
        while let Some(at) = self.wake_at.filter(|at| *at <= end) {
            self.advance_to(at)?;
        }
        Ok(self.last_fact_at)
    }

    /// How many timers are armed, over all customers. Reads every customer that has one.
    ///
    /// # Errors
    /// When rows cannot be read.
    pub fn timers_left(&self) -> Result<u64, PartitionError> {
        let mut n_timers = 0;
        let mut after = None;
        loop {
            let page = self
                .replica
                .timers_after(after.as_ref(), Timestamp::MAX, PAGE_CUSTOMERS)?;
            for (_, place) in &page.timers {
                if let Some(state) = self.customer(&place.customer)? {
                    let instances = state.instances.values();
                    let n_of_customer: usize = instances.map(|i| i.wait.timers.len()).sum();
                    n_timers += n_of_customer as u64;
                }
            }
            let Some(last) = page.timers.into_iter().last() else {
                return Ok(n_timers);
            };
            after = Some(last);
        }
    }

    /// A customer's current state.
    ///
    /// # Errors
    /// When rows cannot be read.
    pub fn customer(
        &self,
        customer: &CustomerKey,
    ) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        self.replica.lock().customer(customer)
    }

    /// The replica, for counts, pages and hashes.
    #[must_use]
    pub const fn replica(&self) -> &SharedReplica {
        &self.replica
    }

    /// The core, for its status and counters.
    #[must_use]
    pub const fn core(&self) -> &PartitionCore {
        &self.core
    }

    /// Takes the effects dispatched since the last call. Only a fork includes those that
    /// [`SoloOptions::answers`] settles automatically.
    pub fn take_dispatches(&mut self) -> Vec<Dispatch> {
        std::mem::take(&mut self.dispatches)
    }

    /// Writes everything as rows and makes it durable.
    ///
    /// # Errors
    /// When rows cannot be written.
    pub fn checkpoint(&self) -> Result<(), PartitionError> {
        self.checkpointer
            .run_to_completion(&self.replica)
            .map(|_index| ())
    }

    fn next_ticket(&mut self) -> TicketId {
        self.n_tickets += 1;
        TicketId(self.n_tickets)
    }

    /// Subscribes the simulated worker to a workspace, if any effects succeed automatically.
    fn serve(&mut self, workspace: WorkspaceId) -> Result<(), PartitionError> {
        let worker = WorkerId(self.served.len() as u64);
        self.served.insert(workspace.clone());
        let destinations = match self.answers_to {
            AnsweredEffects::Nothing => return Ok(()),
            AnsweredEffects::Messages => Destinations::every_channel(),
            AnsweredEffects::Everything => Destinations::everything(),
        };
        self.credit.add(u32::MAX);
        self.input(Input::Subscribe(Subscription {
            worker,
            name: "solo".to_owned(),
            workspace,
            destinations,
            credit: self.credit.clone(),
            claim_span: CLAIM_SPAN_DEFAULT,
        }))
    }

    fn carry_out(&mut self, output: Output) -> Result<(), PartitionError> {
        match output {
            Output::Propose {
                proposal,
                entry,
                encoded: _,
            } => {
                let result = self.apply(&entry)?;
                self.inbox.push_back(Input::Proposed { proposal, result });
            }
            Output::Reply { ticket, answers } => {
                self.answers.insert(ticket, answers);
            }
            Output::ReadProven { .. } => {}
            Output::ConfirmLeadership(confirmation) => {
                let leads = true;
                self.inbox.push_back(Input::LeadershipConfirmed {
                    confirmation,
                    leads,
                });
            }
            Output::Dispatch(dispatch) if self.is_answered(&dispatch) => {
                self.deliver(&dispatch);
                self.dispatches
                    .extend(self.keeps_answered.then_some(dispatch));
            }
            Output::Dispatch(dispatch) => self.dispatches.push(dispatch),
            Output::RelayMessages(sender, _) => drop(self.senders.insert(sender)),
            Output::WakeAt(at) => self.wake_at = Some(at),
            Output::Stopped { reason, .. } => {
                let partition = self.replica.lock().partition();
                return Err(PartitionError::Stopped { partition, reason });
            }
        }
        Ok(())
    }

    fn is_answered(&self, dispatch: &Dispatch) -> bool {
        match self.answers_to {
            AnsweredEffects::Nothing => false,
            AnsweredEffects::Messages => dispatch.row.message().is_some(),
            AnsweredEffects::Everything => true,
        }
    }

    fn success_of(&self, row: &OutboxRow) -> Command {
        let outcome = match &row.body {
            EffectBody::Message(_) => Outcome::Delivered,
            EffectBody::Work(_) => Outcome::Completed {
                result: self.results.get(&row.step).cloned().unwrap_or_default(),
            },
        };
        Command::Settle {
            generation: row.generation,
            effect: row.effect,
            attempt: row.attempt,
            outcome,
        }
    }

    fn deliver(&mut self, dispatch: &Dispatch) {
        self.credit.add(1);
        let command = self.success_of(&dispatch.row);
        let ticket = self.next_ticket();
        let commands = vec![(dispatch.customer.clone(), command)];
        self.inbox.push_back(Input::Submit {
            ticket,
            commands,
            order: None,
        });
    }

    /// Commits an entry: the replica applies it, the observer sees its facts.
    fn apply(&mut self, entry: &DecidedEntry) -> Result<ProposeResult, PartitionError> {
        let (lsn, verdict) = {
            let mut replica = self.replica.lock();
            let lsn = replica.applied().next();
            (lsn, replica.apply_decided(lsn, entry, &Bytes::new())?)
        };
        if verdict == ApplyVerdict::Superseded {
            return Ok(ProposeResult::Superseded);
        }
        self.last_fact_at = self.now;
        if let (Some(observer), JournalEntry::Batch(batch)) = (&mut self.observer, entry.entry()) {
            for record in &batch.records {
                if let Record::Turn(turn) = record {
                    for event in &turn.events {
                        observer(&turn.customer, event);
                    }
                }
            }
        }
        if lsn.get().is_multiple_of(ENTRIES_BETWEEN_LOOKS) {
            self.write_behind()?;
        }
        Ok(ProposeResult::Applied { lsn })
    }

    fn write_behind(&self) -> Result<(), PartitionError> {
        let is_over = self.replica.lock().stats().dirty_size_bytes > self.dirty_size_bytes_max;
        if is_over { self.checkpoint() } else { Ok(()) }
    }
}

fn open_replica(
    cluster_key: ClusterKey,
    engine: Arc<dyn Engine>,
) -> Result<SharedReplica, PartitionError> {
    let partition = PartitionId::new(0);
    let tree = engine
        .tree("solo")
        .map_err(|source| PartitionError::Storage {
            partition,
            database: engine.location(),
            attempt: "opening the partition's tree",
            source,
        })?;
    let replica = Replica::open(ReplicaOptions {
        partition,
        cluster_key,
        engine,
        tree,
        row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
        customers_size_bytes_max: CLEAN_SIZE_BYTES_MAX,
    })?;
    let replica = replica.without_report_retention();
    Ok(Arc::new(Mutex::new(replica)))
}

#[cfg(test)]
mod tests;
