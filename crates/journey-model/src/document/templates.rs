//! The documents that contents share: `layout`, `partial` and `brand`.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_content::{
    Brand, DEFAULT_LAYOUT, Finding, HTML, Layout, MJML, NO_LAYOUT, TEXT, check_partial, is_currency,
};
use journey_types::email::{domain_of, names_address};
use journey_types::{TemplateId, Value};

use crate::document::content::{place_in, warn_of_leftovers};
use crate::document::kind::DocumentKind;
use crate::document::owners;
use crate::reader::{Fields, Known, Reader};
use crate::yaml::{Node, NodeValue};

const PARTIAL_BODY: &str = "body";
/// Leaves room for a link's path in the `List-Unsubscribe` header, whose line can have 998 bytes.
const PUBLIC_URL_SIZE_BYTES_MAX: usize = 200;

/// A `layout`, `partial` or `brand` document.
#[derive(Debug, Clone)]
pub(crate) struct TemplateDocument {
    pub(crate) id: TemplateId,
    pub(crate) template: Template,
}

#[derive(Debug, Clone)]
pub(crate) enum Template {
    Layout(Arc<Layout>),
    Partial(Arc<str>),
    Brand(Box<Brand>),
}

impl TemplateDocument {
    /// Reads a document of one of the three kinds.
    pub(crate) fn read(
        reader: &mut Reader<'_, '_>,
        kind: DocumentKind,
        root: &Node,
    ) -> Option<Self> {
        let mut fields = Fields::of(root, format!("a {kind}"), reader.problems)?;
        let id_node = fields.require(kind.word(), reader.problems);
        let id: Option<TemplateId> = id_node.and_then(|node| reader.id(node));
        let template = match kind {
            DocumentKind::Layout => read_layout(reader, &mut fields),
            DocumentKind::Partial => read_partial(reader, &mut fields, id.as_ref()),
            _ => Some(Template::Brand(read_brand(reader, &mut fields).into())),
        };
        owners::check(reader, &mut fields);
        fields.finish(reader.problems);
        let id = id?;
        if kind == DocumentKind::Layout && [DEFAULT_LAYOUT, NO_LAYOUT].contains(&id.as_str()) {
            let (span, message) = (
                id_node?.span.clone(),
                format!("the layout id `{id}` is reserved"),
            );
            reader.problems.error(span, message, "use a different id");
        }
        Some(Self {
            id,
            template: template?,
        })
    }

    pub(crate) const fn kind(&self) -> DocumentKind {
        match self.template {
            Template::Layout(_) => DocumentKind::Layout,
            Template::Partial(_) => DocumentKind::Partial,
            Template::Brand(_) => DocumentKind::Brand,
        }
    }

    /// Lets other documents name this one.
    pub(crate) fn add_to(&self, known: &mut Known) {
        let id = self.id.clone();
        match &self.template {
            Template::Layout(layout) => {
                known.layouts.insert(id, layout.is_mjml());
            }
            Template::Partial(body) => {
                known.partials.insert(id, Arc::clone(body));
            }
            Template::Brand(_) => {}
        }
    }

    pub(crate) fn canonical(&self) -> Value {
        let field = |name: &str, text: &str| (name.to_owned(), Value::text(text));
        let mut fields: BTreeMap<String, Value> = match &self.template {
            Template::Layout(layout) => {
                let sources = layout.sources.iter();
                sources.map(|(name, text)| field(name, text)).collect()
            }
            Template::Partial(body) => [field(PARTIAL_BODY, body)].into(),
            Template::Brand(brand) => brand.canonical_fields(),
        };
        fields.extend([field(self.kind().word(), self.id.as_str())]);
        Value::Map(fields)
    }
}

/// The body of a partial that has not been checked yet. Partials can include each other in any
/// order, so all bodies are collected first.
pub(crate) fn unchecked_partial(root: &Node) -> Arc<str> {
    let body = root.entries().iter().find(|it| it.key.text == PARTIAL_BODY);
    match body.map(|it| &it.value.value) {
        Some(NodeValue::Text(text)) => text.as_str().into(),
        _ => "".into(),
    }
}

fn read_partial(
    reader: &mut Reader<'_, '_>,
    fields: &mut Fields<'_>,
    id: Option<&TemplateId>,
) -> Option<Template> {
    let node = fields.require(PARTIAL_BODY, reader.problems)?;
    let body = reader.text(node, "a template, as text,")?;
    if reader.known.is_new {
        warn_of_leftovers(reader, PARTIAL_BODY, node);
        let findings = check_partial(body, &reader.known.partials, id, &reader.problems.budget);
        for found in findings {
            report(reader, node, found);
        }
    }
    Some(Template::Partial(body.into()))
}

