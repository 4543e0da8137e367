//! The subject lines that name a journey's message steps.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use journey_client::{Client, wire};
use journey_edit::{Document, Value};

use super::words::{field, text};

/// Maximum number of published contents that one diagram reads, each with a call. Further message
/// steps are named after their content id.
const CONTENTS_READ_MAX: usize = 32;

/// Content documents by id.
#[derive(Debug, Default)]
pub(crate) struct Subjects(BTreeMap<String, Value>);

impl Subjects {
    /// The contents among these documents.
    pub(crate) fn of(documents: &[Document]) -> Self {
        let contents = documents.iter().filter(|it| it.kind == "content");
        let contents = contents.map(|it| (it.id.clone(), it.value.clone()));
        Self(contents.collect())
    }

    /// Adds the published contents that a journey sends. Contents that cannot be read are skipped.
    pub(crate) async fn with_published(mut self, client: &Client, journey: &Value) -> Self {
        let mut missing = BTreeSet::new();
        for (_, step) in field(journey, "steps").entries() {
            missing.extend(Self::content_of(step).filter(|id| !self.0.contains_key(*id)));
        }
        let mut reads = Vec::new();
        for id in missing.into_iter().take(CONTENTS_READ_MAX) {
            reads.push(published(client, id));
        }
        let read = join_all(reads).await.into_iter().flatten();
        self.0.extend(read.map(|it| (it.id, it.value)));
        self
    }

    /// The id of the content that a step sends.
    pub(super) fn content_of(step: &Value) -> Option<&str> {
        let message = step.get("message").or_else(|| step.get("ask"))?;
        message.get("content")?.as_text()
    }

    /// The subject of a content on a channel. A message without one is named by its first line.
    pub(super) fn subject(&self, content: &str, channel: &str) -> Option<String> {
        let variants = field(self.0.get(content)?, "variants").items().iter();
        let distance = |it: &&Value| (text(it, "channel") != channel, it.get("locale").is_some());
        let variant = variants.min_by_key(distance)?;
        ["subject", "title", "body"].into_iter().find_map(|key| {
            let line = without_template(&text(variant, key));
            let line = line.trim().lines().next()?;
            Some(line.to_owned())
        })
    }
}

async fn published(client: &Client, id: &str) -> Option<Document> {
    let request = wire::GetDocumentRequest {
        kind: "content".to_owned(),
        id: id.to_owned(),
        version: 0,
    };
    let source = client.get_document(request).await.ok()?.document?.source;
    journey_edit::document(&source, "content", id).ok()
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
