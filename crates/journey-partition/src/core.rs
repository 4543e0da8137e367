//! The partition leader as a sans-IO state machine. It takes an input and the current time, and
//! returns actions for the driver.
//!
//! ```text
//!   Submit, Wake, Proposed … ──► handle(input, now) ──► Propose, Reply, Dispatch, WakeAt …
//!                                   │      ▲
//!                                   ▼      │ committed state, timers, outboxes
//!     customers: mailbox ─ turn ─ batch    CommittedReader (this node's replica)
//! ```
//!
//! Each call has three phases. It handles the input (`session`, `mailing`, `settling`). It decides
//! turns up to the limit of proposals in flight (`schedule`, `turn`). Finally, it schedules the
//! remaining work (`finish`).

mod activation;
mod active_customer;
mod api;
mod batch;
mod channel_paces;
mod clock;
mod context;
mod counters;
mod credit;
mod customers;
mod dispatch;
pub mod limits;
mod lone_records;
mod lookahead;
mod mailbox;
mod mailing;
mod moves;
mod offers;
mod order;
mod producers;
mod quarantine;
mod ready;
mod replies;
mod retry;
mod schedule;
pub(crate) mod selection;
mod session;
mod settling;
mod stopped_queues;
mod supervision;
mod sweep;
mod sweep_pace;
mod timers;
mod transients;
mod turn;
mod workers;

use std::sync::Arc;
use std::time::Instant;

use journey_customer::kernel::{Command, CustomerState, DecideContext, Decision, Rejection};
use journey_customer::messaging::DeliverySettings;
use journey_model::Catalog;
use journey_types::{
    ClusterKey, CustomerKey, FormerIncarnation, HistogramCounts, Lsn, Producers, TimeSpan,
    Timestamp,
};

pub use activation::MemoryBounds;
pub use active_customer::Lifecycle;
pub use api::{
    Answer, ConfirmationId, Destinations, Dispatch, FullWorkspaces, Input, Output, ProposalId,
    QuarantineEntry, Refusal, Subscription, TicketId, WorkerId,
};
pub use channel_paces::{Allowance, Allowances};
pub use clock::ClockHeld;
pub use context::OperationPreview;
pub use counters::{
    FactMetrics, LATENESS_BOUNDS_MS, MAILBOX_DEPTH_BOUNDS, PartitionCounters, PartitionStatus, Role,
};
pub use credit::WorkerCredit;
pub use order::SubmissionOrder;
pub use quarantine::QuarantinedCommand;
pub use stopped_queues::StoppedQueue;
pub use sweep_pace::NodeTraffic;

use activation::ActivationPace;
use batch::InFlight;
use clock::{StampClock, virtual_instant};
use context::DecideInputs;
use customers::Customers;
use moves::MoveState;
use offers::Offers;
use quarantine::Quarantine;
use replies::Replies;
use session::Leadership;
use stopped_queues::StoppedQueues;
use sweep::Sweep;
use timers::TimerHeap;
use workers::Workers;

use crate::reader::CommittedReader;

/// The signature of `decide`. Tests substitute their own function.
pub type Decide = fn(&CustomerState, &Command, &DecideContext<'_>) -> Result<Decision, Rejection>;

/// Configuration of a partition leader.
#[derive(Debug, Clone)]
pub struct CoreOptions {
    /// The function that decides commands: `journey_customer::kernel::decide`.
    pub decide: Decide,
    /// The cluster's key, for fingerprints.
    pub cluster_key: ClusterKey,
    /// The incarnations of the cluster that a restore or a recovery has ended.
    pub former_incarnations: Arc<[FormerIncarnation]>,
    /// Maximum number of active customers, at least 1. Above it, the least recently used customers
    /// are passivated.
    pub hosted_customers_max: usize,
    /// Limits on the memory and the load rate of active customers.
    pub memory: MemoryBounds,
    /// A random number from the driver, unique among the openers of this partition's sessions.
    pub opener_seed: u64,
    /// A larger clock jump holds the timers until an operator accepts it. `None` if other nodes
    /// bound the clock or time is virtual.
    pub clock_step_max: Option<TimeSpan>,
    /// Retry limits and backoff for effects, before they are dead-lettered.
    pub delivery: DeliverySettings,
    /// Number of partitions in the cluster. Each enforces its share of cluster-wide policy limits.
    pub n_partitions: u32,
}

/// The core of one partition.
///
/// # Invariants
/// No result is released before the batches that it depends on are applied as valid. Turns in
/// flight are discarded when their session ends. Every ticket is answered exactly once.
pub struct PartitionCore {
    options: CoreOptions,
    reader: Box<dyn CommittedReader>,
    leadership: Leadership,
    is_stepping_down: bool,
    clock: StampClock,
    customers: Customers,
    activations: ActivationPace,
    timers: TimerHeap,
    offers: Offers,
    inputs: DecideInputs,
    /// When the expected values are next recomputed.
    expected_values_until: Timestamp,
    workers: Workers,
    sweep: Sweep,
    traffic: NodeTraffic,
    replies: Replies,
    quarantine: Quarantine,
    stopped_queues: StoppedQueues,
    in_flight: Vec<InFlight>,
    /// The node's newest catalog, which the partition should adopt.
    offered: Option<Arc<Catalog>>,
    /// The adopted catalog.
    catalog: Arc<Catalog>,
    full_workspaces: FullWorkspaces,
    /// Producer positions, including those of turns in flight.
    producers: Producers,
    moves: MoveState,
    counters: PartitionCounters,
    mailbox_depth: HistogramCounts,
    applied: Lsn,
    n_proposals: u64,
    n_openings: u64,
    /// Until when commands wait for this node to receive the partition's catalog.
    catalog_deadline: Option<Timestamp>,
    /// Whether the next turn goes to a timer if both timers and commands are waiting.
    is_timers_turn: bool,
    /// Number of claims queued in mailboxes.
    n_claims_waiting: usize,
    /// Whether this call reached a limit and left work for the next call.
    has_more: bool,
    /// The most recently requested wake-up time.
    wake_at: Option<Timestamp>,
    outputs: Vec<Output>,
    /// The driver's monotonic clock at this call.
    monotonic: Instant,
}

impl std::fmt::Debug for PartitionCore {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("PartitionCore")
            .field("leadership", &self.leadership)
            .field("n_in_flight", &self.in_flight.len())
            .finish_non_exhaustive()
    }
}

