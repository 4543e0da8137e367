//! Bounds of one customer that only this crate uses, each with its reason.

use journey_types::TimeSpan;
use journey_types::limits::{
    CUSTOMER_STATE_SIZE_BYTES_MAX, INSTANCE_STEPS_PER_TURN_MAX, PROPERTIES_SIZE_BYTES_MAX,
    TURN_SIZE_BYTES_MAX,
};

/// Timeline entries kept: enough to answer "why did this happen" for the last days, small enough to
/// stay in a row.
pub const TIMELINE_ENTRIES_MAX: usize = 32;
/// Bytes of one line of a timeline, as data: a line or two on a screen.
pub const TIMELINE_LINE_SIZE_BYTES_MAX: usize = 240;
/// Lines after which those among them that are decisions go into rows of their own: half of the
/// latest, so that none is lost.
pub const TIMELINE_SEGMENT_LINES: usize = TIMELINE_ENTRIES_MAX / 2;
/// Bytes of decisions in one row: the longest line fits, and the row fits the shortest that there
/// may be.
pub const TIMELINE_SEGMENT_SIZE_BYTES_MAX: usize = 280;
/// Conditions that one turn tells to have let nothing happen: more than there are journeys that
/// listen to one event. What a loop repeats beyond them is left out.
pub const UNMET_CONDITIONS_MAX: usize = 1_000;
/// Different things that are counted to stand in the way at one place of a journey; the others are
/// summed. A journey has few mistakes at one place, and text from outside makes endless ones.
pub const OBSTACLES_OF_PLACE_MAX: usize = 8;
/// Bytes of what is said of one of them: a line on a screen.
pub const OBSTACLE_DETAIL_SIZE_BYTES_MAX: usize = 160;
/// Maximum number of queued entries per key.
pub const QUEUED_ENTRIES_MAX: usize = 10;
/// Raised events that wait to be taken in: an `emit` beyond it fails, so that no turn grows without
/// end.
pub const RAISED_EVENTS_MAX: usize = 256;
/// Bytes of raised events that wait: a paused turn journals them in one fact, which must stay far
/// below a turn's size.
pub const RAISED_EVENTS_SIZE_BYTES_MAX: usize = 256 * 1024;
/// Events kept for one instance of a paused journey: more than a customer does in a day that
/// concerns one journey.
pub const KEPT_EVENTS_MAX: usize = 64;
/// Bytes of all events kept for one customer: a quarter of what its state may take.
pub const KEPT_EVENTS_SIZE_BYTES_MAX: usize = 256 * 1024;
/// How soon an instance of a paused journey is looked at again; then after as long as the pause has
/// lasted, so that a pause of a year costs it some twenty looks.
pub const HELD_BACK_LOOK_MIN: TimeSpan = TimeSpan::from_secs(60);
/// Other identifiers of one customer that are remembered: far more than a person has devices, far
/// below its bound.
pub const IDENTIFIERS_MAX: usize = 100;
/// Steps that an instance can run without a wait, across all pauses of its turn, before it is
/// parked as an infinite loop. This is more than four times what the longest journey of 1,000 steps
/// needs.
pub const LOOP_STEPS_MAX: u32 = 4_352;
/// Bytes of facts that an instance can produce without a wait. This ends a write-heavy loop within
/// a second.
pub const LOOP_SIZE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Messages that one step can send without a wait, so that an author's mistake cannot flood a
/// customer.
pub const LOOP_MESSAGES_MAX: u32 = 10;
/// An answer that comes sooner is no wait: longer than gateways take to accept a message, shorter
/// than anybody polls.
pub const ANSWER_WAIT_MIN: TimeSpan = TimeSpan::from_secs(10);
/// Whoever qualifies still for a journey and was refused is asked about so much later: often enough
/// for a pause that has ended, and seldom enough for a rule that refuses them for ever.
pub const QUALIFIED_AGAIN_AFTER: TimeSpan = TimeSpan::from_days(1);
/// How long an interest takes to halve where nothing tells of it again: a month, as advertisers
/// count them.
pub const INTEREST_HALF_LIFE_DAYS: i64 = 30;
/// After so many days an interest is gone: it is a thousandth of what it was.
pub const INTEREST_DAYS_MAX: i64 = 10 * INTEREST_HALF_LIFE_DAYS;
/// Interests of one customer: people have tens, and each may have them looked at daily.
pub const INTERESTS_MAX: usize = 100;
/// The strongest interest: weights are compared with one another, whatever their scale.
pub const INTEREST_WEIGHT_MAX: f64 = 1_000_000.0;
/// Maximum number of messages that a cap collects for one digest.
pub const DIGEST_MESSAGES_MAX: usize = 50;
/// Bytes of all that is gathered of a customer: what each message sees of its instance is kept with
/// it.
pub const DIGESTS_SIZE_BYTES_MAX: usize = 128 * 1024;
/// Attribution window of a goal without `within`, in journeys that assign customers at random. It
/// is the same in every arm, so an arm that ends at once has no disadvantage.
pub const GOALS_COUNT_FOR: TimeSpan = TimeSpan::from_days(30);
/// The most that one customer's goals are worth in the results of an experiment, in millionths:
/// squares of a hundred million such customers fit a sum of 128 bits.
pub const PERSON_VALUE_MICROS_MAX: i64 = 1_000_000_000 * 1_000_000;
/// Bytes of one rendered message: far above any real template, far below the customer's own bound.
pub const RENDERED_SIZE_BYTES_MAX: usize = 128 * 1024;
/// Bytes of what a call or task is given: as much as the properties of an event.
pub const INPUT_SIZE_BYTES_MAX: usize = 32 * 1024;
/// Maximum size of an instance key.
pub const KEY_SIZE_BYTES_MAX: usize = 256;
/// Bytes of a worker's reason that are kept: a line for people, not a stack trace.
pub const REASON_SIZE_BYTES_MAX: usize = 512;

