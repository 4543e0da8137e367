//! `message`: submits an intent to the arbiter. A step that awaits more than the grant then waits
//! for the channel's receipt.
//!
//! A receipt comes as an outcome (`Sent`, `Delivered`), also after the row is gone, or as the
//! customer event `message_delivered` with the effect's id in `properties.effect_id`.

mod deferral;
mod digest;
mod dispatch;
mod fallback;
mod operations;
pub(crate) mod proofread;
mod rendering;
mod rulings;
pub(crate) mod skip_cause;
pub(super) mod step_data;
mod text;
mod tones;
mod visibility;
mod withdrawal;

use std::sync::Arc;

use journey_model::{MessageAwait, MessageStep, StepKind};
use journey_types::{CustomerEvent, EffectId, EffectKey, InstanceNumber, MessageStatus, Value};

pub(crate) use self::dispatch::GateResult;
pub(super) use self::dispatch::{pass_gate, recipient, withdraw_ineligible};
pub(super) use self::fallback::{bounce, fail_message, fall_back, has_fallback};
pub(super) use self::text::Text;
pub(super) use self::withdrawal::{
    complete_withdrawal, expire, redirect, skip_granted, skip_with, withdraw_items,
    withdraw_selected,
};
pub(crate) use self::withdrawal::{withdraw, withdraw_all};
use super::effect::FallbackScope;
use super::intent::{Intent, IntentOrigin};
use crate::journeys::{Departure, InstanceFact, StepFailure, WaitState};
use crate::kernel::{Position, Turn};

/// The event with which a channel reports a delivery.
const MESSAGE_DELIVERED: &str = "message_delivered";

/// Submits an intent to the arbiter. The instance stays at the step until the ruling.
pub(crate) fn request_message<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    message: &'a MessageStep,
) -> Result<(), StepFailure> {
    let intent = intent_at(turn, position, message);
    if message.ask.is_some() {
        let name = position.step.id.as_str();
        let question = intent.scope.vars.get(name).cloned();
        turn.write_variable(position.instance.number, name, question);
    }
    turn.queue_intent(intent);
    Ok(())
}

/// The intent of an instance at a message step.
fn intent_at<'a>(turn: &Turn<'a>, position: &Position<'a>, message: &'a MessageStep) -> Intent<'a> {
    let instance = &position.instance;
    let mut vars = instance.vars.clone();
    if let Some(ask) = &message.ask {
        let question = Value::text(turn.state().next_question(ask).unwrap_or_default());
        vars.insert(position.step.id.to_string(), question);
    }
    let requested_at = turn.overdue_since(instance.number);
    Intent {
        instance: position.instance_ref(),
        plan: position.plan,
        step: position.step,
        message,
        scope: Arc::new(FallbackScope {
            key: instance.key.clone(),
            entry: instance.entry.clone(),
            entered_at: instance.entered_at,
            shift: instance.shift(),
            vars,
            requested_at,
            envelope: None,
            pinned: [].into(),
        }),
        failed_channels: Vec::new(),
        origin: IntentOrigin::Step {
            since: position.counts_from(),
        },
        gathered: None,
        depth: turn.depth(),
    }
}

/// Handles a suppressed intent: continues at `refused`, or else at `next`. A suppressed fallback
/// fails the message.
fn continue_skipped(turn: &mut Turn<'_>, intent: &Intent<'_>, reason: &str) {
    if let IntentOrigin::Fallback { of, .. } = intent.origin {
        fallback::fail_fallback(turn, intent, of, reason);
        return;
    }
    if !intent.holds_its_instance() {
        return;
    }
    let Some(position) = turn.position(intent.instance.number) else {
        return;
    };
    let target = intent.message.refused.unwrap_or(position.step.next);
    turn.go_to(&position, Departure::Refused(reason.to_owned()), target);
}

/// The content could not be rendered: the step fails.
fn fail_rendering(turn: &mut Turn<'_>, intent: &Intent<'_>, reason: String) {
    if let IntentOrigin::Fallback { of, .. } = intent.origin {
        fallback::fail_fallback(turn, intent, of, &reason);
    } else if intent.holds_its_instance()
        && let Some(position) = turn.position(intent.instance.number)
    {
        turn.fail(&position, reason);
    }
}

/// The instance that waits on this effect, if there is one.
pub(super) fn awaiting<'a>(turn: &Turn<'a>, effect: EffectKey) -> Option<Position<'a>> {
    let mut instances = turn.state().instances.values();
    let awaiting = instances.find(|instance| instance.wait.awaited_effect == Some(effect))?;
    turn.position(awaiting.number)
}

