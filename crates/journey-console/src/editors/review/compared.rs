//! Compares each document of a draft with the version that it started from and with the live one.

use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use jiff::Timestamp;
use journey_client::{Client, ClientError, wire};
use journey_edit::broadcast::{Broadcast, PREFIX};
use journey_edit::{Document, EditError, Value};
use journey_model::DocumentKind;

use crate::editors::drafts::{OpenDraft, document_names, published};
use crate::shell::limits::DOCUMENTS_READ_AT_ONCE_MAX;

pub(super) const MIGRATE: &str = "migrate";

/// A document of a draft.
#[derive(Debug)]
pub(super) struct Compared {
    /// Has a `migrate` section only if the author wrote it in this draft.
    pub(super) document: Document,
    pub(super) name: String,
    source: String,
    pub(super) base: Option<Version>,
    pub(super) live: Option<Version>,
}

/// A published version.
#[derive(Debug)]
pub(super) struct Version {
    pub(super) number: u32,
    /// Without its `migrate` section.
    pub(super) value: Value,
    pub(super) source: String,
    pub(super) is_archived: bool,
    pub(super) published_at: Option<pbjson_types::Timestamp>,
    migrate: Option<Value>,
}

impl Version {
    pub(super) fn of(number: u32, source: &str) -> Self {
        let document = journey_edit::documents(source).unwrap_or_default().pop();
        let mut value = document.map(|it| it.value).unwrap_or_default();
        Self {
            number,
            migrate: value.remove(MIGRATE),
            value,
            source: published::joined([source]),
            is_archived: false,
            published_at: None,
        }
    }
}

impl Compared {
    /// The documents of a draft, without their live versions. Empty if the text is not valid YAML.
    pub(super) fn of_draft(draft: &OpenDraft) -> Vec<Self> {
        let (documents, sources): (Vec<_>, Vec<_>) =
            published::split(&draft.text).into_iter().unzip();
        let names = document_names(&documents);
        let compared = |((mut document, source), name): ((Document, String), String)| {
            let mut bases = draft.bases.iter();
            let base =
                bases.find(|it| it.kind == document.kind && it.id == published_id(&document));
            let base = base.map(|it| Version::of(it.version, &it.source));
            if base.as_ref().and_then(|it| it.migrate.as_ref()) == document.value.get(MIGRATE) {
                document.value.remove(MIGRATE);
            }
            Self {
                document,
                name,
                source,
                base,
                live: None,
            }
        };
        let documents = documents.into_iter().zip(sources).zip(names);
        documents.map(compared).collect()
    }

    /// The documents of a draft with their live versions.
    pub(super) async fn read(client: &Client, draft: &OpenDraft) -> Result<Vec<Self>, ClientError> {
        let mut reads = Vec::new();
        for compared in Self::of_draft(draft) {
            reads.push(compared.with_live(client));
        }
        let reads = stream::iter(reads).buffered(DOCUMENTS_READ_AT_ONCE_MAX);
        reads.try_collect().await
    }

    async fn with_live(mut self, client: &Client) -> Result<Self, ClientError> {
        let (kind, id) = (&self.document.kind, published_id(&self.document));
        if id.is_empty() || DocumentKind::ALL.iter().all(|it| it.word() != kind) {
            return Ok(self);
        }
        let live = published::find(client, kind, id, 0).await?;
        self.live = live.map(|live| Version {
            is_archived: live.archived,
            published_at: live.published_at,
            ..Version::of(live.version, &live.source)
        });
        Ok(self)
    }

    fn equals(&self, version: Option<&Version>) -> bool {
        version.is_some_and(|it| it.value == self.document.value)
    }

    /// The live version, unless it is archived.
    pub(super) fn active(&self) -> Option<&Version> {
        self.live.as_ref().filter(|it| !it.is_archived)
    }

    /// Whether publishing the draft publishes this document.
    pub(super) fn is_changed(&self) -> bool {
        self.active().is_none() || !(self.equals(self.base.as_ref()) || self.equals(self.active()))
    }

    /// Whether the draft leaves the document alone, while somebody else has published a change.
    pub(super) fn is_superseded(&self) -> bool {
        !self.is_changed() && !self.equals(self.active())
    }

    /// Whether publishing would overwrite a change that the draft does not include.
    pub(super) fn has_conflict(&self) -> bool {
        self.is_changed()
            && match (&self.base, &self.live) {
                (Some(base), Some(live)) => {
                    base.number != live.number && (base.value != live.value || live.is_archived)
                }
                (base, live) => base.is_some() || live.is_some(),
            }
    }

    /// Rejects a broadcast whose new time has passed, because it would never be sent.
    pub(super) fn check_schedule(&self, now: Timestamp) -> Result<(), EditError> {
        let Document { kind, id, value } = &self.document;
        if kind != "journey" || !id.starts_with(PREFIX) || !self.is_changed() {
            return Ok(());
        }
        let live = self
            .live
            .as_ref()
            .and_then(|it| Broadcast::of(&it.value).schedule);
        match Broadcast::of(value).schedule {
            Some(schedule) if Some(&schedule) != live.as_ref() => schedule.check(now),
            Some(_) | None => Ok(()),
        }
    }

    pub(super) fn is(&self, planned: &wire::EditedDocument) -> bool {
        self.document.kind == planned.kind && published_id(&self.document) == planned.id
    }

    /// The source with this `migrate` section, or without one.
    pub(super) fn source_with(&self, migrate: Option<Value>) -> Result<String, EditError> {
        let Document { kind, id, value } = &self.document;
        if kind != "journey" {
            return Ok(self.source.clone());
        }
        let mut value = value.clone();
        match migrate {
            Some(migrate) => value.set_before(MIGRATE, migrate, &["steps"]),
            None => drop(value.remove(MIGRATE)),
        }
        journey_edit::replace(&self.source, kind, id, &value)
    }

    /// The source as the author wrote it, without a `migrate` section of an earlier publish.
    pub(super) fn own_source(&self) -> Result<String, EditError> {
        self.source_with(self.document.value.get(MIGRATE).cloned())
    }
}

/// The document of global variables has no id in its text.
fn published_id(document: &Document) -> &str {
    match document.kind.as_str() {
        "context" => "context",
        _ => &document.id,
    }
}
