//! Converts one Segment call to an event.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_expression::zone_of_traits;
use journey_model::{Catalog, JsonEventReader, LineProblem};
use journey_node::ingest::batch::Incoming;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{CustomerEvent, DEFAULT_TRAITS, Timestamp, Value, json_of_map};
use journey_wire::event_to_wire;

use super::browser;
use crate::caller::Caller;
use crate::error::HttpError;
use crate::limits::{CLOCK_SKEW_TOLERATED, LOCALE_SIZE_BYTES_MAX};

type Fields = BTreeMap<String, Value>;

/// Reads the calls of one request.
#[derive(Debug)]
pub(super) struct CallReader<'c> {
    caller: &'c Caller,
    reader: JsonEventReader,
    catalog: Arc<Catalog>,
    received_at: Timestamp,
}

impl<'c> CallReader<'c> {
    pub(super) fn new(node: &Node, caller: &'c Caller) -> Self {
        Self {
            caller,
            reader: JsonEventReader::new(caller.defaults.clone()),
            catalog: node.catalog(),
            received_at: node.now(),
        }
    }

    /// Returns the event, or the reason for which it is permanently rejected.
    pub(super) fn read(
        &mut self,
        call: Value,
        shared: &Fields,
    ) -> Result<CustomerEvent, HttpError> {
        let kind = call.kind();
        let Value::Map(mut call) = call else {
            let message = format!("a call must be a JSON object, found {kind}");
            return Err(HttpError::invalid("not_an_object", message));
        };
        fill_in(&mut call, shared);
        self.add_id_and_time(&mut call);
        let (mut token, mut default_traits) = (None, Fields::new());
        if let Some(Value::Map(context)) = call.get_mut("context") {
            // The token is a credential, so it is never stored.
            token = context.remove("journeyd");
            default_traits = default_traits_in(context);
        }
        let mut event = self.reader.read_segment_call(call).map_err(invalid)?;
        event.properties.remove(DEFAULT_TRAITS);
        if let Some(secret) = self.caller.signing_secret() {
            let token = token.as_ref().and_then(|it| it.field("token")?.as_text());
            let catalog = self.catalog.within(&event.customer.workspace);
            browser::restrict(&mut event, token, secret, catalog, self.received_at)?;
        }
        if !default_traits.is_empty() {
            let value = Value::Map(default_traits);
            event.properties.insert(DEFAULT_TRAITS.to_owned(), value);
        }
        let validated = event.validate(self.received_at);
        validated.map_err(|refused| invalid(refused.into()))?;
        Ok(event)
    }

    /// Adds what a call that is written by hand can lack. For a device whose clock is wrong, it adds
    /// `receivedAt`, from which the reader corrects the time.
    fn add_id_and_time(&self, call: &mut Fields) {
        let has = |name: &str| {
            let value = call.get(name);
            value.is_some_and(|it| *it != Value::Null && it.as_text() != Some(""))
        };
        let (has_id, has_time) = (
            has("messageId"),
            has("timestamp") || has("originalTimestamp"),
        );
        if !has_id {
            let id = format!("{:032x}", rand::random::<u128>());
            call.insert("messageId".to_owned(), Value::Text(id));
        }
        let now = || Value::Text(self.received_at.to_string());
        if !has_time {
            call.insert("timestamp".to_owned(), now());
            call.remove("receivedAt");
        } else if self.caller.is_browser() {
            call.remove("receivedAt");
            let sent_at = call.get("sentAt").and_then(Value::as_text);
            let sent_at_ms = sent_at.and_then(Timestamp::parse_unix_ms);
            let skew_ms = sent_at_ms.map_or(0, |it| it.abs_diff(self.received_at.unix_ms()));
            if skew_ms > CLOCK_SKEW_TOLERATED.ms().unsigned_abs() {
                call.insert("receivedAt".to_owned(), now());
            }
        }
    }
}

/// Copies the shared fields that the call lacks, also inside `context`.
fn fill_in(call: &mut Fields, shared: &Fields) {
    for (name, default) in shared {
        match (call.get_mut(name), default) {
            (Some(Value::Map(own)), Value::Map(default)) => fill_in(own, default),
            (None | Some(Value::Null), _) => drop(call.insert(name.clone(), default.clone())),
            (Some(_), _) => {}
        }
    }
}

/// `context.timezone` and `context.locale`, where they are valid.
fn default_traits_in(context: &Fields) -> Fields {
    let copy = |name: &str| Some((name.to_owned(), context.get(name)?.clone()));
    let mut traits = Fields::from_iter(copy("timezone"));
    if zone_of_traits(&traits).is_none() {
        traits.clear();
    }
    let is_locale = |text: &str| {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
        (2..=LOCALE_SIZE_BYTES_MAX).contains(&text.len()) && text.chars().all(is_allowed)
    };
    traits.extend(copy("locale").filter(|(_, it)| it.as_text().is_some_and(is_locale)));
    traits
}

/// Adds an event to a batch. Its wire form has the properties as JSON text only, which is exact and
/// takes less memory than a `Struct`.
pub(super) fn add_to(incoming: &mut Incoming, mut event: CustomerEvent) {
    let properties = std::mem::take(&mut event.properties);
    incoming.events.push(wire::CustomerEvent {
        properties_json: json_of_map(&properties),
        ..event_to_wire(&event)
    });
    incoming.parsed.push(properties);
}

pub(super) fn invalid(problem: LineProblem) -> HttpError {
    HttpError::invalid(problem.reason, problem.message)
}
