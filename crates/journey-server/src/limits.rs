//! Bounds of the API, each with its reason.

use std::time::Duration;

use journey_types::TimeSpan;

/// Entries of a timeline that are answered where nothing else is asked for: a screen full.
pub const TIMELINE_LATEST: usize = 32;
/// Events of one batch: a batch of small events stays near a hundred KiB, so that its latency stays
/// even.
pub const EVENTS_PER_BATCH_MAX: usize = 1_000;
/// Customers of one enroll call: as many as events of a batch.
pub const ENROLLMENTS_PER_CALL_MAX: usize = EVENTS_PER_BATCH_MAX;
/// Bytes of one request: 1,000 events of 4 KiB, or a few with full properties.
pub const REQUEST_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Batches of one stream that are being decided at once: hides the commit's latency, bounds memory.
pub const STREAM_BATCHES_IN_FLIGHT_MAX: usize = 16;
/// Files of one check or publish.
pub const FILES_PER_PUBLISH_MAX: usize = 1_000;
/// Items of a page.
pub const PAGE_SIZE_MAX: usize = 1_000;
/// Items of a page where none is asked for.
pub const PAGE_SIZE_DEFAULT: usize = 100;
/// Bytes of a page, short of its last item: clients refuse messages above 4 MiB unless told
/// otherwise, and what stands beside the items must fit too.
pub const PAGE_SIZE_BYTES_MAX: usize = 3 * 1024 * 1024;
/// Bytes of the graphs of one check: some thousand steps, which fit beside a page of findings.
pub const GRAPHS_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Obstacles of one answer over all journeys: more than somebody reads.
pub const OBSTACLES_SHOWN_MAX: usize = 1_000;
/// The same from one node to another: what is rare on each may be frequent on all together.
pub const OBSTACLES_PER_HOP_MAX: usize = 10 * OBSTACLES_SHOWN_MAX;
/// Bytes of the reasons of one refusal. They travel in the metadata of the answer three times, as
/// text and in details that grow by a third, and clients take 8 KiB of that.
pub const VIOLATIONS_SIZE_BYTES_MAX: usize = 1_400;
/// Bytes of the exact text beside a `Struct` of an answer. A customer's values take 1 MiB in memory
/// and at most twice as much as a `Struct`, so that even the largest customer fits on a page; the
/// text could take six times as much.
pub const EXACT_TEXT_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Stopped queues of one answer: some hundred KiB beside a page of dead letters.
pub const STOPPED_QUEUES_SHOWN_MAX: usize = 500;
/// Unanswered effects of one worker.
pub const WORKER_CREDIT_MAX: u32 = 10_000;
/// Unanswered effects of a worker that names no number.
pub const WORKER_CREDIT_DEFAULT: u32 = 100;
/// After so long without a hand-over, credit that no partition holds is taken for lost and given
/// anew: longer than a claim waits in a mailbox.
pub const CREDIT_LOST_AFTER: TimeSpan = TimeSpan::from_secs(60);
/// Outcomes of one message of a worker.
pub const OUTCOMES_PER_MESSAGE_MAX: usize = 1_000;
/// Outcomes of one worker stream without a result: one for each effect that it may hold. Beyond it
/// its messages wait.
pub const OUTCOMES_HELD_MAX: usize = WORKER_CREDIT_MAX as usize;
/// Messages to one worker that wait to be written; the claims behind them are bounded by its
/// credit.
pub const WORKER_MESSAGES_QUEUED_MAX: usize = 1_024;
/// Things set aside that one call replays or discards: some batches of work, and an answer of some
/// hundred KiB.
pub const SET_ASIDE_PER_CALL_MAX: usize = 1_000;
/// Customers with something set aside that are read at once.
pub const SET_ASIDE_CUSTOMERS_AT_ONCE: usize = 64;
/// Retry advice where nothing better is known: a few commits, or one election.
pub const RETRY_AFTER_DEFAULT: Duration = Duration::from_millis(200);
/// How long a publish waits for every partition to adopt it before it answers with what is missing.
pub const ADOPTION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a publish asks for older versions that nobody needs any more: what does not answer by
/// then is asked by the next one.
pub const UNUSED_ASK_MAX: Duration = Duration::from_millis(300);
/// How long a publish looks at customers for that: some ten thousand of them. Where there are more,
/// the node looks on between publishes.
pub const UNUSED_LOOK_MAX: Duration = Duration::from_millis(50);
/// Between publishes a look rests so many times as long as it takes: a tenth of a core.
pub const REST_PER_LOOK: u32 = 9;
/// How long a worker may work on an effect before it is offered again: longer than any provider
/// call, short enough that a dead worker's effects come back while they are still wanted.
pub const CLAIM_SPAN: TimeSpan = TimeSpan::from_secs(30);
/// Calls under way on one connection.
pub const CONNECTION_STREAMS_MAX: u32 = 1_024;
/// Workspaces whose rate is counted at once: a bucket that is full again is forgotten, so this is
/// how many may send within one second.
pub const WORKSPACE_BUCKETS_MAX: usize = 1_024;
/// Retry advice for what waits for other requests to end: a few commits.
pub const RETRY_AFTER_BUSY: Duration = Duration::from_millis(100);
/// Retry advice while the disk is nearly full: somebody has to make room.
pub const RETRY_AFTER_DISK: Duration = Duration::from_secs(5);
/// Attempts to write what an operator says of a journey while others publish: a stop must not lose
/// to a publish.
pub const CONTROL_ATTEMPTS_MAX: u32 = 20;
/// How long open effects are looked through for those that workers hold: an operator waits for it.
pub const UNANSWERED_COUNT_MAX: Duration = Duration::from_secs(1);
/// Pause between two such looks, until nothing that was claimed before can be written any more.
pub const UNANSWERED_LOOK_PAUSE: Duration = Duration::from_millis(100);
/// Of how many people at least it is told that two journeys share them: of fewer a share says
/// little.
pub const SHARED_AUDIENCE_PEOPLE_MIN: usize = 20;
/// The share from which on it is told: below it few people hear from both.
pub const SHARED_AUDIENCE_PERCENT_MIN: usize = 20;
/// Customers that are looked at for one page of a list: some tenths of a second where they lie on
/// disk.
pub const CUSTOMERS_LOOKED_AT_PER_PAGE: usize = 10_000;
/// Customers that are read one after another before others have their turn.
pub const CUSTOMERS_READ_AT_ONCE: usize = 64;
/// How long one page of a retry looks for parked instances: well below what a caller waits.
pub const RETRY_PAGE_MAX: Duration = Duration::from_secs(2);
/// Connections to other nodes: more nodes than a cluster of 256 partitions has use for.
pub const HOP_CHANNELS_MAX: usize = 256;
/// How long a connection to another node may take to stand: on one network it is there at once or
/// not at all.
pub const HOP_CONNECT_MAX: Duration = Duration::from_millis(500);
/// How long another node may take to answer what was sent on to it: a busy partition's queue.
/// Whoever waits for a leader that is frozen or cut off hears sooner, when it is replaced.
pub const HOP_ANSWER_MAX: Duration = Duration::from_secs(10);
/// How long a read is asked again while leadership moves: several elections, and no longer than a
/// write waits.
pub const READ_MAX: Duration = HOP_ANSWER_MAX;
/// The longest pause before a read is asked again; it ends early when the routes change.
pub const READ_PAUSE: Duration = Duration::from_millis(50);
/// How far a node's clock may be from the median of the nodes before it is told of: nodes hold
/// their time that close.
pub const CLOCK_SKEW_MAX: Duration = Duration::from_millis(500);
/// How often a connection to another node is probed.
pub const HOP_KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a probe may go unanswered before the connection is given up.
pub const HOP_KEEPALIVE_ANSWER_MAX: Duration = Duration::from_secs(2);
/// How long an answer is waited for from a leader that was replaced meanwhile: one that handed over
/// answers at once.
pub const HOP_REPLACED_GRACE: Duration = Duration::from_millis(500);
/// The same on a stream: what a former leader has of it goes on to whoever leads next, who may need
/// so long to begin.
pub const LANE_REPLACED_GRACE: Duration = LEADERLESS_PATIENCE;
/// Shares on one lane: every batch in flight on a client's stream, and as many again that were
/// given up.
pub const LANE_BATCHES_MAX: usize = 2 * STREAM_BATCHES_IN_FLIGHT_MAX;
/// How long a command may wait for its partition's answer where other nodes replicate it: without a
/// majority it would wait for ever. On a single node it waits for the disk, as long as that takes.
pub const ANSWER_MAX: Duration = Duration::from_secs(10);
/// Largest answer of another node that is read: a page of 1,000 customers of a few KiB each.
pub const HOP_ANSWER_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Pause between two looks at how a worker's credit lies with several nodes, and half of the one
/// before a stream that broke is opened again.
pub const HOP_STREAM_PAUSE: Duration = Duration::from_millis(250);
/// How long a stream to another node is read after its worker has gone: that node settles what it
/// was told.
pub const HOP_WIND_UP_MAX: Duration = Duration::from_secs(2);
/// Events of `Ingest` calls that are being decided at once: some batches for each partition, a
/// fraction of a second of work, so that what is let in is answered soon and what is not is refused
/// at once.
pub const EVENTS_IN_FLIGHT_DEFAULT: usize = 16_384;
/// Bytes of those calls: a few kilobytes for each event.
pub const INGEST_SIZE_BYTES_DEFAULT: usize = 64 * 1024 * 1024;
/// Percent of those events that one workspace may have, so that a noisy one always leaves room for
/// another.
pub const WORKSPACE_SHARE_PERCENT: usize = 75;
/// Bytes of a call that are looked at before it is let in or refused: an event with small
/// properties, whose workspace stands first.
pub const PEEK_SIZE_BYTES_MAX: usize = 4 * 1024;
/// How long a survey of the cluster waits for one node: two seconds for a report, one for the
/// connection.
pub const SURVEY_ANSWER_MAX: Duration = Duration::from_secs(3);
/// Attempts to write what an operator wants while the row that it is about changes.
pub const WRITE_ATTEMPTS_MAX: u32 = 5;
/// How long a leadership that could not be handed over may take to be seen where it was to go: it
/// was under way already.
pub const TRANSFER_SEEN_MAX: Duration = Duration::from_secs(1);
/// How long a connection that was told to close may take until the next one is: it has nothing
/// under way.
pub const CONNECTION_CLOSE_MAX: Duration = Duration::from_millis(100);
/// Pause before it is tried again to accept connections where the process has no file left.
pub const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// How often it is said that connections are closed to let others in.
pub const CONNECTIONS_TOLD_INTERVAL: Duration = Duration::from_secs(60);
/// How long commands wait for a partition that has no leader: some elections. Where it has none for
/// longer, they are refused at once.
pub const LEADERLESS_PATIENCE: Duration = Duration::from_secs(3);
/// Pause between two looks whether it has one: every hand-over adds it to the answers that wait.
pub const LEADERLESS_PAUSE: Duration = Duration::from_millis(2);
/// Nodes that one request is sent to, one after the other, until one leads: the one that did,
/// another one that knows, and the one that it names.
pub const HOP_ATTEMPTS_MAX: usize = 3;
/// After so long without a batch another node's stream is done, where the API closes: some round
/// trips.
pub const STREAM_QUIET_SPAN: Duration = Duration::from_millis(100);
/// Characters of a token's name: it says what the token is for.
pub const TOKEN_NAME_CHARS_MAX: usize = 64;
/// JWTs whose signature need not be checked again: a digest and a grant each, for more callers than
/// a company has at a time.
pub const JWTS_REMEMBERED_MAX: usize = 10_000;
/// How far the clocks of an identity provider and of a node may differ.
pub const JWT_CLOCK_DIFFERENCE_MS: i64 = 60_000;
/// Entries of the audit chain on one page: some hundred KiB at most.
pub const AUDIT_ENTRIES_PER_PAGE: usize = 500;
/// How long an approval holds that nobody has used.
pub const APPROVAL_HOLDS_MS: i64 = 7 * 24 * 3_600 * 1_000;
/// How often a stream looks whether its token still holds: whoever revokes one waits no longer.
pub const TOKEN_LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Customers that are looked at to say how many lack a trait: as many as a page of a list reads,
/// and enough to be right within some six percent.
pub const SAMPLED_CUSTOMERS_MAX: usize = 256;
/// Words on a backup that wait for whoever asked for it: it does not wait for them.
pub const BACKUP_PROGRESS_MAX: usize = 16;
/// How often it is looked which workspaces have reached a quota: so long may one go on to take new
/// customers.
pub const QUOTA_LOOK_INTERVAL: Duration = Duration::from_secs(2);
/// Counting the customers of a partition takes a fifth of a core at most the first time, since quotas
/// wait for it: 1.4 million of them in some minutes.
pub const REST_PER_FIRST_COUNT: u32 = 4;
/// Later it takes two percent: sizes change slowly.
pub const REST_PER_LATER_COUNT: u32 = 50;
/// Bytes of the id by which a caller names an operation: a UUID, or some words.
pub const OPERATION_ID_SIZE_BYTES_MAX: usize = 64;
/// Bytes of the reason for an operation: a few sentences, kept with every catalog.
pub const OPERATION_REASON_SIZE_BYTES_MAX: usize = 1_024;
/// Between two looks at a canary: what a harmful version does meanwhile is the price, one sum over all
/// partitions the cost.
pub const CANARY_LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a stage of a canary lasts where nothing is said: enough for steps that fail at once.
pub const CANARY_BAKE_DEFAULT: TimeSpan = TimeSpan::from_hours(1);
/// Customers who enter the new version before a stage ends: one that fails for every second is found
/// with as many.
pub const CANARY_PEOPLE_MIN: u64 = 20;
/// Customers that are counted while their partition applies nothing: a millisecond at most.
pub const CUSTOMERS_COUNTED_AT_ONCE: usize = 32;
/// How often customers are counted anew where no workspace has a quota.
pub const UNBOUNDED_COUNT_INTERVAL: Duration = Duration::from_secs(3_600);

