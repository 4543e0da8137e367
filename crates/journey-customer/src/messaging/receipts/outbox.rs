//! A receipt for a message that a split has moved. The message token still names this customer.
//!
//! A receipt for a message in the outbox or a dead letter: the provider's answer is late or lost.
//!
//! The receipt proves that the provider has the message, so it takes the place of the answer. The
//! message is not sent again, and the answer changes nothing when it arrives.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    CustomerEvent, CustomerId, EffectId, EventId, Fingerprint, MessageStatus, Value,
};

use super::{outcome_of_report, status_of_bounce};
use crate::kernel::{CustomerState, Rejection, RelayBody, Turn};
use crate::messaging::effect::{Outcome, settle};
use crate::messaging::incident::dead_letters;
use crate::messaging::message::{self, effect_id_in};
use crate::profile::IngestMode;

/// Sends a copy of the receipt to the identifier that has the message now. The address may belong to
/// either customer, so the copy neither quotes nor suppresses it.
pub(crate) fn forward(
    turn: &mut Turn<'_>,
    event: &CustomerEvent,
    mode: IngestMode,
) -> Result<(), Rejection> {
    let Some(outcome) = outcome_of_report(event) else {
        return Ok(());
    };
    let Some(effect) = effect_id_in(turn, event) else {
        return Ok(());
    };
    let Some(to) = split_holder(turn.state(), &effect) else {
        return Ok(());
    };
    let copy = |name: &str| Some((name.to_owned(), event.properties.get(name)?.clone()));
    let names = ["channel", "cause"].into_iter();
    let mut properties: BTreeMap<_, _> = names.filter_map(copy).collect();
    if outcome != Outcome::Delivered {
        properties.insert("permanent".to_owned(), Value::Bool(false));
        properties.insert("fallback".to_owned(), Value::Bool(true));
    }
    // The emitter's erasure does not remove the copy, so neither ID may name the emitter.
    let key = turn.context.cluster_key;
    let mut id = event.id.clone();
    if id.as_str().contains(&effect.to_string()) {
        let hash = Fingerprint::of_sender(key, id.as_str());
        id = EventId::new(format!("{hash:x}")).expect("a number");
    }
    let customer = effect.customer.pseudonym(key);
    let effect = EffectId { customer, ..effect };
    properties.insert("effect_id".to_owned(), Value::text(effect.to_string()));
    let event = Arc::new(CustomerEvent {
        id,
        customer: event.customer.beside(&to),
        properties,
        ..event.clone()
    });
    let depth = 0;
    turn.forward(&to, RelayBody::Event { event, mode, depth })
}

/// The former member that took the receipt's message with it.
fn split_holder(state: &CustomerState, id: &EffectId) -> Option<CustomerId> {
    let to = state.effect_moved_to(&id.customer.customer, id.sequence)?;
    let has_left = state.identity.hosted.contains_key(to) && !state.owns_past_of(to.as_str());
    has_left.then(|| to.clone())
}

/// Settles the dispatched message that the event reports on, if there is one.
pub(crate) fn settle_message(turn: &mut Turn<'_>, event: &CustomerEvent) {
    let Some(outcome) = outcome_of_report(event) else {
        return;
    };
    let Some(effect) = message::effect_named_by(turn, event) else {
        return;
    };
    let letter = turn.state().incidents.dead_letters.get(&effect);
    let letter = letter.filter(|it| it.row.message().is_some());
    if let Some(attempt) = letter.map(|it| it.row.attempt) {
        dead_letters::settle_late(turn, effect, attempt, &outcome);
        return;
    }
    let row = turn.state().outbox.get(&effect);
    let row = row.filter(|it| it.message().is_some() && settle::is_new(it, it.attempt, &outcome));
    let Some(row) = row.cloned() else {
        return;
    };
    if let Outcome::FailedForGood { reason } = &outcome
        && status_of_bounce(event) == MessageStatus::Bounced
    {
        turn.track(&row, MessageStatus::Bounced, reason);
    }
    settle::record(turn, row.effect, row.attempt, &outcome);
}
