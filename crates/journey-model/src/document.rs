//! Detects the kind of each document in a file and parses it.

pub(crate) mod body_format;
pub(crate) mod canonical;
pub(crate) mod care;
mod content;
pub(crate) mod context;
mod event_match;
pub(crate) mod form;
pub(crate) mod identity;
pub(crate) mod inbound_webhook;
pub(crate) mod journey;
pub(crate) mod json_schema;
pub(crate) mod kind;
pub(crate) mod learning;
pub(crate) mod localized_text;
pub mod map;
pub(crate) mod owners;
pub(crate) mod policy;
pub(crate) mod public_reason;
pub(crate) mod purpose;
mod request_template;
pub(crate) mod schema;
pub(crate) mod segment;
pub(crate) mod share;
pub(crate) mod step;
pub(crate) mod templates;
pub(crate) mod touchpoint_map;

use journey_content::Content;
use journey_expression::{nearest, one_of};
use journey_types::{Value, WorkspaceId};

use self::canonical::{canonical_json, hash_of};
use self::content::read_content;
use self::context::{CONTEXT_ID, ContextDocument, read_context};
use self::form::{SignupForm, read_form};
use self::identity::{IdentityDocument, read_identity};
use self::inbound_webhook::InboundWebhook;
use self::inbound_webhook::read::read_inbound_webhook;
use self::journey::read_journey;
use self::kind::DocumentKind;
use self::map::{MapDocument, read_map};
use self::policy::PolicyDocument;
use self::policy::read::read_policy;
use self::schema::Schema;
use self::schema::read::read_schema;
use self::segment::{Segment, read_segment};
use self::templates::TemplateDocument;
use self::touchpoint_map::TouchpointMap;
use self::touchpoint_map::read::read_touchpoint_map;
use crate::diagnostic::problems::Problems;
use crate::plan::Plan;
use crate::reader::Reader;
use crate::yaml::{Node, NodeValue};

/// A document that has been read without an error.
#[derive(Debug, Clone)]
pub(crate) enum Document {
    Journey(Box<Plan>),
    Content(Content),
    Schema(Schema),
    Map(MapDocument),
    Policy(Box<PolicyDocument>),
    Segment(Segment),
    Context(ContextDocument),
    Identity(IdentityDocument),
    InboundWebhook(InboundWebhook),
    Template(TemplateDocument),
    TouchpointMap(TouchpointMap),
    Form(Box<SignupForm>),
}

/// The kind and id of a document, from its top-level keys. Reports an unknown kind.
pub(crate) fn header<'n>(
    root: &'n Node,
    problems: &mut Problems<'_>,
) -> Option<(DocumentKind, &'n Node)> {
    let NodeValue::Map(entries) = &root.value else {
        if !root.is_rejected() {
            let message = format!(
                "a document is a map that begins with its kind and id, found {}",
                root.description()
            );
            let advice = "begin with `journey: my_journey`";
            problems.error(root.span.clone(), message, advice);
        }
        return None;
    };
    // The first match wins, because a future journey field may have the name of another kind.
    for entry in entries {
        let word = entry.key.text.as_str();
        match DocumentKind::from_word(word) {
            Some(DocumentKind::Control) => {
                let message =
                    "a `control` cannot be published: it stores operator commands for a journey";
                let advice = "use `journeyctl journey pause`, `resume` or `stop`";
                problems.error(entry.key.span.clone(), message, advice);
                return None;
            }
            Some(DocumentKind::ContextValue) => {
                let message =
                    "a `context_value` cannot be published: it stores a value set by an operator";
                let advice = "use `journeyctl context set`";
                problems.error(entry.key.span.clone(), message, advice);
                return None;
            }
            Some(DocumentKind::Operations) => {
                let message = "`operations` cannot be published: they store bulk operations";
                let advice = "use `journeyctl journey launch`, `accelerate` or `reschedule`";
                problems.error(entry.key.span.clone(), message, advice);
                return None;
            }
            Some(DocumentKind::WorkspaceDeletion) => {
                let message = "a `workspace_deletion` cannot be published";
                let advice = "use `journeyctl workspace delete`";
                problems.error(entry.key.span.clone(), message, advice);
                return None;
            }
            Some(kind) => return Some((kind, &entry.value)),
            None => {}
        }
    }
    let words = DocumentKind::ALL.map(DocumentKind::word);
    let first = entries.first();
    let near = first.and_then(|entry| nearest(&entry.key.text, words));
    let span = first.map_or_else(|| root.span.clone(), |entry| entry.key.span.clone());
    let message = "this document does not declare its kind";
    let advice = match near {
        Some(word) => format!("did you mean `{word}`?"),
        None => format!("begin with one of {}, and an id", one_of(words)),
    };
    problems.error(span, message, advice);
    None
}

