//! Exports all data about a customer as one JSON document. The signature covers the value of `export`
//! with sorted names and without whitespace, so it does not depend on the file's layout.

mod inferences;
mod messages;

use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_analysis::archive::reading;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{Address, ConsentReader, ReservationStatus};
use journey_customer::profile::Aggregate;
use journey_customer::reporting::TimelineItem;
use journey_model::{Catalog, SERVICE_PURPOSE};
use journey_node::archive::moved::{n_founded_partitions, refresh_layout};
use journey_node::cluster_secret::Secret;
use journey_node::error::internal;
use journey_node::node::Node;
use journey_node::outgoing::InboxReader;
use journey_node::router::scope::RequestScope;
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_types::{CustomerEvent, CustomerKey, Timestamp, Value, read_json, slot_of};
use journey_wire::{timestamp_from_wire, timestamp_to_wire};
use ring::signature::KeyPair as _;
use tonic::{Code, Status};

use crate::care::care_to_wire;
use crate::limits::{EXPORT_READS_FOR, EXPORTED_EVENTS_SIZE_BYTES_MAX};

/// The value of the `format` field.
pub(super) const FORMAT: &str = "journeyd customer 1";

pub(super) async fn export(
    node: &Arc<Node>,
    person: &Remembered,
) -> Result<wire::PortableExport, Status> {
    let state = &person
        .state
        .with_new_segments(&node.catalog(), node.cluster_key());
    let mut fields = of_state(state, node.catalog().within(&state.key.workspace));
    let mut events = Vec::new();
    let read = tokio::time::timeout(EXPORT_READS_FOR, read_events(node, state, &mut events)).await;
    let timeline = timeline_items(node, person).await?.into_iter();
    let timeline = timeline.map(|it| {
        object([
            ("at", text(it.stamp)),
            ("journey", text(it.journey)),
            ("text", text(it.text)),
        ])
    });
    let care = serde_json::to_string(&care_to_wire(
        state,
        node.catalog().within(&state.key.workspace),
        node.now(),
    ))
    .map_err(internal)?;
    let inbox = serde_json::to_string(&node.inbox(state, InboxReader::Staff)).map_err(internal)?;
    let habits = state
        .learning
        .habits
        .iter()
        .map(|(name, it)| (name.clone(), Value::number(it.responses)));
    fields.extend([
        ("consent_statuses", consent_statuses(node, state)),
        ("habits", Value::Map(habits.collect())),
        ("inferences", inferences::of(state)),
        ("predictions", inferences::predictions(node, state).await?),
        ("care", read_json(&care).map_err(internal)?),
        ("inbox", read_json(&inbox).map_err(internal)?),
        ("reservations", reservations(state)),
        ("parallel_runs", run_records(state)),
        ("transactional_messages", transactional_messages(state)),
        ("message_history", messages::history(node, state)),
        ("orders", messages::orders(state)),
        ("format", text(FORMAT)),
        ("exported_at", text(node.now())),
        ("timeline", Value::List(timeline.collect())),
        ("events_complete", Value::Bool(read.unwrap_or(Ok(false))?)),
        ("events", Value::List(events)),
    ]);
    // Round-trip through JSON to sign the value that a verifier will parse.
    let export = read_json(&json(&object(fields))).map_err(internal)?;
    let key = Secret::of(node).await?.of_exports()?;
    let signature = HEXLOWER.encode(key.sign(json(&export).as_bytes()).as_ref());
    let public_key = HEXLOWER.encode(key.public_key().as_ref());
    let document = json(&object([
        ("export", export),
        ("public_key", text(&public_key)),
        ("signature", text(signature)),
    ]));
    Ok(wire::PortableExport {
        document,
        public_key,
    })
}

/// The consent that a message would find. An import reads only the answers in `consents`.
fn consent_statuses(node: &Node, state: &CustomerState) -> Value {
    let catalog = node.catalog();
    let consent = ConsentReader::new(&catalog, node.cluster_key(), &state.key.workspace);
    let statuses = consent.statuses(state).into_iter().map(|it| {
        object([
            ("purpose", text(it.purpose)),
            ("channel", optional(it.channel)),
            ("granted", Value::Bool(it.is_granted)),
            ("source", text(it.source.as_str())),
            ("since", optional(it.since)),
        ])
    });
    Value::List(statuses.collect())
}

/// The canonical JSON of an object.
pub(super) fn json(object: &Value) -> String {
    if let Value::Map(fields) = object {
        journey_types::json_of_map(fields)
    } else {
        String::new()
    }
}

