//! Customer data: traits, event history, aggregates and deduplication.
//!
//! Other areas may call these functions of a turn: `feed_handler`, `trait_handler`.

mod dedupe;
mod handlers;
pub(crate) mod history;
mod traits;

pub use self::dedupe::{Dedupe, DedupeChunk, IdPlace, IdSegment, Lookup, RowsOfIds};
pub use self::history::fact::HistoryFact;
pub use self::history::recent_event::{CountedGoal, RecentEvent};
pub use self::history::summary::{EarlierEvent, EventSummaries, EventSummary};
pub use self::history::{Aggregate, EarlierEvents, Feed, History, IngestMode};
pub use self::traits::fact::ProfileFact;
pub use self::traits::{ALSO_KNOWN_AS, DEFAULT_TRAIT_SET_AT, Deletion, Interest, Profile};

// For the kernel and the areas above this one.
pub(crate) use self::history::summary::read_summaries;
pub(crate) use self::history::{WindowEvents, WindowRanks};
pub(crate) use self::traits::write;
