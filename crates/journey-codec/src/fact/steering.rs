//! The effects of operations on individual instances.

use journey_customer::journeys::{
    InstanceChange, InstancePause, OperationCounts, OverrideFact, Overrides, Placement,
    Restoration, Savepoint,
};

use crate::wire::message::{kinds, message};

kinds! {
    OverrideFact as "Fact" {
        newtypes {
            65 => Placed,
            66 => Restored,
        }
        structs {
            58 => Touched as "InstanceTouched" {
                1 => instance,
                2 => operation,
                3 => step,
                4 => change,
                5 => is_first,
            },
            59 => PauseSet as "PauseSet" {
                1 => instance,
                2 => pause,
                3 => held_for,
            },
            60 => StartDeferred as "StartDeferred" {
                1 => instance,
                2 => until,
            },
            61 => PrioritySet as "PrioritySet" {
                1 => instance,
                2 => operation,
                3 => priority,
            },
            62 => Saved as "InstanceSaved" {
                1 => instance,
                2 => operation,
                3 => until,
                4 => exited,
            },
            63 => SavepointDropped as "SavepointDropped" {
                1 => instance,
                2 => operation,
            },
            64 => Left as "InstanceLeft" {
                1 => instance,
                2 => step,
                3 => was_parked,
            },
            150 => Shifted as "InstanceShifted" {
                1 => instance,
                2 => operation,
                3 => by,
            },
            67 => ExitUndone as "ExitUndone" {
                1 => instance,
                2 => reason,
            },
            160 => JourneyForgotten as "JourneyForgotten" {
                1 => journey,
            },
        }
    }
}

kinds! {
    InstanceChange as "InstanceChange" {
        units {
            1 => Entered,
            2 => Rescheduled,
            3 => Skipped,
            4 => Prioritized,
            5 => Paused,
            6 => Resumed,
            7 => Exited,
            8 => Kept,
            9 => Migrated,
            10 => Restarted,
            11 => Restored,
            12 => NotRevertible,
            13 => Withdrawn,
        }
    }
}

message! {
    Placement as "Placement" {
        1 => instance,
        2 => step,
        3 => is_restart,
        4 => wait,
        5 => open_goals,
        6 => early_matches,
    }
}

message! {
    Restoration as "Restoration" {
        1 => instance,
        2 => operation,
        3 => step,
        4 => is_parked,
        5 => is_revived,
        6 => is_secondary,
        7 => n_endings,
        8 => reached,
    }
}

message! {
    InstancePause as "InstancePause" {
        1 => journey,
        2 => operations,
        3 => held_since,
    }
}

message! {
    Overrides as "Steering" {
        1 => pauses,
        2 => starts,
        3 => priorities,
        4 => savepoints,
    }
}

message! {
    Savepoint as "Savepoint" {
        1 => instance,
        2 => until,
        3 => exited,
    }
}

message! {
    OperationCounts as "OperationCounts" {
        1 => people,
        2 => instances,
    }
}
