//! Skip reasons and where they occurred.

use journey_customer::kernel::{JourneyPlace, SkipReason, UnmetCondition};
use journey_customer::messaging::MessageRef;

use crate::wire::message::{kinds, message};

message! {
    UnmetCondition as "UnmetCondition" {
        1 => journey,
        2 => version,
        3 => place,
        4 => skip_reason,
        5 => n_more,
    }
}

kinds! {
    JourneyPlace as "JourneyPlace" {
        units {
            2 => Enrollment,
            6 => Qualified,
            8 => Scheduled,
        }
        newtypes {
            1 => Event,
            3 => Exit,
            4 => Goal,
            5 => Step,
            7 => AfterJourney,
        }
    }
}

kinds! {
    SkipReason as "SkipReason" {
        units {
            1 => ConditionFalse,
            2 => EventTooOld,
            3 => HistorySaturated,
        }
        newtypes {
            4 => EntryRefused,
            5 => MessageRefused,
            6 => NotEvaluated,
            7 => StepFailed,
            8 => MessageLost,
            9 => Parked,
            10 => MessageDeferred,
            11 => ZoneUnknown,
            20 => GoalValueInvalid,
        }
    }
}

message! {
    MessageRef as "MessageRef" {
        1 => journey,
        2 => version,
        3 => content,
    }
}
