//! When a Segment call happened, by the right clock.
//!
//! Devices have wrong clocks. Segment knows when it received a call and how long after the event
//! the device sent it, both by one clock each: `receivedAt − (sentAt − originalTimestamp)` is right
//! whatever the device believes. `timestamp` beside `originalTimestamp` is that already.

use journey_types::Timestamp;

use super::fields::LineFields;
use crate::line_problem::{LineProblem, occurred_at};

/// The times that a call may have; the first that is there counts.
pub(super) const TIMES: [&str; 4] = ["timestamp", "originalTimestamp", "sentAt", "receivedAt"];

/// Takes the four times of a call.
pub(super) fn call_time(fields: &mut LineFields) -> Result<Timestamp, LineProblem> {
    let is_corrected = fields.has("timestamp") && fields.has("originalTimestamp");
    let (sent_at, received_at) = (fields.peek_time("sentAt"), fields.peek_time("receivedAt"));
    let said = fields.time(&TIMES)?;
    match (sent_at, received_at) {
        (Some(sent_at), Some(received_at)) if !is_corrected => {
            let after = sent_at.saturating_sub(said.unix_ms());
            occurred_at(received_at.saturating_sub(after))
        }
        _ => Ok(said),
    }
}
