//! One received event, bounded in size and without credentials, and the filter that selects it.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::messaging::Address;
use journey_model::Catalog;
use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status;
use journey_types::{
    ANONYMOUS_ID, ClusterKey, CustomerId, CustomerKey, DEFAULT_SOURCE, PREVIOUS_ID, Timestamp,
    Value, WorkspaceId, json_of_map,
};
use journey_wire::{read_map, timestamp_from_wire, timestamp_to_wire};
use prost::Message;

use super::limits::{
    ADDRESSES_PER_RECORD_MAX, PAYLOAD_SIZE_BYTES_MAX, PROPERTIES_SIZE_BYTES_MAX,
    RECORD_OVERHEAD_BYTES, TEXT_SIZE_BYTES_MAX,
};

/// The reason code of an event for an erased customer.
pub const ERASED: &str = "ERASED";

/// The fields in which SDKs send a write key and a customer token.
const CREDENTIAL_FIELDS: [&str; 2] = ["writeKey", "journeyd"];

/// The starts of write keys, signing secrets, API tokens and JSON Web Tokens.
const CREDENTIAL_PREFIXES: [&str; 5] = ["jds_", "jdb_", "jdsign_", "jd_", "eyJ"];

/// The size of a browser key, and of the shortest header of a JSON Web Token.
const CREDENTIAL_SIZE_BYTES_MIN: usize = 20;

/// A received event. This is also its stored form.
#[derive(Clone, PartialEq, Message)]
pub struct Record {
    /// The event with its sender and its result.
    #[prost(message, required, tag = "1")]
    pub received: wire::ReceivedEvent,
    /// The customer ids that the event names. An erasure of any of them removes the record.
    #[prost(string, repeated, tag = "2")]
    pub customer_ids: Vec<String>,
}

impl Record {
    pub(super) fn new(
        sender: &wire::Sender,
        sent: &wire::CustomerEvent,
        result: &wire::EventResult,
        now: Timestamp,
        catalog: &Catalog,
    ) -> Self {
        let is_rejected = result.status() == Status::Rejected;
        let mut event = wire::CustomerEvent {
            workspace: or_default(&sent.workspace, WorkspaceId::default_workspace().as_str()),
            source: or_default(&sent.source, DEFAULT_SOURCE),
            name: cut(&sent.name, TEXT_SIZE_BYTES_MAX),
            ..Default::default()
        };
        let mut record = Self::default();
        if result.reason != ERASED {
            event.customer_id = cut(&sent.customer_id, TEXT_SIZE_BYTES_MAX);
            event.anonymous_id = cut(&sent.anonymous_id, TEXT_SIZE_BYTES_MAX);
            let properties = read_map(sent.properties.clone(), &sent.properties_json).ok();
            record.customer_ids = customer_ids(&event, properties.as_ref(), catalog);
            event.id = cut(&sent.id, TEXT_SIZE_BYTES_MAX);
            // An erasure could not find the content of an event without a customer.
            if !record.customer_ids.is_empty() {
                event.occurred_at = sent.occurred_at.or(Some(timestamp_to_wire(now)));
                event.channel = cut(&sent.channel, TEXT_SIZE_BYTES_MAX);
                event.device = cut(&sent.device, TEXT_SIZE_BYTES_MAX);
                match properties.as_ref().map(json_of_map) {
                    Some(json) if json.len() <= PROPERTIES_SIZE_BYTES_MAX => {
                        event.properties_json = json;
                        record.received.replayable = is_rejected;
                    }
                    Some(json) => record.received.payload = cut(&json, PAYLOAD_SIZE_BYTES_MAX),
                    None => {}
                }
            }
        }
        record.received.received_at = Some(timestamp_to_wire(now));
        record.received.sender = Some(sender.clone());
        record.received.event = Some(event);
        record.received.status = result.status;
        if is_rejected {
            record.received.reason.clone_from(&result.reason);
            record.received.message = cut(&result.message, TEXT_SIZE_BYTES_MAX);
        }
        record
    }

    /// Marks the record as input that never became an event, and attaches that input.
    pub(super) fn of_invalid_input(mut self, payload: Option<Value>) -> Self {
        self.received.replayable = false;
        if let Some(event) = &mut self.received.event {
            event.occurred_at = None;
            event.properties_json.clear();
        }
        if let Some(mut payload) = payload.filter(|_| !self.customer_ids.is_empty()) {
            remove_credentials(&mut payload);
            if let Value::Map(fields) = &payload {
                self.received.payload = cut(&json_of_map(fields), PAYLOAD_SIZE_BYTES_MAX);
            }
        }
        self
    }

    /// The name of the event's workspace.
    #[must_use]
    pub fn workspace(&self) -> &str {
        self.received.event.as_ref().map_or("", |it| &it.workspace)
    }

    /// When the node recorded the event.
    #[must_use]
    pub fn received_at(&self) -> Timestamp {
        timestamp_from_wire(&self.received.received_at.unwrap_or_default())
    }

    /// The keys of the customers and of the address records that the event names.
    pub(super) fn customers(&self, key: &ClusterKey) -> Vec<CustomerKey> {
        let Ok(workspace) = WorkspaceId::new(self.workspace()) else {
            return Vec::new();
        };
        let ids = self.customer_ids.iter().flat_map(CustomerId::new);
        let customers = ids.map(|customer| CustomerKey {
            workspace: workspace.clone(),
            customer,
        });
        let addresses = self.addresses().take(ADDRESSES_PER_RECORD_MAX);
        let addresses = addresses.map(|it| it.id(key, &workspace).record_key());
        customers.chain(addresses).collect()
    }

