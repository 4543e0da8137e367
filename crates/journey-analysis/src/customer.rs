//! Views of one customer: explanations, waits, the timeline and the journey map.

pub mod explain;
pub mod global_holdout;
pub mod journey_map;
pub mod milestones;
pub mod timeline;
pub mod waits;
