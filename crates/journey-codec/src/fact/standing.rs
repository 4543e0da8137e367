//! The standing conditions that a customer meets.

use journey_customer::journeys::{ConditionFact, Conditions, PendingEntry, PendingFact};

use crate::wire::message::{kinds, message};

kinds! {
    ConditionFact as "Fact" {
        newtypes {
            170 => Pending,
        }
        structs {
            51 => Reviewed as "ConditionsReviewed" {
                1 => begun,
                2 => ended,
                3 => rechecks,
                4 => settled,
            },
            57 => OperationsApplied as "OperationsFollowed" {
                1 => up_to,
            },
        }
    }
}

kinds! {
    PendingFact as "PendingChange" {
        structs {
            1 => Added as "PendingAdded" {
                1 => journey,
                2 => key,
                3 => entry,
                4 => n_endings,
            },
            2 => Removed as "PendingRemoved" {
                1 => position,
            },
            3 => EventBuffered as "PendingEventKept" {
                1 => position,
                2 => event,
            },
            4 => FailureReported as "FailureReported" {
                1 => journey,
                2 => version,
            },
            5 => EventDropped as "PendingEventNotKept" {
                1 => journey,
                2 => version,
                3 => event,
            },
        }
    }
}

message! {
    PendingEntry as "PendingEntry" {
        1 => journey,
        2 => key,
        3 => entry,
        4 => at,
        5 => n_endings,
        6 => events,
        7 => identifier,
    }
}

message! {
    Conditions as "Standing" {
        1 => met,
        2 => rechecks,
        3 => operation,
    }
}
