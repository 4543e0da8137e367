//! HTTP request templates, for `call` steps and for the variants of a content.
//!
//! Each text of a request is a template of its own, stored as a field of the [`Variant`] under a name
//! such as `request.json.text`. Checks, partials and live edits therefore treat it like any other
//! field. A [`RequestShape`] records how the fields fit together.
//!
//! ```text
//!   publish:   YAML ──► fields + RequestShape                                    read.rs
//!   turn:      fields ──► marked values ──► method, path, headers, body          render.rs
//!   dispatch:  placeholders ──► links, address and token, encoded for the place  fill.rs
//! ```

mod encoding;
mod fill;
mod read;
mod render;
mod shape;

use std::fmt;
use std::sync::Arc;

use journey_types::{Channel, Value};

use super::{ContentSite, Rendered, Templates, Variant, has_include, lacks};
use crate::content_document::report;
use crate::expression::EvaluationError;
use crate::reading::Reader;
use crate::scope::Scope;
use crate::yaml::Node;

pub(super) use self::fill::fill_request;
pub use self::fill::{MissingRecipient, fill_recipient, has_request};
pub(crate) use self::read::read_request;
pub(super) use self::render::render_request;
pub use self::shape::RequestShape;
pub(crate) use self::shape::is_request_field;

/// The compiled request of a `call` step. Cheap to clone.
#[derive(Clone)]
pub struct CallRequest {
    /// Templates are stored by channel, so a call has a nominal one.
    channel: Channel,
    variant: Arc<Variant>,
    templates: Arc<Templates>,
}

impl CallRequest {
    /// Reads and compiles the `request` of a step.
    pub(crate) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Self> {
        let (variant, nodes) = read_request(reader, node)?;
        // A journey version never changes, so it cannot follow the edits of a partial.
        let includes = |name: &String| variant.fields.get(name).is_some_and(|it| has_include(it));
        if let Some((_, node)) = nodes.iter().find(|(name, _)| includes(name)) {
            let message = "the request of a `call` cannot include a partial";
            let advice = "write the text here, or send the request as a `message`";
            reader.problems.error(node.span.clone(), message, advice);
            return None;
        }
        let site = ContentSite {
            traits: reader.known.schemas.trait_names(),
            ..ContentSite::default()
        };
        let channel = Channel::new("call").ok()?;
        let mut templates = Templates::new();
        let findings = templates.add((&channel, 0), &variant, &site);
        let node_of = |field: &str| {
            let found = nodes.iter().find(|(name, _)| name == field);
            found.map_or(node, |(_, node)| *node)
        };
        let n_errors = reader.problems.n_errors();
        for (field, found) in findings {
            report(reader, node_of(field), found);
        }
        let reads = templates.reads.values().next()?;
        if let Some(name) = reads.link.or(reads.recipient) {
            let mut fields = variant.fields.iter();
            let field = fields.find(|(_, source)| source.contains(name));
            let span = field.map_or(node, |(it, _)| node_of(it)).span.clone();
            let message = format!("`{name}` belongs to a message, and a `call` has none");
            let advice = "put the request into a content, and send it with a `message` step";
            reader.problems.error(span, message, advice);
        }
        for lack in lacks(&reads.needs, reader.entrances) {
            let message = format!("the request reads {}, {}", lack.what, lack.why);
            let span = node.span.clone();
            match lack.is_sure {
                true => reader.problems.error(span, message, lack.advice),
                false => reader.problems.warning(span, message, lack.advice),
            }
        }
        for (field, read) in &reads.bare {
            read::note_missing_value(reader, node_of(field), read);
        }
        (reader.problems.n_errors() == n_errors).then(|| Self {
            channel,
            variant: Arc::new(variant),
            templates: Arc::new(templates),
        })
    }

    /// Renders the fields of [`journey_types::http_request`].
    ///
    /// # Errors
    /// An undefined variable, an unsafe path, or a request that is too large.
    pub fn render(&self, scope: &Scope<'_>) -> Result<Rendered, EvaluationError> {
        let rendered = render_request(&self.templates, (&self.channel, 0), &self.variant, scope);
        rendered.map_err(|reason| EvaluationError { reason })
    }

    /// The paths below `vars` that its templates read.
    pub(crate) fn variables(&self) -> impl Iterator<Item = &str> {
        let reads = self.templates.reads.values();
        reads.flat_map(|reads| reads.variables.iter().map(String::as_str))
    }

    /// The sources of its templates.
    pub(crate) fn sources(&self) -> impl Iterator<Item = &str> {
        self.variant.fields.values().map(String::as_str)
    }

    pub(crate) fn canonical(&self) -> Value {
        let shape = self.variant.request.as_ref();
        shape.map_or(Value::Null, |it| it.canonical(&self.variant.fields))
    }
}

impl fmt::Debug for CallRequest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.variant.fields.fmt(formatter)
    }
}

#[cfg(test)]
mod tests;
