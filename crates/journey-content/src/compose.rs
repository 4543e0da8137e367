//! Turns the rendered fields of a message into the message that is sent.
//!
//! ```text
//!   rendered fields ──► shape and values ──► compiled email ──► values ──► links
//! ```

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use journey_types::{Channel, FixedParts, TemplateId};

use crate::Rendered;
use crate::anchors::RewriteLink;
use crate::brand::Brand;
use crate::cache::Cache;
use crate::compiled_email::{CompiledEmail, EmailShape, SUBJECT_HOLE};
use crate::direction::right_to_left_language;
use crate::escaping::{BODY, escape, is_enclosed_in_tags, put_text_body, take_text_body};
use crate::field_names::{HTML, LAYOUT, MJML, TEXT};
use crate::footer::Labels;
use crate::holes::{shape_of, write_hole};
use crate::layout::{Layout, NO_LAYOUT};
use crate::links::{MessageLinks, fill_links};
use crate::marks::{is_value_mark, without_marks, without_value_marks};
use crate::mjml::MjmlCache;
use crate::partials::Partials;
use crate::plain_text::plain_text;
use crate::request::fill_request;

/// The stored field with the message's language, if the footer has a translation for it. The space
/// keeps the name apart from the fields that authors write.
pub(crate) const FOOTER_LANGUAGE: &str = "footer language";

/// A stored message with the values that are known only at dispatch.
#[derive(Debug, Clone, Copy)]
pub struct Composition<'a> {
    /// The message's channel.
    pub channel: &'a Channel,
    /// The fields as the turn stored them.
    pub rendered: &'a Rendered,
    /// The message's links. Without them, placeholders become empty and no footer is added.
    pub links: Option<&'a MessageLinks>,
    /// Whether an email must have a visible unsubscribe link.
    pub needs_unsubscribe: bool,
}

/// The published layouts and partials.
#[derive(Default)]
pub struct TemplateLibrary {
    /// The layouts by ID.
    pub layouts: BTreeMap<TemplateId, Arc<Layout>>,
    /// The partials by ID.
    pub partials: Partials,
    pub(crate) mjml: MjmlCache,
    pub(crate) emails: Cache<EmailShape, CompiledEmail>,
}

impl fmt::Debug for TemplateLibrary {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids = self.layouts.keys().chain(self.partials.keys());
        formatter.debug_set().entries(ids).finish()
    }
}

/// A message as it is sent.
#[derive(Debug)]
pub struct Composed {
    /// The final text, by field.
    pub fields: Rendered,
    /// The parts of an email's HTML that other copies have too.
    pub fixed_parts: FixedParts,
}

impl TemplateLibrary {
    /// Builds the message to send from its rendered fields. `rewrite` gets each link of an email's HTML.
    pub fn compose(
        &self,
        message: Composition<'_>,
        brand: &Brand,
        is_email: bool,
        rewrite: Option<RewriteLink<'_>>,
    ) -> Composed {
        let (mut fields, mut fixed_parts) = (message.rendered.clone(), None);
        // An email stays one if its channel changes its kind while the message is queued.
        let is_email = is_email || fields.contains_key(LAYOUT) || fields.contains_key(MJML);
        if is_email {
            fixed_parts = self.compose_email(&mut fields, message, brand, rewrite);
            brand.add_sender(&mut fields);
        }
        fill_request(&mut fields, message.links);
        let has_text_body = is_email && !has_html_body(&fields);
        for text in fields.values_mut() {
            fill_links(text, message.links);
        }
        // Without the placeholder of an empty link, a text can look like HTML.
        if has_text_body && has_html_body(&fields) {
            let text = take_text_body(&mut fields).unwrap_or_default();
            put_text_body(&mut fields, text);
        }
        Composed {
            fields,
            fixed_parts: fixed_parts.unwrap_or_default(),
        }
    }