/// How long a call waits until customers have merged, split or erased: an election, and less than a client waits.
pub const IDENTITY_WAIT_MAX: Duration = Duration::from_secs(15);

/// How often it looks meanwhile: about as long as a parcel takes.
pub const IDENTITY_LOOK_INTERVAL: Duration = Duration::from_millis(20);

/// Customers whose parcels a node carries at once: enough to fill the batches of its partitions.
pub const SENDERS_AT_ONCE: usize = 512;

/// Receivers of one of them that are served at once: their receipts fill a quarter of its mailbox.
pub const RECEIVERS_AT_ONCE: usize = 16;

/// Bytes of parcels beyond which no further one joins a request: the largest one still fits.
pub const PARCELS_SIZE_BYTES_AT_ONCE: usize = 1024 * 1024;

/// How soon the courier hears of a partition that came to this node: before the timers of its parcels.
pub const COURIER_LOOK_INTERVAL: Duration = Duration::from_millis(500);

/// How often backups are looked through for erased people: each look lists a bucket.
pub const BACKUP_ERASURE_INTERVAL: Duration = Duration::from_secs(10 * 60);

/// Bytes of events in an export: with the largest customer it still fits a request.
pub const EXPORTED_EVENTS_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// How long an export reads the archive: less than a client waits.
pub const EXPORT_READS_FOR: Duration = Duration::from_secs(20);

