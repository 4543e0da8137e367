//! Counts of one version of a journey as a row.

use bytes::Bytes;
use journey_customer::messaging::Feedback;
use journey_customer::reporting::{
    Durations, JourneyCounts, SkipCount, SkipReasons, StatusKey, StepCounts,
};

use crate::error::CodecError;
use crate::stored;
use crate::wire::message::{Message, message};

/// The bytes of the counts of one version.
#[must_use]
pub fn encode_counts(counts: &JourneyCounts) -> Bytes {
    stored::encode(None, |out| counts.write_fields(out))
}

/// Reads what [`encode_counts`] wrote.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_counts(bytes: &[u8]) -> Result<JourneyCounts, CodecError> {
    JourneyCounts::read_fields(stored::fields(bytes, JourneyCounts::NAME, None)?)
}

message! {
    JourneyCounts as "JourneyCounts" {
        1 => entered,
        2 => n_parked,
        3 => n_parked_ended,
        4 => completed,
        5 => held_out,
        6 => exited,
        7 => steps,
        8 => messages,
        9 => refused,
        10 => entries_refused,
        11 => emitted,
        12 => goals,
        13 => timers_fired,
        14 => completed_durations,
        15 => tasks_overdue,
        16 => n_secondary,
        17 => n_secondary_ended,
        18 => events_not_kept,
        19 => withdrawn,
        20 => entered_by,
        21 => skip_reasons,
        22 => arms,
        23 => n_held_out_ended,
        24 => n_moved_in,
        25 => n_moved_out,
        26 => operations,
        27 => care,
        28 => learned,
        29 => statuses,
        30 => cohorts,
        40 => goal_value_micros,
        240 => global_holdout,
    }
}

message! {
    Feedback as "Feedback" {
        1 => n_sent,
        2 => n_bounced,
        3 => n_complained,
    }
}

message! {
    StatusKey as "StatusKey" {
        1 => content,
        2 => channel,
        3 => status,
    }
}

message! {
    SkipReasons as "SkipReasons" {
        1 => kept,
        2 => n_others,
    }
}

message! {
    SkipCount as "SkipCount" {
        1 => last_at,
        2 => customer,
        3 => n,
        4 => n_on_last_day,
    }
}

message! {
    StepCounts as "StepCounts" {
        1 => entered,
        2 => left,
    }
}

message! {
    Durations as "Durations" {
        1 => n,
        2 => sum_ms,
        3 => max_ms,
        4 => buckets,
    }
}

#[cfg(test)]
mod tests;
