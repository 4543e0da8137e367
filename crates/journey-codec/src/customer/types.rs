//! Message encodings of the types in a customer's state.

use journey_customer::journeys::{
    EarlyMatch, Instance, JourneyRecord, Participation, PauseHold, WatchedGoal,
};
use journey_customer::kernel::PausedTurn;
use journey_customer::messaging::{
    Attempt, DeadLetter, EffectBody, EffectStatus, MessageBody, OutboxRow, WorkBody,
};

use crate::wire::message::{kinds, message, shared};

shared!(Instance, PauseHold, OutboxRow, DeadLetter);

message! {
    Instance as "Instance" {
        1 => number,
        2 => journey,
        3 => version,
        4 => key,
        5 => entry,
        6 => entered_at,
        7 => step,
        8 => step_entered_at,
        9 => wait,
        10 => parked,
        11 => vars,
        12 => open_goals,
        13 => early_matches,
        15 => delayed_by,
        16 => is_secondary,
        17 => n_endings,
        18 => paused_total,
        19 => held_back,
        20 => held_out,
        21 => moved_by,
        22 => parent,
        30 => shifts,
    }
}

message! {
    EarlyMatch as "ForeseenBranch" {
        1 => step,
        2 => branch_idx,
        3 => event,
        4 => is_of_deferral,
    }
}

message! {
    PauseHold as "HeldBack" {
        1 => recheck_at,
        2 => runs_step,
        3 => events,
    }
}

message! {
    JourneyRecord as "JourneyMemory" {
        1 => newest,
        2 => outcome,
        3 => entries,
        4 => queue,
        5 => participations,
        6 => scheduled_at,
        7 => reached_goals,
        8 => dropped_at,
    }
}

message! {
    Participation as "Participation" {
        1 => phase,
        2 => arm,
        3 => instance,
        4 => value_micros,
        5 => has_failed,
        6 => was_upset,
    }
}

message! {
    WatchedGoal as "WatchedGoal" {
        1 => instance,
        2 => journey,
        3 => version,
        4 => key,
        5 => entry,
        6 => goal,
        7 => until,
    }
}

message! {
    OutboxRow as "OutboxRow" {
        1 => effect,
        2 => generation,
        3 => created_at,
        4 => position,
        5 => journey,
        6 => version,
        7 => step,
        8 => destination,
        9 => purpose,
        10 => send_by,
        11 => body,
        12 => attempt,
        13 => status,
        20 => attempts,
        21 => attempts_before_replay,
        22 => attempts_returned,
        23 => returned_in_a_row,
        24 => withdrawn,
        25 => emitter,
        26 => launch,
    }
}

message! {
    Attempt as "Attempt" {
        1 => number,
        2 => at,
        3 => worker,
        4 => failure,
    }
}

message! {
    DeadLetter as "DeadLetter" {
        1 => row,
        2 => since,
        3 => reason,
        4 => size_bytes,
    }
}

kinds! {
    EffectBody as "EffectBody" {
        newtypes {
            1 => Message,
            2 => Work,
        }
    }
}

message! {
    MessageBody as "MessageBody" {
        1 => content,
        2 => content_version,
        3 => rendered,
        4 => why,
        5 => failed_channels,
        6 => fallback,
        8 => locale,
        9 => depth,
        10 => traits,
        11 => address,
        12 => address_id,
        13 => scope,
        14 => digest,
    }
}

message! {
    WorkBody as "WorkBody" {
        1 => kind,
        2 => input,
        3 => due_at,
        4 => assignee,
    }
}

kinds! {
    EffectStatus as "EffectStatus" {
        units {
            1 => Open,
        }
        structs {
            2 => Claimed as "Claimed" {
                1 => until,
            },
            3 => Retrying as "Retrying" {
                1 => retry_at,
                2 => reason,
            },
            4 => Held as "HeldUntil" {
                1 => until,
                2 => reason,
            },
        }
    }
}

message! {
    PausedTurn as "PausedTurn" {
        1 => stamp,
        2 => round,
        3 => events,
        4 => positions,
        5 => usage,
        6 => depth,
        7 => old_age,
    }
}
