//! Describes the facts about operations.

use journey_types::StepId;

use super::number;
use crate::instance_ref::InstanceRef;
use crate::phrases::{Phrase, PhraseValue, Phrases};
use crate::steering::fact::SteeringFact;

pub(super) fn steering(fact: &SteeringFact, out: &mut Phrases) {
    let whole = |number: &u32| PhraseValue::Number((*number).into());
    match fact {
        SteeringFact::Touched {
            instance,
            operation,
            change,
            ..
        } => {
            let (instance, change) = (number(instance.number), change.word().into());
            out.say(Phrase::Touched, &[instance, change, whole(operation)]);
        }
        SteeringFact::PauseSet {
            instance,
            pause: Some(_),
            ..
        } => {
            out.say(Phrase::OwnPause, &[number(*instance)]);
        }
        SteeringFact::PauseSet {
            instance,
            pause: None,
            held_for,
        } => {
            let parts = [number(*instance), PhraseValue::Span(*held_for)];
            out.say(Phrase::OwnPauseEnded, &parts);
        }
        SteeringFact::StartDeferred { instance, until } => {
            let parts = [number(*instance), PhraseValue::At(*until)];
            out.say(Phrase::StartDeferred, &parts);
        }
        SteeringFact::PrioritySet {
            instance, priority, ..
        } => {
            let parts = [number(*instance), whole(&priority.unwrap_or(0))];
            out.say(Phrase::PrioritySet, &parts);
        }
        SteeringFact::Shifted {
            instance,
            operation,
            by,
        } => {
            let parts = [number(*instance), PhraseValue::Span(*by), whole(operation)];
            out.say(Phrase::Shifted, &parts);
        }
        SteeringFact::Saved {
            instance,
            operation,
            ..
        } => {
            out.say(Phrase::Saved, &[number(*instance), whole(operation)]);
        }
        SteeringFact::SavepointDropped {
            instance,
            operation,
        } => {
            let parts = [number(*instance), whole(operation)];
            out.say(Phrase::SavepointDropped, &parts);
        }
        SteeringFact::Left { instance, step, .. } => at(Phrase::Left, instance, step, out),
        SteeringFact::ExitUndone { instance, .. } => {
            out.say(Phrase::ExitUndone, &[number(instance.number)])
        }
        SteeringFact::JourneyForgotten { journey } => {
            out.say(Phrase::JourneyForgotten, &[journey.as_str().into()]);
        }
        SteeringFact::Placed(it) => at(Phrase::Placed, &it.instance, &it.step, out),
        SteeringFact::Restored(it) => at(Phrase::Placed, &it.instance, &it.step, out),
    }
}

fn at(phrase: Phrase, instance: &InstanceRef, step: &StepId, out: &mut Phrases) {
    let version = PhraseValue::Number(instance.version.get().into());
    let journey = instance.journey.as_str().into();
    out.say(
        phrase,
        &[
            number(instance.number),
            step.as_str().into(),
            journey,
            version,
        ],
    );
}
