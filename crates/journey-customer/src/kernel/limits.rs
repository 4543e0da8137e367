//! Per-customer limits of the domain core. Limits that several layers share are in
//! `journey_types::limits`.

use journey_types::TimeSpan;
use journey_types::limits::{
    CUSTOMER_STATE_SIZE_BYTES_MAX, INSTANCE_STEPS_PER_TURN_MAX, PROPERTIES_SIZE_BYTES_MAX,
    TURN_SIZE_BYTES_MAX,
};

/// Maximum number of timeline entries in a customer's state: enough to explain the last few days,
/// and few enough to fit in one row. The oldest entry is evicted first.
pub const TIMELINE_ENTRIES_MAX: usize = 32;
/// Maximum encoded size of one timeline entry: one or two lines on a screen. A longer entry is
/// truncated.
pub const TIMELINE_LINE_SIZE_BYTES_MAX: usize = 240;
/// Number of new timeline entries after which the decisions among them are copied to rows of their
/// own. It is half of [`TIMELINE_ENTRIES_MAX`], so no decision is evicted before it is copied.
pub const TIMELINE_SEGMENT_LINES: usize = TIMELINE_ENTRIES_MAX / 2;
/// Maximum size of the decisions in one timeline row. The longest entry fits, and the row fits the
/// smallest possible row size. Further decisions start a new row.
pub const TIMELINE_SEGMENT_SIZE_BYTES_MAX: usize = 280;
/// Maximum number of unmet conditions that one turn reports: more than the number of journeys that
/// listen to one event. Further ones, such as the repetitions of a loop, are omitted.
pub const UNMET_CONDITIONS_MAX: usize = 1_000;
/// Maximum number of distinct skip reasons that are counted at one place in a journey. A journey
/// has few mistakes at one place, but external text can produce unlimited variants. Further reasons
/// share one counter.
pub const SKIP_REASONS_OF_PLACE_MAX: usize = 8;
/// Maximum size of a skip reason's detail text: one line on a screen. A longer text is truncated.
pub const SKIP_REASON_DETAIL_SIZE_BYTES_MAX: usize = 160;
/// Maximum number of queued journey entries per key, which are stored in the customer's state. The
/// oldest entry is dropped first.
pub const QUEUED_ENTRIES_MAX: usize = 10;
/// Maximum number of one customer's entries that wait for the resume of one journey: more than a
/// customer triggers in a day. Further events are rejected with `pause_queue_full`.
pub const PENDING_ENTRIES_MAX: usize = 64;
/// Maximum total size of one customer's pending entries and their buffered events: a quarter of the
/// state size limit. Further events are rejected with `pause_queue_full`.
pub const PENDING_ENTRIES_SIZE_BYTES_MAX: usize = 256 * 1024;
/// Maximum number of raised events that wait to be processed, so that a turn cannot grow without
/// bound. A further `emit` fails.
pub const RAISED_EVENTS_MAX: usize = 256;
/// Maximum total size of the waiting raised events. A paused turn journals them in one fact, which
/// must stay far below the size limit of a turn. A further `emit` fails.
pub const RAISED_EVENTS_SIZE_BYTES_MAX: usize = 256 * 1024;
/// Maximum number of events buffered for one instance of a paused journey: more than a customer
/// sends for one journey in a day. Further events are not buffered, and a fact records each
/// omission.
pub const BUFFERED_EVENTS_MAX: usize = 64;
/// Maximum total size of the events buffered for one customer's paused instances: a quarter of the
/// state size limit. Further events are not buffered.
pub const BUFFER_SIZE_BYTES_MAX: usize = 256 * 1024;
/// Minimum interval between checks of an instance in a paused journey. Later intervals equal the
/// duration of the pause so far, so a pause of one year costs about 20 checks.
pub const HOLD_RECHECK_MIN: TimeSpan = TimeSpan::from_secs(60);
/// Maximum number of other identifiers that a customer remembers: far more than a person has
/// devices, and far below the state size limit. An event that would add another is rejected with
/// `too_many_identifiers`.
pub const IDENTIFIERS_MAX: usize = 100;
/// Steps that an instance can run without a wait, across all pauses of its turn, before it is
/// parked as an infinite loop. This is more than four times what the longest journey of 1,000 steps
/// needs.
pub const LOOP_STEPS_MAX: u32 = 4_352;
/// Bytes of facts that an instance can produce without a wait before it is parked. This ends a
/// write-heavy loop within a second.
pub const LOOP_SIZE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Messages that one step can send without a wait, so that an author's mistake cannot flood a
/// customer. The next message is not sent, and the instance is parked.
pub const LOOP_MESSAGES_MAX: u32 = 10;
/// Minimum response time that counts as a wait in loop detection. A faster response does not reset
/// the loop counters. Gateways accept a message sooner than this, and deliberate polling is slower.
pub const ANSWER_WAIT_MIN: TimeSpan = TimeSpan::from_secs(10);
/// Delay before a customer who still qualifies for a journey, but was denied entry, is evaluated
/// again. It is short enough to notice that a pause has ended, and long enough that a rule that
/// always denies entry costs little.
pub const REQUALIFY_DELAY: TimeSpan = TimeSpan::from_days(1);
/// Half-life of an interest that is not reinforced: one month, as is usual in advertising.
pub const INTEREST_HALF_LIFE_DAYS: i64 = 30;
/// Age in days at which an interest expires. Its weight has then decayed to a thousandth.
pub const INTEREST_DAYS_MAX: i64 = 10 * INTEREST_HALF_LIFE_DAYS;
/// Maximum number of interests per customer. People have a few dozen, and each may cause a daily
/// evaluation. An update that would add more fails.
pub const INTERESTS_MAX: usize = 100;
/// Maximum weight of an interest. Weights are only compared with each other, so the range allows
/// any usual scale. An update with a larger weight fails.
pub const INTEREST_WEIGHT_MAX: f64 = 1_000_000.0;
/// Maximum number of messages that a frequency cap collects for one digest. Further messages are
/// skipped.
pub const DIGEST_MESSAGES_MAX: usize = 50;
/// Maximum total size of a customer's pending digests. Each collected message stores the instance
/// data that it needs for rendering. Further messages are skipped.
pub const DIGESTS_SIZE_BYTES_MAX: usize = 128 * 1024;
/// Attribution window of a goal without `within`, in journeys that assign customers at random. It
/// is the same in every arm, so an arm that ends at once has no disadvantage. Later conversions are
/// not attributed.
pub const ATTRIBUTION_WINDOW: TimeSpan = TimeSpan::from_days(30);
/// Maximum total goal value of one customer in experiment results, in millionths. The sum of
/// squares over 100 million such customers fits in 128 bits. A larger total is clamped.
pub const PERSON_VALUE_MICROS_MAX: i64 = 1_000_000_000 * 1_000_000;
/// Maximum size of a rendered message, including the traits sent with it: the largest designed
/// email, of which a customer's state holds two. Rendering a larger message fails.
pub const RENDERED_SIZE_BYTES_MAX: usize = 384 * 1024;
/// Retention of a message whose `browser_url` shows its stored text, unless a `message_log` policy
/// covers it. Few customers open an older email.
pub const BROWSER_COPY_KEPT_FOR: TimeSpan = TimeSpan::from_days(30);
/// Maximum size of the input of a call or task, equal to the limit for an event's properties. With
/// a larger input, the step fails with `input_too_large`.
pub const INPUT_SIZE_BYTES_MAX: usize = 128 * 1024;
/// Maximum size of an instance key, equal to the limit for a customer or event ID. A longer key is
/// invalid, and no instance starts.
pub const KEY_SIZE_BYTES_MAX: usize = 256;
/// Maximum stored size of a worker's failure reason: one readable line, not a stack trace. A longer
/// reason is truncated.
pub const REASON_SIZE_BYTES_MAX: usize = 512;

