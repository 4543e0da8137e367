//! Describes the facts about effects.

use super::{effect_number, number};
use crate::effect::fact::{EffectFact, MessageGranted, WorkEmitted};
use crate::effect::{Assignee, Outcome};
use crate::phrases::{Phrase, PhraseValue, Phrases};

pub(super) fn effect(fact: &EffectFact, out: &mut Phrases) {
    match fact {
        EffectFact::MessageGranted(granted) => message_granted(granted, out),
        EffectFact::MessageRefused {
            instance,
            content,
            reason,
        } => out.say(
            Phrase::MessageRefused,
            &[
                number(instance.number),
                content.as_str().into(),
                reason.as_str().into(),
            ],
        ),
        EffectFact::MessageDeferred { .. } | EffectFact::Held { .. } => waits(fact, out),
        EffectFact::WorkEmitted(emitted) => work_emitted(emitted, out),
        EffectFact::Readdressed { effect, .. } => {
            out.say(Phrase::Readdressed, &[effect_number(*effect)]);
        }
        EffectFact::TaskOverdue { .. } => overdue(fact, out),
        EffectFact::TaskAssigned { effect, assignee } => {
            assigned(effect_number(*effect), assignee.as_ref(), out);
        }
        EffectFact::Claimed {
            effect,
            attempt,
            until,
            ..
        } => out.say(
            Phrase::Claimed,
            &[
                effect_number(*effect),
                PhraseValue::Number((*attempt).into()),
                PhraseValue::At(*until),
            ],
        ),
        EffectFact::Withdrawn {
            effect,
            reason,
            stays,
            ..
        } => {
            let phrase = if *stays {
                Phrase::WithdrawnLater
            } else {
                Phrase::Withdrawn
            };
            out.say(phrase, &[effect_number(*effect), reason.as_str().into()]);
        }
        EffectFact::Settled {
            effect,
            attempt,
            outcome,
        } => {
            let of = [
                effect_number(*effect),
                PhraseValue::Number((*attempt).into()),
            ];
            settled(of, outcome, out);
        }
    }
}

/// Describes a deferred or held message.
fn waits(fact: &EffectFact, out: &mut Phrases) {
    if let EffectFact::MessageDeferred {
        instance,
        content,
        until,
        reason,
        ..
    } = fact
    {
        out.say(
            Phrase::MessageDeferred,
            &[
                number(instance.number),
                content.as_str().into(),
                PhraseValue::At(*until),
                reason.as_str().into(),
            ],
        );
    }
    if let EffectFact::Held {
        effect,
        until,
        reason,
    } = fact
    {
        out.say(
            Phrase::MessageHeld,
            &[
                effect_number(*effect),
                PhraseValue::At(*until),
                reason.as_str().into(),
            ],
        );
    }
}

fn assigned(effect: PhraseValue<'_>, assignee: Option<&Assignee>, out: &mut Phrases) {
    match assignee {
        Some(agent) => out.say(Phrase::TaskClaimed, &[effect, agent.name.as_str().into()]),
        None => out.say(Phrase::TaskReleased, &[effect]),
    }
}

fn overdue(fact: &EffectFact, out: &mut Phrases) {
    let EffectFact::TaskOverdue {
        instance,
        effect,
        due_at,
        escalated_to,
    } = fact
    else {
        return;
    };
    let effect = effect_number(*effect);
    out.say(
        Phrase::TaskOverdue,
        &[number(instance.number), effect, PhraseValue::At(*due_at)],
    );
    if let Some(destination) = escalated_to {
        let destination = destination.to_string();
        out.say(Phrase::EscalatedTo, &[destination.as_str().into()]);
    }
}

fn message_granted(granted: &MessageGranted, out: &mut Phrases) {
    out.say(
        Phrase::MessageGranted,
        &[
            number(granted.position.instance),
            granted.content.as_str().into(),
            granted.channel.as_str().into(),
            granted.why.as_str().into(),
        ],
    );
}

fn work_emitted(emitted: &WorkEmitted, out: &mut Phrases) {
    let destination = emitted.destination.to_string();
    out.say(
        Phrase::WorkEmitted,
        &[
            number(emitted.position.instance),
            emitted.kind.as_str().into(),
            emitted.step.as_str().into(),
            destination.as_str().into(),
        ],
    );
    for (name, value) in &emitted.input {
        out.say_value(Phrase::Property, name, value);
    }
}

fn settled([effect, attempt]: [PhraseValue<'_>; 2], outcome: &Outcome, out: &mut Phrases) {
    match outcome {
        Outcome::Sent => out.say(Phrase::Sent, &[effect, attempt]),
        Outcome::Delivered => out.say(Phrase::Delivered, &[effect, attempt]),
        Outcome::Completed { result } => {
            let result = result.to_string();
            out.say(
                Phrase::WorkCompleted,
                &[effect, attempt, result.as_str().into()],
            );
        }
        Outcome::FailedForGood { reason } => out.say(
            Phrase::FailedForGood,
            &[effect, attempt, reason.as_str().into()],
        ),
        Outcome::FailedForNow { reason, retry_at } => out.say(
            Phrase::FailedForNow,
            &[
                effect,
                attempt,
                PhraseValue::At(*retry_at),
                reason.as_str().into(),
            ],
        ),
        Outcome::Returned { retry_at: None } => out.say(Phrase::Returned, &[effect, attempt]),
        Outcome::Returned {
            retry_at: Some(retry_at),
        } => out.say(
            Phrase::ReturnedUntil,
            &[effect, attempt, PhraseValue::At(*retry_at)],
        ),
    }
}
