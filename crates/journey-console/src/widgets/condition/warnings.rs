//! Warns of valid documents that cannot work: conditions that never become true.

use std::collections::BTreeSet;

use journey_customer::messaging::engagement::{
    CLICKED, MACHINE_CLICKED, MACHINE_OPENED, OPENED, OPENED_MESSAGES, SENT, metric_named,
};
use journey_edit::condition::{message_name, past_events, selected_message};
use journey_edit::{Document, Location, Value};
use journey_model::{
    Catalog, DECISION_CLOSED, OUTCOME_IGNORED, STRUGGLE_EVENTS, StepKind, TEXT_SCORED,
};
use journey_types::{JourneyId, WorkspaceId};
use maud::{Html, html};

use super::Suggestions;
use super::tracking::{Untracked, messages_of, settings_link};
use crate::shell::app::App;
use crate::widgets::prose::prose;

/// Events that journeyd raises. The builder offers them before the first one has happened.
pub(super) const BUILT_IN_EVENTS: [&str; 10] = [
    OPENED,
    CLICKED,
    "message_delivered",
    "message_bounced",
    "message_complained",
    "message_failed",
    "message_received",
    "segment_entered",
    "segment_left",
    "unsubscribed",
];
/// Further built-in events, which few conditions use.
const SPECIAL_EVENTS: [&str; 8] = [
    MACHINE_OPENED,
    MACHINE_CLICKED,
    journey_customer::messaging::inbox::ARCHIVED,
    DECISION_CLOSED,
    OUTCOME_IGNORED,
    TEXT_SCORED,
    STRUGGLE_EVENTS[0],
    STRUGGLE_EVENTS[1],
];
/// The keys whose values are conditions.
const CONDITION_KEYS: [&str; 4] = ["when", "qualify", "only_if", "where"];

#[derive(Debug)]
pub(crate) struct Warning {
    pub(crate) location: Location,
    pub(crate) message: String,
    /// The fix, which can have a link.
    pub(crate) advice: Html,
}

impl Warning {
    pub(crate) fn callout(&self) -> Html {
        html! { p.callout.warn { (prose(&self.message)) " " (self.advice) } }
    }
}

/// The warnings about the documents of a draft.
pub(crate) async fn warnings(app: &App, text: &str, suggestions: &Suggestions) -> Vec<Warning> {
    let documents = journey_edit::documents(text).unwrap_or_default();
    // Compiling the draft is expensive, and only the tracking of its own messages depends on it.
    let has_tracking = text.contains(OPENED) || text.contains(CLICKED);
    let compiled = if has_tracking && documents.iter().any(|it| it.kind != "segment") {
        app.published
            .with_draft(&app.client, &app.memory, text)
            .await
    } else {
        app.published.compiled(&app.client).await
    };
    let seen = suggestions.seen_events.as_ref();
    compiled.map_or_else(|_| Vec::new(), |it| find(&documents, &it.catalog, seen))
}

/// `seen` has the events in a sample of the default workspace, if the sample could be read.
fn find(
    documents: &[Document],
    catalog: &Catalog,
    seen: Option<&BTreeSet<String>>,
) -> Vec<Warning> {
    let mut warnings: Vec<Warning> = Vec::new();
    for document in documents {
        let workspace = document.value.get("workspace").and_then(Value::as_text);
        let workspace = workspace.and_then(|it| WorkspaceId::new(it).ok());
        let workspace = workspace.unwrap_or_else(WorkspaceId::default_workspace);
        let check = Check {
            documents,
            document,
            catalog: catalog.within(&workspace),
            seen: seen.filter(|_| workspace == WorkspaceId::default_workspace()),
        };
        let mut messages = BTreeSet::new();
        walk(
            &document.value,
            &mut Vec::new(),
            &mut |path, parent, text| {
                for (message, advice) in check.field(path, parent, text) {
                    // One cause has one fix, however many places it affects.
                    if messages.insert(message.clone()) {
                        let location = Location {
                            kind: document.kind.clone(),
                            id: document.id.clone(),
                            path: path.to_vec(),
                            is_blank: false,
                        };
                        warnings.push(Warning {
                            location,
                            message,
                            advice,
                        });
                    }
                }
            },
        );
    }
    warnings
}

/// Visits each text below `value`, with its path and the map or list that contains it.
fn walk(value: &Value, path: &mut Vec<String>, visit: &mut dyn FnMut(&[String], &Value, &str)) {
    let items = value.items().iter().enumerate();
    let items = items.map(|(idx, item)| (idx.to_string(), item));
    let entries = value.entries().iter().map(|(key, it)| (key.clone(), it));
    for (key, child) in items.chain(entries) {
        path.push(key);
        match child.as_text() {
            Some(text) => visit(path, value, text),
            None => walk(child, path, visit),
        }
        path.pop();
    }
}

