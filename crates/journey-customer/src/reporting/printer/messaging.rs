//! Describes the facts about effects, consent and frequency caps.

use journey_types::{Amount, CapId, Channel, EffectKey, Timestamp};

use super::{effect_number, number};
use crate::messaging::inbox::InboxMessage;
use crate::messaging::parallel_run::record::{RunRecord, RunRecordKind};
use crate::messaging::{
    AddressFact, Assignee, BatchedMessage, ConsentScope, ContactFact, Digest, EffectFact,
    MessageGranted, Order, Outcome, Reservation, WorkEmitted, sender_name,
};
use crate::reporting::phrases::{Phrase, PhraseValue, Phrases};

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
        } => suppressed(channel.as_str(), cause, address.as_deref(), out),
        ContactFact::SuppressionLifted { channel } => {
            out.push(Phrase::SuppressionLifted, &[channel.as_str().into()]);
        }
        ContactFact::MessageBatched {
            cap,
            due_at,
            message,
            ..
        } => gathered(cap, *due_at, message, out),
        ContactFact::DigestDue { cap } => out.push(Phrase::DigestDue, &[cap.as_str().into()]),
        ContactFact::BatchedWithdrawn { instance } => {
            out.push(Phrase::BatchedWithdrawn, &[number(*instance)]);
        }
        ContactFact::ItemsWithdrawn {
            instance, reason, ..
        } => out.push(
            Phrase::ItemsWithdrawn,
            &[number(*instance), reason.as_str().into()],
        ),
        ContactFact::StatusChanged {
            effect, message, ..
        } => out.push(
            Phrase::StatusChanged,
            &[effect_number(*effect), message.status.as_str().into()],
        ),
        ContactFact::DeviceSet { note, .. } => {
            text(note.as_deref().unwrap_or("device updated"), out)
        }
        ContactFact::DeviceReached { .. } => text("device reached", out),
        ContactFact::InboxChanged { effect, message } => inbox(*effect, message.as_deref(), out),
        ContactFact::ReservationSet { reservation, .. } => reservation_set(reservation, out),
        ContactFact::ReservationDenied {
            sender,
            purpose,
            channels,
            reason,
        } => {
            let channels = Vec::from_iter(channels.iter().map(Channel::as_str)).join(", ");
            let parts: [&str; 4] = [sender_name(sender), &channels, purpose, reason];
            out.push(Phrase::ReservationDenied, &parts.map(PhraseValue::Text));
        }
        ContactFact::RunRecorded { record, .. } => run_record(record, out),
        ContactFact::MessageRecalled { .. } => text("message recalled", out),
        ContactFact::MessagesBackfilled { .. } => text("backfilled", out),
        ContactFact::MessageTouched { touch, .. } => text(touch.as_str(), out),
        ContactFact::OrderRecorded { order, .. } => describe_order(order, false, out),
        ContactFact::OrderAttributed {
            order, is_removed, ..
        } => describe_order(order, !is_removed, out),
        ContactFact::SubscriberCounted { .. } => text("list changed", out),
        ContactFact::RunRecordsExpired { .. } => text("run expired", out),
        ContactFact::SendAccepted { .. } => text("transactional message accepted", out),
        ContactFact::OptOutWidened { warning } => {
            out.push(Phrase::OptOutWidened, &[warning.as_str().into()]);
        }
        ContactFact::MessageCounted { effect, until, .. } => out.push(
            Phrase::MessageCounted,
            &[effect_number(*effect), PhraseValue::At(*until)],
        ),
    }
}

fn text(text: &str, out: &mut Phrases) {
    out.push(Phrase::Text, &[text.into()]);
}

fn describe_order(order: &Order, is_attributed: bool, out: &mut Phrases) {
    let kind = if order.is_refund() { "refund" } else { "order" };
    let mut amount = Amount::from_micros(order.value_micros.abs().into()).to_string();
    amount.extend(order.currency.map(|currency| format!(" {currency}")));
    out.push(Phrase::Order, &[kind.into(), amount.as_str().into()]);
    if let Some(to) = order.attribution.as_ref().filter(|_| is_attributed) {
        let names = [to.content.as_str(), to.journey.as_str(), to.touch.as_str()];
        out.push(Phrase::AttributedTo, &names.map(PhraseValue::Text));
    }
}

fn gathered(cap: &CapId, due_at: Timestamp, message: &BatchedMessage, out: &mut Phrases) {
    let number = PhraseValue::Number(message.instance.number.get());
    if due_at == Digest::PAUSED {
        out.push(Phrase::ItemPaused, &[number, message.step.as_str().into()]);
    } else {
        let parts = [number, message.step.as_str().into(), cap.as_str().into()];
        out.push(Phrase::MessageBatched, &parts);
        out.push(Phrase::DigestAt, &[PhraseValue::At(due_at)]);
    }
}