/// A customer's timeline, oldest first, including the entries of identifiers before their merge.
pub(super) async fn timeline_items(
    node: &Node,
    person: &Remembered,
) -> Result<Vec<TimelineItem>, Status> {
    let mut items = person
        .state
        .timeline_items_for(&person.state, &person.segments);
    for (key, since) in earlier_identifiers(&person.state) {
        let earlier = node.identifier(&key).await?;
        let earlier = earlier
            .state
            .timeline_items_for(&person.state, &earlier.segments);
        items.extend(earlier.into_iter().filter(|it| it.stamp <= since));
    }
    items.sort_by_key(|it| it.stamp);
    Ok(items)
}

/// The merged identifiers whose history belongs to the customer, with their merge times plus the
/// maximum clock skew. A shared device's history belongs to its first user.
fn earlier_identifiers(state: &CustomerState) -> Vec<(CustomerKey, Timestamp)> {
    let members = state
        .identity
        .merges
        .members
        .iter()
        .filter(|(_, member)| member.has_past);
    members
        .map(|(id, member)| {
            (
                state.key.beside(id),
                member.since.plus(crate::limits::CLOCKS_APART_MAX),
            )
        })
        .collect()
}

/// Reads the customer's archived events. Returns whether the archive is enabled and all were read.
async fn read_events(
    node: &Node,
    state: &CustomerState,
    events: &mut Vec<Value>,
) -> Result<bool, Status> {
    let (scope, mut size_bytes) = (RequestScope::default(), 0);
    refresh_layout(node).await?;
    let own = [(state.key.clone(), Timestamp::MAX)].into_iter();
    let own = own.chain(earlier_identifiers(state));
    let others = state.identity.merges.split_from.iter();
    let others = others.filter(|id| !state.owns_past_of(id.as_str()));
    let others = others.map(|id| (state.key.beside(id), Timestamp::MAX));
    let mut reads = Vec::new();
    for (key, until) in own.chain(others) {
        reads.extend(partitions_of(node, &key).map(|it| (key.clone(), until, it)));
    }
    for (key, until, partition) in reads {
        let mut request = wire::ReadArchiveRequest {
            workspace: key.workspace.to_string(),
            partition,
            customer_id: key.customer.to_string(),
            until: Some(timestamp_to_wire(until)),
            as_taken: true,
            ..Default::default()
        };
        loop {
            let page = match node
                .read(&scope, || reading::read(node, &scope, &request))
                .await
            {
                // The archive is off.
                Err(status) if status.code() == Code::FailedPrecondition => return Ok(false),
                page => page?,
            };
            for event in page
                .events
                .into_iter()
                .filter(|it| is_hers(state, &key, it))
                .filter_map(|it| it.event)
                .map(of_event)
            {
                size_bytes += json(&event).len();
                if size_bytes > EXPORTED_EVENTS_SIZE_BYTES_MAX {
                    return Ok(false);
                }
                events.push(event);
            }
            request.after_index = page.next_index;
            if page.is_last {
                break;
            }
        }
    }
    Ok(true)
}

/// The partitions whose archives may have events of a customer, oldest first. A slot moves only to
/// higher partitions, and only to those that a resize has added.
fn partitions_of(node: &Node, key: &CustomerKey) -> impl Iterator<Item = u32> + use<> {
    let (slot, n_founded) = (slot_of(node.cluster_key(), key), n_founded_partitions(node));
    let added = n_founded..=node.partition_of_slot(slot).get();
    std::iter::once(slot.partition(n_founded).get()).chain(added)
}

/// Whether an event processed by `taker` belongs to this customer, even if their merge was undone.
fn is_hers(state: &CustomerState, taker: &CustomerKey, archived: &wire::ArchivedEvent) -> bool {
    let sent_for = archived.sent_for.as_str();
    if state.owns_past_of(taker.customer.as_str()) {
        return sent_for.is_empty() || state.owns_past_of(sent_for);
    }
    match state.identity.merges.members.get_key_value(sent_for) {
        // The identifier may have belonged to the other customer earlier.
        Some((id, member)) if id.kind().changes_hands() => {
            let received_at = archived.received_at.as_ref().map(timestamp_from_wire);
            !member.is_former && received_at >= Some(member.since)
        }
        Some(_) | None => state.owns_past_of(sent_for),
    }
}

fn of_event(event: wire::CustomerEvent) -> Value {
    object([
        ("source", text(event.source)),
        ("id", text(event.id)),
        ("name", text(event.name)),
        (
            "occurred_at",
            optional(event.occurred_at.as_ref().map(timestamp_from_wire)),
        ),
        ("channel", text(event.channel)),
        ("device", text(event.device)),
        (
            "properties",
            read_json(&event.properties_json).unwrap_or_default(),
        ),
    ])
}