/// Messages that caps count of one customer: more than anybody is sent in a year of daily ones;
/// what would be one too many waits.
pub const COUNTED_MESSAGES_MAX: usize = 1_000;
/// Handings over of an effect where its destination has no budget of its own: with doubling pauses
/// about six hours, so that a channel may be down for a night shift.
pub const ATTEMPTS_MAX_DEFAULT: u32 = 20;
/// The pause after an effect's first failure; it doubles with every attempt.
pub const RETRY_PAUSE_FIRST_DEFAULT: TimeSpan = TimeSpan::from_secs(1);
/// The longest pause between two attempts, before jitter: a channel that comes back is used within
/// the hour.
pub const RETRY_PAUSE_MAX_DEFAULT: TimeSpan = TimeSpan::from_secs(30 * 60);
/// Retention of dead letters and quarantined commands.
pub const SET_ASIDE_SPAN: TimeSpan = TimeSpan::from_days(14);
/// Dead letters of one customer: they count towards its size; beyond it effects stay in their
/// queues, tried seldom.
pub const DEAD_LETTERS_MAX: usize = 64;
/// Quarantined commands of one customer: a command holds at most one event of 32 KiB, and a
/// customer whose commands panic over and over is parked long before.
pub const QUARANTINED_COMMANDS_MAX: usize = 8;
/// Bytes of a worker's name that are kept with each attempt.
pub const WORKER_NAME_SIZE_BYTES_MAX: usize = 64;
/// Up to which size of a customer its instances are saved for a revert: savepoints must not be what
/// makes it too large.
pub const SAVING_CUSTOMER_SIZE_BYTES_MAX: usize = CUSTOMER_STATE_SIZE_BYTES_MAX / 2;
/// How long after its time a savepoint still holds its version: a revert that is asked at the last moment
/// has to reach everybody.
pub const REVERT_FOLLOWED_WITHIN: TimeSpan = TimeSpan::from_days(1);

/// Identifiers merged into one person: a new browser every week for twenty years.
pub const MEMBERS_MAX: usize = 1_000;

/// How long a merge can be undone by a split.
pub const SPLIT_WITHIN: TimeSpan = TimeSpan::from_days(30);

/// How long the share of a member is kept: a split that is asked at the last moment has to arrive.
pub const SHARE_KEPT_FOR: TimeSpan = TimeSpan::from_days(31);

/// How long events are kept for journeys that are on their way: longer than a partition is without a leader.
pub const MERGE_AWAITED_FOR: TimeSpan = TimeSpan::from_hours(1);

/// Bytes of those events: hundreds of usual ones, an eighth of what a customer may take.
pub const MISSED_EVENTS_SIZE_BYTES_MAX: usize = 128 * 1024;

/// Recent events that a customer keeps for a later merge. A visit has only a few events that an exit,
/// a goal or a wait listens to, and the list is rewritten with each of them.
pub const RECENT_EVENTS_MAX: usize = 32;

/// Total size of the recent events: room for the largest event and some usual ones.
pub const RECENT_EVENTS_SIZE_BYTES_MAX: usize = PROPERTIES_SIZE_BYTES_MAX + 8 * 1024;

/// How long a recent event counts after a merge: the usual attribution window.
pub const RECENT_EVENTS_KEPT_FOR: TimeSpan = TimeSpan::from_days(30);

/// Two partitions may stamp events this close together in either order: each node's clock can be
/// 500 ms off, and one batch reaches its partitions at different times.
pub const ARRIVAL_ORDER_TOLERANCE: TimeSpan = TimeSpan::from_secs(2);

/// Splits that a customer remembers, the newest. Splits are rare manual corrections.
pub const SPLITS_REMEMBERED_MAX: usize = 16;

/// Superseded experiment assignments that are kept for a split, the newest: several merges of a
/// person who is in several experiments.
pub const SUPERSEDED_ASSIGNMENTS_MAX: usize = 32;