/// Reads a document of a kind.
pub(crate) fn read_document(
    reader: &mut Reader<'_, '_>,
    kind: DocumentKind,
    root: &Node,
) -> Option<Document> {
    let n_errors = reader.problems.n_errors();
    let document = match kind {
        DocumentKind::Journey => {
            read_journey(reader, root).map(|plan| Document::Journey(Box::new(plan)))
        }
        DocumentKind::Content => read_content(reader, root).map(Document::Content),
        DocumentKind::Schema => read_schema(reader, root).map(Document::Schema),
        DocumentKind::Map => read_map(reader, root).map(Document::Map),
        DocumentKind::Policy => read_policy(reader, root).map(|it| Document::Policy(Box::new(it))),
        DocumentKind::Segment => read_segment(reader, root).map(Document::Segment),
        DocumentKind::Context => read_context(reader, root).map(Document::Context),
        DocumentKind::Identity => read_identity(reader, root).map(Document::Identity),
        DocumentKind::InboundWebhook => {
            read_inbound_webhook(reader, root).map(Document::InboundWebhook)
        }
        DocumentKind::Layout | DocumentKind::Partial | DocumentKind::Brand => {
            TemplateDocument::read(reader, kind, root).map(Document::Template)
        }
        DocumentKind::TouchpointMap => {
            read_touchpoint_map(reader, root).map(Document::TouchpointMap)
        }
        DocumentKind::Form => read_form(reader, root).map(|it| Document::Form(Box::new(it))),
        // These kinds have their own stored formats and are not authored in YAML.
        DocumentKind::Control
        | DocumentKind::ContextValue
        | DocumentKind::Operations
        | DocumentKind::WorkspaceDeletion => None,
    };
    document.filter(|_| reader.problems.n_errors() == n_errors)
}

impl Document {
    /// Its id.
    pub(crate) fn id(&self) -> &str {
        match self {
            Self::Journey(plan) => plan.journey.as_str(),
            Self::Content(content) => content.id.as_str(),
            Self::Schema(schema) => schema.id.as_str(),
            Self::Map(map) => map.id().as_str(),
            Self::Policy(policy) => policy.id.as_str(),
            Self::Segment(segment) => segment.id.as_str(),
            Self::Context(_) => CONTEXT_ID,
            Self::Identity(identity) => identity.id.as_str(),
            Self::InboundWebhook(webhook) => webhook.id.as_str(),
            Self::Template(document) => document.id.as_str(),
            Self::TouchpointMap(map) => map.id.as_str(),
            Self::Form(form) => form.id.as_str(),
        }
    }

    /// The canonical JSON and hash of the document as owned by `workspace`. `flag` is an additional
    /// field that distinguishes otherwise equal documents.
    pub(crate) fn canonical(
        &self,
        workspace: Option<&WorkspaceId>,
        flag: Option<(&str, bool)>,
    ) -> (String, String) {
        let mut value: Value = match self {
            Self::Journey(plan) => journey::canonical(plan),
            Self::Content(content) => content::canonical(content),
            Self::Schema(schema) => schema::canonical(schema),
            Self::Map(map) => map::canonical(map),
            Self::Policy(policy) => policy::canonical(policy),
            Self::Segment(segment) => segment::canonical(segment),
            Self::Context(document) => context::canonical(document),
            Self::Identity(document) => identity::canonical(document),
            Self::InboundWebhook(webhook) => inbound_webhook::canonical(webhook),
            Self::Template(document) => document.canonical(),
            Self::TouchpointMap(map) => map.canonical(),
            Self::Form(form) => form::canonical(form),
        };
        if let (Value::Map(fields), Some(workspace)) = (&mut value, workspace) {
            let workspace = Value::text(workspace.as_str());
            fields.insert(owners::FIELD.to_owned(), workspace);
        }
        if let (Value::Map(fields), Some((name, is_set))) = (&mut value, flag) {
            fields.insert(name.to_owned(), Value::Bool(is_set));
        }
        let json = canonical_json(&value);
        let hash = hash_of(&json);
        (json, hash)
    }
}
