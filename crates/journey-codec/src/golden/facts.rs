//! One fact of every kind, with every field set.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::journeys::{
    ArmedTimer, Departure, Ending, Enrollment, EntryFact, EntrySource, InstanceEntered,
    InstanceFact, TimerKind, WaitState,
};
use journey_customer::kernel::{FactBody, RaisedEvent, TurnFact};
use journey_customer::messaging::{
    Closing, EffectFact, FallbackScope, IncidentFact, IncidentRef, MessageGranted, Outcome,
    QuarantinedCommand, WorkEmitted, WorkKind,
};
use journey_customer::profile::{Feed, HistoryFact, IngestMode, ProfileFact};
use journey_types::{
    AggregateId, ContentVersion, DefinitionVersion, EffectKey, Fingerprint, Generation,
    InstanceNumber, Sequence, TimeSpan, Value,
};

use super::{at, event, every_value, id, instance};

pub(super) fn rest() -> WaitState {
    let armed = |due_at, kind| ArmedTimer {
        due_at: at(due_at),
        kind,
    };
    WaitState {
        timers: smallvec::SmallVec::from([
            armed(10, TimerKind::Delay),
            armed(20, TimerKind::Branch(1)),
            armed(30, TimerKind::StepTimeout),
            armed(40, TimerKind::Recheck),
            armed(50, TimerKind::Sla),
        ]),
        when_values: BTreeMap::from([(0, true), (2, false)]),
        awaited_effect: Some(EffectKey::own(6)),
        usage: None,
        depth: 0,
    }
}

pub(super) fn enrollment() -> Arc<Enrollment> {
    Arc::new(Enrollment {
        journey: id("cart"),
        id: id("wave-3/c-1"),
        input: every_value(),
    })
}

pub(super) fn fallback() -> Arc<FallbackScope> {
    Arc::new(FallbackScope {
        key: Some("k".to_owned()),
        entry: EntrySource::Event(event()),
        entered_at: at(60),
        vars: every_value(),
        shift: TimeSpan::ZERO,
        requested_at: None,
        envelope: None,
        pinned: BTreeMap::new(),
    })
}

fn moved(how: Departure) -> FactBody {
    FactBody::Instance(InstanceFact::StepMoved {
        stayed: TimeSpan::ZERO,
        instance: instance(),
        from: id("wait"),
        how,
        to: Some(id("remind")),
    })
}

pub(super) fn ended(ending: Ending) -> FactBody {
    FactBody::Instance(InstanceFact::Ended {
        arms: Vec::new(),
        instance: instance(),
        entered_at: at(50),
        left: Some(id("wait")),
        was_parked: true,
        ending,
        still_enrolled: false,
    })
}

fn fired(timer: TimerKind) -> FactBody {
    FactBody::Instance(InstanceFact::TimerFired {
        instance: instance(),
        timer,
        due_at: at(10),
    })
}

fn settled(outcome: Outcome) -> FactBody {
    FactBody::Effect(EffectFact::Settled {
        effect: EffectKey::own(6),
        attempt: 2,
        outcome,
    })
}

pub(super) fn entered(entry: EntrySource) -> FactBody {
    FactBody::Instance(InstanceFact::Entered(Box::new(InstanceEntered {
        instance: InstanceNumber::new(4),
        journey: id("cart"),
        version: DefinitionVersion::new(2),
        key: Some("k".to_owned()),
        step: id("wait"),
        entry,
        goals: BTreeMap::from([
            ("bought".to_owned(), Some(at(70))),
            ("seen".to_owned(), None),
        ]),
        remembered_until: Some(at(80)),
        is_secondary: false,
        n_endings: 0,
        paused_total: TimeSpan::ZERO,
        held_out_until: None,
    })))
}

pub(super) fn granted() -> FactBody {
    FactBody::Effect(EffectFact::MessageGranted(Box::new(MessageGranted {
        position: InstanceNumber::new(4).into(),
        journey: id("cart"),
        version: DefinitionVersion::new(2),
        step: id("remind"),
        channel: id("email"),
        content: id("cart/reminder"),
        content_version: ContentVersion::new(3),
        locale: Some("en-GB".to_owned()),
        rendered: BTreeMap::from([("subject".to_owned(), "Your cart".to_owned())]),
        traits: BTreeMap::new(),
        address: None,
        why: "added a-7".to_owned(),
        purpose: "service".to_owned(),
        send_by: Some(at(90)),
        failed_channels: vec![id("push")],
        fallback: Some(fallback()),
        depth: 0,
        launch: None,
        address_id: None,
        scope: None,
        digest: None,
    })))
}

fn work_emitted(kind: WorkKind, destination: &str) -> FactBody {
    FactBody::Effect(EffectFact::WorkEmitted(Box::new(WorkEmitted {
        position: InstanceNumber::new(4).into(),
        journey: id("cart"),
        version: DefinitionVersion::new(2),
        step: id("score"),
        kind,
        destination: destination.parse().unwrap(),
        input: every_value(),
        purpose: "service".to_owned(),
        due_at: Some(at(85)),
        send_by: Some(at(90)),
    })))
}