/// Parcels on their way from one customer before it refuses what it would forward: some full mailboxes.
pub const PARCELS_MAX: usize = 256;

/// Their bytes: a quarter of what a customer may take.
pub const PARCELS_SIZE_BYTES_MAX: usize = 256 * 1024;

/// After how long parcels are sent again: far longer than they take, so that the timer seldom fires.
pub const RESEND_PAUSE_FIRST: TimeSpan = TimeSpan::from_secs(1);

/// The same from then on: each time is a fact, and an election takes about as long.
pub const RESEND_PAUSE_LATER: TimeSpan = TimeSpan::from_secs(3);

/// How long a customer holds versions that it gave away: longer than a publish asks all partitions.
pub const MOVED_VERSIONS_KEPT_FOR: TimeSpan = TimeSpan::from_hours(1);

/// Pieces of evidence of one customer, the newest: ten of the lightest make a struggle.
pub const EVIDENCE_MAX: usize = 32;

/// Bytes of a target, topic or page that a detector keeps.
pub const SIGHTING_SIZE_BYTES_MAX: usize = 128;

/// A longer gap between two page views starts a new visit.
pub const VISIT_GAP_MAX: TimeSpan = TimeSpan::from_secs(30 * 60);

/// Dwell times that a page needs before one of them can be classified as long.
pub const DWELL_CASES_MIN: u64 = 200;

/// Pages of which a partition learns how long people stay: a megabyte or two.
pub const DWELL_PAGES_MAX: usize = 2_000;

/// An intent expires below this score: some half-lives after its last evidence.
pub const INTENT_SCORE_MIN: f64 = 0.01;

/// Events that are kept as the evidence of one intent.
pub const INTENT_EVIDENCE_MAX: usize = 8;

/// Below this valence a canary counts a customer as upset.
pub const UPSET_BELOW: f64 = -0.5;

/// How far ahead a condition is tried for fading: from when urgency has lost 3 %, until no trust is left.
pub const FADING_LOOKS: std::ops::RangeInclusive<TimeSpan> =
    TimeSpan::from_secs(15 * 60)..=TimeSpan::from_days(500);

/// Events and messages in the briefing of a task: what is read before picking up the phone.
pub const BRIEFING_LINES_MAX: usize = 10;

/// Trials of one customer that wait for their outcome; one more decision closes the soonest early.
pub const OPEN_TRIALS_MAX: usize = 64;

/// Features, scores and rewards are cut to this, so that the sums of their products cannot overflow.
pub const LEARNED_NUMBER_MAX: f64 = 1e6;

/// The least chance of an arm where there is exploration: below it single cases outweigh an evaluation.
pub const PROPENSITY_MIN: f64 = 0.01;

/// Draws by which Thompson sampling finds each arm's chance of being the best.
pub const THOMPSON_DRAWS: usize = 32;

/// Habits of one customer: all hours and days, and dozens of channels and topics.
pub const HABITS_MAX: usize = 96;

/// Purposes or channels in one consent event. Forms and consent platforms have a handful; a longer
/// list in an opt-out is taken to mean all.
pub const CONSENT_NAMES_MAX: usize = 32;

/// Bytes of an unknown value that a warning quotes: enough to recognize it.
pub const CONSENT_QUOTE_SIZE_BYTES_MAX: usize = 64;

/// Customers that an address record lists. Families and test accounts share an address with a few
/// others; more share only placeholders. A change notifies all holders within two seconds.
pub const ADDRESS_HOLDERS_MAX: usize = 500;

/// Opt-out scopes of one address: a few purposes on a few channels.
pub const ADDRESS_OPT_OUTS_MAX: usize = 64;

/// Former addresses of a customer whose message tokens still resolve. Push tokens change most
/// often, a few times a year.
pub const FORMER_ADDRESSES_MAX: usize = 128;

/// Bytes of the reason that a message's status keeps; the timeline has the longer text.
pub const STATUS_REASON_SIZE_BYTES_MAX: usize = 160;

const _: () = assert!(
    KEPT_EVENTS_SIZE_BYTES_MAX * 4 <= CUSTOMER_STATE_SIZE_BYTES_MAX,
    "a customer has room for more than what pauses keep"
);
const _: () = assert!(
    RAISED_EVENTS_SIZE_BYTES_MAX * 2 <= TURN_SIZE_BYTES_MAX,
    "a pause fits into a turn"
);
const _: () = assert!(
    QUARANTINED_COMMANDS_MAX * 4 * PROPERTIES_SIZE_BYTES_MAX <= CUSTOMER_STATE_SIZE_BYTES_MAX,
    "a customer has room for more than its quarantine"
);
const _: () = assert!(
    LOOP_STEPS_MAX as usize == 17 * INSTANCE_STEPS_PER_TURN_MAX,
    "a loop ends with a whole share of steps"
);
