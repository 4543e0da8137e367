//! `Receive`: a parcel of another customer comes, or a request about an identifier.

use std::sync::Arc;

use journey_types::{CustomerEvent, Sequence};

use super::{address_record, enroll, ingest, settle};
use crate::turn::Turn;
use crate::{IdentityFact, Parcel, ParcelBody, Rejection, Reply};

/// A known parcel changes nothing. One that is rejected stays with its sender, and comes again.
pub(super) fn decide(turn: &mut Turn<'_>, parcel: &Parcel) -> Result<Reply, Rejection> {
    if let ParcelBody::Delivered { numbers } = &parcel.body {
        turn.note_delivered(numbers);
        return Ok(Reply::Recorded);
    }
    if let ParcelBody::FromAddress(status) = &parcel.body {
        turn.take_address_status(status);
        return Ok(Reply::Recorded);
    }
    let to_address = match (&parcel.body, turn.state().key.is_address_record()) {
        (ParcelBody::ToAddress(request), true) => Some(request),
        (_, false) => None,
        (_, true) => {
            let reason = "its workspace is reserved".to_owned();
            return Err(Rejection::IdentityRefused { reason });
        }
    };
    let is_known = turn.knows_identities() && (to_address.is_none() || turn.stores_messaging());
    if !is_known || turn.context.catalog.revision < parcel.revision {
        return Err(Rejection::not_now(
            "its partition has yet to adopt what was published",
        ));
    }
    if parcel.number > Sequence::default() {
        let (sender, last) = turn.last_received(parcel.from.as_str());
        if parcel.number <= last {
            let answer = to_address.map(|it| address_record::reply(turn, &parcel.from, it));
            return Ok(answer.unwrap_or(Reply::Duplicate));
        }
        if last < parcel.after {
            return Err(Rejection::not_now("an earlier parcel comes first"));
        }
        turn.record(IdentityFact::Received {
            sender,
            number: parcel.number,
        });
    }
    if let Some(request) = to_address {
        address_record::decide(turn, &parcel.from, request)?;
        return Ok(address_record::reply(turn, &parcel.from, request));
    }
    turn.come_to_rest()?;
    match turn
        .state()
        .identity
        .link
        .clone()
        .filter(|_| parcel.body.is_for_person())
    {
        // What it waits for comes from a stronger identifier, so it is not behind this parcel.
        Some(link) if link.is_leaving => return Err(Rejection::not_now("it is being split")),
        Some(link) => turn.forward(&link.to, parcel.body.clone())?,
        None => open(turn, &parcel.body)?,
    }
    Ok(Reply::Recorded)
}

fn open(turn: &mut Turn<'_>, body: &ParcelBody) -> Result<(), Rejection> {
    match body {
        ParcelBody::Join(join) => turn.join(join),
        ParcelBody::Declined { named, reason } => turn.note_declined(named, reason),
        ParcelBody::Merge {
            member,
            via,
            link,
            transfer,
        } => turn.take_member((member, via, *link), transfer.as_deref()),
        ParcelBody::Event { event, mode, depth } => {
            let member = &event.customer.customer;
            let own = Arc::new(CustomerEvent {
                customer: turn.state().key.clone(),
                ..CustomerEvent::clone(event)
            });
            let taken = turn.speaking_for(member, |turn| {
                ingest::take(turn, (&own, event), (*mode, *depth))
            });
            return unless_for_good(taken);
        }
        ParcelBody::Enroll { member, enrollment } => {
            return unless_for_good(
                turn.speaking_for(member, |turn| enroll::decide(turn, enrollment)),
            );
        }
        ParcelBody::Settle {
            emitter,
            sequence,
            attempt,
            outcome,
        } => {
            return unless_for_good(settle::of_emitter(
                turn,
                (emitter, *sequence),
                *attempt,
                outcome,
            ));
        }
        ParcelBody::Unlink { member, link } => turn.unlink(member, *link),
        ParcelBody::Split => return turn.begin_split(),
        ParcelBody::Leave(member) => turn.release_member(member),
        ParcelBody::Return(transfer) => turn.end_split(transfer),
        ParcelBody::Erase if turn.state().identity.erasure.is_tombstone => {}
        ParcelBody::Erase => turn.erase(),
        ParcelBody::Forget { link } => turn.forget(*link),
        ParcelBody::Earlier {
            member,
            is_of_its_past,
            counted,
        } => turn.take_earlier((member, *is_of_its_past), counted),
        ParcelBody::Disown { identifiers } => return turn.disown(identifiers),
        ParcelBody::Readmit => return turn.readmit(),
        ParcelBody::Import { origin, share } => return turn.import(origin, share),
        // These need no open journeys, and were handled before.
        ParcelBody::Delivered { .. } | ParcelBody::ToAddress(_) | ParcelBody::FromAddress(_) => {}
    }
    Ok(())
}

/// What would be refused each time must not hold up the parcels behind it.
fn unless_for_good(taken: Result<Reply, Rejection>) -> Result<(), Rejection> {
    match taken {
        Err(passing @ (Rejection::TooManyEventIds { .. } | Rejection::NotNow { .. })) => {
            Err(passing)
        }
        Ok(_) | Err(_) => Ok(()),
    }
}
