//! Limits of the partition leader.

use std::time::Duration;

use journey_types::{TimeSpan, limits::TURN_SIZE_BYTES_MAX};

use crate::limits::TIMER_HORIZON_AHEAD_MIN;

/// Encoded size at which a batch is closed. This is a target, not the size limit of an entry: a
/// larger turn gets a batch of its own.
pub const BATCH_SIZE_BYTES_TARGET: usize = 48 * 1024;
/// Maximum encoded size of an entry, equal to the limit of the Raft log. A larger decision is
/// quarantined before it is proposed.
pub const ENTRY_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Upper bound of an entry's size beyond its turn: the session, the batch number, the framing and
/// the position of a numbered event.
pub const ENTRY_OVERHEAD_BYTES: usize = 256;
/// Maximum number of proposed batches without a result. The next batch is decided while one is
/// written to disk, and four measured no faster than two. A decision that needs its own entry can
/// exceed the limit by one. Further commands wait in their mailboxes.
pub const PROPOSALS_IN_FLIGHT_MAX: usize = 2;
/// Maximum number of turns in one call of the core, so that turns without facts (duplicates, stale
/// timers) cannot monopolize its thread. The remaining turns run in the next call.
pub const TURNS_PER_CALL_MAX: usize = 1_024;
/// Default for the approximate memory of one partition's active customers. Above it, the least
/// recently used idle customers are passivated.
pub const HOSTED_SIZE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes for active customers that allow one timer in memory. The timers then take at most three
/// times as much as those customers, or a fifth of the cache.
pub const HOSTED_BYTES_PER_TIMER: usize = 64;
/// The same for one customer's offers, which are larger.
pub const HOSTED_BYTES_PER_OFFER: usize = 256;
/// Minimum capacity of the timer heap and of the offer index: several pages and batches.
pub const INDEX_ENTRIES_MIN: usize = 2 * OFFERING_CUSTOMERS_AMPLE;
/// Maximum number of a customer's commits between two measurements of its memory size. A
/// measurement traverses the whole state.
pub const COMMITS_BETWEEN_MEASURES: u8 = 16;
/// Estimated memory of an active customer beyond its state: the mailbox, indexes and shared
/// pointers.
pub const HOSTED_OVERHEAD_BYTES: usize = 512;
/// Maximum number of customers loaded from storage in one call when loads are throttled. That takes
/// about 10 ms. Further loads wait, so that customers in memory are served in between.
pub const COLD_LOADS_PER_CALL_MAX: usize = 512;
/// Maximum number of customers that one call checks for passivation. It is more than one call can
/// activate, and it bounds the scan when all customers are busy.
pub const PASSIVATION_LOOKS_MAX: usize = 2_048;
/// Maximum number of customers whose timers fire in one batch, so that a burst of timers cannot
/// starve ingestion. Further timers fire in later batches.
pub const TIMER_FIRES_PER_BATCH_MAX: usize = 256;
/// Bytes of a batch that timers can use. It is half of the batch, so even a million simultaneous
/// timers cannot starve ingestion. Further timers fire in later batches.
pub const TIMER_FIRES_SIZE_BYTES_TARGET: usize = BATCH_SIZE_BYTES_TARGET / 2;
/// Maximum number of armed timers in memory: about 20 MB of keys. Later timers are loaded from
/// storage as they approach.
pub const TIMERS_IN_MEMORY_MAX: usize = 100_000;
/// Timers that are due later than this are kept only in storage. A customer who waits for a year
/// then needs no memory, and a distant timer that moves with every event changes only in storage.
pub const TIMERS_AHEAD_MAX: TimeSpan = TimeSpan::from_hours(7 * 24);
/// When the loaded timers cover less than this time, the next ones are loaded, long before the
/// first of them is due.
pub const TIMERS_AHEAD_MIN: TimeSpan = TimeSpan::from_hours(84);
/// Page size for loading timers from the replica. A page takes about 3 ms, including the check of
/// each row against the customer's head row.
pub const TIMERS_LOADED_AT_ONCE: usize = 256;
/// Maximum number of timer pages loaded before one batch. During a burst of timers, every partition
/// loads this many while events wait. A batch fires at most one page.
pub const TIMER_PAGES_PER_LOAD_MAX: usize = 4;
/// Delay before a due timer that produced no facts fires again. Without it, a bug in `decide` would
/// cause a busy loop.
pub const IDLE_FIRE_PAUSE: TimeSpan = TimeSpan::from_secs(60);
/// Maximum number of customers with claimable effects that are tracked in memory. Further customers
/// are found by paging through the replica.
pub const OFFERING_CUSTOMERS_MAX: usize = 50_000;
/// Page size for scanning the replica for customers with claimable effects. One call reads one
/// page, which costs about as much as a batch.
pub const OFFERS_LOADED_AT_ONCE: usize = 64;
/// With offers of this many customers in memory, workers have enough to do, and the scan for
/// further offers pauses between pages.
pub const OFFERING_CUSTOMERS_AMPLE: usize = 1_024;
/// The pause between offer pages, per partition. A page takes about 2 ms, so all partitions
/// together use about half a core. Without the pause, they delay every request by hundreds of
/// milliseconds.
pub const OFFER_PAGE_REST_PER_PARTITION: Duration = Duration::from_millis(4);
/// Page size of a sweep. The turns of one page run before the next page starts, so a new command
/// waits for at most one page.
pub const CUSTOMERS_SWEPT_AT_ONCE: usize = 64;
/// Maximum number of index entries that one page of a sweep evaluates. That takes about as long as
/// the turns of a page.
pub const CUSTOMERS_FILTERED_AT_ONCE: usize = 2_048;