/// Maximum number of a customer's messages that frequency caps track: more than a year of daily
/// messages. A further message is held until an earlier one leaves its window.
pub const COUNTED_MESSAGES_MAX: usize = 1_000;
/// Maximum number of attempts for an effect whose destination has no retry budget of its own. With
/// exponential backoff they span about six hours, so a channel can be down overnight. The effect is
/// then dead-lettered.
pub const ATTEMPTS_MAX_DEFAULT: u32 = 20;
/// Default backoff after an effect's first failure. It doubles with every attempt.
pub const BACKOFF_FIRST_DEFAULT: TimeSpan = TimeSpan::from_secs(1);
/// Default maximum backoff between two attempts, before jitter. A channel that recovers is used
/// again within an hour.
pub const BACKOFF_MAX_DEFAULT: TimeSpan = TimeSpan::from_secs(30 * 60);
/// Retention of dead letters and quarantined commands. After it, they expire and cannot be
/// replayed.
pub const INCIDENT_RETENTION: TimeSpan = TimeSpan::from_days(14);
/// Maximum number of dead letters per customer, because they count toward the state size. Further
/// failed effects stay in their queues and are retried infrequently.
pub const DEAD_LETTERS_MAX: usize = 64;
/// Maximum number of quarantined commands per customer. A customer whose commands panic repeatedly
/// is parked much sooner. Further commands are not stored with the customer.
pub const QUARANTINED_COMMANDS_MAX: usize = 8;
/// Total size of a customer's quarantined commands from which no further one is stored.
pub const QUARANTINE_SIZE_BYTES: usize = 128 * 1024;
/// Maximum size of the worker name that is stored with each attempt. A longer name is truncated.
pub const WORKER_NAME_SIZE_BYTES_MAX: usize = 64;
/// Maximum state size up to which an operation creates savepoints, so that savepoints never push a
/// customer over the state size limit. Above it, the change is recorded as not revertible.
pub const SAVING_CUSTOMER_SIZE_BYTES_MAX: usize = CUSTOMER_STATE_SIZE_BYTES_MAX / 2;
/// Grace period for which an expired savepoint and its journey version are kept. A revert that is
/// requested at the last moment needs time to reach every customer.
pub const REVERT_GRACE_PERIOD: TimeSpan = TimeSpan::from_days(1);

