//! Describes each fact in one line, for timelines and the output of tests.

mod identity;
mod insight;
mod journeys;
mod messaging;

use std::borrow::Cow;

use journey_types::{CustomerEvent, EffectKey, InstanceNumber, StepId, TimeSpan, Value};

use self::journeys::{condition_fact, experiment, overrides_fact};
use self::messaging::{contact, effect};
use super::phrases::{self, Phrase, PhraseValue, Phrases};
use crate::journeys::{
    ArmedTimer, Departure, Ending, EntryFact, EntrySource, InstanceEntered, InstanceFact,
    TimerKind, WaitState,
};
use crate::kernel::{
    Fact, FactBody, InstanceRef, JourneyPlace, SkipReason, TurnFact, UnmetCondition,
};
use crate::messaging::{IncidentFact, IncidentRef};
use crate::profile::{HistoryFact, IngestMode, ProfileFact};

/// One line: sequence, stamp, fact.
#[must_use]
pub fn line(fact: &Fact) -> String {
    format!("{} {} {}", fact.sequence, fact.stamp, describe(&fact.body))
}

/// Describes a fact without its sequence number and stamp.
#[must_use]
pub fn describe(body: &FactBody) -> String {
    let mut out = Phrases::up_to(usize::MAX);
    write_fact(body, &mut out);
    phrases::read(out.as_bytes())
}

/// Writes the phrases that describe a fact.
pub(super) fn write_fact(body: &FactBody, out: &mut Phrases) {
    match body {
        FactBody::Created { generation } => {
            out.push(Phrase::Created, &[generation.to_string().as_str().into()])
        }
        FactBody::Profile(fact) => profile(fact, out),
        FactBody::History(fact) => history(fact, out),
        FactBody::Entry(fact) => entry(fact, out),
        FactBody::Instance(fact) => instance(fact, out),
        FactBody::Effect(fact) => effect(fact, out),
        FactBody::Contact(fact) => contact(fact, out),
        FactBody::Address(fact) => messaging::address(fact, out),
        FactBody::Experiment(fact) => experiment(fact, out),
        FactBody::Conditions(fact) => condition_fact(fact, out),
        FactBody::Overrides(fact) => overrides_fact(fact, out),
        FactBody::Branch(fact) => insight::branch(fact, out),
        FactBody::Learning(fact) => insight::learning(fact, out),
        FactBody::Care(fact) => insight::care(fact, out),
        FactBody::Identity(fact) => identity::identity(fact, out),
        FactBody::Incident(fact) => incident(fact, out),
        FactBody::Turn(fact) => turn(fact, out),
    }
}

fn profile(fact: &ProfileFact, out: &mut Phrases) {
    match fact {
        ProfileFact::TraitChanged { name, value, .. } => match value {
            Some(value) => out.push_value(Phrase::TraitSet, name, value),
            None => out.push(Phrase::TraitRemoved, &[name.as_str().into()]),
        },
        ProfileFact::TraitsSetAgain { names, .. } => {
            out.push(Phrase::TraitsSetAgain, &[names.join(", ").as_str().into()]);
        }
        ProfileFact::TraitsSourceSet { source, .. } => {
            out.push(Phrase::TraitsSourceSet, &[source.as_str().into()])
        }
        ProfileFact::InterestUpdated { name, weight } => match weight {
            Some(weight) => out.push_value(Phrase::InterestSet, name, &Value::number(*weight)),
            None => out.push(Phrase::InterestGone, &[name.as_str().into()]),
        },
        ProfileFact::LifecycleChanged { stage } => {
            let stage = stage.as_deref().unwrap_or("none");
            out.push(Phrase::Lifecycle, &[stage.into()]);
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
            out.push(Phrase::Enrolled, &[journey.as_str().into()]);
        }
        HistoryFact::EarlierEventCounted { .. }
        | HistoryFact::SummariesImported { .. }
        | HistoryFact::EarlierEventsSummarized { .. } => out.push(Phrase::EarlierEventCounted, &[]),
        HistoryFact::AggregatesForgotten { aggregates } => {
            let n_forgotten = PhraseValue::Number(aggregates.len() as u64);
            out.push(Phrase::AggregatesForgotten, &[n_forgotten]);
        }
    }
}