impl PartitionCore {
    /// Creates a core in the follower role that reads from the given replica.
    #[must_use]
    pub fn new(options: CoreOptions, reader: Box<dyn CommittedReader>) -> Self {
        Self {
            clock: StampClock::new(options.clock_step_max),
            customers: Customers::new(
                options.cluster_key,
                options.hosted_customers_max,
                options.memory.hosted_size_bytes_max,
            ),
            activations: ActivationPace::new(options.memory.cold_loads_per_second_max),
            timers: TimerHeap::with_cap(options.cluster_key, options.memory.timers_max()),
            offers: Offers::with_cap(options.memory.offering_customers_max()),
            options,
            reader,
            leadership: Leadership::Follower,
            is_stepping_down: false,
            inputs: DecideInputs::default(),
            expected_values_until: Timestamp::EPOCH,
            workers: Workers::default(),
            sweep: Sweep::default(),
            traffic: NodeTraffic::default(),
            replies: Replies::default(),
            quarantine: Quarantine::default(),
            stopped_queues: StoppedQueues::new(),
            in_flight: Vec::new(),
            offered: None,
            catalog: Arc::new(Catalog::default()),
            full_workspaces: FullWorkspaces::default(),
            producers: Producers::default(),
            moves: MoveState::default(),
            counters: PartitionCounters::default(),
            mailbox_depth: HistogramCounts::new(MAILBOX_DEPTH_BOUNDS),
            applied: Lsn::default(),
            n_proposals: 0,
            n_openings: 0,
            catalog_deadline: None,
            is_timers_turn: false,
            n_claims_waiting: 0,
            has_more: false,
            wake_at: None,
            outputs: Vec::new(),
            monotonic: virtual_instant(Timestamp::EPOCH),
        }
    }

    /// Handles one input and returns the driver's actions, in order.
    ///
    /// `now` is the driver's wall clock. It may go backward, but stamps never do. `monotonic` is
    /// the same moment on a monotonic clock, so that clock adjustments cannot affect dispatch
    /// deadlines.
    ///
    /// # Panics
    /// If an invariant of the core is violated, for example by a reused ticket. The supervisor then
    /// restarts the core.
    pub fn handle_at(&mut self, input: Input, now: Timestamp, monotonic: Instant) -> Vec<Output> {
        self.monotonic = monotonic;
        self.take_in(input, now)
    }

    /// Like [`Self::handle_at`] for virtual time, where both clocks derive from `now`.
    ///
    /// # Panics
    /// As [`Self::handle_at`].
    pub fn handle(&mut self, input: Input, now: Timestamp) -> Vec<Output> {
        self.handle_at(input, now, virtual_instant(now))
    }

