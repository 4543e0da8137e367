//! `Ingest`: accepts an event.

use std::sync::Arc;

use journey_types::limits::DEDUPE_IDS_MAX;
use journey_types::{CustomerEvent, CustomerId, EVENT_SUMMARIES, Fingerprint, IDENTIFY};

use crate::identity::{IdentityFact, by_address, unproved};
use crate::kernel::browser;
use crate::kernel::command::Reply;
use crate::kernel::limits::IDENTIFIERS_MAX;
use crate::kernel::rejection::Rejection;
use crate::kernel::relay::message::RelayBody;
use crate::kernel::turn::{Incoming, Turn};
use crate::messaging::{outbox, proof, recall};
use crate::profile::{IngestMode, read_summaries};

/// The number of event ids up to which a customer accepts opt-outs. It still bounds a producer that
/// sends opt-outs in a loop.
const OPT_OUT_IDS_MAX: usize = DEDUPE_IDS_MAX / 4 * 5;

/// A known id changes nothing; a new event takes effect at once.
pub(super) fn decide(
    turn: &mut Turn<'_>,
    event: &Arc<CustomerEvent>,
    mode: IngestMode,
) -> Result<Reply, Rejection> {
    assert!(
        event.customer == turn.state().key,
        "an event of {} came to {}",
        event.customer,
        turn.state().key
    );
    take(turn, event, event, mode, 0)
}

/// Ingests an event. `event` is addressed to this customer; `sent` is the original, addressed to
/// one of the customer's identifiers.
pub(crate) fn take(
    turn: &mut Turn<'_>,
    event: &Arc<CustomerEvent>,
    sent: &Arc<CustomerEvent>,
    mode: IngestMode,
    depth: u8,
) -> Result<Reply, Rejection> {
    turn.reject_erased(event.occurred_at)?;
    let is_forwarded = !Arc::ptr_eq(event, sent);
    recall::named_message(turn, event);
    let Some(event) = &turn.screen_engagement(event) else {
        // Like a duplicate, an open or click without consent changes nothing and is not retried.
        return Ok(Reply::Duplicate);
    };
    if turn.divert_to_recipient(event, mode) {
        return Ok(Reply::Accepted);
    }
    let fingerprint = Fingerprint::of(turn.context.cluster_key, &event.source, &event.id);
    let rows = turn.context.rows_of_ids;
    if turn.state().dedupe.contains(&fingerprint, turn.stamp, rows) {
        return Ok(Reply::Duplicate);
    }
    // A forwarded event has already been acknowledged.
    if !is_forwarded {
        validate_event(turn, event)?;
        validate_import(turn, event, mode).map_err(|reason| Rejection::EventRefused { reason })?;
    }
    match check_id_limit(turn) {
        Err(Rejection::TooManyEventIds { n_ids })
            if n_ids < OPT_OUT_IDS_MAX && turn.is_opt_out(event) => {}
        checked => checked?,
    }
    // A later event must not overtake the held ones.
    if !is_forwarded && turn.state().last_held_event().is_some() {
        return by_address::hold(turn, event, mode).map(|()| Reply::Accepted);
    }
    outbox::forward(turn, event, mode)?;
    if let Some(person) = turn.state().merged_into().cloned() {
        browser::reject_trait_change(event)?;
        let body = RelayBody::Event {
            event: Arc::clone(event),
            mode,
            depth,
        };
        turn.forward(&person, body)?;
        turn.opt_out_member_addresses(event);
        turn.record(IdentityFact::IdsRemembered {
            ids: vec![fingerprint],
        });
        return Ok(Reply::Accepted);
    }
    // Before the joins, which inherit the event's age.
    turn.journeys.arrival.note(event, depth, turn.stamp);
    let readdressed = |to: &CustomerId| {
        let event = Arc::new(CustomerEvent {
            customer: event.customer.beside(to),
            ..CustomerEvent::clone(event)
        });
        RelayBody::Event { event, mode, depth }
    };
    // An event that names another identifier was forwarded here, and is not sent back.
    if sent.customer == event.customer && turn.join_normalized(readdressed)? {
        // Only the receiver remembers the event id: ids that are remembered here move with the
        // merge, which can overtake the event.
        return Ok(Reply::Accepted);
    }
    if !is_forwarded && by_address::must_hold(turn, event, mode) {
        return by_address::hold(turn, event, mode).map(|()| Reply::Accepted);
    }
    let incoming = Incoming {
        event: Arc::clone(event),
        fingerprint: Some(fingerprint),
        mode,
        raised_by: None,
        depth,
    };
    apply(turn, incoming, sent)
}

/// Applies an event that has reached its person.
fn apply(
    turn: &mut Turn<'_>,
    mut incoming: Incoming,
    sent: &Arc<CustomerEvent>,
) -> Result<Reply, Rejection> {
    let event = &incoming.event;
    turn.trait_handler().date_traits();
    turn.expire_merges();
    turn.join_named(sent)?;
    proof::record_evidence(turn, event, sent);
    let may_set_traits = sent.customer == event.customer || !browser::is_unproven(sent);
    let event = turn
        .trait_handler()
        .apply_default_traits(event, may_set_traits);
    let event = by_address::without_former_address(&turn.state, event, sent);
    incoming.event = turn.apply_device_event(event, sent);
    turn.apply_event(&incoming);
    by_address::register_new_profile(turn);
    if incoming.event.name.as_str() == IDENTIFY {
        unproved::keep_opt_outs(turn);
    }
    if incoming.mode == IngestMode::Live {
        outbox::settle_message(turn, &incoming.event);
    }
    Ok(Reply::Accepted)
}

/// Rejects new ids at the deduplication limit: evicting an id could apply its event twice.
pub(super) fn check_id_limit(turn: &Turn<'_>) -> Result<(), Rejection> {
    let dedupe = &turn.state().dedupe;
    if dedupe.n_ids_max() < DEDUPE_IDS_MAX {
        return Ok(());
    }
    let n_ids = dedupe.n_ids(turn.stamp);
    if n_ids < DEDUPE_IDS_MAX {
        Ok(())
    } else {
        Err(Rejection::TooManyEventIds { n_ids })
    }
}

/// Only history can import summaries, so they trigger nothing and no tracking call can forge them.
fn validate_import(turn: &Turn<'_>, event: &CustomerEvent, mode: IngestMode) -> Result<(), String> {
    if event.name.as_str() != EVENT_SUMMARIES {
        return Ok(());
    }
    if mode == IngestMode::Live {
        let fix = "send them with `journeyctl ingest --history`";
        return Err(format!("bad_summary: event summaries are history; {fix}"));
    }
    read_summaries(event, turn.stamp).map(drop)
}

fn validate_event(turn: &Turn<'_>, event: &CustomerEvent) -> Result<(), Rejection> {
    let (profile, rules) = (&turn.state.profile, &turn.context.catalog.identity);
    let reason = match event.validate(turn.stamp) {
        Err(refused) => refused.to_string(),
        Ok(()) if profile.has_too_many_identifiers(rules, event) && !turn.is_opt_out(event) => {
            format!(
                "too_many_identifiers: this customer has {IDENTIFIERS_MAX} other identifiers, which is the limit; is one id shared by many people?"
            )
        }
        Ok(()) => match turn.device_change(event) {
            Ok(_) => return Ok(()),
            Err(reason) => reason,
        },
    };
    Err(Rejection::EventRefused { reason })
}
