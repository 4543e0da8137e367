//! One simulated partition: core, replica, journal and disk, driven one small step at a time.

mod answers;
mod bounds;
mod clocks;
mod crashes;
mod follower;
mod jobs;
mod moves;
mod watch;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use journey_customer::kernel::Command;
use journey_customer::messaging::DeliverySettings;
use journey_model::Catalog;
use journey_partition::{
    Answer, ApplyVerdict, ConfirmationId, CoreOptions, DecidedEntry, Destinations, Dispatch, Input,
    MemoryBounds, Output, PartitionCore, ProposalId, ProposeResult, Refusal, SharedReplica,
    SubmissionOrder, Subscription, TicketId, WorkerCredit, WorkerId, core::limits::CLOCK_STEP_MAX,
};
use journey_types::{CustomerKey, Lsn, PartitionId, TimeSpan, Timestamp, WorkspaceId};
use xxhash_rust::xxh3::Xxh3;

use self::follower::Follower;
use self::watch::Watch;
use crate::deciding;
use crate::disk::Disk;
use crate::journal::JournalModel;
use crate::options::{CLUSTER_KEY, LARGE_CACHE_SIZE_BYTES, SessionEnd, SimOptions, Storage};
use crate::oracle::{Oracle, Position};

/// 2026-01-05T09:00:00Z, a Monday.
pub(crate) const START: Timestamp = Timestamp::from_unix_ms(1_767_603_600_000);
/// How far the clock of each partition is ahead. Slots move to clocks that are ahead and behind.
const CLOCK_SKEWS_MS: [i64; 4] = [0, 450, 150, 300];
/// One in this many proposals is reported after its successor.
const REPORTED_LATE_EVERY: u64 = 5;
/// Customers kept in memory: fewer than a run has.
const HOSTED_MAX: usize = 3;
/// Maximum number of effects in flight at the simulated worker.
const WORKER_CREDIT: u32 = 4;

/// The numbers of the latest proposal and confirmation. Either can prove leadership.
#[derive(Debug, Clone, Copy, Default)]
struct Proof {
    proposal: u64,
    confirmation: u64,
}

/// A client that collects its answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Caller {
    Producer,
    Relay,
    Source,
}

pub(crate) struct Partition {
    pub(crate) id: PartitionId,
    options: SimOptions,
    /// The number of partitions before the first resize.
    n_founded: u32,
    /// The wall clock, which can be adjusted.
    pub(crate) now: Timestamp,
    /// The monotonic clock, which also starts at [`START`].
    monotonic: Timestamp,
    pub(crate) core: PartitionCore,
    pub(crate) replica: SharedReplica,
    disk: Disk,
    /// Present only in runs with power cuts.
    pub(crate) follower: Option<Follower>,
    pub(crate) journal: JournalModel,
    /// Shared by all partitions.
    pub(crate) oracle: Rc<RefCell<Oracle>>,
    /// The highest LSN that was acknowledged to a client.
    told: Lsn,
    /// The highest entry that the oracle has seen. A replay after a crash applies entries again.
    recorded: Lsn,
    /// Customers that the core has reported to the relay. A crash loses them.
    pub(crate) senders: BTreeSet<CustomerKey>,
    pub(crate) catalog: Arc<Catalog>,
    /// Effects that the worker has received but not settled.
    pub(crate) at_worker: VecDeque<Dispatch>,
    pub(crate) wake_at: Option<Timestamp>,
    /// Commands whose answers are awaited.
    waiting: BTreeMap<TicketId, Vec<(CustomerKey, Command)>>,
    /// This core's proposals in their in-memory form.
    decided: BTreeMap<ProposalId, Arc<DecidedEntry>>,
    /// The value of `asked` when each ticket arrived. Only a later proof allows a response.
    asked_before: BTreeMap<TicketId, Proof>,
    /// The latest proofs that this core requested. `proven` has the latest that succeeded.
    asked: Proof,
    proven: Proof,
    /// Pending linearizable reads, each with the highest index acknowledged before it began.
    reading: BTreeMap<TicketId, Lsn>,
    /// The results of reads, watermarks and move steps.
    results: BTreeMap<TicketId, Result<(), Refusal>>,
    /// Submissions whose answers a caller collects.
    tracked: BTreeMap<TicketId, Caller>,
    tracked_answers: BTreeMap<Caller, Vec<(TicketId, Vec<Answer>)>>,
    /// The exact point at which the session must end, measured by the two counters below.
    end: Option<SessionEnd>,
    n_inputs: u64,
    n_proposals: u64,
    pub(crate) watch: Watch,
    /// Whether proposal results may be reordered. `late_report` holds the delayed result.
    reports_late: bool,
    late_report: Option<(ProposalId, ProposeResult)>,
    /// Pending requests to confirm leadership.
    confirmations: VecDeque<ConfirmationId>,
    credit: WorkerCredit,
    worker: WorkerId,
    n_tickets: u64,
    pub(crate) n_incarnations: u64,
    trace: Xxh3,
}

