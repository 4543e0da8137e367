//! Data derived from facts: counts, series, the timeline and the fact printer.
//!
//! Other areas may call this function of a turn: `briefing`.

mod briefing;
mod counts;
mod phrases;
pub mod printer;
mod series;
mod stored_reports;
mod tally;
mod timeline;

pub use self::counts::{
    Durations, JourneyCounts, OTHER_SKIP_REASONS, SkipCount, SkipReasonLine, SkipReasons,
    StatusCounts, StatusKey, StepCounts, skip_reason_order,
};
pub use self::series::{Series, SeriesDay, SeriesUpdate};
pub use self::stored_reports::{remembers_reports, stored_reports};
pub use self::timeline::items::{TimelineItem, is_effect_withdrawal, timeline_kinds};
pub use self::timeline::{Timeline, TimelineEntry, TimelineForm, TimelineMarks};

// For the kernel.
pub(crate) use self::tally::Tally;
pub(crate) use self::timeline::record;