fn read_layout(reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>) -> Option<Template> {
    let [html, mjml] = fields.take_one_of([HTML, MJML]);
    let nodes = [(HTML, html), (MJML, mjml), (TEXT, fields.take(TEXT))];
    let nodes = nodes
        .into_iter()
        .filter_map(|(name, node)| Some((name, node?)));
    let nodes: BTreeMap<&'static str, &Node> = nodes.collect();
    let mut sources = BTreeMap::new();
    for (name, node) in &nodes {
        sources.insert(*name, reader.text(node, "a template, as text,")?.to_owned());
        if reader.known.is_new {
            warn_of_leftovers(reader, name, node);
        }
    }
    if html.is_some() == mjml.is_some() {
        let message = "a layout needs exactly one of `html` and `mjml`";
        reader.problems.error_only(fields.span(), message);
        return None;
    }
    let (partials, budget) = (&reader.known.partials, &reader.problems.budget);
    let layout = match Layout::compile(sources.clone(), partials, budget) {
        Ok(layout) => layout,
        // An old version may not fit today's partials, and must not stop the catalog.
        Err(_) if !reader.known.is_new => Layout::uncompiled(sources),
        Err(problems) => {
            for (name, found) in problems {
                report(reader, nodes.get(name)?, found);
            }
            return None;
        }
    };
    Some(Template::Layout(Arc::new(layout)))
}

fn read_brand(reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>) -> Brand {
    const ANY_URL: &str = "a URL that starts with `https://`";
    let mut line = |name, is_valid: fn(&str) -> bool, expected: &str| {
        let node: &Node = fields.take(name)?;
        let text = reader.line(node)?;
        if !is_valid(&text) {
            let message = format!("`{name}` must be {expected}");
            reader.problems.error_only(node.span.clone(), message);
        }
        Some(text.trim().to_owned())
    };
    Brand {
        name: line("name", |_| true, ""),
        logo: line(
            "logo",
            is_url,
            "a URL such as `https://shop.example/logo.png`",
        ),
        color: line(
            "color",
            is_color,
            "a color in quotes, such as `\"#0f766e\"`",
        ),
        address: line("address", |_| true, ""),
        description: line("description", |_| true, ""),
        phone: line("phone", |_| true, ""),
        currency: line("currency", is_currency, "a currency code such as `EUR`"),
        website: line("website", is_url, ANY_URL),
        facebook: line("facebook", is_url, ANY_URL),
        instagram: line("instagram", is_url, ANY_URL),
        twitter: line("twitter", is_url, ANY_URL),
        sender: line(
            "sender",
            is_sender,
            "a name, an address, or both as `Corner shop <hello@shop.example>`",
        ),
        reply_to: line(
            "reply_to",
            |it| domain_of(it).is_some() && !it.contains('{'),
            "one address, such as `help@shop.example`",
        ),
        public_url: line(
            "public_url",
            is_base_url,
            "a short URL without a login or a query, such as `https://links.shop.example`",
        )
        .map(|it| it.trim_end_matches('/').to_owned()),
    }
}

/// A brand's fields are not templates, so a tag would be sent as it is.
fn is_sender(text: &str) -> bool {
    let is_name = !names_address(text) && !text.contains('<');
    (is_name || domain_of(text).is_some()) && !text.contains('{')
}

fn is_base_url(text: &str) -> bool {
    let host = text.split_once("://").map_or("", |(_, rest)| rest);
    is_url(text)
        && host.starts_with(|it: char| it.is_ascii_alphanumeric() || it == '[')
        && !text.contains(['?', '#', '@', '\\'])
        && text.len() <= PUBLIC_URL_SIZE_BYTES_MAX
}

fn is_url(text: &str) -> bool {
    let rest = text
        .strip_prefix("https://")
        .or(text.strip_prefix("http://"));
    let is_allowed = |it: char| it.is_ascii_graphic() && !matches!(it, '"' | '\'' | '<' | '>');
    rest.is_some_and(|rest| !rest.is_empty() && rest.chars().all(is_allowed))
}

fn is_color(text: &str) -> bool {
    let digits = text.strip_prefix('#');
    digits.is_some_and(|it| it.len() == 6 && it.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

fn report(reader: &mut Reader<'_, '_>, template: &Node, found: Finding) {
    let place = place_in(reader, template, found.range);
    let place = place.unwrap_or_else(|| template.span.clone());
    let advice = found.suggestion.map(|it| format!("did you mean `{it}`?"));
    reader.problems.error_with(place, found.message, advice);
}