impl Partition {
    /// A partition that is added later takes its clocks from the `first` one.
    pub(crate) fn new(
        id: PartitionId,
        options: &SimOptions,
        catalog: Arc<Catalog>,
        oracle: Rc<RefCell<Oracle>>,
        first: Option<&Self>,
    ) -> Self {
        let (now, monotonic) = first.map_or((START, START), |it| (it.now, it.monotonic));
        let skew_ms = CLOCK_SKEWS_MS[id.get() as usize % CLOCK_SKEWS_MS.len()];
        let disk = Disk::new(options.storage);
        let replica = disk.open_replica(id, options.n_partitions, options.cache_size_bytes);
        let core = new_core(options, options.seed, &replica);
        let mut partition = Self {
            id,
            options: *options,
            n_founded: options.n_partitions,
            now: now.plus(TimeSpan::from_ms(skew_ms)),
            monotonic,
            core,
            replica,
            disk,
            follower: (options.faults.power_cuts).then(|| Follower::new(id, options)),
            journal: JournalModel::default(),
            oracle,
            told: Lsn::default(),
            recorded: Lsn::default(),
            senders: BTreeSet::new(),
            catalog,
            at_worker: VecDeque::new(),
            wake_at: None,
            waiting: BTreeMap::new(),
            decided: BTreeMap::new(),
            asked_before: BTreeMap::new(),
            asked: Proof::default(),
            proven: Proof::default(),
            reading: BTreeMap::new(),
            results: BTreeMap::new(),
            tracked: BTreeMap::new(),
            tracked_answers: BTreeMap::new(),
            end: options.end,
            n_inputs: 0,
            n_proposals: 0,
            watch: Watch::new(options),
            reports_late: options.faults.late_reports,
            late_report: None,
            confirmations: VecDeque::new(),
            credit: WorkerCredit::new(),
            worker: WorkerId(0),
            n_tickets: 0,
            n_incarnations: 0,
            trace: Xxh3::new(),
        };
        partition.lead();
        partition
    }

    /// A hash of all outputs of the core. It is equal for two runs of one seed.
    pub(crate) fn trace_hash(&self) -> u64 {
        self.trace.digest()
    }

    /// Offers the catalog, gains leadership and resubscribes the worker.
    pub(crate) fn lead(&mut self) {
        self.give(Input::CatalogOffered(Arc::clone(&self.catalog)));
        self.give(Input::LeadershipGained);
        self.give(Input::Unsubscribe(self.worker));
        self.worker = WorkerId(self.worker.0 + 1);
        self.credit = WorkerCredit::new();
        self.credit.add(WORKER_CREDIT);
        let subscription = Subscription {
            worker: self.worker,
            name: "w1".to_owned(),
            workspace: WorkspaceId::default_workspace(),
            destinations: Destinations::everything(),
            credit: self.credit.clone(),
            claim_span: TimeSpan::from_secs(30),
        };
        self.give(Input::Subscribe(subscription));
    }

    /// Submits commands. Only the answers for a `caller` can be taken later.
    pub(crate) fn submit(
        &mut self,
        commands: Vec<(CustomerKey, Command)>,
        caller: Option<Caller>,
        order: Option<SubmissionOrder>,
    ) -> TicketId {
        let ticket = self.next_ticket();
        for (customer, command) in &commands {
            self.oracle.borrow_mut().note_submitted(customer, command);
        }
        self.waiting.insert(ticket, commands.clone());
        self.tracked.extend(caller.map(|caller| (ticket, caller)));
        self.give(Input::Submit {
            ticket,
            commands,
            order,
        });
        ticket
    }

    pub(crate) fn take_answers(&mut self, caller: Caller) -> Vec<(TicketId, Vec<Answer>)> {
        self.tracked_answers.remove(&caller).unwrap_or_default()
    }