/// By how much the stamps of two partitions may differ: each stays within 500 ms of the median.
pub const CLOCKS_APART_MAX: TimeSpan = TimeSpan::from_secs(1);

/// How long a link holds unless something else is said: as long as people leave a mail unread.
pub const LINK_VALID_FOR_DEFAULT: TimeSpan = TimeSpan::from_days(7);

/// How long it may: a single one cannot be revoked.
pub const LINK_VALID_FOR_MAX: TimeSpan = TimeSpan::from_days(90);

/// Bytes of a link: what browsers and mail programs take as an address.
pub const LINK_SIZE_BYTES_MAX: usize = 1_900;

/// Own views that a node answers at once: anybody may ask, without a token.
pub const OWN_VIEWS_AT_ONCE: usize = 64;

/// Messages in an own view; the export has all that are remembered.
pub const OWN_MESSAGES_MAX: usize = 50;

/// Bytes of a corrected value: a postal address.
pub const CORRECTION_SIZE_BYTES_MAX: usize = 512;

/// Customers with open effects that a list of queues reads, over all partitions: about a second.
pub const TASK_HOLDERS_LOOKED_AT_MAX: usize = 50_000;

/// Tasks in a list: people work from its top.
pub const TASKS_LISTED_MAX: usize = 100;

/// Lines that are shown of one task, and bytes of each: a full list stays below a message's size.
pub const TASK_LINES_MAX: usize = 60;