fn of_state(state: &CustomerState, catalog: &Catalog) -> Vec<(&'static str, Value)> {
    let (profile, contact) = (&state.profile, &state.contact);
    let traits = profile.traits.iter().map(|(name, value)| {
        object([
            ("name", text(name)),
            ("value", value.clone()),
            ("is_time", Value::Bool(matches!(value, Value::Time(_)))),
            (
                "set_at",
                text(profile.set_at.get(name).unwrap_or(&state.stamp)),
            ),
            ("source", optional(profile.sources.get(name))),
        ])
    });
    let interests = profile.interests.iter().map(|(name, it)| {
        object([
            ("name", text(name)),
            ("weight", Value::number(it.weight)),
            ("told_at", text(it.told_at)),
        ])
    });
    let consents = contact.consents.iter().map(|(scope, answer)| {
        object([
            ("purpose", optional(scope.purpose.as_ref())),
            ("channel", optional(scope.channel.as_ref())),
            ("granted", Value::Bool(answer.is_granted)),
            ("answered_at", text(answer.answered_at)),
            ("implicit", Value::Bool(scope.is_implicit)),
        ])
    });
    let specs = catalog.aggregates.values().flatten();
    let history = specs.filter_map(|spec| Some(of_aggregate(spec, state.history.get(&spec.id)?)));
    let journeys = state.instances.values().map(|it| {
        object([
            ("journey", text(&it.journey)),
            ("key", optional(it.key.as_ref())),
            ("step", text(&it.step)),
            ("entered_at", text(it.entered_at)),
            (
                "input",
                it.entry
                    .input()
                    .cloned()
                    .map(Value::Map)
                    .unwrap_or_default(),
            ),
            ("vars", Value::Map(it.vars.clone())),
        ])
    });
    vec![
        ("event_summaries", event_summaries(state)),
        ("recent_events", recent_events(state)),
        ("pending_entries", pending_entries(state)),
        ("global_holdout", holdout_memberships(state)),
        ("messages", logged_messages(state)),
        ("customer_id", text(&state.key.customer)),
        (
            "identifiers",
            Value::List(state.identifiers().map(text).collect()),
        ),
        ("traits", Value::List(traits.collect())),
        ("lifecycle", optional(profile.lifecycle.as_ref())),
        ("interests", Value::List(interests.collect())),
        ("segments", Value::List(state.segments(&catalog.conditions))),
        ("consents", Value::List(consents.collect())),
        ("suppressed", suppressions(state)),
        ("devices", devices(state)),
        ("history", Value::List(history.collect())),
        ("journeys", Value::List(journeys.collect())),
    ]
}

/// The token identifies the customer's device and is exported. The encryption keys are not.
fn devices(state: &CustomerState) -> Value {
    let devices = state.contact.registered_devices().map(|(device, at)| {
        object([
            ("id", text(device.id)),
            ("channel", text(&device.channel)),
            ("platform", text(&device.platform)),
            ("token", text(&device.token)),
            ("registered_at", text(at)),
        ])
    });
    Value::List(devices.collect())
}

fn holdout_memberships(state: &CustomerState) -> Value {
    let memberships = state.learning.global_holdout.iter().map(|it| {
        let value = journey_types::Amount::from_micros(it.value_micros.into());
        object([
            ("period", text(&it.period.name)),
            ("held_out", Value::Bool(it.is_held_out)),
            ("joined_at", text(it.joined_at)),
            ("goals", Value::List(it.goals.iter().map(text).collect())),
            ("value", Value::number(value.to_f64())),
        ])
    });
    Value::List(memberships.collect())
}

fn suppressions(state: &CustomerState) -> Value {
    let suppressed = state.suppressions().into_iter().map(|(channel, it)| {
        // Every release imports a suppression only with a channel.
        let address = it.address.as_deref().and_then(Address::new);
        let usual = if address.is_some_and(|it| it.is_phone()) {
            "sms"
        } else {
            "email"
        };
        object([
            ("channel", channel.map_or_else(|| text(usual), text)),
            ("address", optional(it.address.as_ref())),
            ("cause", text(&it.cause)),
            ("since", text(it.since)),
        ])
    });
    Value::List(suppressed.collect())
}

fn run_records(state: &CustomerState) -> Value {
    let records = state.contact.run_records.iter().map(|it| {
        object([
            ("journey", text(&it.journey)),
            ("message", text(&it.message)),
            ("at", text(it.at)),
            ("sent_by_other_tool", Value::Bool(it.is_external())),
            ("reason", text(&it.reason)),
        ])
    });
    Value::List(records.collect())
}

fn reservations(state: &CustomerState) -> Value {
    let reservations = state.contact.reservations.iter().map(|it| {
        let status = match it.status {
            ReservationStatus::Open => "open",
            ReservationStatus::Confirmed => "confirmed",
            ReservationStatus::ConfirmedLate => "confirmed_late",
            ReservationStatus::Released => "released",
            ReservationStatus::Expired => "expired",
        };
        object([
            ("id", text(it.id)),
            ("sender", text(it.sender_name())),
            ("channel", text(&it.channel)),
            ("purpose", text(&it.purpose)),
            ("status", text(status)),
            ("since", text(it.since)),
            ("expires_at", text(it.expires_at)),
        ])
    });
    Value::List(reservations.collect())
}