    fn take_in(&mut self, input: Input, now: Timestamp) -> Vec<Output> {
        if self.clock.look(now) {
            // The clock went backward, so treat deadlines from before the jump as due.
            self.wake_at = None;
            self.retry_session_now();
        }
        // A wake-up comes early if the clock was set back meanwhile, and must be requested again.
        if matches!(input, Input::Wake) || self.wake_at.is_some_and(|at| at <= now) {
            self.wake_at = None;
        }
        match input {
            Input::LeadershipGained => self.gain_leadership(now),
            Input::LeadershipLost => self.lose_leadership(),
            Input::StepDown => self.is_stepping_down = true,
            Input::LeadOn => self.is_stepping_down = false,
            Input::CatalogOffered(catalog) => self.offer_catalog(catalog),
            Input::Learned(learned) => self.inputs.learned = learned,
            Input::WorkspacesFull(full) => self.full_workspaces = full,
            Input::Allowances(allowances) => self.offers.paces.allowances = allowances,
            Input::Submit {
                ticket,
                commands,
                order,
            } => self.submit(ticket, commands, order),
            Input::Read { ticket } => self.read(ticket),
            Input::MarkBackup { ticket, mark } => self.mark_backup(ticket, mark),
            Input::Advance { ticket, advance } => self.advance_producer(ticket, advance),
            Input::Move { ticket, record } => self.journal_move(ticket, record),
            Input::PartitionsCounted(n_partitions) => self.count_partitions(n_partitions),
            Input::Proposed { proposal, result } => self.settle_proposal(proposal, result, now),
            Input::LeadershipConfirmed {
                confirmation,
                leads,
            } => {
                self.settle_confirmation(confirmation, leads, now);
            }
            Input::Subscribe(subscription) => self.subscribe(subscription),
            Input::Unsubscribe(worker) => self.unsubscribe(worker),
            Input::Unsent(unsent) => self.give_back(&unsent.customer, &unsent.row),
            Input::ReleaseClaims(before) => self.release_claims(before),
            Input::AcceptClock => self.clock.accept(),
            Input::Restore(restore) => self.inputs.restore = restore,
            Input::CreditAdded(_) | Input::Wake => {}
        }
        self.run(now);
        self.finish(now);
        std::mem::take(&mut self.outputs)
    }

    /// Whether timers are held because of a clock jump that no operator has accepted.
    #[must_use]
    pub const fn holds_timers(&self) -> bool {
        self.clock.held().is_some()
    }

    /// Whether the restore hold is in effect.
    #[must_use]
    pub const fn is_restore_held(&self) -> bool {
        self.inputs.restore.is_held
    }

    /// Whether timers may fire.
    const fn fires_timers(&self) -> bool {
        !self.holds_timers() && !self.is_restore_held()
    }

    /// Whether the leader is stepping down and has drained, so that a leadership transfer fails no
    /// request.
    #[must_use]
    pub fn is_at_rest(&self) -> bool {
        self.is_stepping_down && self.in_flight.is_empty() && self.replies.is_empty()
    }

    /// Returns a status snapshot. This scans all active customers, so avoid it on the hot path.
    #[must_use]
    pub fn status(&self, now: Timestamp) -> PartitionStatus {
        let timers_overdue = self.timers.overdue(self.clock.peek(now));
        let control = self.reader.control();
        PartitionStatus {
            role: self.leadership.role(),
            applied: self.applied,
            catalog_revision: self.catalog.revision,
            clock_held: self.clock.held(),
            n_hosted: self.customers.len(),
            n_mailed: self.customers.n_mailed(),
            mailbox_depth: self.mailbox_depth.clone(),
            n_timers_in_memory: self.timers.len(),
            n_timers_overdue: usize::try_from(timers_overdue.n()).unwrap_or(usize::MAX),
            timers_overdue,
            next_due_at: self.timers.next_due_at(),
            n_effects_offered: self.offers.len(),
            n_workers: self.workers.len(),
            n_in_flight: self.in_flight.len(),
            n_parked: control.n_parked,
            dead_letters: control.dead_letters,
            quarantined: control.quarantined,
            stopped_queues: self.stopped_queues(&control),
            counters: self.counters.clone(),
        }
    }

    /// The cumulative counters.
    #[must_use]
    pub const fn counters(&self) -> &PartitionCounters {
        &self.counters
    }

    /// Quarantined commands that are kept only in memory, oldest first.
    pub fn quarantined(&self) -> impl Iterator<Item = &QuarantinedCommand> {
        self.quarantine.commands()
    }

    /// Whether a turn of the customer panicked in the minute before `stamp`. Such a customer stays
    /// in memory unless it is parked.
    #[must_use]
    pub fn has_fresh_strikes(&self, customer: &CustomerKey, stamp: Timestamp) -> bool {
        let active = self.customers.find(customer);
        active.is_some_and(|idx| self.customers.get(idx).has_fresh_strikes(stamp))
    }

    /// The customer's lifecycle state.
    #[must_use]
    pub fn lifecycle(&self, customer: &CustomerKey) -> Lifecycle {
        let active = self
            .customers
            .find(customer)
            .map(|idx| self.customers.get(idx));
        active.map_or(Lifecycle::Passive, |active| active.lifecycle)
    }
}

#[cfg(test)]
mod tests;
