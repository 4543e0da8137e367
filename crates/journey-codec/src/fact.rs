//! Kind and field numbers of facts. A released number never changes its meaning, and all families
//! share one number space.

mod address;
mod care;
mod contact;
mod devices;
mod effects;
mod envelope;
mod experiments;
mod identity;
mod learning;
mod parallel_run;
mod profile;
mod reservation;
mod skip_reasons;
mod standing;
mod steering;
mod words;

use journey_customer::identity::IdentityFact;
use journey_customer::insight::{CareFact, LearningFact};
use journey_customer::journeys::{
    ArmedTimer, BranchFact, ConditionFact, Departure, EndedJourney, Ending, Enrollment, EntryFact,
    EntrySource, ExperimentFact, InstanceEntered, InstanceFact, OverrideFact, TimerKind, Usage,
    WaitState,
};
use journey_customer::kernel::{Conversion, FactBody, InstanceRef, RaisedEvent, TurnFact};
use journey_customer::messaging::{
    AddressFact, ContactFact, EffectFact, IncidentFact, IncidentRef, QuarantinedCommand,
};
use journey_customer::profile::{EarlierEvent, Feed, HistoryFact, ProfileFact};
use journey_types::{Currency, Generation};

pub use self::identity::{decode_relay_message, encode_relay_message};
use crate::error::CodecError;
use crate::wire::field::{Field, Plain};
use crate::wire::message::{Kinds, Message, kinds, message, read_one_kind, read_table, shared};
use crate::wire::{Fault, Fields, Wire, Writer};

/// The number of [`FactBody::Created`].
const CREATED: u32 = 16;

macro_rules! families {
    ($($family:ident($fact:ident)),* $(,)?) => {
        impl Kinds for FactBody {
            #[cfg(test)]
            fn kinds() -> Vec<u32> {
                let mut kinds = vec![CREATED];
                $(kinds.extend($fact::kinds());)*
                kinds
            }

            fn write_kind(&self, out: &mut Writer<'_>) {
                match self {
                    Self::Created { generation } => out.message(CREATED, |out| generation.write(1, out)),
                    $(Self::$family(fact) => fact.write_kind(out),)*
                }
            }

            fn read_kind(kind: u32, wire: Wire<'_>) -> Result<Option<Self>, CodecError> {
                if kind == CREATED {
                    return read_created(wire).map(Some);
                }
                $(if let Some(fact) = $fact::read_kind(kind, wire)? {
                    return Ok(Some(Self::$family(fact)));
                })*
                Ok(None)
            }
        }
    };
}
// The most frequent first.
families! {
    Instance(InstanceFact),
    History(HistoryFact),
    Effect(EffectFact),
    Experiment(ExperimentFact),
    Profile(ProfileFact),
    Entry(EntryFact),
    Turn(TurnFact),
    Incident(IncidentFact),
    Contact(ContactFact),
    Conditions(ConditionFact),
    Overrides(OverrideFact),
    Identity(IdentityFact),
    Address(AddressFact),
    Care(CareFact),
    Branch(BranchFact),
    Learning(LearningFact),
}

fn read_created(wire: Wire<'_>) -> Result<FactBody, CodecError> {
    const NAME: &str = "CustomerCreated";
    struct Created {
        generation: Generation,
    }
    let fields = wire
        .fields()
        .map_err(|fault| fault.at(FactBody::NAME, CREATED))?;
    let Created { generation } = read_table!(fields, NAME, Created { 1 => generation });
    Ok(FactBody::Created { generation })
}

impl Message for FactBody {
    const NAME: &'static str = "Fact";

    fn write_fields(&self, out: &mut Writer<'_>) {
        self.write_kind(out);
    }

    fn read_fields(fields: Fields<'_>) -> Result<Self, CodecError> {
        read_one_kind(fields)
    }
}

