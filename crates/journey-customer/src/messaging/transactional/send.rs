//! `Send`: accepts a transactional message, and deletes its text and data when its TTL ends.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{DocumentKind, Plan, SERVICE_PURPOSE, StepKind};
use journey_types::{Channel, ChannelKind, CustomerEvent, EnrollmentId, TimeSpan, Value};

use super::SendRequest;
use super::envelope::{Envelope, NamedRecipient};
use crate::journeys::{Enrollment, EntrySource};
use crate::kernel::{
    Command, Decision, InstanceRef, Rejection, RelayMessage, Reply, SendRejection, Turn, ingest,
};
use crate::messaging::address::Address;
use crate::messaging::arbiter::{
    self, Reach, Reason, Ruling, address_named_by, normalized_address_on, reach_in,
};
use crate::messaging::contact::SendRecord;
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::effect::{FallbackScope, OutboxRow, claim};
use crate::messaging::incident::fact::IncidentFact;
use crate::messaging::incident::{Closing, IncidentRef};
use crate::messaging::intent::{CHANNELS_VARIABLE, EXPIRY_VARIABLE, Intent, IntentOrigin};
use crate::messaging::message;
use crate::messaging::message::skip_cause::SkipCause;
use crate::profile::IngestMode;

/// Returns `Duplicate` for a known request, even if its content has been deleted since.
pub(crate) fn decide(turn: &mut Turn<'_>, request: &SendRequest) -> Result<Reply, Rejection> {
    turn.reject_erased(turn.stamp)?;
    let state = turn.state();
    // While the statuses are in transit, neither customer could recognize a repeated request.
    let is_moving = |it: &Arc<RelayMessage>| it.body.holdings().is_some();
    if state.awaits_split() || (!state.is_person() && state.identity.outgoing.iter().any(is_moving))
    {
        return Err(Rejection::not_now("it is being merged or split"));
    }
    if let Some(person) = state.merged_into() {
        return Err(SendRejection::MergedInto(person.clone()).into());
    }
    // A split may have taken the identifier and its statuses away since the request was redirected.
    let is_own = request.identifier == state.key.customer;
    if !is_own && !state.identifiers().any(|it| *it == request.identifier) {
        return Err(Rejection::not_now("it is being merged or split"));
    }
    if let Some((_, _, known)) = state.send_attempts(request.id, turn.stamp).first() {
        return if known.request_hash == request.request_hash {
            Ok(Reply::Duplicate)
        } else {
            Err(SendRejection::KeyReused.into())
        };
    }
    if is_own {
        accept(turn, request)
    } else {
        turn.attributed_to(&request.identifier, |turn| accept(turn, request))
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
    let channels = intent.channels().into_iter();
    let reach = channels.map(|it| reach_in(turn, Some(&intent.scope), &request.purpose, &it));
    match reach.max().unwrap_or(Reach::NoAddress) {
        Reach::NoAddress => turn.record_skipped(&intent, &SkipCause::Rule(Reason::Unreachable)),
        Reach::Suppressed => turn.record_skipped(&intent, &SkipCause::AddressSuppressed),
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
                return Err(SendRejection::RenderFailed { channel, reason }.into());
            }
            turn.apply_ruling(&intent, ruling);
        }
    }
    let envelope = intent.scope.envelope.as_deref();
    let record = Arc::new(SendRecord {
        id: request.id,
        request_hash: request.request_hash,
        accepted_at: turn.stamp,
        attempt: 0,
        allows_log: request.allows_log,
        is_for_other: envelope.is_some_and(|it| it.to.values().any(|to| !to.is_own)),
        copies: request.envelope.copies().map(|it| it.id).collect(),
    });
    let instance = intent.instance.number;
    turn.record(ContactFact::SendAccepted { instance, record });
    Ok(Reply::Accepted)
}

fn plan_of<'a>(turn: &Turn<'a>, request: &SendRequest) -> Result<&'a Plan, SendRejection> {
    let (catalog, workspace) = (turn.context.catalog, Some(&turn.state().key.workspace));
    let (content, purpose) = (request.content.as_str(), request.purpose.as_str());
    if purpose != SERVICE_PURPOSE && !catalog.policies.message_purposes().contains(purpose) {
        return Err(SendRejection::UnknownPurpose(purpose.to_owned()));
    }
    let owners = &catalog.owners;
    let plan = catalog.transactional_plan(content, purpose);
    plan.filter(|_| owners.serves(DocumentKind::Content, content, workspace))
        .map(Arc::as_ref)
        .ok_or(SendRejection::UnknownContent)
}

