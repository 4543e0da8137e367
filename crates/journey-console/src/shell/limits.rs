//! Limits and timeouts of the web console.

use std::time::Duration;

/// Maximum number of open live-update streams. It is more than a team needs, and each stream costs
/// a few API calls per second. Further pages fall back to polling.
pub(crate) const STREAMS_MAX: usize = 64;
/// Refresh interval of an open page. Users do not read faster than this.
pub(crate) const LIVE_INTERVAL: Duration = Duration::from_secs(1);
/// Time limit for the checks of the setup checklist. They wait for unreachable nodes, and the home
/// page must load during an outage.
pub(crate) const CHECKLIST_TIME_MAX: Duration = Duration::from_secs(2);
/// Maximum number of unused sign-in links. The oldest link is evicted first.
pub(crate) const TOKENS_MAX: usize = 64;
/// Lifetime of a sign-in link: long enough to copy it, and short enough that a forgotten link is
/// harmless.
pub(crate) const TOKEN_SECONDS_MAX: i64 = 600;
/// Lifetime of the link that creates the first administrator, which someone may have to pass on.
pub(crate) const SETUP_SECONDS_MAX: i64 = 24 * 3_600;
/// Lifetime of a session with write access: a working week and its weekend. After it, the user must
/// sign in again.
pub(crate) const SESSION_SECONDS_MAX: i64 = 7 * 24 * 3600;
/// Maximum number of users whose API connections are cached: more than a team has. A full cache is
/// cleared, and active users reconnect.
pub(crate) const CALLERS_KEPT_MAX: usize = 64;
/// Maximum number of form results that are kept for display on the following page. The oldest
/// result is evicted first.
pub(crate) const NOTICES_MAX: usize = 256;
/// Maximum number of unfinished broadcast reviews whose addresses are kept, at 8 bytes for each
/// recipient. The oldest review is evicted first, and its count is then approximate.
pub(crate) const REVIEWS_IN_PROGRESS_MAX: usize = 8;
/// Maximum number of steps in a journey diagram. A larger diagram would be unreadable, so only the
/// table of steps is shown.
pub(crate) const STEPS_DRAWN_MAX: usize = 150;
/// Maximum number of steps, triggers, ends and labels in a diagram. Layout time grows much faster
/// than their number. Above the limit, only the table of steps is shown.
pub(crate) const PLACES_DRAWN_MAX: usize = 400;
/// Maximum number of cached layouts, a few kilobytes each: more journeys than a team has open at
/// once. The oldest layout is evicted first.
pub(crate) const LAYOUTS_KEPT_MAX: usize = 64;
/// How long a page waits for a layout before it is served without the diagram: half the latency
/// budget of a first view.
pub(crate) const LAYOUT_WAIT_MAX: Duration = Duration::from_millis(100);
/// Maximum body size of the editor's form: 4 MiB of text, 16 MiB of events to simulate, and the
/// other fields. A larger request is rejected.
pub(crate) const WRITTEN_SIZE_BYTES_MAX: usize = 21 * 1024 * 1024;
/// Maximum number of concurrent dry runs in the editor, so that a two-core node keeps one core for
/// customers. Further dry runs wait.
pub(crate) const DRY_RUNS_AT_ONCE_MAX: usize = 1;
/// Timeout for the embedded tests that run while an author types. Tests normally take milliseconds,
/// so the timeout reports an infinite loop promptly. It also bounds the wait for a free slot.
pub(crate) const DRY_RUN_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of concurrent simulations. Each takes one core and 100 MB or more. Further
/// simulations wait.
pub(crate) const SIMULATIONS_AT_ONCE_MAX: usize = 1;
/// Timeout of a simulation, and of the wait for a free slot. It is twice the measured time for a
/// 16 MiB file of 130,000 events. After it, the simulation is cancelled.
pub(crate) const SIMULATION_PATIENCE: Duration = Duration::from_secs(30);
/// How long a cancelled dry run or simulation may take to stop before the request fails with a
/// timeout. The work checks for cancellation at every event.
pub(crate) const DRY_RUN_STOP_MAX: Duration = Duration::from_secs(1);
/// Maximum number of events in a simulation. It is more than can be simulated within the timeout,
/// and is needed because a compressed file can hold any number. A larger input is rejected.
pub(crate) const SIMULATED_EVENTS_MAX: u64 = 500_000;
/// Maximum size of the cache of published documents for dry runs: a few thousand journeys. A full
/// cache is cleared and refilled on demand.
pub(crate) const DOCUMENTS_KEPT_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum number of published documents that are fetched concurrently. The calls are short, and
/// the node has other work. Further calls wait.
pub(crate) const DOCUMENTS_READ_AT_ONCE_MAX: usize = 16;
/// Maximum number of diagnostics listed in the editor. The rest are counted, and appear once the
/// author has fixed the first ones.
pub(crate) const FINDINGS_SHOWN_MAX: usize = 50;
/// Maximum number of message previews: as many as a user reads. Further previews are omitted.
pub(crate) const MESSAGES_SHOWN_MAX: usize = 60;
/// Maximum number of emails that are kept for frames: the previews of several open pages.
pub(crate) const FRAMES_MAX: usize = 512;
/// Maximum total size of those emails, which bounds the memory if they are large.
pub(crate) const FRAMES_SIZE_BYTES_MAX: usize = 16 << 20;
/// How long a frame can be loaded after its page. It is short, because emails have personal data.
pub(crate) const FRAME_LIFETIME: Duration = Duration::from_secs(10 * 60);
/// Maximum number of journal lines shown for a test, because a loop writes thousands of identical
/// lines. The rest are counted.
pub(crate) const JOURNAL_LINES_SHOWN_MAX: usize = 200;
/// Maximum number of notes shown in one list, such as the warnings for a file. A misread file
/// produces the same warning for every line. Further notes are omitted.
pub(crate) const REMARKS_SHOWN_MAX: usize = 20;
/// Page size of a customer list: one or two screens.
pub(crate) const CUSTOMERS_PER_PAGE: u32 = 50;
/// How long the first page of a filtered customer list scans for a match: half the latency budget
/// of a first view. After that, the page is served empty and the scan can be continued.
pub(crate) const LOOK_FOR_MAX: Duration = Duration::from_millis(100);
/// The same timeout for later pages. It is longer because the user has explicitly asked to
/// continue.
pub(crate) const LOOK_FURTHER_MAX: Duration = Duration::from_secs(10);
/// How long a customer search or a journey's message log scans before the page is served with a
/// link to continue: about as long as a user waits after pressing a button.
pub(crate) const SEARCH_FOR_MAX: Duration = Duration::from_secs(2);
/// Messages on a customer's page. The message log has the rest.
pub(crate) const CUSTOMER_MESSAGES_MAX: usize = 20;
/// Page size of a customer's timeline: a few screens.
pub(crate) const TIMELINE_ENTRIES_PER_PAGE: usize = 100;
/// Page size of API calls when a whole list is needed. It is the API's maximum.
pub(crate) const LISTED_AT_ONCE: u32 = 1_000;
/// Number of sentences that are initially visible at the start and at the end of an explanation.
/// The first sentences describe the customer's state, and the last describe recent activity.
pub(crate) const SENTENCES_SHOWN: (usize, usize) = (5, 4);
/// Maximum number of rows in a download, so that spreadsheet programs stay responsive. A longer
/// list is truncated.
pub(crate) const DOWNLOAD_ROWS_MAX: usize = 50_000;
/// Maximum size of a download's content. The content is held in memory, in several copies during
/// compression. A longer list is truncated.
pub(crate) const DOWNLOAD_SIZE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Maximum number of concurrent downloads per kind of list, which bounds their memory. Further
/// downloads wait.
pub(crate) const DOWNLOADS_AT_ONCE_MAX: usize = 1;
/// Maximum number of characters in a download's file name. File systems allow 255 bytes, and a
/// character takes up to four. A longer name is truncated.
pub(crate) const FILE_NAME_CHARACTERS_MAX: usize = 50;
/// Maximum number of named columns in a spreadsheet: as many traits as a user scrolls through.
/// Further values share one last column.
pub(crate) const SHEET_COLUMNS_MAX: usize = 200;
/// Maximum number of characters in a cell. Spreadsheet programs reject files with longer cells, so
/// longer text is truncated.
pub(crate) const CELL_CHARACTERS_MAX: usize = 32_767;
/// Page size of the journey list. Each journey costs one API call at every refresh.
pub(crate) const JOURNEYS_PER_PAGE: usize = 25;
/// Maximum number of API pages, of 1,000 journeys each, that are read to sort the journey list:
/// more than a company has. Further journeys are not listed.
pub(crate) const JOURNEY_PAGES_MAX: usize = 5;
/// How long a form waits while parked instances are counted or retried. After that, it reports the
/// progress so far.
pub(crate) const RETRY_LOOK_MAX: Duration = Duration::from_secs(10);
/// Time budget for computing a minimal diff of two versions. After it, the diff is still correct
/// but may be longer than necessary.
pub(crate) const DIFF_TIME_MAX: Duration = Duration::from_millis(50);
/// Number of traits that are initially visible: one screen. The rest are collapsed.
pub(crate) const TRAITS_SHOWN: usize = 20;
/// Maximum number of moving partitions that are listed individually. Few move at a time, and the
/// partition map shows all of them. The rest are counted.
pub(crate) const MOVES_SHOWN_MAX: usize = 20;
/// Page size for dead letters and quarantined commands: more than one screen, and as many as a user
/// selects by hand.
pub(crate) const INCIDENTS_PER_PAGE: u32 = 50;
/// How long a form waits while dead letters or quarantined commands are replayed or discarded.
/// After that, it reports the progress so far.
pub(crate) const INCIDENT_WAIT_MAX: Duration = Duration::from_secs(10);
/// Maximum number of replayed dead letters whose progress one page tracks. Each costs one API call
/// at every refresh. The rest are replayed but not tracked.
pub(crate) const FOLLOWED_MAX: usize = 25;
/// Maximum number of customers named in the confirmation of a bulk action: as many as a user reads.
/// The rest are counted.
pub(crate) const CUSTOMERS_NAMED_MAX: usize = 20;
/// Memory for the images that the console passes to the API: two copies of the largest file.
pub(crate) const IMAGE_UPLOADS_MEMORY_BYTES: usize = 32 * 1024 * 1024;
/// The memory of a preview that compiles a draft. The limits of one check keep it below this size.
pub(crate) const PREVIEW_MEMORY_BYTES: usize = 64 * 1024 * 1024;
/// The memory that the console reserves to analyze the archive itself.
pub(crate) const ANALYSIS_MEMORY_BYTES: usize = 96 * 1024 * 1024;
/// Maximum number of concurrent analyses of the archive. Further analyses wait.
pub(crate) const ANALYSES_AT_ONCE_MAX: usize = 1;
/// Maximum number of events in one analysis. The events stay in memory, because customer data is
/// never written to a node's disk unencrypted. At the limit, reading stops and the result is
/// partial.
pub(crate) const ANALYZED_EVENTS_MAX: u64 = 500_000;
/// How long an analysis reads the archive before it returns a partial result. It also bounds the
/// wait for a free slot, after which the request fails.
pub(crate) const ANALYSIS_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the result of an analysis is cached: long enough that moving a slider needs no new
/// analysis, and short enough that an erasure takes effect soon.
pub(crate) const ANALYSIS_KEPT_FOR: Duration = Duration::from_secs(60);
/// Maximum number of rows in a discovery table: as many as a user reads. Only the most frequent
/// rows are shown.
pub(crate) const DISCOVERED_ROWS_MAX: usize = 50;
/// Maximum number of example cases listed for a number. Further cases are only counted.
pub(crate) const CASES_NAMED_MAX: usize = 10;
/// Maximum number of events in a discovered map, and of transitions in addition to each event's
/// most frequent one. A larger map is unreadable, so rarer items are omitted.
pub(crate) const MAP_DRAWN_MAX: (usize, usize) = (25, 50);
/// Timeout for the layout of a discovered map. After it, the page asks the user to reduce the
/// detail.
pub(crate) const MAP_LAYOUT_WAIT_MAX: Duration = Duration::from_secs(10);

/// Maximum number of events on a page of the live view or of rejected events.
pub(crate) const EVENTS_PER_PAGE: u32 = 50;
/// Maximum size of an event's content in the live view: about three lines of a table cell.
pub(crate) const EVENT_PREVIEW_SIZE_BYTES_MAX: usize = 200;

/// Findings of one kind in the panel of a parallel run. Each page of the report posts them back.
pub(crate) const RUN_FINDINGS_SHOWN: usize = 10;