    /// Returns the fixed parts of the HTML, if the email has HTML.
    fn compose_email(
        &self,
        fields: &mut Rendered,
        message: Composition<'_>,
        brand: &Brand,
        rewrite: Option<RewriteLink<'_>>,
    ) -> Option<FixedParts> {
        let rendered = message.rendered;
        let text = [MJML, HTML, BODY]
            .iter()
            .find_map(|name| rendered.get(*name));
        let script = text.and_then(|text| right_to_left_language(text));
        let labels = Labels::for_text(fields.remove(FOOTER_LANGUAGE).as_deref(), script);
        let needs_unsubscribe = message.needs_unsubscribe && message.links.is_some();
        let layout = fields.remove(LAYOUT).filter(|id| id != NO_LAYOUT);
        let is_mjml = fields.remove(MJML).is_some();
        // Workers of earlier releases send a `body` in HTML as HTML, so it stays in its field.
        let (html_field, text_field) = match has_html_body(fields) {
            true if is_mjml || nonblank(fields, HTML).is_some() => (HTML, TEXT),
            true => (BODY, TEXT),
            false => (HTML, BODY),
        };
        let markup = rendered.get(MJML).or(nonblank(rendered, html_field));
        let fixed_parts = markup.map(|markup| {
            let subject = without_marks(rendered.get("subject").map_or("", String::as_str));
            let escaped_subject = escape(&subject);
            let mut values = vec![escaped_subject.as_str()];
            let has_layout = layout.is_some();
            let email = self.compiled(EmailShape {
                markup: shape_of(markup, &mut values),
                is_mjml,
                subject: self.subject_in(layout.as_deref(), &subject),
                layout,
                brand: brand.clone(),
                labels,
                is_right_to_left: script.is_some(),
                has_links: message.links.is_some(),
                needs_unsubscribe,
            });
            let has_text = nonblank(fields, text_field).is_some();
            if is_mjml || has_layout || !has_text {
                let written = has_text.then(|| take_text_body(fields)).flatten();
                let text = written.unwrap_or_else(|| email.outline.text(&values));
                put_text(fields, text_field, email.framed_text(&subject, text));
            }
            let html = email.html(&values, message.links, rewrite);
            fields.extend(html.map(|html| (html_field.to_owned(), html)));
            Arc::clone(&email.fixed_parts)
        });
        if needs_unsubscribe {
            labels.add_to_text(fields.entry(text_field.to_owned()).or_default());
        }
        fixed_parts
    }

    /// The subject as a layout is compiled with it.
    fn subject_in(&self, layout: Option<&str>, subject: &str) -> String {
        let layout = layout.and_then(|id| self.layouts.get(id));
        if layout.is_some_and(|layout| layout.inspects_subject) {
            return subject.to_owned();
        }
        let mut hole = String::new();
        write_hole(&mut hole, SUBJECT_HOLE);
        hole
    }
}

fn nonblank<'f>(fields: &'f Rendered, name: &str) -> Option<&'f String> {
    let is_text = |letter: char| !letter.is_whitespace() && !is_value_mark(letter);
    fields.get(name).filter(|text| text.contains(is_text))
}

fn put_text(fields: &mut Rendered, field: &str, text: String) {
    if field == BODY {
        put_text_body(fields, text);
    } else {
        fields.insert(field.to_owned(), text);
    }
}

fn has_html_body(fields: &Rendered) -> bool {
    fields.get(BODY).is_some_and(|it| is_enclosed_in_tags(it))
}

/// Returns the rendered fields of a message for display: with sample links and without a layout. An
/// email in Markdown or MJML also gets its text as `body`.
#[must_use]
pub fn readable(rendered: &Rendered) -> Rendered {
    let mut fields = rendered.clone();
    fields.remove(FOOTER_LANGUAGE);
    let html = fields.remove(LAYOUT).and(rendered.get(HTML));
    if let Some(markup) = rendered.get(MJML).or(html) {
        let body = fields.entry(BODY.to_owned());
        body.or_insert_with(|| plain_text(&without_value_marks(markup)));
    }
    let links = MessageLinks::sample();
    fill_request(&mut fields, Some(&links));
    for text in fields.values_mut() {
        fill_links(text, Some(&links));
    }
    fields
}
