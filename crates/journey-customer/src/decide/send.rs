//! `Send`: accepts a transactional message, and deletes its text and data when its TTL ends.

use std::collections::BTreeMap;
use std::slice::from_ref;
use std::sync::Arc;

use journey_model::{DocumentKind, Plan, SERVICE_PURPOSE, StepKind};
use journey_types::{
    Channel, CustomerEvent, EnrollmentId, MessageStatus, StoredFormat, TimeSpan, Value,
};

use super::{claim, ingest};
use crate::arbiter::{self, Reach, Ruling, reach};
use crate::command::Reply;
use crate::contact::SendRecord;
use crate::contact::fact::ContactFact;
use crate::effect::{FallbackScope, OutboxRow, UNREACHABLE};
use crate::entry::{Enrollment, EntrySource};
use crate::history::IngestMode;
use crate::incident::fact::IncidentFact;
use crate::incident::{Closing, IncidentRef};
use crate::instance_ref::InstanceRef;
use crate::intent::{CHANNELS_VARIABLE, EXPIRY_VARIABLE, Intent, IntentOrigin};
use crate::rejection::{Rejection, SendRefusal};
use crate::step::message;
use crate::transactional::{ADDRESS_SUPPRESSED, SendRequest};
use crate::turn::Turn;

/// Returns `Duplicate` for a known request, even if its content has been deleted since.
pub(super) fn decide(turn: &mut Turn<'_>, request: &SendRequest) -> Result<Reply, Rejection> {
    if turn.context.stored_format < StoredFormat::CHANNELS {
        let reason = "its partition has not yet adopted the stored format";
        return Err(Rejection::not_now(reason));
    }
    turn.refuse_erased(turn.stamp)?;
    let state = turn.state();
    // While the statuses are in transit, neither customer could recognize a repeated request.
    let is_moving = |it: &Arc<crate::RelayMessage>| it.body.holdings().is_some();
    if state.awaits_split() || (!state.is_person() && state.identity.outgoing.iter().any(is_moving))
    {
        return Err(Rejection::not_now("it is being merged or split"));
    }
    if let Some(person) = state.merged_into() {
        return Err(SendRefusal::MergedInto(person.clone()).into());
    }
    // A split may have taken the identifier and its statuses away since the request was redirected.
    let is_own = request.identifier == state.key.customer;
    if !is_own && !state.identifiers().any(|it| *it == request.identifier) {
        return Err(Rejection::not_now("it is being merged or split"));
    }
    if let Some((_, _, known)) = state.send_attempts(request.id, turn.stamp).first() {
        return match known.request_hash == request.request_hash {
            true => Ok(Reply::Duplicate),
            false => Err(SendRefusal::KeyReused.into()),
        };
    }
    match is_own {
        true => accept(turn, request),
        false => turn.speaking_for(&request.identifier, |turn| accept(turn, request)),
    }
}

fn accept(turn: &mut Turn<'_>, request: &SendRequest) -> Result<Reply, Rejection> {
    let plan = plan_of(turn, request)?;
    if let Some(sent) = &request.identify {
        let own = Arc::new(CustomerEvent {
            customer: turn.state().key.clone(),
            ..CustomerEvent::clone(sent)
        });
        ingest::take(turn, &own, sent, IngestMode::Live, 0)?;
    }
    let intent = intent_of(turn, plan, request)?;
    match reach(turn, &request.purpose, &intent.channels()) {
        Reach::NoAddress => turn.refuse(&intent, MessageStatus::Suppressed, UNREACHABLE),
        Reach::Suppressed => turn.refuse(&intent, MessageStatus::Suppressed, ADDRESS_SUPPRESSED),
        Reach::NoConsent
        | Reach::HeldOut
        | Reach::Paused
        | Reach::Unverified
        | Reach::Reachable => {
            turn.join_global_holdout_by(&intent);
            let ruling = arbiter::rule(turn, &intent);
            if let Ruling::Grant { channel, .. } = &ruling
                && let Some(reason) = turn.render_error(&intent, channel)
            {
                let channel = channel.clone();
                return Err(SendRefusal::RenderFailed { channel, reason }.into());
            }
            turn.carry_out_ruling(&intent, ruling);
        }
    }
    let record = Arc::new(SendRecord {
        id: request.id,
        request_hash: request.request_hash,
        accepted_at: turn.stamp,
        attempt: 0,
        allows_log: request.allows_log,
    });
    let instance = intent.instance.number;
    turn.record(ContactFact::SendAccepted { instance, record });
    Ok(Reply::Accepted)
}

