//! Every bound of the console, with its reason.

use std::time::Duration;

/// Streams of pages that may be open: more than a team looks at, and each costs a few calls a
/// second. Whoever gets none asks for the page again and again instead.
pub(crate) const STREAMS_MAX: usize = 64;
/// How often a page is looked at anew while somebody has it open: people read no faster.
pub(crate) const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Addresses with a token that nobody has opened yet; of more the oldest is forgotten.
pub(crate) const TOKENS_MAX: usize = 64;
/// For how long such an address may be opened: long enough to copy it, short enough to forget it.
pub(crate) const TOKEN_SECONDS_MAX: i64 = 600;
/// For how long whoever opened one may change things: a working week and its weekend.
pub(crate) const SESSION_SECONDS_MAX: i64 = 7 * 24 * 3600;
/// Callers whose connections to the node are kept: more than a team has.
pub(crate) const CALLERS_KEPT_MAX: usize = 64;
/// What changes have answered, kept for the page behind them; of more the oldest is forgotten.
pub(crate) const NOTICES_MAX: usize = 256;
/// Steps of a journey that is drawn: of more nobody makes out the lines.
pub(crate) const STEPS_DRAWN_MAX: usize = 150;
/// Steps, entries, ends and labels of a picture: the time to lay them out grows much faster than they.
pub(crate) const PLACES_DRAWN_MAX: usize = 400;
/// Layouts that are kept, some kilobytes each: more than journeys that a team has open at a time.
pub(crate) const LAYOUTS_KEPT_MAX: usize = 64;
/// How long a page waits for a layout before it comes without its picture: half of what a first
/// view may take.
pub(crate) const LAYOUT_WAIT_MAX: Duration = Duration::from_millis(100);
/// Bytes of the form of a text: 4 MiB of text, 16 MiB of events to simulate, and what is said beside.
pub(crate) const WRITTEN_SIZE_BYTES_MAX: usize = 21 * 1024 * 1024;
/// Texts that are rehearsed at once: one of the two processors of a small node stays for customers.
pub(crate) const REHEARSALS_AT_ONCE_MAX: usize = 1;
/// How long the tests of a text may run while its author types: they take milliseconds, and who
/// writes a loop learns of it before it annoys.
pub(crate) const REHEARSAL_PATIENCE: Duration = Duration::from_secs(2);
/// Simulations that run at once: each takes a processor and a hundred megabytes and more.
pub(crate) const SIMULATIONS_AT_ONCE_MAX: usize = 1;
/// How long one may take: twice what a file of 16 MiB took (130,000 events).
pub(crate) const SIMULATION_PATIENCE: Duration = Duration::from_secs(30);
/// How long work that was told to end may go on before it is answered for: it asks at every event.
pub(crate) const REHEARSAL_STOP_MAX: Duration = Duration::from_secs(1);
/// Events of one simulation: more than can be played in time; a packed file may hold any number.
pub(crate) const SIMULATED_EVENTS_MAX: u64 = 500_000;
/// Texts of published documents that are kept for rehearsals: some thousand journeys.
pub(crate) const DOCUMENTS_KEPT_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Published documents that are read at once: the calls are short, and the node has others.
pub(crate) const DOCUMENTS_READ_AT_ONCE_MAX: usize = 16;
/// Findings that are listed: whoever has more mends these first.
pub(crate) const FINDINGS_SHOWN_MAX: usize = 50;
/// Messages that are shown as they will read: of more nobody reads on.
pub(crate) const MESSAGES_SHOWN_MAX: usize = 60;
/// Lines shown of what happened in a test: a loop writes thousands of the same.
pub(crate) const JOURNAL_LINES_SHOWN_MAX: usize = 200;
/// What is said of a file and its lines: a file that is read wrongly says the same of every line.
pub(crate) const REMARKS_SHOWN_MAX: usize = 20;
/// Customers on one page of a list: a screen or two.
pub(crate) const CUSTOMERS_PER_PAGE: u32 = 50;
/// How long a page is looked for among customers of whom few are meant: half of what a first view
/// may take.
pub(crate) const LOOK_FOR_MAX: Duration = Duration::from_millis(100);
/// How long it is behind the first page: as long as people wait for what they have asked for.
pub(crate) const LOOK_FURTHER_MAX: Duration = Duration::from_secs(10);
/// What happened to a customer on one page: a few screens.
pub(crate) const HAPPENINGS_PER_PAGE: usize = 100;
/// Items that are asked for at once where all of a list are needed: as many as the API gives.
pub(crate) const LISTED_AT_ONCE: u32 = 1_000;
/// Sentences of an explanation that are seen at once, of its beginning and of its end: the first
/// say how a customer stands, the last what happened lately.
pub(crate) const SENTENCES_SHOWN: (usize, usize) = (5, 4);
/// Rows of a file: spreadsheets stay quick with them.
pub(crate) const DOWNLOAD_ROWS_MAX: usize = 50_000;
/// Bytes of what such a file says: it is held in memory, several times while it is packed.
pub(crate) const DOWNLOAD_SIZE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Files of one kind of list that are written at once; others wait for their turn.
pub(crate) const DOWNLOADS_AT_ONCE_MAX: usize = 1;
/// Characters of a file's name: file systems take 255 bytes, and some letters have four.
pub(crate) const FILE_NAME_CHARACTERS_MAX: usize = 50;
/// Columns of a spreadsheet with a head of their own: more traits nobody scrolls through.
pub(crate) const SHEET_COLUMNS_MAX: usize = 200;
/// Characters of a cell: spreadsheets refuse files with more.
pub(crate) const CELL_CHARACTERS_MAX: usize = 32_767;
/// Journeys on one page of their list: each costs a call at every look.
pub(crate) const JOURNEYS_PER_PAGE: usize = 25;
/// Pages of 1,000 journeys that are read to put them in order: more than a company has.
pub(crate) const JOURNEY_PAGES_MAX: usize = 5;
/// How long a form waits while parked customers are counted or try again; then it says how far it got.
pub(crate) const RETRY_LOOK_MAX: Duration = Duration::from_secs(10);
/// How long the shortest difference of two texts is looked for.
pub(crate) const DIFF_TIME_MAX: Duration = Duration::from_millis(50);
/// Traits that are seen at once: a screen; the others open by a click.
pub(crate) const TRAITS_SHOWN: usize = 20;
/// Partitions on the move that are told of one by one: few move at a time, and the map shows all.
pub(crate) const MOVES_SHOWN_MAX: usize = 20;
/// Things set aside on one page of their list: as many as one ticks by hand, and more than a screen.
pub(crate) const SET_ASIDE_PER_PAGE: u32 = 50;
/// How long a form waits while things set aside are replayed or discarded; then it says how far it
/// got.
pub(crate) const SET_ASIDE_WAIT_MAX: Duration = Duration::from_secs(10);
/// Replayed dead letters that are followed on one page: each costs a call at every look.
pub(crate) const FOLLOWED_MAX: usize = 25;
/// Customers that are named where one is asked about many things: nobody reads on.
pub(crate) const CUSTOMERS_NAMED_MAX: usize = 20;
/// Readings of the archive that go on at once: each takes up to 100 MB.
pub(crate) const SURVEYS_AT_ONCE_MAX: usize = 1;
/// Events of one: they stay in memory, for nothing of a customer lies unsealed on a node's disk.
pub(crate) const SURVEYED_EVENTS_MAX: u64 = 500_000;
/// For how long the archive is read, and a turn to do so is waited for.
pub(crate) const SURVEY_PATIENCE: Duration = Duration::from_secs(30);
/// For how long its answer is kept: sliders need no new reading, and an erasure soon shows.
pub(crate) const SURVEY_KEPT_FOR: Duration = Duration::from_secs(60);
/// Rows of a table of discovery: nobody reads on.
pub(crate) const DISCOVERED_ROWS_MAX: usize = 50;
/// Cases that are named behind a figure.
pub(crate) const CASES_NAMED_MAX: usize = 10;
/// Events of a discovered map, and transitions beside the strongest of each: more are a tangle.
pub(crate) const MAP_DRAWN_MAX: (usize, usize) = (25, 50);
/// How long the layout of such a map is waited for.
pub(crate) const MAP_LAYOUT_WAIT_MAX: Duration = Duration::from_secs(10);