    /// Offers a catalog, also to later leaders.
    pub(crate) fn offer(&mut self, catalog: &Arc<Catalog>) {
        if self.catalog.revision < catalog.revision {
            self.catalog = Arc::clone(catalog);
            self.give(Input::CatalogOffered(Arc::clone(catalog)));
        }
    }

    /// Whether a submission still waits for its answer.
    pub(crate) fn is_pending(&self, ticket: TicketId) -> bool {
        self.waiting.contains_key(&ticket)
    }

    pub(crate) fn read(&mut self) {
        self.request(|ticket| Input::Read { ticket });
    }

    fn next_ticket(&mut self) -> TicketId {
        self.n_tickets += 1;
        let ticket = TicketId(self.n_tickets);
        self.asked_before.insert(ticket, self.asked);
        ticket
    }

    /// Passes an input to the core and executes its outputs.
    pub(crate) fn give(&mut self, input: Input) {
        self.n_inputs += 1;
        if self.end == Some(SessionEnd::BeforeInput(self.n_inputs)) {
            self.give(Input::LeadershipLost);
            self.lead();
        }
        self.watch.holds_timers &= !matches!(input, Input::AcceptClock);
        let monotonic = clocks::instant(self.monotonic);
        for output in self.core.handle_at(input, self.now, monotonic) {
            self.carry_out(output);
        }
        self.watch_core();
    }

    /// Whether the exact point of [`SimOptions::end`] was reached.
    pub(crate) const fn has_ended(&self) -> bool {
        match self.end {
            None => true,
            Some(SessionEnd::Proposal(n, _)) => self.n_proposals >= n,
            Some(SessionEnd::BeforeInput(n)) => self.n_inputs >= n,
        }
    }

    fn carry_out(&mut self, output: Output) {
        match &output {
            // The encoded bytes have the same information as the debug text, and already exist.
            Output::Propose { encoded, .. } => self.trace.update(encoded),
            other => self.trace.update(format!("{other:?}").as_bytes()),
        }
        match output {
            Output::Propose {
                proposal,
                entry,
                encoded,
            } => {
                self.asked.proposal = proposal.0;
                self.n_proposals += 1;
                let clocks = self.clock_readings();
                let size_bytes = encoded.len();
                if self
                    .watch
                    .proposed(proposal, entry.entry(), size_bytes, clocks)
                {
                    self.count_fault("turn on a head in flight");
                }
                let fate = match self.end {
                    Some(SessionEnd::Proposal(n, fate)) if n == self.n_proposals => Some(fate),
                    Some(_) | None => None,
                };
                self.decided.insert(proposal, entry);
                self.journal.propose(proposal, encoded, fate);
            }
            Output::Reply { ticket, answers } => self.answered(ticket, &answers),
            Output::ReadProven { ticket, result } => self.read_proven(ticket, &result),
            Output::ConfirmLeadership(confirmation) => {
                self.asked.confirmation = confirmation.0;
                self.confirmations.push_back(confirmation);
            }
            Output::Dispatch(dispatch) => self.dispatched(dispatch),
            Output::RelayMessages(sender, _) => drop(self.senders.insert(sender)),
            Output::WakeAt(at) => self.wake_at = Some(at),
            Output::Stopped { reason, .. } => panic!("the partition stopped: {reason}"),
        }
    }

    /// Applies all committed entries, which is all that a single voter needs to do, and then
    /// answers the oldest request to confirm leadership. Returns `false` if there is no request.
    pub(crate) fn confirm(&mut self, leads: bool) -> bool {
        let Some(confirmation) = self.confirmations.pop_front() else {
            return false;
        };
        self.apply_all();
        if leads {
            self.proven.confirmation = confirmation.0;
        }
        self.give(Input::LeadershipConfirmed {
            confirmation,
            leads,
        });
        true
    }

    /// Returns one credit for a handled effect, unless the worker's stream has been replaced.
    pub(crate) fn add_credit(&mut self, worker: WorkerId) {
        if worker == self.worker {
            self.credit.add(1);
            self.give(Input::CreditAdded(self.worker));
        }
    }

    /// Applies all durable entries in order, and reports the results to the core.
    pub(crate) fn apply_all(&mut self) {
        while self.apply_one() {}
    }