fn accepted(
    event: &CustomerEvent,
    mode: IngestMode,
    raised_by: Option<&InstanceRef>,
    out: &mut Phrases,
) {
    out.push(Phrase::Event, &[event.name.as_str().into()]);
    for (name, value) in &event.properties {
        out.push_value(Phrase::Property, name, value);
    }
    if let Some(instance) = raised_by {
        out.push(Phrase::RaisedBy, &[number(instance.number)]);
    }
    if mode == IngestMode::History {
        out.push(Phrase::FromHistory, &[]);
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
            out.push(
                Phrase::EntryRefused,
                &[
                    journey.as_str().into(),
                    PhraseValue::Number(version.get().into()),
                    reason.as_str().into(),
                ],
            );
            if !detail.is_empty() {
                out.push(Phrase::Detail, &[detail.as_str().into()]);
            }
        }
        EntryFact::Queued {
            journey,
            key,
            entry,
            n_dropped,
        } => {
            out.push(Phrase::EntryInto, &[journey.as_str().into()]);
            instance_key(key.as_deref(), out);
            match entry {
                EntrySource::Event(event) => out.push(Phrase::By, &[event.name.as_str().into()]),
                EntrySource::Enrolled(_)
                | EntrySource::Qualified
                | EntrySource::Scheduled(_)
                | EntrySource::AfterJourney(_) => entry_without_event(entry, out),
            }
            out.push(Phrase::Queued, &[]);
            if *n_dropped > 0 {
                out.push(Phrase::OldestDropped, &[]);
            }
        }
        EntryFact::TimerSet { journey, timer } => match timer.and_then(|it| it.due_at) {
            Some(at) => out.push(
                Phrase::ScheduleDue,
                &[journey.as_str().into(), PhraseValue::At(at)],
            ),
            None => out.push(Phrase::ScheduleIdle, &[journey.as_str().into()]),
        },
        EntryFact::DroppedOff { .. } => out.push(Phrase::Text, &["dropped off".into()]),
        EntryFact::Dequeued { journey, key, .. } => {
            out.push(Phrase::EntryInto, &[journey.as_str().into()]);
            instance_key(key.as_deref(), out);
            out.push(Phrase::Dequeued, &[]);
        }
    }
}

fn instance_key(key: Option<&str>, out: &mut Phrases) {
    if let Some(key) = key {
        out.push(Phrase::Key, &[key.into()]);
    }
}

/// Describes the cause of an entry. An event already has its own line.
fn entry_without_event(entry: &EntrySource, out: &mut Phrases) {
    match entry {
        EntrySource::Event(_) => {}
        EntrySource::Enrolled(enrollment) => {
            out.push(Phrase::ByEnrollment, &[enrollment.id.as_str().into()]);
            for (name, value) in &enrollment.input {
                out.push_value(Phrase::Property, name, value);
            }
        }
        EntrySource::Qualified => out.push(Phrase::ByQualifying, &[]),
        EntrySource::Scheduled(at) => out.push(Phrase::BySchedule, &[PhraseValue::At(*at)]),
        EntrySource::AfterJourney(ended) => {
            let parts = [ended.journey.as_str().into(), ended.outcome.as_str().into()];
            out.push(Phrase::AfterJourney, &parts);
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
        } => out.push(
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
        } => out.push(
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
                    out.push(Phrase::VarSet, &[of[0], of[1], value.as_str().into()]);
                }
                None => out.push(Phrase::VarRemoved, &of),
            }
        }
        InstanceFact::GoalReached { instance, goal, .. } => out.push(
            Phrase::GoalReached,
            &[number(instance.number), goal.as_str().into()],
        ),
        InstanceFact::GoalWindowStarted {
            instance,
            goal,
            until,
        } => out.push(
            Phrase::GoalWindowStarted,
            &[
                number(*instance),
                goal.as_str().into(),
                PhraseValue::At(*until),
            ],
        ),
        InstanceFact::Parked {
            instance, reason, ..
        } => out.push(
            Phrase::InstanceParked,
            &[number(instance.number), reason.as_str().into()],
        ),
        InstanceFact::Retried { instance } => {
            out.push(Phrase::Retried, &[number(instance.number)]);
        }
        InstanceFact::PauseHold {
            instance,
            runs_step,
            ..
        } => {
            let phrase = if *runs_step {
                Phrase::HeldBackBeforeStep
            } else {
                Phrase::PauseHold
            };
            out.push(phrase, &[number(*instance)]);
        }
        InstanceFact::EventBuffered { instance, event } => out.push(
            Phrase::EventBuffered,
            &[number(*instance), event.name.as_str().into()],
        ),
        InstanceFact::EventDropped { instance, event } => out.push(
            Phrase::EventDropped,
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
            out.push(phrase, &[number(instance.number), span, operation]);
        }
        InstanceFact::BufferedEventTaken { instance } => {
            out.push(Phrase::BufferedEventTaken, &[number(*instance)]);
        }
        InstanceFact::Ended {
            instance, ending, ..
        } => ended(instance, ending, out),
        InstanceFact::HoldoutEnded {
            instance, ending, ..
        } => {
            ended(instance, ending, out);
            out.push(Phrase::WasHeldOut, &[]);
        }
    }
}

