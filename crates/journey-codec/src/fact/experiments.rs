//! Facts of experiments and holdouts.

use journey_customer::insight::{GroupSums, HoldoutGroup, HoldoutMembership, HoldoutPeriod};
use journey_customer::journeys::{ArmRef, ArmResults, ExperimentFact};

use crate::wire::message::{kinds, message};

kinds! {
    ExperimentFact as "Fact" {
        newtypes {
            240 => GlobalHoldoutRecorded,
        }
        structs {
            241 => GlobalHoldoutCounted as "GlobalHoldoutCounted" {
                1 => before,
                2 => after,
            },
            41 => ArmDrawn as "ArmDrawn" {
                1 => instance,
                2 => arm,
                3 => is_first,
                4 => goals_until,
            },
            43 => ResultsCounted as "ResultsCounted" {
                1 => journey,
                2 => version,
                3 => results,
            },
        }
    }
}

message! {
    ArmRef as "ArmRef" {
        1 => experiment,
        2 => phase,
        3 => arm,
    }
}

message! {
    ArmResults as "ArmResults" {
        1 => people,
        2 => goals,
        3 => value_micros,
        4 => value_squares,
        5 => messages,
        6 => withdrawn,
        7 => failed,
        8 => upset,
    }
}

message! {
    HoldoutPeriod as "HoldoutPeriod" {
        1 => name,
        2 => share,
        3 => deleted_at,
    }
}

message! {
    HoldoutMembership as "HoldoutMembership" {
        1 => period,
        2 => is_held_out,
        3 => joined_at,
        4 => goals,
        5 => value_micros,
        6 => has_invalid_value,
    }
}

message! {
    HoldoutGroup as "HoldoutGroup" {
        1 => workspace,
        2 => period,
        3 => is_held_out,
    }
}

message! {
    GroupSums as "GroupSums" {
        1 => people,
        2 => goals,
        3 => value_micros,
        4 => value_squares,
        5 => n_invalid_values,
        6 => first_joined_at,
    }
}
