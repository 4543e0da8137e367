//! Describes each fact in one line, for timelines and the output of tests.

mod care;
mod contact;
mod decisions;
mod effect;
mod experiment;
mod identity;
mod standing;
mod steering;

use std::borrow::Cow;

use journey_types::{CustomerEvent, EffectKey, InstanceNumber, StepId, TimeSpan, Value};

use self::contact::contact;
use self::effect::effect;
use self::experiment::experiment;
use self::standing::standing;
use self::steering::steering;
use crate::entry::EntrySource;
use crate::entry::fact::EntryFact;
use crate::fact::{Fact, FactBody};
use crate::history::IngestMode;
use crate::history::fact::HistoryFact;
use crate::incident::IncidentRef;
use crate::incident::fact::IncidentFact;
use crate::instance::fact::{InstanceEntered, InstanceFact};
use crate::instance::{ArmedTimer, Departure, Ending, TimerKind, WaitState};
use crate::instance_ref::InstanceRef;
use crate::paused_turn::fact::TurnFact;
use crate::phrases::{self, Phrase, PhraseValue, Phrases};
use crate::profile::fact::ProfileFact;
use crate::skip_reason::{JourneyPlace, SkipReason, UnmetCondition};

/// One line: sequence, stamp, fact.
#[must_use]
pub fn line(fact: &Fact) -> String {
    format!("{} {} {}", fact.sequence, fact.stamp, describe(&fact.body))
}

/// Describes a fact without its sequence number and stamp.
#[must_use]
pub fn describe(body: &FactBody) -> String {
    let mut out = Phrases::up_to(usize::MAX);
    tell(body, &mut out);
    phrases::read(out.as_bytes())
}

/// Writes the phrases that describe a fact.
pub(crate) fn tell(body: &FactBody, out: &mut Phrases) {
    match body {
        FactBody::Created { generation } => {
            out.say(Phrase::Created, &[generation.to_string().as_str().into()])
        }
        FactBody::Profile(fact) => profile(fact, out),
        FactBody::History(fact) => history(fact, out),
        FactBody::Entry(fact) => entry(fact, out),
        FactBody::Instance(fact) => instance(fact, out),
        FactBody::Effect(fact) => effect(fact, out),
        FactBody::Contact(fact) => contact(fact, out),
        FactBody::Address(fact) => contact::address(fact, out),
        FactBody::Experiment(fact) => experiment(fact, out),
        FactBody::Standing(fact) => standing(fact, out),
        FactBody::Steering(fact) => steering(fact, out),
        FactBody::Branch(fact) => decisions::branch(fact, out),
        FactBody::Learning(fact) => decisions::learning(fact, out),
        FactBody::Care(fact) => care::care(fact, out),
        FactBody::Identity(fact) => identity::identity(fact, out),
        FactBody::Incident(fact) => incident(fact, out),
        FactBody::Turn(fact) => turn(fact, out),
    }
}

fn profile(fact: &ProfileFact, out: &mut Phrases) {
    match fact {
        ProfileFact::TraitChanged { name, value, .. } => match value {
            Some(value) => out.say_value(Phrase::TraitSet, name, value),
            None => out.say(Phrase::TraitRemoved, &[name.as_str().into()]),
        },
        ProfileFact::TraitsSetAgain { names, .. } => {
            out.say(Phrase::TraitsSetAgain, &[names.join(", ").as_str().into()]);
        }
        ProfileFact::TraitsToldBy { source, .. } => {
            out.say(Phrase::TraitsToldBy, &[source.as_str().into()])
        }
        ProfileFact::InterestTold { name, weight } => match weight {
            Some(weight) => out.say_value(Phrase::InterestSet, name, &Value::number(*weight)),
            None => out.say(Phrase::InterestGone, &[name.as_str().into()]),
        },
        ProfileFact::LifecycleChanged { stage } => {
            let stage = stage.as_deref().unwrap_or("none");
            out.say(Phrase::Lifecycle, &[stage.into()]);
        }
    }
}