/// See [`TASK_LINES_MAX`].
pub const TASK_LINE_SIZE_BYTES_MAX: usize = 500;

/// How long a task is claimed that is completed by hand: its outcome follows at once.
pub const TASK_CLAIM_SPAN: TimeSpan = TimeSpan::from_secs(10);

/// The context of a decision, which its customer keeps until the window closes.
pub const DECISION_CONTEXT_SIZE_BYTES_MAX: usize = 2 * 1024;

/// How often a node adds up what all partitions have learned: short beside any window.
pub const LEARNED_SHARED_EVERY: Duration = Duration::from_secs(1);

/// The sums of one node: some 30,000 arms with all features.
pub const LEARNED_SIZE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Bytes of a producer's advance: it becomes one entry.
pub const ADVANCE_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// Time between two looks at which sources other nodes read: with the wait for a node that is gone,
/// how long its sources lie still.
pub const SOURCE_LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// How long other nodes and partitions may take to tell of sources.
pub const SOURCE_ANSWER_MAX: Duration = Duration::from_secs(2);
/// Problems that are told of one record: it may hold thousands of events.
pub const RECORD_PROBLEMS_MAX: usize = 20;

/// Bytes of its archives that a node reads, all together, to learn what is usual: minutes of work,
/// and some ten million events.
pub const WATCH_LEARNS_SIZE_BYTES_MAX: u64 = 512 * 1024 * 1024;

/// People of a workspace whose last step each partition remembers at least, and at most twice as
/// many: 5 MB.
pub const WATCHED_PEOPLE_MAX: usize = 28_000;

/// Workspaces that a partition watches; those that sent first.
pub const WATCHED_WORKSPACES_MAX: usize = 100;

/// The sums of one node's watches: up to a megabyte for each workspace.
pub const EVIDENCE_SIZE_BYTES_MAX: usize = 128 * 1024 * 1024;

/// For how long a change that is over is still listed: until the next morning.
pub const CHANGES_KEPT_FOR: TimeSpan = TimeSpan::from_days(1);