/// Pause between counting a new segment and recording its members. It leaves the cores to the counts
/// of the other partitions, which a user waits for.
pub const PAUSE_AFTER_COUNT: Duration = Duration::from_millis(500);

/// How long a sweep waits for workers to take the messages of a page. With 16 partitions, it follows
/// a channel of at least 2,000 messages per second, and runs ahead of a slower one.
pub const SWEEP_WAITS_FOR_WORKERS: Duration = Duration::from_millis(500);
/// How long a sweep stays throttled after an event on its node. A few events per second keep it
/// throttled, and a single event costs it little.
pub const SWEEP_YIELDS_FOR: Duration = Duration::from_secs(1);
/// Average number of partitions that process a sweep page concurrently while events arrive. On two
/// cores, four partitions sweep 20% faster but double the typical latency, and one partition sweeps
/// half as fast.
pub const PARTITIONS_SWEEPING_AT_ONCE: u32 = 2;
/// Maximum pause between two pages of a sweep or a scan, so that it completes however busy the node
/// is.
pub const SWEEP_REST_MAX: Duration = Duration::from_millis(250);
/// How long the computed values of goals are cached. They change slowly, and computing them reads
/// all counts of the partition.
pub const GOALS_WEIGHED_FOR: TimeSpan = TimeSpan::from_secs(60);
/// Maximum number of claims waiting in mailboxes, so that a large outbox never crowds ingestion out
/// of a batch. Further effects are claimed later.
pub const CLAIMS_WAITING_MAX: usize = 128;
/// Duration of a claim when the worker's subscription specifies none. When the claim expires, the
/// effect is offered again.
pub const CLAIM_SPAN_DEFAULT: TimeSpan = TimeSpan::from_secs(60);
/// Minimum duration of a claim. With less, an effect would be offered again while still in transit.
/// A shorter duration is raised to this value.
pub const CLAIM_SPAN_MIN: TimeSpan = TimeSpan::from_secs(5);
/// Maximum duration of a claim, which is how long a dead worker can withhold an effect from other
/// workers. A longer duration is clamped.
pub const CLAIM_SPAN_MAX: TimeSpan = TimeSpan::from_hours(12);
/// Maximum time from a claim's turn until dispatch. It bounds how stale the consent check can be. A
/// later effect is returned instead of dispatched.
pub const DISPATCH_AFTER_TURN_MAX: Duration = Duration::from_secs(2);
/// Delay before an effect whose claim was rejected is offered again, which prevents a busy loop.
pub const REFUSED_CLAIM_PAUSE: TimeSpan = TimeSpan::from_secs(1);
/// Interval at which a partition with effects but no credit polls for credit that another partition
/// has returned.
pub const CREDIT_POLL: TimeSpan = TimeSpan::from_secs(1);
/// Maximum number of worker streams per partition. Every stream is checked for each claimable
/// effect. Further subscriptions are rejected.
pub const WORKERS_MAX: usize = 1_024;
/// Maximum retry delay that a worker can request. A delay of more than a day means that the channel
/// is gone, which is a different outcome. A longer delay is clamped.
pub const RETRY_AFTER_MAX: TimeSpan = TimeSpan::from_hours(24);
/// Number of consecutive times that an effect returned without an attempt is offered again
/// immediately. In a rolling restart, workers return their effects one after another, and nodes
/// return effects that they could not send. More returns indicate a worker that returns everything.
/// Each round costs two facts, so backoff starts.
pub const RETURNS_AT_ONCE_MAX: u32 = 3;
/// Initial backoff after [`RETURNS_AT_ONCE_MAX`] consecutive returns. It doubles with each further
/// return.
pub const RETURN_PAUSE_FIRST: Duration = Duration::from_secs(1);
/// Maximum backoff for returned effects, before jitter. A repaired worker receives all effects
/// within minutes, and a broken one costs almost nothing.
pub const RETURN_PAUSE_MAX: Duration = Duration::from_secs(5 * 60);
/// Number of panics within [`STRIKES_WINDOW`] that parks a customer, until an operator releases it.
pub const STRIKES_MAX: usize = 3;
/// The window in which panics count toward [`STRIKES_MAX`].
pub const STRIKES_WINDOW: TimeSpan = TimeSpan::from_secs(60);
/// Maximum size of one partition's dead letters, which is 1 GiB of disk for 16 partitions. At the
/// limit, the queue stops and reports it. Nothing is dropped.
pub const DEAD_LETTERS_SIZE_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Maximum size of one partition's durable quarantine: a few hundred events of the maximum size, or
/// thousands of typical ones. Further commands are not stored durably.
pub const QUARANTINE_SIZE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Maximum number of stopped queues that are reported by name. When the dead letter budget is
/// exhausted, every queue can stop. Further queues stop without being listed.
pub const STOPPED_QUEUES_MAX: usize = 256;
/// Maximum number of quarantined commands kept in memory for inspection. A command holds at most
/// one event. The oldest is evicted first.
pub const QUARANTINED_COMMANDS_MAX: usize = 256;
/// Maximum size of a panic message that is stored and returned. A longer message is truncated.
pub const PANIC_TEXT_SIZE_BYTES_MAX: usize = 512;
/// Initial backoff before a failed session is reopened. It doubles up to [`SESSION_PAUSE_MAX`].
pub const SESSION_PAUSE_FIRST: Duration = Duration::from_millis(20);
/// Maximum backoff between attempts to open a session: well below a caller's timeout.
pub const SESSION_PAUSE_MAX: Duration = Duration::from_secs(1);
/// How long commands wait for a new leader to receive the latest publish: a few elections of the
/// metadata group. After that, they are rejected until the documents arrive.
pub const CATALOG_WAIT_MAX: TimeSpan = TimeSpan::from_secs(3);
/// Interval at which an idle leader reads its clock, so that hours of idleness are not mistaken for
/// a clock jump.
pub const CLOCK_LOOK: TimeSpan = TimeSpan::from_hours(1);
/// The same interval while timers are held after a clock jump or a restore. It is short because the
/// hold may end at any moment.
pub const HELD_CLOCK_LOOK: TimeSpan = TimeSpan::from_secs(1);
/// Maximum lag of the journaled stamp behind an idle leader's clock. Beyond it, the leader journals
/// the time, so that the restart of an idle node is not mistaken for a clock jump.
pub const STAMP_LAG_MAX: TimeSpan = TimeSpan::from_hours(6);
/// Maximum accepted jump of a single node's clock. A larger jump holds the timers, because
/// a wrong clock would fire them all at once.
pub const CLOCK_STEP_MAX: TimeSpan = TimeSpan::from_hours(24);

