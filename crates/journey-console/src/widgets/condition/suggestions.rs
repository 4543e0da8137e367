//! The names that editors suggest: traits and events that have arrived, and published documents.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use journey_client::wire::{self, FieldType};
use journey_customer::messaging::engagement::metric_named;
use journey_edit::condition::{Group, Subject, message_name};
use journey_edit::{Document, Value};
use journey_model::{Catalog, SERVICE_PURPOSE};
use journey_types::IDENTIFY;
use maud::{Html, html};
use tokio::time::timeout;

use super::warnings::BUILT_IN_EVENTS;
use crate::shell::app::App;

/// How long a page waits for the sample. After that, it has no suggestions of fields.
const FIELDS_WAIT_MAX: Duration = Duration::from_secs(3);

/// Names in alphabetical order.
#[derive(Debug, Clone, Default)]
pub(crate) struct Suggestions {
    pub(crate) events: Vec<String>,
    /// The events that have occurred in the sample. `None` if the sample could not be read.
    pub(crate) seen_events: Option<BTreeSet<String>>,
    /// The label of each message, by content id.
    pub(crate) messages: BTreeMap<String, String>,
    pub(crate) segments: Vec<String>,
    pub(crate) contents: Vec<String>,
    pub(crate) journeys: Vec<String>,
    /// The purposes that customers consent to, including `service` and `tracking`.
    pub(crate) purposes: Vec<String>,
    /// The label of each topic that messages can be sent for, by id.
    pub(crate) topics: BTreeMap<String, String>,
    /// The channels of policies and messages.
    pub(crate) channels: Vec<String>,
    pub(crate) traits: Vec<wire::Field>,
    /// The properties of all events.
    pub(crate) properties: Vec<wire::Field>,
}

impl Suggestions {
    /// Adds the messages of a draft.
    pub(crate) fn with_draft(mut self, documents: &[Document]) -> Self {
        for content in documents.iter().filter(|it| it.kind == "content") {
            let variants = content.value.get("variants").map_or(&[][..], Value::items);
            let subjects = variants
                .iter()
                .filter_map(|it| it.get("subject")?.as_text());
            self.messages
                .insert(content.id.clone(), message_label(&content.id, subjects));
        }
        self
    }
}

/// Names a message by its id, and by its first subject that has no variables.
fn message_label<'s>(id: &str, mut subjects: impl Iterator<Item = &'s str>) -> String {
    match subjects.find(|it| !it.is_empty() && !it.contains('{')) {
        Some(subject) => format!("{}: {subject}", message_name(id)),
        None => message_name(id),
    }
}

/// The suggestions for the caller. Those that cannot be read are left out.
pub(crate) async fn suggestions(app: &App) -> Suggestions {
    let fields = timeout(FIELDS_WAIT_MAX, app.fields.get(&app.client));
    let (fields, compiled) = Box::pin(futures::future::join(
        fields,
        app.published.compiled(&app.client),
    ))
    .await;
    let fields = fields.ok().and_then(Result::ok);
    let seen_events = fields.as_ref().map(|fields| {
        let seen = fields.events.iter().filter(|it| it.count > 0);
        seen.map(|it| it.name.clone()).collect()
    });
    let fields = fields.unwrap_or_default();
    let listed = fields.events.iter().map(|it| it.name.as_str());
    let events: BTreeSet<&str> = listed
        .chain(BUILT_IN_EVENTS)
        .filter(|it| metric_named(it).is_none())
        .collect();
    let mut properties = BTreeMap::new();
    for event in fields.events.iter().filter(|it| it.name != IDENTIFY) {
        for property in &event.properties {
            properties.entry(&property.name).or_insert(property);
        }
    }
    Suggestions {
        events: events.into_iter().map(str::to_owned).collect(),
        seen_events,
        properties: properties.into_values().cloned().collect(),
        traits: fields.traits,
        ..of_documents(&compiled.unwrap_or_default().catalog)
    }
}

fn of_documents(catalog: &Catalog) -> Suggestions {
    let mut purposes = BTreeSet::from([SERVICE_PURPOSE.to_owned()]);
    let (mut channels, mut topics) = (BTreeSet::new(), BTreeMap::new());
    for catalog in catalog
        .by_workspace
        .values()
        .map(AsRef::as_ref)
        .chain([catalog])
    {
        purposes.extend(catalog.topics.iter().map(|(id, _)| id.to_owned()));
        for (id, label) in catalog.topics.sendable() {
            purposes.insert(id.to_owned());
            topics.insert(id.to_owned(), label.to_owned());
        }
        channels.extend(catalog.policies.channels.keys().map(ToString::to_string));
    }
    let variants = catalog.contents.values().flat_map(|it| it.variants.keys());
    channels.extend(variants.map(ToString::to_string));
    let messages = catalog.contents.iter().map(|(id, content)| {
        let variants = content.variants.values().flatten();
        let subjects = variants.filter_map(|it| it.fields.get("subject"));
        (
            id.to_string(),
            message_label(id.as_str(), subjects.map(String::as_str)),
        )
    });
    Suggestions {
        messages: messages.collect(),
        segments: catalog.segments.keys().map(ToString::to_string).collect(),
        contents: catalog.contents.keys().map(ToString::to_string).collect(),
        journeys: catalog.journeys.keys().map(ToString::to_string).collect(),
        purposes: purposes.into_iter().collect(),
        topics,
        channels: channels.into_iter().collect(),
        ..Suggestions::default()
    }
}

/// The id of the list with the names of a subject. A subject without one takes no typed name.
pub(super) const fn list_of(subject: Subject) -> Option<&'static str> {
    match subject {
        Subject::Trait => Some("traits"),
        Subject::EventProperty | Subject::EntryProperty => Some("condition-properties"),
        Subject::Event | Subject::Total => Some("events"),
        Subject::Segment => Some("condition-segments"),
        Subject::Journey => Some("condition-journeys"),
        Subject::Consent => Some("condition-purposes"),
        Subject::Message
        | Subject::Lifecycle
        | Subject::EventChannel
        | Subject::EventSource
        | Subject::Expression => None,
    }
}

/// The lists that inputs refer to, among them `events` and `traits`. A page needs them once.
pub(crate) fn datalists(suggestions: &Suggestions) -> Html {
    let names = [
        (Subject::Event, &suggestions.events),
        (Subject::Segment, &suggestions.segments),
        (Subject::Journey, &suggestions.journeys),
        (Subject::Consent, &suggestions.purposes),
    ];
    let fields = [
        (Subject::Trait, &suggestions.traits),
        (Subject::EventProperty, &suggestions.properties),
    ];
    html! {
        @for (subject, names) in names {
            datalist id=[list_of(subject)] { @for name in names { option value=(name) {} } }
        }
        @for (subject, fields) in fields {
            datalist id=[list_of(subject)] { @for field in fields {
                option value=(field.name) data-group=(group_of(field.r#type()).label())
                    data-examples=(serde_json::json!(field.examples).to_string()) {}
            } }
        }
        datalist #condition-values data-keep {}
    }
}

const fn group_of(kind: FieldType) -> Group {
    match kind {
        FieldType::Unspecified | FieldType::Text => Group::Text,
        FieldType::Number => Group::Number,
        FieldType::Bool => Group::Bool,
        FieldType::Time => Group::Time,
        FieldType::List => Group::List,
        FieldType::Map => Group::Presence,
    }
}
