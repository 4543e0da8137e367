//! Describes the facts about segments, operations, experiments and holdouts.

use journey_types::StepId;

use super::number;
use crate::journeys::{
    ArmRef, ArmResults, ConditionFact, ExperimentFact, OverrideFact, PendingFact,
};
use crate::kernel::InstanceRef;
use crate::reporting::phrases::{Phrase, PhraseValue, Phrases};
use crate::reporting::printer;

pub(super) fn overrides_fact(fact: &OverrideFact, out: &mut Phrases) {
    let whole = |number: &u32| PhraseValue::Number((*number).into());
    match fact {
        OverrideFact::Touched {
            instance,
            operation,
            change,
            ..
        } => {
            let (instance, change) = (number(instance.number), change.word().into());
            out.push(Phrase::Touched, &[instance, change, whole(operation)]);
        }
        OverrideFact::PauseSet {
            instance,
            pause: Some(_),
            ..
        } => {
            out.push(Phrase::OwnPause, &[number(*instance)]);
        }
        OverrideFact::PauseSet {
            instance,
            pause: None,
            held_for,
        } => {
            let parts = [number(*instance), PhraseValue::Span(*held_for)];
            out.push(Phrase::OwnPauseEnded, &parts);
        }
        OverrideFact::StartDeferred { instance, until } => {
            let parts = [number(*instance), PhraseValue::At(*until)];
            out.push(Phrase::StartDeferred, &parts);
        }
        OverrideFact::PrioritySet {
            instance, priority, ..
        } => {
            let parts = [number(*instance), whole(&priority.unwrap_or(0))];
            out.push(Phrase::PrioritySet, &parts);
        }
        OverrideFact::Shifted {
            instance,
            operation,
            by,
        } => {
            let parts = [number(*instance), PhraseValue::Span(*by), whole(operation)];
            out.push(Phrase::Shifted, &parts);
        }
        OverrideFact::Saved {
            instance,
            operation,
            ..
        } => {
            out.push(Phrase::Saved, &[number(*instance), whole(operation)]);
        }
        OverrideFact::SavepointDropped {
            instance,
            operation,
        } => {
            let parts = [number(*instance), whole(operation)];
            out.push(Phrase::SavepointDropped, &parts);
        }
        OverrideFact::Left { instance, step, .. } => at(Phrase::Left, instance, step, out),
        OverrideFact::ExitUndone { instance, .. } => {
            out.push(Phrase::ExitUndone, &[number(instance.number)])
        }
        OverrideFact::JourneyForgotten { journey } => {
            out.push(Phrase::JourneyForgotten, &[journey.as_str().into()]);
        }
        OverrideFact::Placed(it) => at(Phrase::Placed, &it.instance, &it.step, out),
        OverrideFact::Restored(it) => at(Phrase::Placed, &it.instance, &it.step, out),
    }
}

fn at(phrase: Phrase, instance: &InstanceRef, step: &StepId, out: &mut Phrases) {
    let version = PhraseValue::Number(instance.version.get().into());
    let journey = instance.journey.as_str().into();
    out.push(
        phrase,
        &[
            number(instance.number),
            step.as_str().into(),
            journey,
            version,
        ],
    );
}

pub(super) fn experiment(fact: &ExperimentFact, out: &mut Phrases) {
    match fact {
        ExperimentFact::ArmDrawn { instance, arm, .. } => {
            let (number, name) = (number(instance.number), arm.arm.as_str().into());
            if arm.is_of_holdout() {
                out.push(Phrase::HoldoutDrawn, &[number, name]);
            } else {
                let experiment = arm.experiment.as_str().into();
                out.push(Phrase::ArmDrawn, &[number, name, experiment]);
            }
        }
        ExperimentFact::ResultsCounted {
            journey,
            version,
            results,
        } => {
            let version = PhraseValue::Number(version.get().into());
            out.push(Phrase::ResultsCounted, &[journey.as_str().into(), version]);
            for (arm, results) in results {
                let (arm, results) = (arm_text(arm), results_text(results));
                let parts = [arm.as_str().into(), results.as_str().into()];
                out.push(Phrase::ArmResults, &parts);
            }
        }
        ExperimentFact::GlobalHoldoutRecorded(added) => {
            let text = match (added.goals.first(), added.is_held_out) {
                (Some(goal), _) => format!("global holdout: reached goal {goal}"),
                (None, true) => "global holdout: held out".to_owned(),
                (None, false) => "global holdout: treated".to_owned(),
            };
            out.push(Phrase::Text, &[text.as_str().into()]);
        }
        ExperimentFact::GlobalHoldoutCounted { .. } => {
            out.push(Phrase::Text, &["global holdout: results updated".into()]);
        }
    }
}

/// `b of greet`, or the side of the holdout.
fn arm_text(arm: &ArmRef) -> String {
    if arm.is_of_holdout() {
        arm.arm.clone()
    } else {
        format!("{} of {}", arm.arm, arm.experiment)
    }
}

fn results_text(results: &ArmResults) -> String {
    let goals = results.goals.keys().map(|goal| format!("goal {goal}"));
    let messages = [
        ("granted", results.messages),
        ("withdrawn", results.withdrawn),
    ];
    let messages = messages.into_iter().filter(|(_, n)| *n > 0);
    let messages = messages.map(|(how, n)| format!("messages {how}: {n}"));
    let failed = (results.failed > 0).then(|| "a failed step".to_owned());
    goals
        .chain(messages)
        .chain(failed)
        .collect::<Vec<_>>()
        .join(", ")
}

pub(super) fn condition_fact(fact: &ConditionFact, out: &mut Phrases) {
    match fact {
        ConditionFact::Reviewed {
            begun,
            ended,
            rechecks,
            ..
        } => {
            let parts = [begun, ended].map(|ids| PhraseValue::Number(ids.len() as u64));
            out.push(Phrase::ConditionsReviewed, &parts);
            if let Some(recheck_at) = rechecks.values().min() {
                out.push(Phrase::LookAgain, &[PhraseValue::At(*recheck_at)]);
            }
        }
        ConditionFact::OperationsApplied { up_to } => {
            let up_to = PhraseValue::Number(u64::from(*up_to));
            out.push(Phrase::OperationsApplied, &[up_to]);
        }
        ConditionFact::Pending(fact) => pending(fact, out),
    }
}

fn pending(fact: &PendingFact, out: &mut Phrases) {
    let number = |position: &u32| PhraseValue::Number(u64::from(*position));
    match fact {
        PendingFact::Added {
            journey,
            key,
            entry,
            ..
        } => {
            out.push(Phrase::EntryInto, &[journey.as_str().into()]);
            printer::instance_key(key.as_deref(), out);
            match entry.event() {
                Some(event) => out.push(Phrase::By, &[event.name.as_str().into()]),
                None => printer::entry_without_event(entry, out),
            }
            out.push(Phrase::UntilResume, &[]);
        }
        PendingFact::Removed { position } => out.push(Phrase::PendingRemoved, &[number(position)]),
        PendingFact::EventBuffered { position, event } => {
            let parts = [event.name.as_str().into(), number(position)];
            out.push(Phrase::PendingEventKept, &parts);
        }
        PendingFact::EventDropped { journey, event, .. } => {
            out.push(
                Phrase::PendingEventNotKept,
                &[journey.as_str().into(), event.as_str().into()],
            );
        }
        PendingFact::FailureReported { journey, .. } => {
            out.push(Phrase::FailureReported, &[journey.as_str().into()]);
        }
    }
}