/// Continues an instance that awaits this send or delivery.
pub(crate) fn receive(turn: &mut Turn<'_>, effect: EffectKey, is_delivered: bool) {
    let Some(position) = awaiting(turn, effect) else {
        return;
    };
    let StepKind::Message(message) = &position.step.kind else {
        return;
    };
    if is_delivered || message.awaits != MessageAwait::Delivered {
        turn.go_to(&position, Departure::Done, position.step.next);
    }
}

/// Updates the wait of a restored or migrated instance: its message may have been sent, or replaced
/// by a fallback. Returns false if there is no such message, or it has failed or was withdrawn.
pub(crate) fn resume_wait(turn: &mut Turn<'_>, number: InstanceNumber) -> bool {
    let (state, root) = (turn.state(), turn.root_of(number));
    let instance = state
        .instances
        .get(&number)
        .filter(|it| it.parked.is_none());
    let Some((instance, awaited)) = instance.and_then(|it| Some((it, it.wait.awaited_effect?)))
    else {
        return false;
    };
    let found = state.contact.messages.iter().find(|(effect, it)| {
        let is_of_step = it.instance == root && it.step.as_ref() == Some(&instance.step);
        // After a merge, the fallback has another origin than the message.
        let is_later = if effect.origin == awaited.origin {
            **effect > awaited
        } else {
            effect.origin == 0 && it.since >= instance.step_entered_at
        };
        (**effect == awaited || (is_of_step && is_later))
            && it.status <= MessageStatus::Delivered
            && !state.outbox.get(effect).is_some_and(|it| it.is_cancelled())
    });
    let Some((effect, status)) = found.map(|(effect, it)| (*effect, it.status)) else {
        return false;
    };
    if effect != awaited {
        let wait = WaitState {
            awaited_effect: Some(effect),
            ..instance.wait.clone()
        };
        let position = number.into();
        turn.record(InstanceFact::Waiting { position, wait });
    }
    if status >= MessageStatus::Sent {
        receive(turn, effect, status == MessageStatus::Delivered);
    }
    true
}

/// Continues the instance if the event is `message_delivered` for its awaited effect. Returns
/// whether it did.
pub(crate) fn match_receipt<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    message: &MessageStep,
    event: &CustomerEvent,
) -> bool {
    if event.name.as_str() != MESSAGE_DELIVERED || message.awaits == MessageAwait::Granted {
        return false;
    }
    let awaited = position.instance.wait.awaited_effect;
    let is_awaited = awaited.is_some() && effect_named_by(turn, event) == awaited;
    if is_awaited {
        turn.go_to(position, Departure::Done, position.step.next);
    }
    is_awaited
}

/// The property `effect_id`. The copy of a receipt has the emitter's pseudonym, which is resolved.
pub(super) fn effect_id_in(turn: &Turn<'_>, event: &CustomerEvent) -> Option<EffectId> {
    let text = event.properties.get("effect_id").and_then(Value::as_text)?;
    let mut id: EffectId = text.parse().ok()?;
    if id.customer.customer.is_pseudonym() {
        let state = turn.state();
        let moved = state.identity.moved_effects.iter().map(|it| &it.emitter);
        let emitter = std::iter::once(&state.key.customer)
            .chain(state.identity.merges.emitters.values())
            .chain(moved)
            .map(|it| state.key.beside(it))
            .find(|it| it.pseudonym(turn.context.cluster_key) == id.customer);
        id.customer = emitter.unwrap_or(id.customer);
    }
    Some(id)
}

/// The customer's effect that the property `effect_id` names.
pub(super) fn effect_named_by(turn: &Turn<'_>, event: &CustomerEvent) -> Option<EffectKey> {
    let id = effect_id_in(turn, event)?;
    let state = turn.state();
    let key = state.effect_key(&id.customer.customer, id.sequence)?;
    let is_of_this_generation = key.origin > 0 || id.generation == state.generation;
    let is_own = id.customer.workspace == state.key.workspace && is_of_this_generation;
    (is_own && !is_reused(turn, key, &id)).then_some(key)
}

/// Whether the message with this key was created after the ID's incarnation ended. A restored
/// cluster reuses the sequence numbers of the effects that are newer than its backup.
fn is_reused(turn: &Turn<'_>, key: EffectKey, id: &EffectId) -> bool {
    let mut former = turn.context.former_incarnations.iter();
    former
        .find(|it| it.number == id.origin.incarnation)
        .zip(turn.state().contact.messages.get(&key))
        .is_some_and(|(ended, message)| message.created_at > ended.last_stamp)
}