fn overdue(escalated_to: Option<&str>) -> FactBody {
    FactBody::Effect(EffectFact::TaskOverdue {
        instance: instance(),
        effect: EffectKey::own(6),
        due_at: at(85),
        escalated_to: escalated_to.map(|text| text.parse().unwrap()),
    })
}

fn accepted() -> FactBody {
    FactBody::History(HistoryFact::EventAccepted {
        fingerprint: Some(Fingerprint::from_bytes([0x5a; 16])),
        event: event(),
        raised_by: Some(instance()),
        mode: IngestMode::History,
        feeds: vec![Feed {
            aggregate: AggregateId::new(0x0102_0304_0506_0708),
            window_max: Some(TimeSpan::from_days(30)),
            amount_nanos: -29_990_000_000,
            since: None,
            window_rank: None,
        }],
        is_summarized: false,
    })
}

fn profile_facts() -> Vec<(&'static str, FactBody)> {
    vec![
        (
            "customer_born",
            FactBody::Created {
                generation: Generation::new(13),
            },
        ),
        ("event_accepted", accepted()),
        (
            "trait_changed",
            FactBody::Profile(ProfileFact::TraitChanged {
                name: "city".to_owned(),
                value: every_value().remove("map"),
                set_at: None,
            }),
        ),
        (
            "lifecycle_changed",
            FactBody::Profile(ProfileFact::LifecycleChanged {
                stage: Some("won".to_owned()),
            }),
        ),
    ]
}

fn entry_facts() -> Vec<(&'static str, FactBody)> {
    let key = Some("k".to_owned());
    vec![
        ("instance_entered", entered(EntrySource::Event(event()))),
        (
            "instance_enrolled",
            entered(EntrySource::Enrolled(enrollment())),
        ),
        (
            "enrollment_accepted",
            FactBody::History(HistoryFact::EnrollmentAccepted {
                fingerprint: Fingerprint::from_bytes([6; 16]),
                journey: id("cart"),
            }),
        ),
        (
            "entry_refused",
            FactBody::Entry(EntryFact::Refused {
                journey: id("cart"),
                version: DefinitionVersion::new(2),
                reason: "min_gap".to_owned(),
                place: None,
                detail: String::new(),
            }),
        ),
        (
            "entry_queued",
            FactBody::Entry(EntryFact::Queued {
                journey: id("cart"),
                key: key.clone(),
                entry: EntrySource::Event(event()),
                n_dropped: 1,
            }),
        ),
        (
            "entry_dequeued",
            FactBody::Entry(EntryFact::Dequeued {
                journey: id("cart"),
                key,
                index: 0,
            }),
        ),
    ]
}

fn moving_facts() -> Vec<(&'static str, FactBody)> {
    let due = Departure::AlreadyDue {
        branch_idx: Some(1),
        due_at: at(10),
    };
    vec![
        ("step_moved_done", moved(Departure::Done)),
        ("step_moved_skipped", moved(Departure::Skipped)),
        ("step_moved_timed_out", moved(Departure::TimedOut)),
        ("step_moved_branch", moved(Departure::Branch(3))),
        ("step_moved_already_due", moved(due)),
        (
            "step_moved_failed",
            moved(Departure::Failed("x".to_owned())),
        ),
        (
            "step_moved_refused",
            moved(Departure::Refused("y".to_owned())),
        ),
        (
            "rested",
            FactBody::Instance(InstanceFact::Waiting {
                position: InstanceNumber::new(4).into(),
                wait: rest(),
            }),
        ),
        ("timer_fired_delay", fired(TimerKind::Delay)),
        ("timer_fired_branch", fired(TimerKind::Branch(1))),
        ("timer_fired_step_timeout", fired(TimerKind::StepTimeout)),
        ("timer_fired_recheck", fired(TimerKind::Recheck)),
        ("timer_fired_sla", fired(TimerKind::Sla)),
        (
            "branch_foreseen",
            FactBody::Instance(InstanceFact::MatchedEarly {
                instance: InstanceNumber::new(4),
                step: id("wait"),
                branch_idx: 2,
                event: None,
                is_of_deferral: false,
            }),
        ),
        (
            "var_changed",
            FactBody::Instance(InstanceFact::VarChanged {
                instance: InstanceNumber::new(4),
                name: "n".to_owned(),
                value: every_value().remove("price"),
            }),
        ),
    ]
}

