//! Facts of experiments and holdouts.

use journey_customer::{ArmRef, ArmResults, ExperimentFact};

use crate::wire::message::{kinds, message};

kinds! {
    ExperimentFact as "Fact" {
        structs {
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
