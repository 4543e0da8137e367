//! Finds the merge tags of other tools, which a template sends as literal text.

use std::ops::Range;

use crate::limits::{FOREIGN_TAG_SIZE_BYTES_MAX, FOREIGN_TAGS_MAX};

/// The delimiters of a syntax, and the test of the text between them.
type Syntax = (&'static str, &'static str, fn(&str) -> bool);

const SYNTAXES: [Syntax; 8] = [
    // Mailchimp, also as an editor encodes it in a link.
    ("*|", "|*", |it| it.starts_with(char::is_alphabetic)),
    ("*%7C", "%7C*", |it| it.starts_with(char::is_alphabetic)),
    // Salesforce Marketing Cloud
    ("%%", "%%", |it| {
        it.starts_with(['=', '[']) || is_name(&it.replace(' ', "_"))
    }),
    // SendGrid
    ("<%", "%>", |it| is_name(it.trim_matches([' ', '=']))),
    // ActiveCampaign and Mailgun
    ("%", "%", is_known_name),
    // Mautic
    ("{", "}", |it| match it.split_once('=') {
        Some((key, _)) => key.ends_with("field") || key.ends_with("link"),
        None => is_known_name(it),
    }),
    // Campaign Monitor
    ("[", "]", |it| it.contains(",fallback=")),
    ("<", ">", |it| matches!(it, "unsubscribe" | "webversion")),
];

/// Parts of a tag's name, each with the replacement of the tag. The first match counts.
const EQUIVALENTS: [(&str, &str); 7] = [
    ("end:if", "{% endif %}"),
    ("else:", "{% else %}"),
    ("if: ifnot:", "{% if customer.traits.NAME %}"),
    ("unsub", "{{ unsubscribe_url }}"),
    ("update_profile preferences", "{{ preferences_url }}"),
    ("archive webview webversion view_email", "{{ browser_url }}"),
    ("fname first", "{{ customer.traits.first_name }}"),
];

fn is_name(text: &str) -> bool {
    let is_part = |it: char| it.is_ascii_alphanumeric() || "_.-".contains(it);
    text.starts_with(char::is_alphabetic) && text.chars().all(is_part)
}

/// Single braces and percent signs are also common in text, CSS and URLs.
fn is_known_name(text: &str) -> bool {
    is_name(text) && has_any(text, "name email unsub _url _text recipient.")
}

fn has_any(text: &str, words: &str) -> bool {
    let text = text.to_ascii_lowercase();
    words.split(' ').any(|it| text.contains(it))
}

/// The first distinct merge tags in the literal text of a template, each with its replacement.
pub(crate) fn foreign_tags(text: &str) -> Vec<(Range<usize>, &'static str)> {
    let mut found: Vec<(Range<usize>, &str)> = Vec::new();
    let mut end = 0;
    for (start, _) in text.match_indices(['*', '%', '<', '{', '[']) {
        let Some(range) = tag_at(text, start).filter(|_| start >= end) else {
            continue;
        };
        end = range.end;
        let tag = &text[range.clone()];
        if found.iter().all(|(other, _)| text[other.clone()] != *tag) {
            let known = EQUIVALENTS.iter().find(|it| has_any(tag, it.0));
            found.push((range, known.map_or("{{ customer.traits.NAME }}", |it| it.1)));
        }
        if found.len() == FOREIGN_TAGS_MAX {
            break;
        }
    }
    found
}

fn tag_at(text: &str, start: usize) -> Option<Range<usize>> {
    let ends_cell = |it: char| it.is_alphanumeric() || it == '*';
    SYNTAXES.iter().find_map(|(open, close, is_tag)| {
        let rest = text[start..].strip_prefix(open)?;
        let rest = &rest[..rest.floor_char_boundary(FOREIGN_TAG_SIZE_BYTES_MAX)];
        let (name, after) = rest.split_once(close)?;
        let is_other = match *open {
            // The cells of a Markdown table: `*a*|b|*c*`.
            "*|" => name.contains(char::is_lowercase) && text[..start].ends_with(ends_cell),
            // The escapes of a URL: `%C3%A9mail%20`.
            "%" => after.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2,
            _ => false,
        };
        let end = start + open.len() + name.len() + close.len();
        (!is_other && !name.contains('\n') && is_tag(name)).then_some(start..end)
    })
}