fn history(fact: &HistoryFact, out: &mut Phrases) {
    match fact {
        HistoryFact::EventAccepted {
            event,
            mode,
            raised_by,
            ..
        } => accepted(event, *mode, raised_by.as_ref(), out),
        HistoryFact::EnrollmentAccepted { journey, .. } => {
            out.say(Phrase::Enrolled, &[journey.as_str().into()]);
        }
        HistoryFact::EarlierEventCounted { .. } => out.say(Phrase::EarlierEventCounted, &[]),
        HistoryFact::AggregatesForgotten { aggregates } => {
            let n_forgotten = PhraseValue::Number(aggregates.len() as u64);
            out.say(Phrase::AggregatesForgotten, &[n_forgotten]);
        }
    }
}

fn accepted(
    event: &CustomerEvent,
    mode: IngestMode,
    raised_by: Option<&InstanceRef>,
    out: &mut Phrases,
) {
    out.say(Phrase::Event, &[event.name.as_str().into()]);
    for (name, value) in &event.properties {
        out.say_value(Phrase::Property, name, value);
    }
    if let Some(instance) = raised_by {
        out.say(Phrase::RaisedBy, &[number(instance.number)]);
    }
    if mode == IngestMode::History {
        out.say(Phrase::FromHistory, &[]);
    }
}

fn entry(fact: &EntryFact, out: &mut Phrases) {
    match fact {
        EntryFact::Refused {
            journey,
            version,
            reason,
            detail,
            ..
        } => {
            out.say(
                Phrase::EntryRefused,
                &[
                    journey.as_str().into(),
                    PhraseValue::Number(version.get().into()),
                    reason.as_str().into(),
                ],
            );
            if !detail.is_empty() {
                out.say(Phrase::Detail, &[detail.as_str().into()]);
            }
        }
        EntryFact::Queued {
            journey,
            key,
            entry,
            n_dropped,
        } => {
            out.say(Phrase::EntryInto, &[journey.as_str().into()]);
            instance_key(key.as_deref(), out);
            match entry {
                EntrySource::Event(event) => out.say(Phrase::By, &[event.name.as_str().into()]),
                EntrySource::Enrolled(_)
                | EntrySource::Qualified
                | EntrySource::Scheduled(_)
                | EntrySource::AfterJourney(_) => entry_without_event(entry, out),
            }
            out.say(Phrase::Queued, &[]);
            if *n_dropped > 0 {
                out.say(Phrase::OldestDropped, &[]);
            }
        }
        EntryFact::TimerSet { journey, timer } => match timer.and_then(|it| it.due_at) {
            Some(at) => out.say(
                Phrase::ScheduleDue,
                &[journey.as_str().into(), PhraseValue::At(at)],
            ),
            None => out.say(Phrase::ScheduleIdle, &[journey.as_str().into()]),
        },
        EntryFact::Dequeued { journey, key, .. } => {
            out.say(Phrase::EntryInto, &[journey.as_str().into()]);
            instance_key(key.as_deref(), out);
            out.say(Phrase::Dequeued, &[]);
        }
    }
}

fn instance_key(key: Option<&str>, out: &mut Phrases) {
    if let Some(key) = key {
        out.say(Phrase::Key, &[key.into()]);
    }
}

/// Describes the cause of an entry. An event already has its own line.
fn entry_without_event(entry: &EntrySource, out: &mut Phrases) {
    match entry {
        EntrySource::Event(_) => {}
        EntrySource::Enrolled(enrollment) => {
            out.say(Phrase::ByEnrollment, &[enrollment.id.as_str().into()]);
            for (name, value) in &enrollment.input {
                out.say_value(Phrase::Property, name, value);
            }
        }
        EntrySource::Qualified => out.say(Phrase::ByQualifying, &[]),
        EntrySource::Scheduled(at) => out.say(Phrase::BySchedule, &[PhraseValue::At(*at)]),
        EntrySource::AfterJourney(ended) => {
            let parts = [ended.journey.as_str().into(), ended.outcome.as_str().into()];
            out.say(Phrase::AfterJourney, &parts);
        }
    }
}

