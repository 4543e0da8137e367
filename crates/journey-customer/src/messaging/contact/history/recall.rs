//! How a turn reads the message history.

use journey_types::{CustomerEvent, StoredFormat, TimeSpan};

use super::{Messages, retention};
use crate::kernel::Turn;
use crate::messaging::contact::Contact;
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::message::effect_named_by;

/// The retention that a status fact carries; 0 while the stored format has no history.
pub(in crate::messaging) fn keep_days(turn: &Turn<'_>) -> u32 {
    if turn.context.stored_format < StoredFormat::MESSAGE_HISTORY {
        return 0;
    }
    let retention_ms = retention(turn.context.catalog).ms().unsigned_abs();
    let days = retention_ms.div_ceil(TimeSpan::from_days(1).ms().unsigned_abs());
    u32::try_from(days).unwrap_or(u32::MAX)
}

/// Replaces the segments of a copy of the customer's contact state with their messages. If the host
/// has not read their rows, it must decide again.
pub(crate) fn include_stored(turn: &mut Turn<'_>, contact: &mut Contact) {
    let stored = turn.context.stored_messages;
    turn.messaging.needs_stored_messages |=
        stored.is_none() && !contact.message_segments().is_empty();
    let unwritten = turn.state.timeline.segments_to_write();
    contact.inline(stored.into_iter().flatten().chain(unwritten));
}

/// The unexpired messages of the history.
pub(in crate::messaging) fn earlier_messages(turn: &mut Turn<'_>) -> Messages {
    let mut contact = Contact {
        messages: turn.state.contact.messages.clone(),
        history: turn.state.contact.history.clone(),
        ..Contact::default()
    };
    include_stored(turn, &mut contact);
    let kept_since = turn.stamp.minus(retention(turn.context.catalog));
    let mut archived = contact.archived();
    archived.retain(|_, message| message.since >= kept_since);
    archived
}

/// Makes the earlier message that an event names a recent one, so that the event can change it.
pub(crate) fn named_message(turn: &mut Turn<'_>, event: &CustomerEvent) {
    if turn.state.contact.history.is_none() {
        return;
    }
    let effect = effect_named_by(turn, event);
    let Some(effect) = effect.filter(|key| !turn.state.contact.messages.contains_key(key)) else {
        return;
    };
    // The history does not know the other recipients, so it cannot tell whose report this is.
    let message = earlier_messages(turn).remove(&effect);
    if let Some(message) = message.filter(|found| !found.details().has_other_recipients) {
        turn.record(ContactFact::MessageRecalled {
            effect,
            message,
            keep_days: keep_days(turn),
        });
    }
}
