//! Converts domain values to and from public API messages. The server and the client share this
//! crate, so both use the same representation.
//!
//! This crate never makes decisions or checks an event's limits. The receiver of an event validates
//! it.
//!
//! ```text
//!   CustomerEvent, Value, Timestamp ◄──► journey.v1, google.protobuf.{Struct, Value, Timestamp}
//! ```
//!
//! Entry points: [`event_to_wire`] and [`map_from_struct`].

mod anonymous_caller;
mod audience;
mod directive;
mod event;
mod exact;
mod failing;
mod finding;
mod instant;
mod message_status;
mod parallel_run;
mod report;
mod slots;
mod stream;
mod value;

pub use anonymous_caller::anonymous_caller_text;
pub use audience::{add_audience, add_proofreading, audience_counts, deduplicate_audience};
pub use directive::{add_effect, directive_from_wire, directive_to_wire, n_entered};
pub use event::{EventUnreadable, customer_of, event_from_archive, event_to_wire};
pub use exact::{ExactFault, exact_map, exact_value, read_map, read_value};
pub use failing::{FAILURE_CODES, failing_step};
pub use finding::{FindingSubject, are_nodes_healthy, restore_source};
pub use instant::{timestamp_from_wire, timestamp_to_wire};
pub use message_status::{message_status_name, message_status_to_wire};
pub use parallel_run::add_comparison;
pub use report::{
    funnel_from_wire, funnel_to_wire, labels_from_wire, report_from_wire, report_query_from_wire,
    report_range_from_wire, report_to_wire,
};
pub use slots::slots_text;
pub use stream::{STREAM_GAP, stream_record_json};
pub use value::{map_from_struct, struct_from_map, value_from_wire, value_to_wire};