#[expect(
    clippy::too_many_lines,
    reason = "one arm per fact, in the order of the enum"
)]
fn instance(fact: &InstanceFact, out: &mut Phrases) {
    match fact {
        InstanceFact::Entered(entered) => instance_entered(entered, out),
        InstanceFact::StepMoved {
            instance,
            from,
            how,
            to,
            ..
        } => moved(instance, from, how, to.as_ref(), out),
        InstanceFact::Waiting { position, wait } => waits(position.instance, wait, out),
        InstanceFact::TimerFired {
            instance,
            timer,
            due_at,
        } => out.say(
            Phrase::TimerFired,
            &[
                number(instance.number),
                timer_text(*timer).as_ref().into(),
                PhraseValue::At(*due_at),
            ],
        ),
        InstanceFact::MatchedEarly {
            instance,
            step,
            branch_idx,
            ..
        } => out.say(
            Phrase::MatchedEarly,
            &[
                number(*instance),
                PhraseValue::Number((*branch_idx).into()),
                step.as_str().into(),
            ],
        ),
        InstanceFact::VarChanged {
            instance,
            name,
            value,
        } => {
            let of = [number(*instance), name.as_str().into()];
            match value {
                Some(value) => {
                    let value = value.to_string();
                    out.say(Phrase::VarSet, &[of[0], of[1], value.as_str().into()]);
                }
                None => out.say(Phrase::VarRemoved, &of),
            }
        }
        InstanceFact::GoalReached { instance, goal, .. } => out.say(
            Phrase::GoalReached,
            &[number(instance.number), goal.as_str().into()],
        ),
        InstanceFact::Parked {
            instance, reason, ..
        } => out.say(
            Phrase::InstanceParked,
            &[number(instance.number), reason.as_str().into()],
        ),
        InstanceFact::Retried { instance } => {
            out.say(Phrase::Retried, &[number(instance.number)]);
        }
        InstanceFact::HeldBack {
            instance,
            runs_step,
            ..
        } => {
            let phrase = if *runs_step {
                Phrase::HeldBackBeforeStep
            } else {
                Phrase::HeldBack
            };
            out.say(phrase, &[number(*instance)]);
        }
        InstanceFact::EventKept { instance, event } => out.say(
            Phrase::EventKept,
            &[number(*instance), event.name.as_str().into()],
        ),
        InstanceFact::EventNotKept { instance, event } => out.say(
            Phrase::EventNotKept,
            &[number(instance.number), event.as_str().into()],
        ),
        InstanceFact::Resumed {
            instance,
            delayed_by,
            timers,
            ..
        } => resumed(*instance, *delayed_by, timers, out),
        InstanceFact::WaitMoved {
            instance,
            operation,
            by,
        } => {
            let (phrase, ms) = match by.ms() {
                ms if ms < 0 => (Phrase::WaitsShorter, -ms),
                ms => (Phrase::WaitsLonger, ms),
            };
            let span = PhraseValue::Span(TimeSpan::from_ms(ms));
            let operation = PhraseValue::Number(u64::from(*operation));
            out.say(phrase, &[number(instance.number), span, operation]);
        }
        InstanceFact::KeptEventTaken { instance } => {
            out.say(Phrase::KeptEventTaken, &[number(*instance)]);
        }
        InstanceFact::Ended {
            instance, ending, ..
        } => ended(instance, ending, out),
        InstanceFact::HoldoutEnded {
            instance, ending, ..
        } => {
            ended(instance, ending, out);
            out.say(Phrase::WasHeldOut, &[]);
        }
    }
}

fn ended(instance: &InstanceRef, ending: &Ending, out: &mut Phrases) {
    let number = number(instance.number);
    match ending {
        Ending::Completed => out.say(Phrase::Completed, &[number]),
        Ending::Goal(goal) => out.say(Phrase::CompletedByGoal, &[number, goal.as_str().into()]),
        Ending::Exited(reason) => out.say(Phrase::Exited, &[number, reason.as_str().into()]),
    }
    // The instance is gone, so the line must record its journey.
    out.say(Phrase::OfJourney, &[instance.journey.as_str().into()]);
}

fn instance_entered(entered: &InstanceEntered, out: &mut Phrases) {
    out.say(
        Phrase::Entered,
        &[
            number(entered.instance),
            entered.journey.as_str().into(),
            PhraseValue::Number(entered.version.get().into()),
        ],
    );
    instance_key(entered.key.as_deref(), out);
    match entered.held_out_until {
        Some(until) => out.say(Phrase::HeldOutUntil, &[PhraseValue::At(until)]),
        None => out.say(Phrase::AtStep, &[entered.step.as_str().into()]),
    }
    entry_without_event(&entered.entry, out);
}