/// Maximum number of identifiers merged into one person: a new browser every week for 20 years.
/// Further merges are declined.
pub const MEMBERS_MAX: usize = 1_000;

/// How long a merge can be undone by a split. A later split is rejected.
pub const SPLIT_WITHIN: TimeSpan = TimeSpan::from_days(30);

/// How long a merged identifier's share of the state is kept for a split. It exceeds
/// [`SPLIT_WITHIN`], so a split that is requested at the last moment still arrives in time.
pub const SHARE_KEPT_FOR: TimeSpan = TimeSpan::from_days(31);

/// How long a customer buffers events for instances that a pending merge will bring: longer than a
/// partition stays without a leader.
pub const MERGE_AWAITED_FOR: TimeSpan = TimeSpan::from_hours(1);

/// How long an `email:` profile holds its events while its join request is unanswered. The wait
/// outlasts an election. Afterwards, the profile processes them itself.
pub const ADDRESS_JOIN_AWAITED_FOR: TimeSpan = TimeSpan::from_secs(60);

/// Maximum total size of the events buffered for pending merges: the largest event and a hundred
/// typical ones. Further events are not buffered.
pub const MISSED_EVENTS_SIZE_BYTES_MAX: usize = PROPERTIES_SIZE_BYTES_MAX + 32 * 1024;

/// Maximum number of recent events that a customer keeps for merges and late triggers. A visit has
/// only a few events that an exit, a goal or a wait listens to, and the list is rewritten with each
/// of them. The oldest event with the most frequent name is evicted first.
pub const RECENT_EVENTS_MAX: usize = 32;

/// Maximum total size of the recent events: room for the largest event and several typical ones.
/// Eviction works as for [`RECENT_EVENTS_MAX`].
pub const RECENT_EVENTS_SIZE_BYTES_MAX: usize = PROPERTIES_SIZE_BYTES_MAX + 8 * 1024;

/// How long a recent event still counts in a merge: the usual attribution window. Older events are
/// evicted.
pub const RECENT_EVENTS_KEPT_FOR: TimeSpan = TimeSpan::from_days(30);

/// Two partitions may stamp events this close together in either order: each node's clock can be
/// 500 ms off, and one batch reaches its partitions at different times. Within the tolerance, a
/// merge orders events by `occurred_at`, and an event does not count as earlier than a trigger.
pub const ARRIVAL_ORDER_TOLERANCE: TimeSpan = TimeSpan::from_secs(2);

/// Maximum number of splits that a customer remembers. Splits are rare manual corrections. The
/// oldest is evicted first.
pub const SPLITS_REMEMBERED_MAX: usize = 16;

/// Maximum number of superseded experiment assignments that are kept for a split: enough for
/// several merges of a person who is in several experiments. The oldest is evicted first.
pub const SUPERSEDED_ASSIGNMENTS_MAX: usize = 32;

/// Maximum number of unacknowledged cross-partition messages from one customer: a few full
/// mailboxes. At the limit, a command that would be forwarded is rejected with a retryable error.
pub const RELAY_MESSAGES_MAX: usize = 256;

