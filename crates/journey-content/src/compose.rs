//! Turns the stored fields of a message into the message that is sent.
//!
//! ```text
//!   stored fields ──► text part ──► layout ──► unsubscribe footer ──► direction ──► links
//! ```

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use journey_types::{Channel, TemplateId};

use crate::Rendered;
use crate::brand::Brand;
use crate::direction::{mark_right_to_left, right_to_left_language};
use crate::escaping::{BODY, is_enclosed_in_tags, put_text_body, take_text_body};
use crate::field_names::{HTML, LAYOUT, MJML, TEXT};
use crate::footer::Labels;
use crate::layout::{BUILT_IN, Frame, Layout, NO_LAYOUT};
use crate::links::{MessageLinks, fill_links};
use crate::marks::{HTML_START, VALUE_END, without_value_marks};
use crate::mjml::{self, MjmlCache};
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
    mjml: MjmlCache,
}

impl fmt::Debug for TemplateLibrary {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids = self.layouts.keys().chain(self.partials.keys());
        formatter.debug_set().entries(ids).finish()
    }
}

/// The part of an email that goes into a layout.
#[derive(Clone, Copy)]
enum Markup<'m> {
    Html(&'m str),
    /// MJML with marked values.
    Mjml(&'m str),
}

impl TemplateLibrary {
    /// Builds the message to send from its stored fields.
    pub fn compose(&self, message: Composition<'_>, brand: &Brand, is_email: bool) -> Rendered {
        let mut fields = message.rendered.clone();
        // An email stays one if its channel changes its kind while the message is queued.
        let is_email = is_email || fields.contains_key(LAYOUT) || fields.contains_key(MJML);
        if is_email {
            self.compose_email(&mut fields, message, brand);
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
        fields
    }

    fn compose_email(&self, fields: &mut Rendered, message: Composition<'_>, brand: &Brand) {
        let mut texts = [MJML, HTML, BODY]
            .into_iter()
            .filter_map(|it| fields.get(it));
        let script = texts.next().and_then(|it| right_to_left_language(it));
        let labels = Labels::for_text(fields.remove(FOOTER_LANGUAGE).as_deref(), script);
        let needs_unsubscribe = message.needs_unsubscribe && message.links.is_some();
        let layout = fields.remove(LAYOUT).filter(|id| id != NO_LAYOUT);
        let mjml = fields.remove(MJML);
        let is_set = |name: &str| fields.get(name).is_some_and(|it| !it.trim().is_empty());
        // Workers of earlier releases send a `body` in HTML as HTML, so it stays in its field.
        let (html_field, text_field) = match has_html_body(fields) {
            true if is_set(HTML) || mjml.is_some() => (HTML, TEXT),
            true => (BODY, TEXT),
            false => (HTML, BODY),
        };
        let (has_html, has_text) = (is_set(html_field), is_set(text_field));
        let is_framed = mjml.is_some() || (has_html && layout.is_some());
        if is_framed || (has_html && !has_text) {
            let written = has_text.then(|| take_text_body(fields)).flatten();
            let html = || Markup::Html(&fields[html_field]);
            let markup = mjml.as_deref().map_or_else(html, Markup::Mjml);
            let mut text = written.unwrap_or_else(|| markup.plain_text());
            let frame = Frame {
                subject: fields.get("subject").map_or("", String::as_str),
                brand,
                labels,
                has_links: message.links.is_some(),
                needs_unsubscribe,
            };
            if let Some(framed) = self.frame(layout.as_deref(), markup, &text, &frame) {
                fields.insert(html_field.to_owned(), framed.0);
                text = framed.1;
            }
            if text_field == BODY {
                put_text_body(fields, text);
            } else {
                fields.insert(TEXT.to_owned(), text);
            }
        }
        if needs_unsubscribe {
            labels.add_to_text(fields.entry(text_field.to_owned()).or_default());
            if let Some(html) = fields.get_mut(html_field).filter(|_| has_html || is_framed) {
                labels.add_to_html(html);
            }
        }
        let is_marked = script.is_some() && (has_html || is_framed);
        if let Some(html) = fields.get_mut(html_field).filter(|_| is_marked) {
            *html = mark_right_to_left(html, labels.language);
        }
    }

    /// Returns the HTML and the text in their layout, or `None` if there is nothing to do.
    ///
    /// A queued message must still be sent if its layout is gone or fails. HTML then gets the built-in
    /// layout, and MJML gets none.
    fn frame(
        &self,
        layout: Option<&str>,
        markup: Markup<'_>,
        text: &str,
        frame: &Frame<'_>,
    ) -> Option<(String, String)> {
        let framed = layout.and_then(|id| {
            let context = frame.context();
            let mut layouts = self
                .layouts
                .get(id)
                .map(|it| &**it)
                .into_iter()
                .chain([&*BUILT_IN]);
            layouts.find_map(|layout| {
                let html = self.html_in(layout, markup, &context)?;
                Some((html, layout.render(TEXT, &context, text).ok()?))
            })
        });
        framed.or_else(|| match markup {
            Markup::Mjml(mjml) => Some((self.mjml.to_html(mjml).ok()?, text.to_owned())),
            Markup::Html(_) => None,
        })
    }

    fn html_in(
        &self,
        layout: &Layout,
        markup: Markup<'_>,
        context: &minijinja::value::Value,
    ) -> Option<String> {
        let mjml = match (layout.is_mjml(), markup) {
            (false, Markup::Html(html)) => return layout.render(HTML, context, html).ok(),
            (true, Markup::Html(html)) => {
                let section = format!(
                    "<mj-section><mj-column><mj-text>{HTML_START}{html}{VALUE_END}\
                     </mj-text></mj-column></mj-section>"
                );
                layout.render(MJML, context, &section)
            }
            (true, Markup::Mjml(sections)) if !mjml::is_document(sections) => {
                layout.render(MJML, context, sections)
            }
            (_, Markup::Mjml(_)) => return None,
        };
        self.mjml.to_html(&mjml.ok()?).ok()
    }
}

fn has_html_body(fields: &Rendered) -> bool {
    fields.get(BODY).is_some_and(|it| is_enclosed_in_tags(it))
}

impl Markup<'_> {
    fn plain_text(self) -> String {
        match self {
            Self::Html(html) => plain_text(html),
            Self::Mjml(marked) => plain_text(&without_value_marks(marked)),
        }
    }
}

/// Returns the stored fields of a message for display: with sample links and without a layout. An
/// email in Markdown or MJML also gets its text as `body`.
#[must_use]
pub fn readable(rendered: &Rendered) -> Rendered {
    let mut fields = rendered.clone();
    fields.remove(FOOTER_LANGUAGE);
    let html = fields.remove(LAYOUT).and(rendered.get(HTML));
    let markup = rendered.get(MJML).map(|mjml| Markup::Mjml(mjml));
    if let Some(markup) = markup.or(html.map(|html| Markup::Html(html))) {
        let body = fields.entry(BODY.to_owned());
        body.or_insert_with(|| markup.plain_text());
    }
    let links = MessageLinks::sample();
    fill_request(&mut fields, Some(&links));
    for text in fields.values_mut() {
        fill_links(text, Some(&links));
    }
    fields
}