fn moved(
    instance: &InstanceRef,
    from: &StepId,
    how: &Departure,
    to: Option<&StepId>,
    out: &mut Phrases,
) {
    let to = to.map_or("end", StepId::as_str);
    out.say(
        Phrase::StepMoved,
        &[number(instance.number), from.as_str().into(), to.into()],
    );
    match how {
        Departure::Done => {}
        Departure::Skipped => out.say(Phrase::Skipped, &[]),
        Departure::TimedOut => out.say(Phrase::TimedOut, &[]),
        Departure::Branch(branch_idx) => {
            out.say(
                Phrase::TookBranch,
                &[PhraseValue::Number((*branch_idx).into())],
            );
        }
        Departure::AlreadyDue {
            branch_idx: None,
            due_at,
        } => out.say(Phrase::AlreadyDue, &[PhraseValue::At(*due_at)]),
        Departure::AlreadyDue {
            branch_idx: Some(branch_idx),
            due_at,
        } => out.say(
            Phrase::BranchAlreadyDue,
            &[
                PhraseValue::Number((*branch_idx).into()),
                PhraseValue::At(*due_at),
            ],
        ),
        Departure::Failed(reason) => out.say(Phrase::Failed, &[reason.as_str().into()]),
        Departure::Refused(reason) => {
            out.say(Phrase::RefusedBecause, &[reason.as_str().into()]);
        }
    }
}

fn waits(instance: InstanceNumber, wait: &WaitState, out: &mut Phrases) {
    out.say(Phrase::Waits, &[number(instance)]);
    let mut separators = std::iter::once(":").chain(std::iter::repeat(","));
    let mut separator = || PhraseValue::Text(separators.next().unwrap_or(","));
    for timer in &wait.timers {
        let kind = timer_text(timer.kind);
        let parts = [
            separator(),
            kind.as_ref().into(),
            PhraseValue::At(timer.due_at),
        ];
        out.say(Phrase::WaitsForTimer, &parts);
    }
    for (branch_idx, value) in &wait.when_values {
        let value = if *value { "true" } else { "false" };
        let parts = [
            separator(),
            PhraseValue::Number((*branch_idx).into()),
            value.into(),
        ];
        out.say(Phrase::WaitsForCondition, &parts);
    }
    if let Some(effect) = wait.awaited_effect {
        let parts = [separator(), effect_number(effect)];
        out.say(Phrase::WaitsForEffect, &parts);
    }
}

fn resumed(
    instance: InstanceNumber,
    delayed_by: TimeSpan,
    timers: &[ArmedTimer],
    out: &mut Phrases,
) {
    out.say(
        Phrase::WentOn,
        &[number(instance), PhraseValue::Span(delayed_by)],
    );
    for timer in timers {
        let kind = timer_text(timer.kind);
        out.say(
            Phrase::TimerAt,
            &[kind.as_ref().into(), PhraseValue::At(timer.due_at)],
        );
    }
}

fn timer_text(kind: TimerKind) -> Cow<'static, str> {
    match kind {
        TimerKind::Delay => "delay".into(),
        TimerKind::Branch(branch_idx) => format!("branch {branch_idx}").into(),
        TimerKind::StepTimeout => "timeout".into(),
        TimerKind::Recheck => "recheck".into(),
        TimerKind::Sla => "sla".into(),
        TimerKind::Deferral => "deferred message".into(),
    }
}

fn incident(fact: &IncidentFact, out: &mut Phrases) {
    match fact {
        IncidentFact::DeadLettered { effect, reason, .. } => out.say(
            Phrase::DeadLettered,
            &[effect_number(*effect), reason.as_str().into()],
        ),
        IncidentFact::CommandQuarantined(command) => out.say(
            Phrase::Quarantined,
            &[command.kind.as_str().into(), command.reason.as_str().into()],
        ),
        IncidentFact::CustomerParked { reason } => {
            out.say(Phrase::CustomerParked, &[reason.as_str().into()]);
        }
        IncidentFact::CustomerReleased => out.say(Phrase::CustomerReleased, &[]),
        IncidentFact::Closed { what, how, .. } => {
            let (phrase, of) = match what {
                IncidentRef::DeadLetter(effect) => {
                    (Phrase::DeadLetterClosed, effect_number(*effect))
                }
                IncidentRef::Command(entry) => {
                    (Phrase::CommandClosed, PhraseValue::Number(entry.get()))
                }
            };
            out.say(phrase, &[of, how.as_str().into()]);
        }
    }
}