/// Maximum total size of those messages: a quarter of the state size limit. It is enforced like
/// [`RELAY_MESSAGES_MAX`].
pub const RELAY_SIZE_BYTES_MAX: usize = 256 * 1024;

/// Delay before unacknowledged cross-partition messages are first resent. It is far longer than a
/// normal delivery, so the timer rarely fires.
pub const RESEND_DELAY_FIRST: TimeSpan = TimeSpan::from_secs(1);

/// Interval between later resends. Each resend writes a fact, and an election takes about this
/// long.
pub const RESEND_DELAY_LATER: TimeSpan = TimeSpan::from_secs(3);

/// Delay before an address lookup is first resent. The relay keeps its queue in memory, so the
/// timer is needed only after a failure. It bounds the delay of a first message in a failover.
pub const LOOKUP_BACKOFF_FIRST: TimeSpan = TimeSpan::from_secs(10);

/// Backoff factor of an address lookup. A lookup that waits for minutes is resent only three times.
pub const LOOKUP_BACKOFF_FACTOR: i64 = 3;

/// Longest interval between resends of an address lookup. A million waiting customers then fire
/// about 3,000 timers per second, a small share of what a node can process.
pub const LOOKUP_BACKOFF_MAX: TimeSpan = TimeSpan::from_secs(5 * 60);

/// How long a customer pins the journey versions of instances that it transferred to another
/// customer. It is longer than a publish takes to poll all partitions for unused versions, so a
/// version in transit is not retired.
pub const MOVED_VERSIONS_KEPT_FOR: TimeSpan = TimeSpan::from_hours(1);

/// Maximum number of struggle signals that a customer keeps. Ten of the weakest signals already
/// amount to a struggle. The oldest is evicted first.
pub const EVIDENCE_MAX: usize = 32;

/// Maximum size of a target, topic or page that a detector stores. Only the end of a longer text is
/// kept, and no habit is learned from such a text.
pub const HIT_SIZE_BYTES_MAX: usize = 128;

/// Maximum gap between two page views of one visit. A longer gap starts a new visit.
pub const VISIT_GAP_MAX: TimeSpan = TimeSpan::from_secs(30 * 60);

/// Minimum number of dwell times that a page needs for a meaningful 95th percentile. With fewer, no
/// dwell time is classified as long.
pub const DWELL_CASES_MIN: u64 = 200;

/// Maximum number of pages for which a partition learns dwell times: 1 to 2 MB. Above the limit,
/// the less visited half is evicted.
pub const DWELL_PAGES_MAX: usize = 2_000;

/// Score below which an intent expires. It is reached several half-lives after the last evidence.
pub const INTENT_SCORE_MIN: f64 = 0.01;

/// Maximum number of events kept as the evidence for one intent. The oldest is evicted first.
pub const INTENT_EVIDENCE_MAX: usize = 8;

/// Valence below which a canary counts a customer as upset.
pub const UPSET_BELOW: f64 = -0.5;

/// Range of future times that is searched for the moment when decaying scores change a condition's
/// result. It starts when urgency has lost 3% and ends when trust has fully decayed. If the result
/// never changes in this range, no evaluation is scheduled.
pub const DECAY_SEARCH_RANGE: std::ops::RangeInclusive<TimeSpan> =
    TimeSpan::from_secs(15 * 60)..=TimeSpan::from_days(500);

/// Maximum number of events and of messages in a task's briefing: as many as an agent reads before
/// a call. Only the latest are included.
pub const BRIEFING_LINES_MAX: usize = 10;

/// Maximum number of open trials per customer. A further decision closes the trial that is due
/// first, and a further prediction opens no trial.
pub const OPEN_TRIALS_MAX: usize = 64;

/// Maximum magnitude of features, scores and rewards, so that the sums of their products cannot
/// overflow. Larger values are clamped.
pub const LEARNED_NUMBER_MAX: f64 = 1e6;

/// Minimum probability of an arm when a decision explores. With a lower probability, single cases
/// would dominate an off-policy evaluation.
pub const PROPENSITY_MIN: f64 = 0.01;

/// Number of samples from which Thompson sampling estimates each arm's probability of being the
/// best.
pub const THOMPSON_DRAWS: usize = 32;

/// Maximum number of habits per customer: all hours and weekdays, plus dozens of channels and
/// topics. The least recently updated habit is evicted first.
pub const HABITS_MAX: usize = 96;

