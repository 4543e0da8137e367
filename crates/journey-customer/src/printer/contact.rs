//! Describes the facts about consent and frequency caps.

use journey_types::{CapId, Channel, EffectKey, Timestamp};

use super::effect_number;
use crate::address::fact::AddressFact;
use crate::contact::fact::ContactFact;
use crate::contact::reservation::{Reservation, sender_name};
use crate::contact::{ConsentScope, Digest};
use crate::effect::GatheredMessage;
use crate::inbox::InboxMessage;
use crate::phrases::{Phrase, PhraseValue, Phrases};

/// The scope of a consent answer without a purpose.
const ALL_BUT_SERVICE: &str = "everything but service";

pub(super) fn contact(fact: &ContactFact, out: &mut Phrases) {
    match fact {
        ContactFact::ConsentAnswered { scope, answer }
        | ContactFact::AnswerKeptForSplit { scope, answer } => {
            consent(scope, answer.is_granted, out);
        }
        ContactFact::AddressSuppressed {
            channel,
            address,
            cause,
        } => {
            suppressed(channel.as_str(), cause, address.as_deref(), out);
        }
        ContactFact::SuppressionLifted { channel } => {
            out.say(Phrase::SuppressionLifted, &[channel.as_str().into()]);
        }
        ContactFact::MessageGathered {
            cap,
            due_at,
            message,
            ..
        } => gathered(cap, *due_at, message, out),
        ContactFact::DigestDue { cap } => out.say(Phrase::DigestDue, &[cap.as_str().into()]),
        ContactFact::GatheredWithdrawn { instance } => {
            let number = PhraseValue::Number(instance.get());
            out.say(Phrase::GatheredWithdrawn, &[number]);
        }
        ContactFact::ItemsWithdrawn {
            instance, reason, ..
        } => {
            let number = PhraseValue::Number(instance.get());
            out.say(Phrase::ItemsWithdrawn, &[number, reason.as_str().into()]);
        }
        ContactFact::StatusChanged {
            effect, message, ..
        } => out.say(
            Phrase::StatusChanged,
            &[effect_number(*effect), message.status.as_str().into()],
        ),
        ContactFact::DeviceSet { note, .. } => {
            let note = note.as_deref().unwrap_or("device updated");
            out.say(Phrase::Text, &[note.into()]);
        }
        ContactFact::DeviceReached { .. } => out.say(Phrase::Text, &["device reached".into()]),
        ContactFact::InboxChanged { effect, message } => inbox(*effect, message.as_deref(), out),
        ContactFact::ReservationSet { reservation, .. } => reservation_set(reservation, out),
        ContactFact::ReservationDenied {
            sender,
            purpose,
            channels,
            reason,
        } => {
            let channels = channels.iter().map(Channel::as_str).collect::<Vec<_>>();
            let channels = channels.join(", ");
            let parts: [&str; 4] = [sender_name(sender), &channels, purpose, reason];
            out.say(Phrase::ReservationDenied, &parts.map(PhraseValue::Text));
        }
        ContactFact::SendAccepted { .. } => {
            out.say(Phrase::Text, &["transactional message accepted".into()]);
        }
        ContactFact::OptOutWidened { warning } => {
            out.say(Phrase::OptOutWidened, &[warning.as_str().into()]);
        }
        ContactFact::MessageCounted { effect, until, .. } => out.say(
            Phrase::MessageCounted,
            &[effect_number(*effect), PhraseValue::At(*until)],
        ),
    }
}

fn gathered(cap: &CapId, due_at: Timestamp, message: &GatheredMessage, out: &mut Phrases) {
    let number = PhraseValue::Number(message.instance.number.get());
    if due_at == Digest::PAUSED {
        out.say(Phrase::ItemPaused, &[number, message.step.as_str().into()]);
    } else {
        let parts = [number, message.step.as_str().into(), cap.as_str().into()];
        out.say(Phrase::MessageGathered, &parts);
        out.say(Phrase::DigestAt, &[PhraseValue::At(due_at)]);
    }
}

fn inbox(effect: EffectKey, message: Option<&InboxMessage>, out: &mut Phrases) {
    let place = match message {
        None => "no longer in the inbox",
        Some(it) if it.archived_at.is_some() => "archived in the inbox",
        Some(it) if it.read_at.is_some() => "read in the inbox",
        Some(_) => "unread in the inbox",
    };
    out.say(
        Phrase::StatusChanged,
        &[effect_number(effect), place.into()],
    );
}

fn reservation_set(reservation: &Reservation, out: &mut Phrases) {
    let id = reservation.id.to_string();
    let parts = [
        id.as_str(),
        reservation.sender_name(),
        reservation.channel.as_str(),
        reservation.purpose.as_str(),
        reservation.status.as_str(),
    ];
    out.say(Phrase::Reservation, &parts.map(PhraseValue::Text));
    if reservation.is_open() {
        let until = PhraseValue::At(reservation.expires_at);
        out.say(Phrase::ReservedUntil, &[until]);
    }
}

fn consent(scope: &ConsentScope, is_granted: bool, out: &mut Phrases) {
    let ConsentScope {
        purpose, channel, ..
    } = scope;
    let phrase = if is_granted {
        Phrase::ConsentGiven
    } else {
        Phrase::ConsentRefused
    };
    out.say(
        phrase,
        &[purpose.as_deref().unwrap_or(ALL_BUT_SERVICE).into()],
    );
    if let Some(channel) = channel {
        out.say(Phrase::OnChannel, &[channel.as_str().into()]);
    }
}

fn suppressed(channel: &str, reason: &str, address: Option<&str>, out: &mut Phrases) {
    out.say(Phrase::Suppressed, &[channel.into(), reason.into()]);
    if let Some(address) = address {
        out.say(Phrase::ToAddress, &[address.into()]);
    }
}

pub(super) fn address(fact: &AddressFact, out: &mut Phrases) {
    let words = match fact {
        AddressFact::SuppressionChanged {
            channel,
            address,
            reason,
        } => {
            let channel = channel.as_ref().map_or("any channel", Channel::as_str);
            return match reason {
                Some(reason) => suppressed(channel, reason.as_str(), address.as_deref(), out),
                None => out.say(Phrase::SuppressionLifted, &[channel.into()]),
            };
        }
        // The remaining facts do not appear in timelines.
        AddressFact::BookSet(_) => "address book updated",
        AddressFact::RecordSet(_) => "address record updated",
        AddressFact::HolderSet { .. } => "address holder updated",
        AddressFact::SuppressionMigrated { .. } => "suppression moved to its address record",
    };
    out.say(Phrase::Text, &[words.into()]);
}