const _: () = assert!(
    TURN_SIZE_BYTES_MAX * 2 <= ENTRY_SIZE_BYTES_MAX,
    "a turn at its bound fits into an entry, with the keys around it"
);
const _: () = assert!(
    TIMER_FIRES_SIZE_BYTES_TARGET * 2 <= BATCH_SIZE_BYTES_TARGET,
    "timers may not starve ingest"
);
const _: () = assert!(
    0 < TIMERS_AHEAD_MIN.ms() && TIMERS_AHEAD_MIN.ms() < TIMERS_AHEAD_MAX.ms(),
    "what is loaded lies ahead when it is loaded on"
);
const _: () = assert!(
    TIMERS_AHEAD_MAX.ms() + STAMP_LAG_MAX.ms() + CLOCK_LOOK.ms() < TIMER_HORIZON_AHEAD_MIN.ms(),
    "timers are indexed before a leader loads them"
);
const _: () = assert!(
    STAMP_LAG_MAX.ms() + CLOCK_LOOK.ms() < CLOCK_STEP_MAX.ms(),
    "an idle node is not taken for one whose clock jumped"
);
const _: () = assert!(
    DISPATCH_AFTER_TURN_MAX.as_millis() < CLAIM_SPAN_MIN.ms().unsigned_abs() as u128,
    "a claim outlives its hand-over"
);
