//! The options of a run: its seed, length, workload and faults.

use journey_types::ClusterKey;

/// The secret of the simulated cluster.
pub(crate) const CLUSTER_KEY: ClusterKey = ClusterKey::new([7; 16]);

/// Too small for all customers of a run, so that replicas evict constantly.
const SMALL_CACHE_SIZE_BYTES: usize = 16 * 1024;
/// Enough for all customers. Such a run is much faster, because it rarely decodes a customer.
pub(crate) const LARGE_CACHE_SIZE_BYTES: usize = 16 * 1024 * 1024;

/// The faults that a run may inject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Faults {
    /// Proposals are rejected while later ones are accepted.
    pub refusals: bool,
    /// Proposals are reported lost, and may or may not be committed.
    pub losses: bool,
    /// Entries are appended twice, as at-least-once consensus may do.
    pub repeats: bool,
    /// Leadership is lost and gained.
    pub leader_changes: bool,
    /// Power cuts of one node or of all nodes. They lose unsynced writes to the log and the state.
    pub power_cuts: bool,
    /// The clock steps back and forth by up to an hour.
    pub clock_steps: bool,
    /// The clock jumps ahead by more than a day, which holds timers until it is accepted.
    pub clock_jumps: bool,
    /// The result of a proposal is reported after the result of the next one.
    pub late_reports: bool,
    /// `decide` panics for some customer states.
    pub panics: bool,
    /// One customer receives enough poison events at once to be parked, if they panic.
    pub poison_bursts: bool,
    /// Cross-partition messages and their receipts are lost, duplicated, delayed and reordered.
    pub messages: bool,
    /// Slot movers crash, continue after they were replaced, and repeat old requests.
    pub movers: bool,
}

impl Faults {
    /// All faults.
    pub const ALL: Self = Self {
        refusals: true,
        losses: true,
        repeats: true,
        leader_changes: true,
        power_cuts: true,
        clock_steps: true,
        clock_jumps: true,
        late_reports: true,
        panics: true,
        poison_bursts: true,
        messages: true,
        movers: true,
    };
    /// No faults.
    pub const NONE: Self = Self {
        refusals: false,
        losses: false,
        repeats: false,
        leader_changes: false,
        power_cuts: false,
        clock_steps: false,
        clock_jumps: false,
        late_reports: false,
        panics: false,
        poison_bursts: false,
        messages: false,
        movers: false,
    };
}

/// The activity of a run in addition to events, enroll calls and deliveries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Workload {
    /// Merges by request and by login.
    pub merges: bool,
    /// Splits.
    pub splits: bool,
    /// Erasures.
    pub erasures: bool,
    /// Shared email addresses and their suppression.
    pub addresses: bool,
    /// Pauses, resumes, launches and reschedules, and a new version of a journey.
    pub operations: bool,
    /// Shredding, usage counts, version retirement and snapshots.
    pub jobs: bool,
    /// A source that numbers its events.
    pub sources: bool,
    /// Resizes, which move slots to new partitions.
    pub resizes: bool,
    /// Timers beyond the timer horizon. They also need jobs, clock jumps and storage in blocks.
    pub distant_timers: bool,
}

impl Workload {
    /// Everything. Such a run uses the newest stored format.
    pub const ALL: Self = Self::every(true);
    /// Nothing else. Such a run uses the oldest stored format of a running cluster.
    pub const NONE: Self = Self::every(false);

    const fn every(is_on: bool) -> Self {
        Self {
            merges: is_on,
            splits: is_on,
            erasures: is_on,
            addresses: is_on,
            operations: is_on,
            jobs: is_on,
            sources: is_on,
            resizes: is_on,
            distant_timers: is_on,
        }
    }
}

/// How replicas store their rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Storage {
    /// Without encryption.
    Plain,
    /// Encrypted row by row.
    Rows,
    /// In compressed, encrypted blocks.
    Blocks,
}