kinds! {
    InstanceFact as "Fact" {
        newtypes {
            5 => Entered,
        }
        structs {
            2 => StepMoved as "StepMoved" {
                1 => instance,
                2 => from,
                3 => how,
                4 => to,
                20 => stayed,
            },
            3 => Waiting as "Rested" {
                1 => position,
                2 => wait,
            },
            4 => TimerFired as "TimerFired" {
                1 => instance,
                2 => timer,
                3 => due_at,
            },
            6 => Ended as "InstanceEnded" {
                1 => instance,
                2 => entered_at,
                3 => left,
                4 => was_parked,
                5 => ending,
                6 => still_enrolled,
                20 => arms,
            },
            11 => VarChanged as "VarChanged" {
                1 => instance,
                2 => name,
                3 => value,
            },
            12 => GoalReached as "GoalReached" {
                1 => instance,
                2 => goal,
                3 => conversion,
                20 => arms,
            },
            630 => GoalWindowStarted as "GoalWindowStarted" {
                1 => instance,
                2 => goal,
                3 => until,
            },
            15 => MatchedEarly as "BranchForeseen" {
                1 => instance,
                2 => step,
                3 => branch_idx,
                4 => event,
                5 => is_of_deferral,
            },
            20 => Parked as "InstanceParked" {
                1 => instance,
                2 => reason,
                3 => step,
            },
            32 => Retried as "InstanceRetried" {
                1 => instance,
            },
            33 => PauseHold as "InstanceHeldBack" {
                1 => instance,
                2 => runs_step,
                3 => recheck_at,
            },
            34 => EventBuffered as "EventKept" {
                1 => instance,
                2 => event,
            },
            35 => EventDropped as "EventNotKept" {
                1 => instance,
                2 => event,
            },
            36 => Resumed as "InstanceResumed" {
                1 => instance,
                2 => paused_total,
                3 => delayed_by,
                4 => timers,
            },
            56 => WaitMoved as "WaitMoved" {
                1 => instance,
                2 => operation,
                3 => by,
            },
            37 => BufferedEventTaken as "KeptEventTaken" {
                1 => instance,
            },
            42 => HoldoutEnded as "HoldoutEnded" {
                1 => instance,
                2 => ending,
                3 => still_enrolled,
            },
        }
    }
}

message! {
    Conversion as "Conversion" {
        1 => occurred_at,
        2 => value_micros,
        3 => is_before_message,
        4 => currency,
        5 => recent_idx,
        6 => is_duplicate,
        7 => is_shared,
        8 => is_value_shared,
    }
}

impl Plain for Currency {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.length_led(number, self.as_str().as_bytes());
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        Self::parse(&String::take(wire)?).ok_or_else(|| Fault::new("not a currency"))
    }
}

kinds! {
    HistoryFact as "Fact" {
        structs {
            1 => EventAccepted as "EventAccepted" {
                1 => fingerprint,
                2 => event,
                3 => raised_by,
                4 => mode,
                5 => feeds,
                7 => is_summarized,
            },
            31 => EnrollmentAccepted as "EnrollmentAccepted" {
                1 => fingerprint,
                2 => journey,
            },
            40 => AggregatesForgotten as "AggregatesForgotten" {
                1 => aggregates,
            },
            70 => EarlierEventCounted as "EarlierEventCounted" {
                1 => occurred_at,
                2 => feeds,
            },
            341 => SummariesImported as "SummariesImported" {
                1 => summaries,
            },
            620 => EarlierEventsSummarized as "EarlierEventsSummarized" {
                1 => events,
            },
        }
    }
}

kinds! {
    EntryFact as "Fact" {
        structs {
            14 => Refused as "EntryRefused" {
                1 => journey,
                2 => version,
                3 => reason,
                4 => place,
                5 => detail,
            },
            18 => Queued as "EntryQueued" {
                1 => journey,
                2 => key,
                3 => entry,
                4 => n_dropped,
            },
            19 => Dequeued as "EntryDequeued" {
                1 => journey,
                2 => key,
                3 => index,
            },
            635 => DroppedOff as "DroppedOff" {
                1 => journey,
                2 => step,
            },
            171 => TimerSet as "ScheduleTimerSet" {
                1 => journey,
                2 => timer,
            },
        }
    }
}