fn ending_facts() -> Vec<(&'static str, FactBody)> {
    vec![
        (
            "goal_reached",
            FactBody::Instance(InstanceFact::GoalReached {
                arms: Vec::new(),
                instance: instance(),
                goal: "bought".to_owned(),
                conversion: None,
            }),
        ),
        (
            "instance_parked",
            FactBody::Instance(InstanceFact::Parked {
                instance: instance(),
                reason: "no such content".to_owned(),
                step: None,
            }),
        ),
        ("instance_ended_completed", ended(Ending::Completed)),
        (
            "instance_ended_goal",
            ended(Ending::Goal("bought".to_owned())),
        ),
        (
            "instance_ended_exited",
            ended(Ending::Exited("left".to_owned())),
        ),
    ]
}

fn effect_facts() -> Vec<(&'static str, FactBody)> {
    let reason = "no such address".to_owned();
    let failed_for_now = Outcome::FailedForNow {
        reason: reason.clone(),
        retry_at: at(95),
    };
    vec![
        ("message_granted", granted()),
        (
            "message_refused",
            FactBody::Effect(EffectFact::MessageRefused {
                instance: instance(),
                content: id("cart/reminder"),
                reason: "unreachable".to_owned(),
            }),
        ),
        ("call_emitted", work_emitted(WorkKind::Call, "webhook:crm")),
        ("task_emitted", work_emitted(WorkKind::Task, "queue:care")),
        ("task_overdue", overdue(None)),
        ("task_escalated", overdue(Some("queue:care_leads"))),
        (
            "effect_claimed",
            FactBody::Effect(EffectFact::Claimed {
                effect: EffectKey::own(6),
                attempt: 2,
                until: at(95),
                worker: "w-1".to_owned(),
                rendering: None,
            }),
        ),
        (
            "effect_withdrawn",
            FactBody::Effect(EffectFact::Withdrawn {
                effect: EffectKey::own(6),
                reason: "too_late".to_owned(),
                stays: false,
                message: None,
            }),
        ),
        ("effect_settled_sent", settled(Outcome::Sent)),
        ("effect_settled_delivered", settled(Outcome::Delivered)),
        (
            "effect_settled_completed",
            settled(Outcome::Completed {
                result: Value::Map(every_value()),
            }),
        ),
        (
            "effect_settled_for_good",
            settled(Outcome::FailedForGood { reason }),
        ),
        ("effect_settled_for_now", settled(failed_for_now)),
        (
            "effect_settled_returned",
            settled(Outcome::Returned { retry_at: None }),
        ),
        (
            "effect_settled_returned_again",
            settled(Outcome::Returned {
                retry_at: Some(at(99)),
            }),
        ),
    ]
}

pub(super) fn quarantined() -> QuarantinedCommand {
    QuarantinedCommand {
        kind: "ingest".to_owned(),
        event: Some(event()),
        enrollment: Some(enrollment()),
        mode: IngestMode::History,
        reason: "index out of bounds".to_owned(),
        since: at(64),
        size_bytes: 320,
    }
}

fn incident_facts() -> Vec<(&'static str, FactBody)> {
    let closed = |what, how| {
        FactBody::Incident(IncidentFact::Closed {
            what,
            how,
            size_bytes: 480,
        })
    };
    let letter = IncidentRef::DeadLetter(EffectKey::own(5));
    let command = IncidentRef::Command(Sequence::new(39));
    vec![
        (
            "effect_dead_lettered",
            FactBody::Incident(IncidentFact::DeadLettered {
                effect: EffectKey::own(5),
                reason: "busy".to_owned(),
                size_bytes: 480,
            }),
        ),
        (
            "command_quarantined",
            FactBody::Incident(IncidentFact::CommandQuarantined(Box::new(quarantined()))),
        ),
        (
            "customer_parked",
            FactBody::Incident(IncidentFact::CustomerParked {
                reason: "index out of bounds".to_owned(),
            }),
        ),
        (
            "customer_released",
            FactBody::Incident(IncidentFact::CustomerReleased),
        ),
        ("dead_letter_replayed", closed(letter, Closing::Replayed)),
        ("dead_letter_discarded", closed(letter, Closing::Discarded)),
        ("dead_letter_settled", closed(letter, Closing::Settled)),
        ("command_expired", closed(command, Closing::Expired)),
    ]
}

/// One fact of every kind, by name.
pub(super) fn facts() -> Vec<(&'static str, FactBody)> {
    let raised = RaisedEvent {
        depth: 2,
        event: event(),
        raised_by: Some(instance()),
    };
    let mut facts = profile_facts();
    facts.extend(entry_facts());
    facts.extend(moving_facts());
    facts.extend(ending_facts());
    facts.extend(effect_facts());
    facts.extend(incident_facts());
    facts.push((
        "turn_paused",
        FactBody::Turn(TurnFact::Paused {
            round: 1,
            events: vec![raised],
            positions: vec![(2, InstanceNumber::new(4).into())],
            usage: BTreeMap::new(),
            depth: 0,
            old_age: None,
        }),
    ));
    facts.push(("turn_resumed", FactBody::Turn(TurnFact::Resumed)));
    facts
}