fn intent_of<'a>(
    turn: &Turn<'a>,
    plan: &'a Plan,
    request: &SendRequest,
) -> Result<Intent<'a>, SendRejection> {
    let step = plan.step(plan.start);
    let StepKind::Message(message) = &step.kind else {
        return Err(SendRejection::UnknownContent);
    };
    let requested = &request.channels;
    if let Some(channel) = requested.iter().find(|it| !message.channels.contains(it)) {
        return Err(SendRejection::NoVariant(channel.clone()));
    }
    let channels = if requested.is_empty() {
        &message.channels
    } else {
        requested
    };
    let channels = suitable_channels(turn, request, channels)?;
    let envelope = envelope_of(turn, request, &channels);
    // Unlike a journey's message, this one needs an address even if no policy names one.
    let has_address = |it: &&Channel| {
        envelope.to.contains_key(*it)
            || reach_in(turn, None, &request.purpose, it) != Reach::NoAddress
    };
    let channels = channels.iter().filter(has_address);
    let channels = Value::List(channels.map(|it| Value::text(it.as_str())).collect());
    let identify = request.identify.as_deref();
    let pinned = identify.map(|event| message::step_data::pin_traits(event, &turn.state().profile));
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
                (CHANNELS_VARIABLE.into(), channels),
                (EXPIRY_VARIABLE.into(), expires_at),
            ]),
            shift: TimeSpan::ZERO,
            requested_at: None,
            envelope: (envelope != Envelope::default()).then(|| Arc::new(envelope)),
            pinned: pinned.unwrap_or_default(),
        }),
        failed_channels: Vec::new(),
        origin: IntentOrigin::Send,
        gathered: None,
        depth: 0,
    })
}

/// The channels that can carry the whole request. Falling back to any other would drop a part of
/// the message, or send it to the profile instead of `to`.
fn suitable_channels(
    turn: &Turn<'_>,
    request: &SendRequest,
    channels: &[Channel],
) -> Result<Vec<Channel>, SendRejection> {
    let (policies, mut channels) = (&turn.context.catalog.policies, channels.to_vec());
    if let Some(to) = &request.to {
        let kinds: &[ChannelKind] = if Address::new(to).is_some_and(|it| it.is_email()) {
            &[ChannelKind::Email]
        } else {
            &[ChannelKind::Sms, ChannelKind::WhatsApp]
        };
        channels.retain(|it| kinds.contains(&policies.kind_of(it.as_str())));
        if channels.is_empty() {
            return Err(SendRejection::NoChannelForRecipient);
        }
    }
    if request.envelope.needs_email() {
        channels.retain(|it| policies.is_email(it));
        if channels.is_empty() {
            return Err(SendRejection::NeedsEmail);
        }
    }
    Ok(channels)
}

/// Pins the message to `to`, or else to the addresses that the request's traits set.
fn envelope_of(turn: &Turn<'_>, request: &SendRequest, channels: &[Channel]) -> Envelope {
    let identify = request.identify.as_ref();
    let named = |channel: &Channel| {
        let of_traits = || address_named_by(turn, channel, &identify?.properties);
        let text = request.to.clone().or_else(of_traits)?;
        let address = Address::new(&text)?;
        let mut spellings = turn.address_ids(&address, Some(channel));
        let id = spellings.remove(0);
        let own = normalized_address_on(turn, channel).map(|it| turn.address_id(&it));
        let recipient = NamedRecipient {
            address: if request.to.is_some() && address.is_phone() {
                address.as_str().to_owned()
            } else {
                text
            },
            id,
            spellings,
            // The traits of a concurrent call may already have replaced the address.
            is_own: request.to.is_none() || own == Some(id),
        };
        Some((channel.clone(), recipient))
    };
    Envelope {
        to: channels.iter().filter_map(named).collect(),
        ..request.envelope.clone()
    }
}

/// Rejects an accepted request whose attachments are not stored. The first attempt is thus a dry
/// run, and nothing is stored for a duplicate, an invalid request or an erased customer.
pub(crate) fn require_upload(command: &Command, decision: &Decision) -> Result<(), Rejection> {
    let lacks_chunks = |it: &Envelope| !it.attachments.is_empty() && it.chunks.is_empty();
    let mut rows = decision.state.outbox.values();
    if matches!(command, Command::Send(_)) && rows.any(|it| it.envelope().is_some_and(lacks_chunks))
    {
        Err(SendRejection::NeedsUpload.into())
    } else {
        Ok(())
    }
}

/// Deletes the expired text and data of transactional messages: in the outbox, in dead letters and
/// in the status of sent messages. This does not depend on a worker that claims them. Scoring calls
/// expire in the same way.
pub(crate) fn expire(turn: &mut Turn<'_>) {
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