fn ended(instance: &InstanceRef, ending: &Ending, out: &mut Phrases) {
    let number = number(instance.number);
    match ending {
        Ending::Completed => out.push(Phrase::Completed, &[number]),
        Ending::Goal(goal) => out.push(Phrase::CompletedByGoal, &[number, goal.as_str().into()]),
        Ending::Exited(reason) => out.push(Phrase::Exited, &[number, reason.as_str().into()]),
    }
    // The instance is gone, so the line must record its journey.
    out.push(Phrase::OfJourney, &[instance.journey.as_str().into()]);
}

fn instance_entered(entered: &InstanceEntered, out: &mut Phrases) {
    out.push(
        Phrase::Entered,
        &[
            number(entered.instance),
            entered.journey.as_str().into(),
            PhraseValue::Number(entered.version.get().into()),
        ],
    );
    instance_key(entered.key.as_deref(), out);
    match entered.held_out_until {
        Some(until) => out.push(Phrase::HeldOutUntil, &[PhraseValue::At(until)]),
        None => out.push(Phrase::AtStep, &[entered.step.as_str().into()]),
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
    out.push(
        Phrase::StepMoved,
        &[number(instance.number), from.as_str().into(), to.into()],
    );
    match how {
        Departure::Done => {}
        Departure::Skipped => out.push(Phrase::Skipped, &[]),
        Departure::TimedOut => out.push(Phrase::TimedOut, &[]),
        Departure::Branch(branch_idx) => {
            out.push(
                Phrase::TookBranch,
                &[PhraseValue::Number((*branch_idx).into())],
            );
        }
        Departure::AlreadyDue {
            branch_idx: None,
            due_at,
        } => out.push(Phrase::AlreadyDue, &[PhraseValue::At(*due_at)]),
        Departure::AlreadyDue {
            branch_idx: Some(branch_idx),
            due_at,
        } => out.push(
            Phrase::BranchAlreadyDue,
            &[
                PhraseValue::Number((*branch_idx).into()),
                PhraseValue::At(*due_at),
            ],
        ),
        Departure::Failed(reason) => out.push(Phrase::Failed, &[reason.as_str().into()]),
        Departure::Refused(reason) => {
            out.push(Phrase::RefusedBecause, &[reason.as_str().into()]);
        }
    }
}

fn waits(instance: InstanceNumber, wait: &WaitState, out: &mut Phrases) {
    out.push(Phrase::Waits, &[number(instance)]);
    let mut separators = std::iter::once(":").chain(std::iter::repeat(","));
    let mut separator = || PhraseValue::Text(separators.next().unwrap_or(","));
    for timer in &wait.timers {
        let kind = timer_text(timer.kind);
        let parts = [
            separator(),
            kind.as_ref().into(),
            PhraseValue::At(timer.due_at),
        ];
        out.push(Phrase::WaitsForTimer, &parts);
    }
    for (branch_idx, value) in &wait.when_values {
        let value = if *value { "true" } else { "false" };
        let parts = [
            separator(),
            PhraseValue::Number((*branch_idx).into()),
            value.into(),
        ];
        out.push(Phrase::WaitsForCondition, &parts);
    }
    if let Some(effect) = wait.awaited_effect {
        let parts = [separator(), effect_number(effect)];
        out.push(Phrase::WaitsForEffect, &parts);
    }
}

fn resumed(
    instance: InstanceNumber,
    delayed_by: TimeSpan,
    timers: &[ArmedTimer],
    out: &mut Phrases,
) {
    out.push(
        Phrase::WentOn,
        &[number(instance), PhraseValue::Span(delayed_by)],
    );
    for timer in timers {
        let kind = timer_text(timer.kind);
        out.push(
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
        IncidentFact::DeadLettered { effect, reason, .. } => out.push(
            Phrase::DeadLettered,
            &[effect_number(*effect), reason.as_str().into()],
        ),
        IncidentFact::CommandQuarantined(command) => out.push(
            Phrase::Quarantined,
            &[command.kind.as_str().into(), command.reason.as_str().into()],
        ),
        IncidentFact::CustomerParked { reason } => {
            out.push(Phrase::CustomerParked, &[reason.as_str().into()]);
        }
        IncidentFact::CustomerReleased => out.push(Phrase::CustomerReleased, &[]),
        IncidentFact::Closed { what, how, .. } => {
            let (phrase, of) = match what {
                IncidentRef::DeadLetter(effect) => {
                    (Phrase::DeadLetterClosed, effect_number(*effect))
                }
                IncidentRef::Command(entry) => {
                    (Phrase::CommandClosed, PhraseValue::Number(entry.get()))
                }
            };
            out.push(phrase, &[of, how.as_str().into()]);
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
        } => out.push(
            Phrase::TurnPaused,
            &[
                PhraseValue::Number((*round).into()),
                PhraseValue::Number(events.len() as u64),
                PhraseValue::Number(positions.len() as u64),
            ],
        ),
        TurnFact::Resumed => out.push(Phrase::TurnResumed, &[]),
        TurnFact::ReasonGiven { subject, text } => {
            let parts = [PhraseValue::Number(subject.get()), text.as_str().into()];
            out.push(Phrase::ReasonGiven, &parts);
        }
        TurnFact::ConditionsUnmet { conditions } => {
            for (condition_idx, condition) in conditions.iter().enumerate() {
                if condition_idx > 0 {
                    out.push(Phrase::Also, &[]);
                }
                unmet(condition, out);
            }
        }
    }
}

fn unmet(condition: &UnmetCondition, out: &mut Phrases) {
    let journey = condition.journey.as_str().into();
    let version = PhraseValue::Number(condition.version.get().into());
    let is_no_entry = condition.skip_reason.blocks_entry();
    match &condition.place {
        JourneyPlace::Event(event) if is_no_entry => {
            out.push(
                Phrase::NoEntryBy,
                &[journey, version, event.as_str().into()],
            );
        }
        JourneyPlace::Enrollment if is_no_entry => {
            out.push(Phrase::NoEntryByEnrollment, &[journey, version]);
        }
        JourneyPlace::Qualified if is_no_entry => {
            let parts = [journey, version, "qualify".into()];
            out.push(Phrase::NoEntryByQualifying, &parts);
        }
        JourneyPlace::AfterJourney(after) if is_no_entry => {
            let parts = [journey, version, after.as_str().into()];
            out.push(Phrase::NoEntryAfterJourney, &parts);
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
            out.push(Phrase::Unmet, &[place.as_str().into(), journey, version]);
        }
    }
    match &condition.skip_reason {
        SkipReason::ConditionFalse => out.push(Phrase::ConditionFalse, &[]),
        SkipReason::EventTooOld => out.push(Phrase::EventTooOld, &[]),
        SkipReason::HistorySaturated => out.push(Phrase::HistorySaturated, &[]),
        SkipReason::GoalValueInvalid(reason) => {
            out.push(Phrase::GoalValueInvalid, &[reason.as_str().into()]);
        }
        SkipReason::ZoneUnknown(text) => out.push(Phrase::ZoneUnknown, &[text.as_str().into()]),
        SkipReason::NotEvaluated(reason)
        | SkipReason::EntryRefused(reason)
        | SkipReason::MessageRefused(reason)
        | SkipReason::StepFailed(reason)
        | SkipReason::MessageLost(reason)
        | SkipReason::Parked(reason)
        | SkipReason::MessageDeferred(reason) => {
            out.push(Phrase::NotEvaluated, &[reason.as_str().into()])
        }
    }
}

fn number(instance: InstanceNumber) -> PhraseValue<'static> {
    PhraseValue::Number(instance.get())
}

fn effect_number(effect: EffectKey) -> PhraseValue<'static> {
    PhraseValue::Number(effect.sequence.get())
}