fn inbox(effect: EffectKey, message: Option<&InboxMessage>, out: &mut Phrases) {
    let place = match message {
        None => "no longer in the inbox",
        Some(it) if it.archived_at.is_some() => "archived in the inbox",
        Some(it) if it.read_at.is_some() => "read in the inbox",
        Some(_) => "unread in the inbox",
    };
    out.push(
        Phrase::StatusChanged,
        &[effect_number(effect), place.into()],
    );
}

fn run_record(record: &RunRecord, out: &mut Phrases) {
    let (message, channel) = (&record.message, &record.channel);
    let text = if record.kind == RunRecordKind::WouldSend {
        format!("parallel run: step {message} would send on {channel}; nothing was sent")
    } else {
        "parallel run updated".to_owned()
    };
    out.push(Phrase::Text, &[text.as_str().into()]);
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
    out.push(Phrase::Reservation, &parts.map(PhraseValue::Text));
    if reservation.is_open() {
        let until = PhraseValue::At(reservation.expires_at);
        out.push(Phrase::ReservedUntil, &[until]);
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
    out.push(
        phrase,
        &[purpose.as_deref().unwrap_or(ALL_BUT_SERVICE).into()],
    );
    if let Some(channel) = channel {
        out.push(Phrase::OnChannel, &[channel.as_str().into()]);
    }
}

fn suppressed(channel: &str, reason: &str, address: Option<&str>, out: &mut Phrases) {
    out.push(Phrase::Suppressed, &[channel.into(), reason.into()]);
    if let Some(address) = address {
        out.push(Phrase::ToAddress, &[address.into()]);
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
                None => out.push(Phrase::SuppressionLifted, &[channel.into()]),
            };
        }
        // The remaining facts do not appear in timelines.
        AddressFact::BookSet(_) => "address book updated",
        AddressFact::RecordSet(_) => "address record updated",
        AddressFact::SendClaimed { .. } => "address claimed",
        AddressFact::HolderSet { .. } => "address holder updated",
        AddressFact::SuppressionMigrated { .. } => "suppression moved to its address record",
    };
    out.push(Phrase::Text, &[words.into()]);
}

pub(super) fn effect(fact: &EffectFact, out: &mut Phrases) {
    match fact {
        EffectFact::MessageGranted(granted) => message_granted(granted, out),
        EffectFact::MessageRefused {
            instance,
            content,
            reason,
        } => out.push(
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
            out.push(Phrase::Readdressed, &[effect_number(*effect)]);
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
        } => out.push(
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
            out.push(phrase, &[effect_number(*effect), reason.as_str().into()]);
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
        out.push(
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
        out.push(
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
        Some(agent) => out.push(Phrase::TaskClaimed, &[effect, agent.name.as_str().into()]),
        None => out.push(Phrase::TaskReleased, &[effect]),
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
    out.push(
        Phrase::TaskOverdue,
        &[number(instance.number), effect, PhraseValue::At(*due_at)],
    );
    if let Some(destination) = escalated_to {
        let destination = destination.to_string();
        out.push(Phrase::EscalatedTo, &[destination.as_str().into()]);
    }
}

fn message_granted(granted: &MessageGranted, out: &mut Phrases) {
    out.push(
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
    out.push(
        Phrase::WorkEmitted,
        &[
            number(emitted.position.instance),
            emitted.kind.as_str().into(),
            emitted.step.as_str().into(),
            destination.as_str().into(),
        ],
    );
    for (name, value) in &emitted.input {
        out.push_value(Phrase::Property, name, value);
    }
}

fn settled([effect, attempt]: [PhraseValue<'_>; 2], outcome: &Outcome, out: &mut Phrases) {
    match outcome {
        Outcome::Sent => out.push(Phrase::Sent, &[effect, attempt]),
        Outcome::Delivered => out.push(Phrase::Delivered, &[effect, attempt]),
        Outcome::Completed { result } => {
            let result = result.to_string();
            out.push(
                Phrase::WorkCompleted,
                &[effect, attempt, result.as_str().into()],
            );
        }
        Outcome::FailedForGood { reason } => out.push(
            Phrase::FailedForGood,
            &[effect, attempt, reason.as_str().into()],
        ),
        Outcome::FailedForNow { reason, retry_at } => out.push(
            Phrase::FailedForNow,
            &[
                effect,
                attempt,
                PhraseValue::At(*retry_at),
                reason.as_str().into(),
            ],
        ),
        Outcome::Returned { retry_at: None } => out.push(Phrase::Returned, &[effect, attempt]),
        Outcome::Returned {
            retry_at: Some(retry_at),
        } => out.push(
            Phrase::ReturnedUntil,
            &[effect, attempt, PhraseValue::At(*retry_at)],
        ),
    }
}