/// The status of each transactional message, with one entry for each channel that was tried.
fn transactional_messages(state: &CustomerState) -> Value {
    let messages = state.contact.messages.values().filter_map(|message| {
        let record = message.send.as_deref()?;
        let (_, purpose) = message.journey.transactional_parts()?;
        let reason = Some(&message.reason).filter(|it| !it.is_empty() && !was_split(state));
        Some(object([
            ("content", text(&message.content)),
            ("purpose", text(purpose.unwrap_or(SERVICE_PURPOSE))),
            ("accepted_at", text(record.accepted_at)),
            ("channel", optional(message.channel.as_ref())),
            ("status", text(message.status)),
            ("since", text(message.since)),
            ("reason", optional(reason)),
        ]))
    });
    Value::List(messages.collect())
}

/// After a split, a message's text or failure reason may quote the other person and is left out.
fn was_split(state: &CustomerState) -> bool {
    let merges = &state.identity.merges;
    let mut former_members = state.identity.hosted.keys();
    !merges.split_from.is_empty()
        || !merges.split_off.is_empty()
        || former_members.any(|id| !state.owns_past_of(id.as_str()))
}

/// The texts in the message log.
fn logged_messages(state: &CustomerState) -> Value {
    let messages = state.contact.messages.values().filter_map(|message| {
        let entry = message.log.as_deref().filter(|_| !was_split(state))?;
        let fields = journey_content::readable(&entry.rendered).into_iter();
        Some(object([
            ("journey", text(&message.journey)),
            ("channel", optional(message.channel.as_ref())),
            ("status", text(message.status)),
            ("since", text(message.since)),
            ("address", optional(entry.address.as_ref())),
            (
                "rendered",
                Value::Map(fields.map(|(name, it)| (name, text(it))).collect()),
            ),
        ]))
    });
    Value::List(messages.collect())
}

/// The events that the customer keeps for a later merge. They are stored even without an archive.
fn recent_events(state: &CustomerState) -> Value {
    let recent = state.identity.merges.recent.iter();
    Value::List(recent.map(|it| of_stored_event(&it.event)).collect())
}

/// The entries that wait for a resume, each with its triggering and buffered events.
fn pending_entries(state: &CustomerState) -> Value {
    let entries = state.journeys.pending.iter().map(|it| {
        let buffered = it.events.iter().map(AsRef::as_ref);
        let events = it.entry.event().into_iter().chain(buffered);
        let input = it.entry.input().cloned().map(Value::Map);
        object([
            ("journey", text(&it.journey)),
            ("key", optional(it.key.as_ref())),
            ("since", text(it.at)),
            ("input", input.unwrap_or_default()),
            ("events", Value::List(events.map(of_stored_event).collect())),
        ])
    });
    Value::List(entries.collect())
}

fn of_stored_event(event: &CustomerEvent) -> Value {
    of_event(wire::CustomerEvent {
        properties_json: journey_types::json_of_map(&event.properties),
        ..journey_wire::event_to_wire(event)
    })
}

/// Large numbers are exported as strings, because most JSON parsers would round them.
fn event_summaries(state: &CustomerState) -> Value {
    let summaries = state.summaries.by_name.iter().map(|(name, it)| {
        let count = Value::Int(i64::try_from(it.n_events).unwrap_or(i64::MAX));
        object([
            ("name", text(name)),
            ("count", count),
            ("first", text(it.first)),
            ("last", text(it.last)),
        ])
    });
    Value::List(summaries.collect())
}

fn of_aggregate(spec: &journey_model::AggregateSpec, aggregate: &Aggregate) -> Value {
    let recent = aggregate
        .recent
        .iter()
        .map(|(at, nanos)| object([("at", text(at)), ("nanos", text(nanos))]));
    object([
        ("of", text(&spec.label)),
        ("id", text(spec.id.get())),
        ("count", Value::Int(aggregate.n_events.cast_signed())),
        ("first", optional(aggregate.first)),
        ("last", optional(aggregate.last)),
        ("sum_nanos", text(aggregate.sum_nanos)),
        ("recent", Value::List(recent.collect())),
    ])
}

fn object(fields: impl IntoIterator<Item = (&'static str, Value)>) -> Value {
    Value::Map(
        fields
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .collect::<BTreeMap<_, _>>(),
    )
}

fn text(thing: impl ToString) -> Value {
    Value::Text(thing.to_string())
}

fn optional(thing: Option<impl ToString>) -> Value {
    thing.map(text).unwrap_or_default()
}
