//! Process mining on customer events: which events follow each other, where customers drop off,
//! where they deviate from a designed journey, and which anomalies occur.
//!
//! This crate never prints, calls a node or reads a clock. It keeps only aggregates, and orders
//! events in a sorter with bounded memory.
//!
//! ```text
//!   unordered events ──► Analysis ─► events per person ─► Study ─► Map and draft, heat map,
//!                                                                attribution, topics, preferences
//!   facts of a replay ─► Conformance ─► Lived
//!   live events ───────► Watch ─► Evidence, summed over partitions ─► Alerts
//! ```
//!
//! Entry points: [`Analysis`] runs an analysis, [`Conformance`] compares behavior with a journey,
//! and [`Watch`] detects anomalies.

mod analysis;
mod id_order;
mod selection;
mod sighting;
mod survey;
mod totals;

mod draft;
mod map;

mod conformance;
mod touchpoints;

mod watch;

mod attribution;
mod preferences;
mod topics;
mod zones;

mod chance;
mod encoding;
mod error;
mod exact_sum;
mod fields;
mod frequent;
pub mod limits;
mod names;
mod tally;
mod waits;
pub mod words;

pub use analysis::{Analysis, Study};
pub use attribution::{Attribution, AttributionRow, AttributionRule, AttributionStudy};
pub use chance::MomentOfTruth;
pub use conformance::{Conformance, Instead, Lived, LivedQuestion, LivedStep, LivedTotals, Way};
pub use error::DiscoveryError;
pub use fields::Grouping;
pub use map::{Group, Map, MapOptions, MapStudy, Path, Step, Transition, Walk};
pub use names::Names;
pub use preferences::{Preference, PreferenceStudy};
pub use selection::{Condition, Members, Selection};
pub use sighting::{Seen, Sighting};
pub use survey::Survey;
pub use tally::{Case, Tally};
pub use topics::{Topic, TopicStudy};
pub use totals::{Mergeable, Question, Totals};
pub use touchpoints::{Touchpoint, touchpoints};
pub use waits::Times;
pub use watch::{Alert, Alerts, Change, ChangeKind, ChangeStudy, Evidence, Watch};
pub use zones::{HeatMap, Zone, ZoneCell, ZoneStudy};

#[cfg(test)]
mod tests;
