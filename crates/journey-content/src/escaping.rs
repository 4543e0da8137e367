//! Decides which fields are HTML, and converts between text and HTML.
//!
//! The fields `html`, `markdown` and `mjml` always produce HTML. The `body` of an email is HTML if
//! its template is written as HTML. The template decides, so customer data can never turn a text
//! into HTML.

use std::collections::BTreeMap;

use crate::Rendered;
use crate::field_names::{HTML, MARKDOWN, MJML};

/// The field of a digest item that holds its `body` as HTML, if the body was written as HTML.
/// The space keeps the name apart from the fields that authors write.
pub const DIGEST_BODY_HTML: &str = "body html";

pub(crate) const BODY: &str = "body";
const HTML_FIELDS: [&str; 3] = [HTML, MARKDOWN, MJML];
/// Set to `text` beside a text body that contains an HTML entity, which must not be decoded.
const BODY_FORMAT: &str = "body_format";

/// The characters that templates escape. `&` is first, so it is escaped first and decoded last.
const ENTITIES: [(&str, &str); 6] = [
    ("&", "&amp;"),
    ("<", "&lt;"),
    (">", "&gt;"),
    ("\"", "&quot;"),
    ("'", "&#x27;"),
    ("/", "&#x2f;"),
];

/// Whether values are escaped in a field of a variant.
pub(crate) fn is_html(field: &str, has_html_body: bool) -> bool {
    HTML_FIELDS.contains(&field) || (field == BODY && has_html_body)
}

/// Whether the variant's `body` is written as HTML: the template contains a tag or, without an
/// `html` field beside it, an entity or the filter `safe`. This matters only in an email.
pub(crate) fn has_html_body(sources: &BTreeMap<&str, &str>) -> bool {
    let Some(source) = sources.get(BODY) else {
        return false;
    };
    let mut filters = source.split('|').skip(1);
    let uses_safe = filters.any(|filter| filter.trim_start().starts_with("safe"));
    let has_html = HTML_FIELDS.iter().any(|it| sources.contains_key(it));
    has_tag(source) || (!has_html && (uses_safe || has_entity(source)))
}

/// Keeps the text body of an email from being read as HTML.
///
/// Connectors of all releases send a body that is enclosed in tags as HTML, and decode the entities
/// of any other body. Customer data can give a text either shape.
pub(crate) fn protect_text_body(rendered: &mut Rendered) {
    if let Some(text) = rendered.remove(BODY) {
        put_text_body(rendered, text);
    }
}

/// Sets the text body of an email, protected as [`protect_text_body`] describes.
pub(crate) fn put_text_body(rendered: &mut Rendered, mut text: String) {
    if is_enclosed_in_tags(&text) {
        text = escape(&text);
    } else if has_entity(&text) {
        rendered.insert(BODY_FORMAT.to_owned(), "text".to_owned());
    }
    rendered.insert(BODY.to_owned(), text);
}

/// Removes the text body of an email, and returns it as the recipient reads it.
pub(crate) fn take_text_body(rendered: &mut Rendered) -> Option<String> {
    let body = rendered.remove(BODY)?;
    let is_plain = rendered.remove(BODY_FORMAT).is_some() || !body.contains('&');
    Some(if is_plain { body } else { unescape(&body) })
}

/// Escapes a text as templates do.
pub fn escape(text: &str) -> String {
    let entities = ENTITIES.iter();
    entities.fold(text.to_owned(), |text, (raw, entity)| {
        text.replace(raw, entity)
    })
}

/// Reverses [`escape`].
pub(crate) fn unescape(html: &str) -> String {
    let entities = ENTITIES.iter().rev();
    entities.fold(html.to_owned(), |text, (raw, entity)| {
        text.replace(entity, raw)
    })
}

/// `<https://shop.example>` and `<ann@shop.example>` are common in plain text and are not tags.
fn has_tag(source: &str) -> bool {
    source.split('<').skip(1).any(|rest| {
        let after_name = rest.trim_start_matches(|it: char| it.is_ascii_alphanumeric());
        let ends_name = |it: char| it.is_whitespace() || matches!(it, '>' | '/' | '{');
        let opens = rest.starts_with(|it: char| it.is_ascii_alphabetic())
            && after_name.starts_with(ends_name);
        (opens || rest.starts_with(['/', '!'])) && rest.contains('>')
    })
}

fn has_entity(text: &str) -> bool {
    text.split('&').skip(1).any(|rest| {
        let after_name =
            rest.trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '#');
        after_name.len() < rest.len() && after_name.starts_with(';')
    })
}

pub(crate) fn is_enclosed_in_tags(text: &str) -> bool {
    let inner = text.trim().strip_prefix('<');
    let inner = inner.and_then(|inner| inner.strip_suffix('>'));
    inner.is_some_and(|inner| inner.starts_with(|it: char| it.is_ascii_alphabetic() || it == '!'))
}
