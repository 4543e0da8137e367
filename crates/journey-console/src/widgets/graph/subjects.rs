//! The subject lines and titles that name the messages, segments and journeys in a diagram.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use journey_client::{Client, wire};
use journey_edit::condition::{Condition, Row, Subject};
use journey_edit::{Document, Value};

use super::words::{field, text};
use crate::widgets::format::segment_name;

/// Maximum number of published documents that one diagram reads, each with a call. Further ones are
/// named after their ids.
const DOCUMENTS_READ_MAX: usize = 48;

/// The kind and the id of a document.
type Key = (String, String);

/// The documents that a journey refers to.
#[derive(Debug, Default)]
pub(crate) struct Subjects(BTreeMap<Key, Value>);

impl Subjects {
    pub(crate) fn of(documents: &[Document]) -> Self {
        let entry = |it: &Document| ((it.kind.clone(), it.id.clone()), it.value.clone());
        Self(documents.iter().map(entry).collect())
    }

    /// Adds the published documents that a journey refers to. Unreadable ones are skipped.
    pub(crate) async fn with_published(mut self, client: &Client, journey: &Value) -> Self {
        let mut missing = BTreeSet::new();
        for part in ["steps", "entry", "goals", "exit"] {
            add_references(field(journey, part), &mut missing);
        }
        missing.retain(|key| !self.0.contains_key(key));
        let mut reads = Vec::new();
        for (kind, id) in missing.into_iter().take(DOCUMENTS_READ_MAX) {
            reads.push(published(client, kind, id));
        }
        let read = join_all(reads).await.into_iter().flatten();
        self.0.extend(read.map(|it| ((it.kind, it.id), it.value)));
        self
    }

    fn get(&self, kind: &str, id: &str) -> Option<&Value> {
        self.0.get(&(kind.to_owned(), id.to_owned()))
    }

    /// The title of a document. A message has none, and is named by its subject.
    pub(crate) fn title(&self, kind: &str, id: &str) -> Option<String> {
        let title = match kind {
            "content" => self.subject(id, "email"),
            _ => self.get(kind, id).map(|it| text(it, "title")),
        };
        let title = title.filter(|it| !it.is_empty());
        // A segment has no title if its id already spells the name.
        title.or_else(|| (kind == "segment").then(|| segment_name(id)))
    }

    /// The quoted title of a journey, or else its id.
    pub(super) fn journey(&self, id: &str) -> String {
        let title = self.title("journey", id);
        title.map_or_else(|| id.to_owned(), |it| format!("“{it}”"))
    }

    /// A condition in words, with titles in place of ids.
    pub(super) fn describe(&self, expression: &str) -> String {
        Condition::parse(expression).describe_with(&|row| {
            let title = self.title(kind_of(row)?, &row.name)?;
            // The description of a message has its own quotes.
            let is_quoted = row.subject == Subject::Message;
            Some(if is_quoted {
                title
            } else {
                format!("“{title}”")
            })
        })
    }

    /// The id of the content that a step sends.
    pub(super) fn content_of(step: &Value) -> Option<&str> {
        let message = step.get("message").or_else(|| step.get("ask"))?;
        message.get("content")?.as_text()
    }

    /// The subject of a content on a channel. A message without one is named by its first line.
    pub(super) fn subject(&self, content: &str, channel: &str) -> Option<String> {
        let variants = field(self.get("content", content)?, "variants")
            .items()
            .iter();
        let distance = |it: &&Value| (text(it, "channel") != channel, it.get("locale").is_some());
        let variant = variants.min_by_key(distance)?;
        ["subject", "title", "body"].into_iter().find_map(|key| {
            let line = without_template(&text(variant, key));
            let line = line.trim().lines().next()?;
            Some(line.to_owned())
        })
    }
}

/// The kind of the document that a row of a condition names.
fn kind_of(row: &Row) -> Option<&'static str> {
    let kinds = [
        (Subject::Message, "content"),
        (Subject::Segment, "segment"),
        (Subject::Journey, "journey"),
    ];
    let found = kinds.into_iter().find(|it| it.0 == row.subject);
    found.map(|(_, kind)| kind)
}

/// Collects the documents that a part of a journey names, also in its conditions.
fn add_references(part: &Value, found: &mut BTreeSet<Key>) {
    for (key, child) in part.entries() {
        match (key.as_str(), child.as_text()) {
            ("content" | "journey", Some(id)) => found.extend([(key.clone(), id.to_owned())]),
            ("when" | "where" | "qualify" | "only_if", Some(expression)) => {
                let found = RefCell::new(&mut *found);
                // The description visits the rows of groups too.
                drop(Condition::parse(expression).describe_with(&|row| {
                    let key = (kind_of(row)?.to_owned(), row.name.clone());
                    found.borrow_mut().insert(key);
                    None
                }));
            }
            _ => add_references(child, found),
        }
    }
    for item in part.items() {
        add_references(item, found);
    }
}

async fn published(client: &Client, kind: String, id: String) -> Option<Document> {
    let request = wire::GetDocumentRequest {
        kind,
        id,
        version: 0,
    };
    let source = client.get_document(request).await.ok()?.document?.source;
    journey_edit::documents(&source).ok()?.pop()
}

/// Shows `{{ customer.traits.first_name | title }}` as `[first name]`, and drops `{% … %}`.
fn without_template(template: &str) -> String {
    let (mut plain, mut rest) = (String::new(), template);
    while let Some((before, tag)) = rest.split_once('{') {
        plain.push_str(before);
        let closed = |open: char, close: &str| tag.strip_prefix(open)?.split_once(close);
        if let Some((expression, after)) = closed('{', "}}") {
            let path = expression.split('|').next().unwrap_or_default();
            let name = path.rsplit('.').next().unwrap_or_default();
            plain.push_str(&format!("[{}]", name.trim().replace('_', " ")));
            rest = after;
        } else if let Some((_, after)) = closed('%', "%}") {
            rest = after;
        } else {
            plain.push('{');
            rest = tag;
        }
    }
    plain + rest
}