/// The options of one run.
#[derive(Debug, Clone, Copy)]
pub struct SimOptions {
    /// The seed for all random choices.
    pub seed: u64,
    /// Number of steps with faults. Afterward, the faults stop and the cluster must drain.
    pub n_steps: u32,
    /// Number of customers.
    pub n_customers: u32,
    /// Partitions at the start.
    pub n_partitions: u32,
    /// The activity in addition to events.
    pub workload: Workload,
    /// How replicas store their rows.
    pub storage: Storage,
    /// The size of each replica's cache of unmodified customers.
    pub cache_size_bytes: usize,
    /// Whether the run prints each fact, or in the Raft simulation each fault and election.
    pub prints_journal: bool,
    /// The faults to inject.
    pub faults: Faults,
    /// An exact point at which the session ends, in addition to any random faults.
    pub end: Option<SessionEnd>,
    /// A bug to inject, which an invariant must find.
    pub flaw: Option<Flaw>,
}

/// A bug that the harness injects, to show that an invariant finds it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Flaw {
    /// `decide` ignores consent.
    AnswersForgotten,
    /// `decide` ignores the customer's time zone.
    ZoneForgotten,
    /// `decide` ignores earlier messages.
    DispatchesForgotten,
    /// `decide` does not deduplicate events.
    EventIdsForgotten,
    /// `decide` ignores suppressions.
    SuppressionsForgotten,
    /// Address records do not deduplicate cross-partition messages.
    MessagesForgotten,
    /// The relay confirms forwarded events that it has not delivered.
    ReceiptsForged,
    /// No replica shreds its rows.
    ShreddingSkipped,
    /// Pauses do not reach the partitions.
    PausesIgnored,
    /// A reschedule reaches the partitions one catalog revision late.
    ReschedulesDelayed,
    /// A version is retired although partitions still need it.
    RetiredEarly,
    /// A slot move leaves the positions of numbered events behind.
    PositionsDropped,
    /// In the Raft simulation, all disks lose writes that they had flushed.
    DisksRolledBack,
}

/// An exact point at which a session ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SessionEnd {
    /// The proposal with this number, counted from 1, fails in the given way.
    Proposal(u64, Fate),
    /// Leadership is lost and regained before the input with this number, counted from 1.
    BeforeInput(u64),
}

/// The way in which a proposal fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// Rejected, although later proposals may be accepted.
    Refused,
    /// Reported lost, and never appended.
    Lost,
    /// Reported lost, but appended in its original position.
    LostAndLanded,
    /// Reported lost, but appended after the entries of later sessions.
    LostAndLate,
}

impl SimOptions {
    /// A run of one partition with every fault. Only even seeds inject panics, because the
    /// guarantees are stronger without them.
    #[must_use]
    pub const fn of_seed(seed: u64) -> Self {
        Self {
            seed,
            n_steps: 600,
            n_customers: 6,
            n_partitions: 1,
            workload: Workload::NONE,
            storage: match seed % 3 {
                0 => Storage::Blocks,
                1 => Storage::Rows,
                _ => Storage::Plain,
            },
            cache_size_bytes: SMALL_CACHE_SIZE_BYTES,
            prints_journal: false,
            faults: Faults {
                panics: seed.is_multiple_of(2),
                ..Faults::ALL
            },
            end: None,
            flaw: None,
        }
    }

    /// A run of several partitions with every fault and the whole workload.
    #[must_use]
    pub const fn of_cluster(seed: u64) -> Self {
        Self {
            // Resize steps run in addition to these.
            n_steps: 700,
            n_customers: 7,
            n_partitions: 1 + (seed / 6 % 3) as u32,
            workload: Workload::ALL,
            cache_size_bytes: match seed % 5 {
                0 => SMALL_CACHE_SIZE_BYTES,
                _ => LARGE_CACHE_SIZE_BYTES,
            },
            ..Self::of_seed(seed)
        }
    }

    /// Whether the run has timers beyond the timer horizon. Only storage in blocks has a horizon.
    pub(crate) const fn has_distant_timers(&self) -> bool {
        self.workload.distant_timers
            && self.workload.jobs
            && self.faults.clock_jumps
            && matches!(self.storage, Storage::Blocks)
    }

    /// Whether the run has more than events on one partition.
    pub(crate) fn is_cluster(&self) -> bool {
        self.n_partitions > 1 || self.workload != Workload::NONE
    }
}