kinds! {
    TurnFact as "Fact" {
        units {
            23 => Resumed,
        }
        structs {
            22 => Paused as "TurnPaused" {
                1 => round,
                2 => events,
                3 => positions,
                4 => usage,
                5 => depth,
                6 => old_age,
            },
            340 => ReasonGiven as "ReasonGiven" {
                1 => subject,
                2 => text,
            },
            38 => ConditionsUnmet as "ConditionsUnmet" {
                1 => conditions,
            },
        }
    }
}

kinds! {
    IncidentFact as "Fact" {
        units {
            30 => CustomerReleased,
        }
        newtypes {
            27 => CommandQuarantined,
        }
        structs {
            26 => DeadLettered as "EffectDeadLettered" {
                1 => effect,
                2 => reason,
                3 => size_bytes,
            },
            28 => Closed as "IncidentClosed" {
                1 => what,
                2 => how,
                3 => size_bytes,
            },
            29 => CustomerParked as "CustomerParked" {
                1 => reason,
            },
        }
    }
}

message! {
    Usage as "Usage" {
        1 => n_steps,
        2 => size_bytes,
        3 => messages,
    }
}

message! {
    RaisedEvent as "RaisedEvent" {
        1 => depth,
        2 => event,
        3 => raised_by,
    }
}

message! {
    InstanceEntered as "InstanceEntered" {
        1 => instance,
        2 => journey,
        3 => version,
        4 => key,
        5 => step,
        6 => entry,
        7 => goals,
        8 => remembered_until,
        9 => is_secondary,
        10 => n_endings,
        11 => paused_total,
        12 => held_out_until,
    }
}

kinds! {
    EntrySource as "EntrySource" {
        units {
            3 => Qualified,
        }
        newtypes {
            1 => Event,
            2 => Enrolled,
            4 => AfterJourney,
            5 => Scheduled,
        }
    }
}

message! {
    EndedJourney as "EndedJourney" {
        1 => journey,
        2 => outcome,
    }
}

message! {
    Enrollment as "Enrollment" {
        1 => journey,
        2 => id,
        3 => input,
    }
}

message! {
    QuarantinedCommand as "QuarantinedCommand" {
        1 => kind,
        2 => event,
        3 => mode,
        4 => reason,
        5 => since,
        6 => size_bytes,
        7 => enrollment,
    }
}

kinds! {
    IncidentRef as "IncidentRef" {
        newtypes {
            1 => DeadLetter,
            2 => Command,
        }
    }
}

shared!(QuarantinedCommand, Enrollment, EndedJourney);

message! {
    InstanceRef as "InstanceRef" {
        1 => number,
        2 => journey,
        3 => version,
    }
}

message! {
    EarlierEvent as "EarlierEvent" {
        1 => name,
        2 => occurred_at,
    }
}

message! {
    Feed as "Feed" {
        1 => aggregate,
        2 => window_max,
        3 => amount_nanos,
        13 => since,
        14 => window_rank,
    }
}

message! {
    WaitState as "WaitState" {
        1 => timers,
        2 => when_values,
        3 => awaited_effect,
        4 => usage,
        5 => depth,
    }
}

message! {
    ArmedTimer as "ArmedTimer" {
        1 => due_at,
        2 => kind,
    }
}

kinds! {
    TimerKind as "TimerKind" {
        units {
            1 => Delay,
            3 => StepTimeout,
            4 => Recheck,
            5 => Sla,
            6 => Deferral,
        }
        newtypes {
            2 => Branch,
        }
    }
}

kinds! {
    Departure as "Departure" {
        units {
            1 => Done,
            2 => Skipped,
            3 => TimedOut,
        }
        newtypes {
            4 => Branch,
            5 => Failed,
            6 => Refused,
        }
        structs {
            7 => AlreadyDue as "AlreadyDue" {
                1 => branch_idx,
                2 => due_at,
            },
        }
    }
}

kinds! {
    Ending as "Ending" {
        units {
            1 => Completed,
        }
        newtypes {
            2 => Goal,
            3 => Exited,
        }
    }
}
