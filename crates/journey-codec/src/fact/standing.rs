//! The standing conditions that a customer meets.

use journey_customer::{PendingEntry, PendingFact, Standing, StandingFact};

use crate::wire::message::{kinds, message};

kinds! {
    StandingFact as "Fact" {
        newtypes {
            170 => Pending,
        }
        structs {
            51 => Reviewed as "ConditionsReviewed" {
                1 => begun,
                2 => ended,
                3 => looks,
                4 => settled,
            },
            57 => OperationsFollowed as "OperationsFollowed" {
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
            3 => EventKept as "PendingEventKept" {
                1 => position,
                2 => event,
            },
            4 => FailureReported as "FailureReported" {
                1 => journey,
                2 => version,
            },
            5 => EventNotKept as "PendingEventNotKept" {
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
    Standing as "Standing" {
        1 => met,
        2 => looks,
        3 => operation,
    }
}