    /// The email addresses and international phone numbers in the event. A rejected event links no
    /// ids, so only its addresses connect a visitor to a customer.
    fn addresses(&self) -> impl Iterator<Item = Address> {
        let properties = self.received.event.iter().map(|it| &it.properties_json);
        // A truncated payload is not valid JSON.
        let texts = properties
            .chain([&self.received.payload])
            .flat_map(|it| it.split('"'));
        // An email address can be part of a sentence or a URL, and a phone number can have spaces.
        let candidates = texts.flat_map(|text| {
            let is_phone = text.starts_with('+') || text.starts_with("00");
            let words = text.split(|it: char| it.is_whitespace() || "?&=/<>(),;:".contains(it));
            let emails = words.filter(|it| it.contains('@'));
            let emails = emails.map(|it| it.trim_end_matches(['.', '!', '\\']));
            is_phone.then_some(text).into_iter().chain(emails)
        });
        let addresses = candidates.filter_map(Address::new);
        addresses.filter(|it| it.is_email() || it.is_phone())
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.encoded_len() + RECORD_OVERHEAD_BYTES
    }

    /// Whether the filter selects the record. The filter's workspace must not be empty.
    pub(super) fn matches(&self, filter: &wire::ReceivedEventFilter) -> bool {
        let (Some(sender), Some(event)) = (&self.received.sender, &self.received.event) else {
            return false;
        };
        matches_origin(filter, sender, event)
            && (filter.reason.is_empty() || filter.reason == self.received.reason)
            && (filter.customer_id.is_empty() || self.customer_ids.contains(&filter.customer_id))
    }
}

/// Whether the filter selects an event, whatever its result. The filter's workspace must not be
/// empty.
pub(super) fn matches_event(
    filter: &wire::ReceivedEventFilter,
    sender: &wire::Sender,
    event: &wire::CustomerEvent,
) -> bool {
    let is_visitor = || {
        !event.anonymous_id.is_empty()
            && CustomerId::anonymous(&event.anonymous_id)
                .is_ok_and(|id| id.as_str() == filter.customer_id)
    };
    matches_origin(filter, sender, event)
        && (filter.customer_id.is_empty()
            || filter.customer_id == event.customer_id
            || is_visitor())
}

fn matches_origin(
    filter: &wire::ReceivedEventFilter,
    sender: &wire::Sender,
    event: &wire::CustomerEvent,
) -> bool {
    let is_in_workspace = match event.workspace.as_str() {
        "" => filter.workspace == WorkspaceId::default_workspace().as_str(),
        workspace => filter.workspace == workspace,
    };
    is_in_workspace
        && (filter.sender.is_empty() || filter.sender == sender.name || filter.sender == sender.id)
        && (filter.name.is_empty() || filter.name == event.name)
}

/// The valid ids among those that an event names, each also in its normalized spelling.
fn customer_ids(
    event: &wire::CustomerEvent,
    properties: Option<&BTreeMap<String, Value>>,
    catalog: &Catalog,
) -> Vec<String> {
    let Ok(workspace) = WorkspaceId::new(&event.workspace) else {
        return Vec::new();
    };
    let property = |name: &str| properties?.get(name)?.as_text();
    let previous_id = property(PREVIOUS_ID);
    let known = [Some(event.customer_id.as_str()), previous_id];
    let known = known.into_iter().flatten().flat_map(CustomerId::new);
    let anonymous = [
        Some(event.anonymous_id.as_str()),
        property(ANONYMOUS_ID),
        previous_id,
    ];
    let anonymous = anonymous.into_iter().flatten();
    let identity = &catalog.within(&workspace).identity;
    let mut ids = BTreeSet::new();
    for id in known.chain(anonymous.flat_map(CustomerId::anonymous)) {
        ids.extend(identity.normalized(&id).map(|it| it.to_string()));
        ids.insert(id.to_string());
    }
    ids.into_iter().collect()
}

/// Also replaces credentials in other fields, because a misplaced token is a common cause of a
/// rejection.
fn remove_credentials(value: &mut Value) {
    match value {
        Value::Map(fields) => {
            fields.retain(|name, _| !CREDENTIAL_FIELDS.contains(&name.as_str()));
            fields.values_mut().for_each(remove_credentials);
        }
        Value::List(items) => items.iter_mut().for_each(remove_credentials),
        Value::Text(text) => {
            let mut words = text.split(|it: char| !it.is_ascii_alphanumeric() && it != '_');
            let is_credential = |word: &str| {
                word.len() >= CREDENTIAL_SIZE_BYTES_MIN
                    && CREDENTIAL_PREFIXES.iter().any(|it| word.starts_with(it))
            };
            if words.any(is_credential) {
                "[redacted]".clone_into(text);
            }
        }
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Double(_) | Value::Time(_) => {}
    }
}

fn or_default(text: &str, default: &str) -> String {
    cut(
        if text.is_empty() { default } else { text },
        TEXT_SIZE_BYTES_MAX,
    )
}

fn cut(text: &str, size_bytes_max: usize) -> String {
    text[..text.floor_char_boundary(size_bytes_max)].to_owned()
}