/// A message and its advice.
type Finding = (String, Html);

struct Check<'c> {
    documents: &'c [Document],
    document: &'c Document,
    catalog: &'c Catalog,
    seen: Option<&'c BTreeSet<String>>,
}

impl Check<'_> {
    fn field(&self, path: &[String], parent: &Value, text: &str) -> Vec<Finding> {
        let path: Vec<&str> = path.iter().map(String::as_str).collect();
        let is_trigger = path.first() == Some(&"entry");
        let events = match (self.document.kind.as_str(), &path[..]) {
            (
                "journey",
                ["entry" | "exit" | "goals", _, "event"] | ["steps", _, "wait_until", _, "event"],
            ) => {
                let filter = parent.get("where").and_then(Value::as_text);
                vec![(text.to_owned(), filter.and_then(selected_message))]
            }
            ("journey" | "segment", [.., key]) if CONDITION_KEYS.contains(key) => past_events(text),
            _ => Vec::new(),
        };
        let events = events.iter().filter(|(event, _)| !event.is_empty());
        let findings = events.filter_map(|(event, message)| {
            let event = match event.as_str() {
                OPENED_MESSAGES => OPENED,
                event => event,
            };
            self.unknown_message(event, message.as_deref())
                .or_else(|| self.untracked(event, message.as_deref(), is_trigger))
                .or_else(|| self.unseen(event))
        });
        findings.collect()
    }

    fn unknown_message(&self, event: &str, id: Option<&str>) -> Option<Finding> {
        let id = id.filter(|_| [SENT, OPENED, CLICKED].contains(&event))?;
        let mut own = self.documents.iter();
        let exists = self.catalog.contents.contains_key(id)
            || own.any(|it| it.kind == "content" && it.id == id);
        (!exists).then(|| {
            let message = format!("The message “{}” does not exist.", message_name(id));
            (message, html! { "Choose another message." })
        })
    }

    fn untracked(&self, event: &str, message: Option<&str>, is_trigger: bool) -> Option<Finding> {
        let action = match event {
            OPENED => "opened",
            CLICKED => "clicked",
            _ => return None,
        };
        let catalog = self.catalog;
        let untracked = match message.filter(|it| catalog.contents.contains_key(*it)) {
            Some(id) => Untracked::of(catalog, event, id),
            None if is_trigger || message.is_some() => Untracked::of_any(catalog, event),
            None => Untracked::of_any(catalog, event).or_else(|| self.of_own_emails(event)),
        }?;
        let message = format!(
            "{}, so no customer counts as having {action}.",
            untracked.cause(event)
        );
        Some(if matches!(untracked, Untracked::OtherChannel(_)) {
            (message, html! { "Choose another message." })
        } else {
            (message, settings_link())
        })
    }

    /// A journey that waits for any open or click usually means those of its own emails.
    fn of_own_emails(&self, event: &str) -> Option<Untracked> {
        let id = JourneyId::new(&self.document.id).ok();
        let plan = self
            .catalog
            .newest_plan(&id.filter(|_| self.document.kind == "journey")?)?;
        let causes = messages_of(plan).map(|it| Untracked::of(self.catalog, event, it.as_str()));
        let mut causes = causes.collect::<Option<Vec<_>>>()?.into_iter();
        causes.find(|it| !matches!(it, Untracked::OtherChannel(_)))
    }

    fn unseen(&self, event: &str) -> Option<Finding> {
        if self.seen?.contains(event)
            || BUILT_IN_EVENTS.contains(&event)
            || SPECIAL_EVENTS.contains(&event)
            || metric_named(event).is_some()
            || self.catalog.schemas.events().contains_key(event)
            || self.is_emitted(event)
        {
            return None;
        }
        let name = event.to_lowercase();
        let advice = html! {
            "Check the spelling, or send the event once. "
            @if name.contains("click") || name.contains("open") {
                "For an email, use the condition type Message, or the event " code { (OPENED) } " or " code { (CLICKED) } "."
            }
        };
        Some((
            format!("No event named `{event}` has been seen recently."),
            advice,
        ))
    }

    /// Whether a step of the draft or of a published journey raises the event.
    fn is_emitted(&self, event: &str) -> bool {
        let drafted = self.documents.iter().filter_map(|it| it.value.get("steps"));
        let drafted = drafted.flat_map(Value::entries);
        let mut drafted = drafted.filter_map(|(_, step)| step.get("emit")?.get("event")?.as_text());
        let plans = self
            .catalog
            .journeys
            .values()
            .flat_map(|it| it.versions.values());
        let mut published = plans.flat_map(|plan| &plan.steps);
        drafted.any(|it| it == event)
            || published
                .any(|it| matches!(&it.kind, StepKind::Emit(emit) if emit.event.as_str() == event))
    }
}

#[cfg(test)]
mod tests;