    /// Applies one durable entry; `false` when there is none.
    pub(crate) fn apply_one(&mut self) -> bool {
        let Some((lsn, entry)) = self.journal.next_to_apply() else {
            return false;
        };
        // As on a node, this core's proposals are applied from memory, and others from their bytes.
        let decided = entry.proposal.and_then(|it| self.decided.remove(&it));
        let revision_before = self.replica.lock().control().catalog_revision;
        let verdict = {
            let mut replica = self.replica.lock();
            match decided {
                Some(decided) => replica.apply_decided(lsn, &decided, &Bytes::new()),
                None => replica.apply(lsn, Some(&entry.decoded), &Bytes::new()),
            }
        };
        let verdict =
            verdict.unwrap_or_else(|error| panic!("applying {lsn} stopped the partition: {error}"));
        let result = match verdict {
            ApplyVerdict::Applied => {
                if lsn > self.recorded {
                    self.recorded = lsn;
                    let at = Position {
                        partition: self.id,
                        lsn,
                        revisions: [
                            revision_before,
                            self.replica.lock().control().catalog_revision,
                        ],
                    };
                    self.oracle.borrow_mut().applied(at, &entry.decoded);
                    self.note_moves(&entry.decoded);
                }
                ProposeResult::Applied { lsn }
            }
            ApplyVerdict::Superseded => ProposeResult::Superseded,
        };
        if let Some(follower) = &mut self.follower {
            follower.step(&self.journal);
        }
        if let Some(proposal) = entry.proposal {
            self.proposed(proposal, result);
        }
        true
    }

    /// Reports a proposal's result to the core, either immediately or after the next result.
    pub(crate) fn proposed(&mut self, proposal: ProposalId, result: ProposeResult) {
        let is_applied = matches!(result, ProposeResult::Applied { .. });
        let is_late = is_applied && proposal.0.is_multiple_of(REPORTED_LATE_EVERY);
        if self.reports_late && is_late && self.late_report.is_none() {
            self.late_report = Some((proposal, result));
            return;
        }
        self.report(proposal, result);
        self.report_late_one();
    }

    /// Delivers the report that was held back, if there is one.
    pub(crate) fn report_late_one(&mut self) {
        if let Some((proposal, result)) = self.late_report.take() {
            self.count_fault("reported late");
            self.report(proposal, result);
        }
    }

    fn report(&mut self, proposal: ProposalId, result: ProposeResult) {
        if matches!(result, ProposeResult::Applied { .. }) {
            self.proven.proposal = self.proven.proposal.max(proposal.0);
        }
        self.watch.reported(proposal);
        self.give(Input::Proposed { proposal, result });
    }

    /// The worker's unused credit. It must never exceed the granted credit.
    pub(crate) fn credit_left(&self) -> u32 {
        self.credit.left()
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.waiting.is_empty()
            && self.reading.is_empty()
            && self.late_report.is_none()
            && self.confirmations.is_empty()
            && self.journal.pending.is_empty()
            && !self.journal.has_unapplied()
    }

    pub(crate) fn count_fault(&self, fault: &'static str) {
        self.oracle.borrow_mut().count(fault);
    }

    /// Replays the applied journal on a new replica. Returns its state hash and applied index,
    /// which any other replica must match.
    pub(crate) fn replayed(&self) -> (u128, Lsn) {
        let disk = Disk::new(Storage::Plain);
        let replica = disk.open_replica(self.id, self.n_founded, LARGE_CACHE_SIZE_BYTES);
        let mut replica = replica.lock();
        let last = self.replica.lock().applied();
        for (lsn, entry) in self.journal.all().filter(|(lsn, _)| *lsn <= last) {
            replica
                .apply(lsn, Some(entry), &Bytes::new())
                .expect("it was applied before");
        }
        (
            replica
                .state_hash()
                .expect("the memory engine does not fail"),
            replica.applied(),
        )
    }
}

fn new_core(options: &SimOptions, opener_seed: u64, replica: &SharedReplica) -> PartitionCore {
    let options = CoreOptions {
        decide: match options.flaw.and_then(deciding::flawed) {
            Some(flawed) => flawed,
            None if options.faults.panics => deciding::panicking,
            None => deciding::pausing,
        },
        cluster_key: CLUSTER_KEY,
        former_incarnations: [].into(),
        hosted_customers_max: HOSTED_MAX,
        memory: MemoryBounds::default(),
        opener_seed,
        clock_step_max: Some(CLOCK_STEP_MAX),
        delivery: DeliverySettings::default(),
        n_partitions: options.n_partitions,
    };
    PartitionCore::new(options, Box::new(Arc::clone(replica)))
}