fn plan_of<'a>(turn: &Turn<'a>, request: &SendRequest) -> Result<&'a Plan, SendRefusal> {
    let (catalog, workspace) = (turn.context.catalog, Some(&turn.state().key.workspace));
    let (content, purpose) = (request.content.as_str(), request.purpose.as_str());
    if purpose != SERVICE_PURPOSE && !catalog.policies.purposes.contains_key(purpose) {
        return Err(SendRefusal::UnknownPurpose(purpose.to_owned()));
    }
    let owners = &catalog.owners;
    let plan = catalog.transactional_plan(content, purpose);
    plan.filter(|_| owners.serves(DocumentKind::Content, content, workspace))
        .map(Arc::as_ref)
        .ok_or(SendRefusal::UnknownContent)
}

fn intent_of<'a>(
    turn: &Turn<'a>,
    plan: &'a Plan,
    request: &SendRequest,
) -> Result<Intent<'a>, SendRefusal> {
    let step = plan.step(plan.start);
    let StepKind::Message(message) = &step.kind else {
        return Err(SendRefusal::UnknownContent);
    };
    let requested = &request.channels;
    if let Some(channel) = requested.iter().find(|it| !message.channels.contains(it)) {
        return Err(SendRefusal::NoVariant(channel.clone()));
    }
    let channels = match requested.is_empty() {
        true => &message.channels,
        false => requested,
    };
    // Unlike a journey's message, this one needs an address even if no policy names one.
    let has_address =
        |it: &&Channel| reach(turn, &request.purpose, from_ref(*it)) != Reach::NoAddress;
    let channels = channels.iter().filter(has_address);
    let channels = channels.map(|it| Value::text(it.as_str()));
    let expires_at = Value::Time(turn.stamp.plus(request.ttl));
    let enrollment = Enrollment {
        journey: plan.journey.clone(),
        id: EnrollmentId::new(step.id.as_str()).expect("a step id is a valid enrollment id"),
        input: request.data.clone(),
    };
    Ok(Intent {
        instance: InstanceRef {
            number: turn.state().next_instance,
            journey: plan.journey.clone(),
            version: plan.version,
        },
        plan,
        step,
        message,
        scope: Arc::new(FallbackScope {
            key: None,
            entry: EntrySource::Enrolled(Arc::new(enrollment)),
            entered_at: turn.stamp,
            vars: BTreeMap::from([
                (CHANNELS_VARIABLE.into(), Value::List(channels.collect())),
                (EXPIRY_VARIABLE.into(), expires_at),
            ]),
            shift: TimeSpan::ZERO,
            requested_at: None,
        }),
        failed_channels: Vec::new(),
        origin: IntentOrigin::Send,
        gathered: None,
        depth: 0,
    })
}

/// Deletes the expired text and data of transactional messages: in the outbox, in dead letters and
/// in the status of sent messages. This does not depend on a worker that claims them. Scoring calls
/// expire in the same way.
pub(super) fn expire(turn: &mut Turn<'_>) {
    let (state, now) = (turn.state(), turn.stamp);
    let is_expired = |row: &OutboxRow| row.expires_at().is_some_and(|at| at < now);
    let rows = state.outbox.values().filter(|it| is_expired(it));
    let rows: Vec<_> = rows.cloned().collect();
    let letters = state.incidents.dead_letters.iter();
    let letters = letters.filter(|(_, it)| is_expired(&it.row));
    let letters: Vec<_> = letters.map(|(key, it)| (*key, it.size_bytes)).collect();
    let sent = state.contact.messages.iter();
    let sent = sent.filter(|(_, it)| it.transactional_expiry().is_some_and(|at| at < now));
    for effect in sent.map(|(effect, _)| *effect).collect::<Vec<_>>() {
        turn.cancel_late_fallback(effect);
    }
    for (effect, size_bytes) in letters {
        turn.record(IncidentFact::Closed {
            what: IncidentRef::DeadLetter(effect),
            how: Closing::Expired,
            size_bytes,
        });
    }
    for row in rows {
        if !message::complete_withdrawal(turn, row.effect) {
            claim::expire(turn, &row);
        }
    }
}
