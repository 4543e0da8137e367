//! Facts about the outbox: messages, work, their claims and their outcomes.

use journey_customer::messaging::{
    Assignee, EffectFact, FallbackScope, MessageGranted, Outcome, Recipient, Rendering, WorkEmitted,
};
use journey_types::Destination;

use crate::wire::message::{kinds, message, shared};

kinds! {
    EffectFact as "Fact" {
        newtypes {
            7 => MessageGranted,
            24 => WorkEmitted,
        }
        structs {
            8 => Claimed as "EffectClaimed" {
                1 => effect,
                2 => attempt,
                3 => until,
                4 => worker,
                5 => rendering,
            },
            9 => Settled as "EffectSettled" {
                1 => effect,
                2 => attempt,
                3 => outcome,
            },
            13 => MessageRefused as "MessageRefused" {
                1 => instance,
                2 => content,
                3 => reason,
            },
            21 => Withdrawn as "EffectWithdrawn" {
                1 => effect,
                2 => reason,
                3 => stays,
                4 => message,
            },
            45 => MessageDeferred as "MessageDeferred" {
                1 => instance,
                2 => step,
                3 => content,
                4 => until,
                5 => reason,
            },
            46 => Held as "EffectHeld" {
                1 => effect,
                2 => until,
                3 => reason,
            },
            25 => TaskOverdue as "TaskOverdue" {
                1 => instance,
                2 => effect,
                3 => due_at,
                4 => escalated_to,
            },
            135 => Readdressed as "MessageReaddressed" {
                1 => effect,
                2 => recipient,
                3 => has_changed,
                4 => clears_text,
            },
            190 => TaskAssigned as "TaskAssigned" {
                1 => effect,
                2 => assignee,
            },
        }
    }
}

message! {
    Assignee as "Assignee" {
        1 => id,
        2 => name,
        3 => since,
    }
}

message! {
    MessageGranted as "MessageGranted" {
        1 => position,
        2 => journey,
        3 => version,
        4 => step,
        5 => channel,
        6 => content,
        7 => content_version,
        8 => rendered,
        9 => why,
        10 => purpose,
        11 => send_by,
        12 => failed_channels,
        13 => fallback,
        15 => locale,
        16 => depth,
        17 => traits,
        18 => address,
        19 => launch,
        20 => address_id,
        21 => scope,
        22 => digest,
    }
}

message! {
    Rendering as "Rendering" {
        1 => content_version,
        2 => locale,
        3 => rendered,
        4 => traits,
    }
}

message! {
    Recipient as "Recipient" {
        1 => address,
        2 => address_id,
        3 => traits,
    }
}

message! {
    WorkEmitted as "WorkEmitted" {
        1 => position,
        2 => journey,
        3 => version,
        4 => step,
        5 => kind,
        6 => destination,
        7 => input,
        8 => purpose,
        9 => due_at,
        10 => send_by,
    }
}

kinds! {
    Destination as "Destination" {
        newtypes {
            1 => Channel,
            2 => Queue,
            3 => Connector,
        }
    }
}

message! {
    FallbackScope as "FallbackScope" {
        1 => key,
        2 => entry,
        3 => entered_at,
        4 => vars,
        10 => shift,
        11 => requested_at,
        12 => envelope,
        13 => pinned,
    }
}

kinds! {
    Outcome as "Outcome" {
        units {
            1 => Sent,
            2 => Delivered,
        }
        structs {
            3 => FailedForGood as "FailedForGood" {
                1 => reason,
            },
            4 => FailedForNow as "FailedForNow" {
                1 => reason,
                2 => retry_at,
            },
            5 => Completed as "Completed" {
                1 => result,
            },
            6 => Returned as "Returned" {
                1 => retry_at,
            },
        }
    }
}

shared!(FallbackScope);
