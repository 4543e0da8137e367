//! `Receive`: handles a relay message from another customer, or a request about an identifier.

use std::sync::Arc;

use journey_types::{CustomerEvent, Sequence};

use super::{enroll, ingest, upgrade};
use crate::identity::{IdentityFact, by_address, unproved};
use crate::kernel::command::Reply;
use crate::kernel::rejection::Rejection;
use crate::kernel::relay::message::{RelayBody, RelayMessage};
use crate::kernel::turn::Turn;
use crate::messaging::{record, settle};
use crate::profile::IngestMode;

/// Duplicates change nothing. The sender keeps a rejected message and retries it.
pub(super) fn decide(turn: &mut Turn<'_>, message: &RelayMessage) -> Result<Reply, Rejection> {
    if let RelayBody::Delivered { numbers } = &message.body {
        turn.record_delivered(numbers);
        return Ok(Reply::Recorded);
    }
    if let RelayBody::FromAddress(status) = &message.body {
        by_address::receive_status(turn, status)?;
        return Ok(Reply::Recorded);
    }
    let to_address = match (&message.body, turn.state().key.is_address_record()) {
        (RelayBody::ToAddress(request), true) => Some(request),
        (_, false) => None,
        (_, true) => {
            let reason = "its workspace is reserved".to_owned();
            return Err(Rejection::IdentityRejected { reason });
        }
    };
    if turn.context.catalog.revision < message.revision {
        return Err(Rejection::not_now(
            "its partition has not yet adopted the published documents",
        ));
    }
    if message.number > Sequence::default() {
        let (sender, last) = turn.last_received(message.from.as_str());
        if message.number <= last {
            let answer = to_address.map(|it| record::reply(turn, &message.from, it));
            return Ok(answer.unwrap_or(Reply::Duplicate));
        }
        if last < message.after {
            return Err(Rejection::not_now(
                "an earlier cross-partition message is still pending",
            ));
        }
        turn.record(IdentityFact::Received {
            sender,
            number: message.number,
        });
    }
    if let Some(request) = to_address {
        record::decide(turn, &message.from, request)?;
        return Ok(record::reply(turn, &message.from, request));
    }
    turn.run_until_idle()?;
    if message.from == message.to && matches!(message.body, RelayBody::Event { .. }) {
        by_address::release_held(turn)?;
    }
    turn.journeys.arrival.old_age = message.body.old_age();
    match turn
        .state()
        .identity
        .link
        .clone()
        .filter(|_| message.body.is_for_person())
    {
        Some(link) if link.is_leaving && may_precede_return(turn, message) => {
            open(turn, &message.body)?;
        }
        Some(link) if link.is_leaving => return Err(Rejection::not_now("it is being split")),
        Some(link) => turn.forward(&link.to, message.body.clone())?,
        None => open(turn, &message.body)?,
    }
    Ok(Reply::Recorded)
}

/// Whether an event may be queued ahead of the data that a split awaits, which comes from a stronger
/// identifier. Delaying that event would block the split forever.
fn may_precede_return(turn: &Turn<'_>, message: &RelayMessage) -> bool {
    matches!(message.body, RelayBody::Event { .. })
        && turn.state().key.customer.is_weaker_than(&message.from)
}

fn open(turn: &mut Turn<'_>, body: &RelayBody) -> Result<(), Rejection> {
    match body {
        RelayBody::Join(join) => turn.join(join),
        RelayBody::Declined { named, reason } => turn.record_declined(named, reason),
        RelayBody::Merge {
            member,
            via,
            link,
            transfer,
            address,
            ..
        } => turn.merge_member(member, via, *link, transfer.as_deref(), *address),
        RelayBody::Event { event, mode, depth } => {
            return ignore_permanent(take_forwarded(turn, event, *mode, *depth));
        }
        RelayBody::Enroll { member, enrollment } => {
            return ignore_permanent(
                turn.attributed_to(member, |turn| enroll::decide(turn, enrollment)),
            );
        }
        RelayBody::Settle {
            emitter,
            sequence,
            attempt,
            outcome,
        } => {
            return ignore_permanent(settle::of_emitter(
                turn, emitter, *sequence, *attempt, outcome,
            ));
        }
        RelayBody::Unlink { member, link } => turn.unlink(member, *link),
        RelayBody::Split => return turn.begin_split(),
        RelayBody::Detach { link, may_rejoin } => unproved::detach(turn, *link, *may_rejoin),
        RelayBody::FindOwner => by_address::find_owner(turn),
        RelayBody::Leave(member) => turn.release_member(member),
        RelayBody::Return(transfer) => {
            turn.end_split(transfer);
            by_address::find_owner(turn);
        }
        RelayBody::Erase if turn.state().identity.erasure.is_tombstone => {}
        RelayBody::Erase => turn.erase(),
        RelayBody::Forget { link } => turn.forget(*link),
        RelayBody::Expire { link, opt_outs } => turn.expire_member(*link, opt_outs.as_deref()),
        RelayBody::Earlier {
            member,
            is_historical,
            counted,
            summarized,
        } => {
            if !summarized.is_empty() {
                upgrade::check_format(turn)?;
            }
            turn.apply_backfill(member, *is_historical, counted, summarized);
        }
        RelayBody::Redact { identifiers } => return turn.redact_erased(identifiers),
        RelayBody::Readmit => {
            turn.readmit()?;
            by_address::find_owner(turn);
        }
        RelayBody::Import { origin, share } => return turn.import(origin, share),
        // These need no open journeys, and were handled before.
        RelayBody::Delivered { .. } | RelayBody::ToAddress(_) | RelayBody::FromAddress(_) => {}
    }
    Ok(())
}

fn take_forwarded(
    turn: &mut Turn<'_>,
    event: &Arc<CustomerEvent>,
    mode: IngestMode,
    depth: u8,
) -> Result<Reply, Rejection> {
    let own = Arc::new(CustomerEvent {
        customer: turn.state().key.clone(),
        ..CustomerEvent::clone(event)
    });
    turn.attributed_to(&event.customer.customer, |turn| {
        ingest::take(turn, &own, event, mode, depth)
    })
}

/// Ignores permanent rejections, which would block later relay messages.
fn ignore_permanent(taken: Result<Reply, Rejection>) -> Result<(), Rejection> {
    match taken {
        Err(passing @ (Rejection::TooManyEventIds { .. } | Rejection::NotNow { .. })) => {
            Err(passing)
        }
        Ok(_) | Err(_) => Ok(()),
    }
}
