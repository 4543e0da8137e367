//! The kernel: commands, facts, the state and the turn. It is the only part that names all areas.

mod apply;
pub mod browser;
mod command;
mod count;
mod decide;
mod decision;
mod dry_run;
mod event_names;
mod fact;
mod hooks;
mod inspection;
mod instance_ref;
pub mod limits;
mod measure;
mod packed_map;
mod part;
mod paused_turn;
mod phases;
mod projection;
mod rejection;
mod relay;
mod skip_reason;
mod state;
pub mod stored_constants;
mod sweep_filter;
mod timeline_segment;
mod traces;
mod turn;

pub use self::apply::apply;
pub use self::command::{Command, ParkedInstances, Reply, TaskAssignment};
pub use self::count::{Conversion, Count, TransferCount};
pub use self::decide::{decide, look_up_id};
pub use self::decision::canary_places::CanaryPlaces;
pub use self::decision::expected_value::ExpectedValues;
pub use self::decision::{DecideContext, Decision, RestoreState, Wave};
pub use self::dry_run::preview_operation;
pub use self::event_names::{CLICKED, MACHINE_CLICKED, MACHINE_OPENED, OPENED, OWN_SOURCE};
pub use self::fact::{Fact, FactBody};
pub use self::inspection::{is_behind, needs_backfill};
pub use self::instance_ref::{InstanceRef, PositionRef};
pub use self::packed_map::PackedMap;
pub use self::part::{Empty, Part};
pub use self::paused_turn::fact::TurnFact;
pub use self::paused_turn::{PausedTurn, RaisedEvent};
pub use self::projection::{Projection, is_usable_unrecorded};
pub use self::rejection::{Rejection, SendRejection};
pub use self::relay::lane::RelayLane;
pub use self::relay::message::{Join, RelayBody, RelayMessage, Transfer};
pub use self::skip_reason::{
    JourneyPlace, SkipReason, UnmetCondition, absent_path, describe_cause, describe_reason,
};
pub use self::state::CustomerState;
pub use self::sweep_filter::{ConditionCount, SweepBaseline, SweepCounts, SweepFilter};
pub use self::timeline_segment::TimelineSegment;
pub use self::traces::FactMeta;
pub use self::turn::EMITTED_SOURCE;

// For the areas.
pub(crate) use self::decide::{ingest, quarantine};
pub(crate) use self::measure::{EVENT_MEMORY_SIZE_BYTES, Measure, RECORD_SIZE_BYTES};
pub(crate) use self::part::MeasureInMemory;
pub(crate) use self::paused_turn::RAISED_SOURCE;
pub(crate) use self::traces::{Change, Visibility};
pub(crate) use self::turn::changes::Changes;
pub(crate) use self::turn::{
    ConditionPlace, EvaluationSubject, Evaluator, Incoming, NewEvent, Position, Recorder, Turn,
};