fn turn(fact: &TurnFact, out: &mut Phrases) {
    match fact {
        TurnFact::Paused {
            round,
            events,
            positions,
            ..
        } => out.say(
            Phrase::TurnPaused,
            &[
                PhraseValue::Number((*round).into()),
                PhraseValue::Number(events.len() as u64),
                PhraseValue::Number(positions.len() as u64),
            ],
        ),
        TurnFact::Resumed => out.say(Phrase::TurnResumed, &[]),
        TurnFact::ReasonGiven { subject, text } => {
            let parts = [PhraseValue::Number(subject.get()), text.as_str().into()];
            out.say(Phrase::ReasonGiven, &parts);
        }
        TurnFact::ConditionsUnmet { conditions } => {
            for (condition_idx, condition) in conditions.iter().enumerate() {
                if condition_idx > 0 {
                    out.say(Phrase::Also, &[]);
                }
                unmet(condition, out);
            }
        }
    }
}

fn unmet(condition: &UnmetCondition, out: &mut Phrases) {
    let journey = condition.journey.as_str().into();
    let version = PhraseValue::Number(condition.version.get().into());
    let is_no_entry = condition.skip_reason.keeps_out();
    match &condition.place {
        JourneyPlace::Event(event) if is_no_entry => {
            out.say(
                Phrase::NoEntryBy,
                &[journey, version, event.as_str().into()],
            );
        }
        JourneyPlace::Enrollment if is_no_entry => {
            out.say(Phrase::NoEntryByEnrollment, &[journey, version]);
        }
        JourneyPlace::Qualified if is_no_entry => {
            let parts = [journey, version, "qualify".into()];
            out.say(Phrase::NoEntryByQualifying, &parts);
        }
        JourneyPlace::AfterJourney(after) if is_no_entry => {
            let parts = [journey, version, after.as_str().into()];
            out.say(Phrase::NoEntryAfterJourney, &parts);
        }
        place @ (JourneyPlace::Event(_)
        | JourneyPlace::Enrollment
        | JourneyPlace::Qualified
        | JourneyPlace::Scheduled
        | JourneyPlace::AfterJourney(_)
        | JourneyPlace::Exit(_)
        | JourneyPlace::Goal(_)
        | JourneyPlace::Step(_)) => {
            let place = place.to_string();
            out.say(Phrase::Unmet, &[place.as_str().into(), journey, version]);
        }
    }
    match &condition.skip_reason {
        SkipReason::ConditionFalse => out.say(Phrase::ConditionFalse, &[]),
        SkipReason::EventTooOld => out.say(Phrase::EventTooOld, &[]),
        SkipReason::HistorySaturated => out.say(Phrase::HistorySaturated, &[]),
        SkipReason::GoalValueInvalid(reason) => {
            out.say(Phrase::GoalValueInvalid, &[reason.as_str().into()]);
        }
        SkipReason::ZoneUnknown(text) => out.say(Phrase::ZoneUnknown, &[text.as_str().into()]),
        SkipReason::NotEvaluated(reason)
        | SkipReason::EntryRefused(reason)
        | SkipReason::MessageRefused(reason)
        | SkipReason::StepFailed(reason)
        | SkipReason::MessageLost(reason)
        | SkipReason::Parked(reason)
        | SkipReason::MessageDeferred(reason) => {
            out.say(Phrase::NotEvaluated, &[reason.as_str().into()])
        }
    }
}

/// How an instance ended. The text is stored as a part of the reason for a withdrawal.
pub(crate) fn ending_text(ending: &Ending) -> String {
    match ending {
        Ending::Completed => "completed".to_owned(),
        Ending::Goal(goal) => format!("completed by goal {goal}"),
        Ending::Exited(reason) => format!("exited:{reason}"),
    }
}

fn number(instance: InstanceNumber) -> PhraseValue<'static> {
    PhraseValue::Number(instance.get())
}

fn effect_number(effect: EffectKey) -> PhraseValue<'static> {
    PhraseValue::Number(effect.sequence.get())
}