/// Maximum number of purposes or channels in one consent event. Forms and consent platforms have
/// only a few. A longer list in an opt-out is treated as an opt-out from all of them.
pub const CONSENT_NAMES_MAX: usize = 32;

/// Maximum size of an unknown value that a warning quotes: enough to recognize it. A longer value
/// is truncated.
pub const CONSENT_QUOTE_SIZE_BYTES_MAX: usize = 64;

/// Maximum number of customers that an address record lists. Families and test accounts share an
/// address among a few customers, and only placeholder addresses have more. A change notifies all
/// holders within two seconds. A full record evicts its oldest former holder. If it has none, the
/// new customer is not tracked.
pub const ADDRESS_HOLDERS_MAX: usize = 500;

/// Maximum number of opt-out scopes per address: a few purposes on a few channels. A further
/// opt-out is stored with the widest scope.
pub const ADDRESS_OPT_OUTS_MAX: usize = 64;

/// Number of broadcasts and scheduled runs for which an address remembers its sender. With a daily
/// newsletter, a second customer's copy is still skipped a month later.
pub const ADDRESS_CLAIMS_MAX: usize = 32;

/// How long a broadcast to a newly shared address waits for the claims of the first holder. A failover
/// takes seconds. After that time, the holder may be lost in a restore, and the broadcast is sent.
pub const CLAIMS_RETURN_WAIT_MAX: TimeSpan = TimeSpan::from_secs(10 * 60);

/// Maximum number of a customer's former addresses whose message tokens still resolve. Push tokens
/// change most often, a few times a year. The oldest address is evicted first.
pub const FORMER_ADDRESSES_MAX: usize = 128;

/// Maximum number of the other recipients of a customer's transactional messages whose reports and
/// links still resolve. Each takes 10 bytes of the customer's state. The oldest is evicted first.
pub const NAMED_RECIPIENTS_MAX: usize = 1_024;

/// Size of a chunk of a file: half of the limits on a state and on a turn.
pub const FILE_CHUNK_SIZE_BYTES: usize = CUSTOMER_STATE_SIZE_BYTES_MAX / 2;

/// Maximum number of chunks in one customer's unsent messages: 256 small invoices, or 128 MiB.
/// Further messages with attachments are rejected until earlier ones are sent.
pub const ATTACHMENT_CHUNKS_MAX: usize = 256;

/// Maximum size of the reason in a message's status. A longer reason is truncated, and the timeline
/// has the longer text.
pub const STATUS_REASON_SIZE_BYTES_MAX: usize = 160;

/// Maximum number of links of one message whose clicks count per link. Their labels are stored with
/// the customer, and a person rarely clicks more.
pub const CLICKED_LINKS_MAX: usize = 10;

/// Maximum size of a link in a report. With an ellipsis, it fits into the label of a counter.
pub const LINK_LABEL_SIZE_BYTES_MAX: usize = 125;

const _: () = assert!(
    BUFFER_SIZE_BYTES_MAX * 4 <= CUSTOMER_STATE_SIZE_BYTES_MAX,
    "a customer has room for more than what pauses keep"
);
const _: () = assert!(
    RAISED_EVENTS_SIZE_BYTES_MAX * 2 <= TURN_SIZE_BYTES_MAX,
    "a pause fits into a turn"
);
const _: () = assert!(
    (QUARANTINE_SIZE_BYTES + PROPERTIES_SIZE_BYTES_MAX) * 4 <= CUSTOMER_STATE_SIZE_BYTES_MAX,
    "a customer has room for more than its quarantine"
);
const _: () = assert!(
    LOOP_STEPS_MAX as usize == 17 * INSTANCE_STEPS_PER_TURN_MAX,
    "a loop ends with a whole share of steps"
);

/// How long the records of a finished parallel run are kept after the newest one. The report stays
/// available for a quarter after the switch.
pub const RUN_RECORDS_KEPT_FOR: TimeSpan = TimeSpan::from_days(90);

/// Maximum size of a message name or a reason in a record of a parallel run. It equals the longest
/// name in `parallel_run.messages`. A longer text is truncated.
pub const RUN_TEXT_SIZE_BYTES_MAX: usize = 256;

/// Maximum number of steps that a review runs for one customer before the message. It ends a loop.
pub const REVIEW_STEPS_MAX: usize = 200;

/// Maximum number of deferrals that a review follows for one message. Caps and quiet hours can defer
/// it in turn.
pub const REVIEW_DEFERRALS_MAX: usize = 8;
