//! Finds out what people really do: which events follow which, where they give up, where they leave
//! a designed journey, and what is different today.
//!
//! Never prints, never asks a node, never reads a clock. It keeps sums; events wait for their turn in
//! a sorter of bounded memory.
//!
//! ```text
//!   events, in any order ─► Survey ─► person by person ─► Study ─► Map with a draft, zones, credit,
//!                                                                  topics, preferences
//!   facts of a replay ────► Conformance ─► Lived
//!   events, as they come ─► Watch ─► Evidence, added over partitions ─► Alerts
//! ```
//!
//! Start at [`Survey`], [`Conformance`] and [`Watch`].

mod selection;
mod sighting;
mod survey;

mod draft;
mod map;

mod conformance;
mod touchpoints;

mod watch;

mod credit;
mod preferences;
mod topics;
mod zones;

mod chance;
mod error;
mod fields;
mod frequent;
pub mod limits;
mod names;
mod tally;
mod waits;
pub mod words;

pub use chance::MomentOfTruth;
pub use conformance::{Conformance, Instead, Lived, LivedStep, Way};
pub use credit::{Credit, CreditRule, CreditStudy, Credited};
pub use error::DiscoveryError;
pub use fields::Grouping;
pub use map::{Group, Map, MapOptions, MapStudy, Path, Step, Transition, Walk};
pub use names::Names;
pub use preferences::{Preference, PreferenceStudy};
pub use selection::{Condition, Members, Selection};
pub use sighting::{Seen, Sighting};
pub use survey::{Study, Survey};
pub use tally::{Case, Tally};
pub use topics::{Topic, TopicStudy};
pub use touchpoints::{Touchpoint, touchpoints};
pub use waits::Times;
pub use watch::{Alert, Alerts, Change, ChangeKind, ChangeStudy, Evidence, Watch};
pub use zones::{HeatMap, Zone, ZoneCell, ZoneStudy};

#[cfg(test)]
mod tests;
