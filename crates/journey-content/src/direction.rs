//! Marks an email in Arabic or Hebrew script as right-to-left.
//!
//! The text decides, not the customer's locale: a customer with the locale `ar` can get the English
//! variant, and a content in Hebrew needs no locale.

use crate::edits::Edits;
use crate::html::{Piece, pieces};
use crate::plain_text::plain_text;

/// The language that a right-to-left script suggests, if most letters of the HTML are in one.
pub(crate) fn right_to_left_language(html: &str) -> Option<&'static str> {
    // The first bytes of U+05C0 to U+06FF. Most emails have none.
    let bytes = html.as_bytes();
    memchr::memchr3(0xD7, 0xD8, 0xD9, bytes).or_else(|| memchr::memchr2(0xDA, 0xDB, bytes))?;
    let text = plain_text(html);
    let words = text
        .split_whitespace()
        .filter(|it| !it.contains("://") && !it.contains('@'));
    let (mut n_hebrew, mut n_arabic, mut n_other) = (0, 0, 0);
    for letter in words.flat_map(str::chars).filter(|it| it.is_alphabetic()) {
        match letter {
            '\u{590}'..='\u{5FF}' => n_hebrew += 1,
            '\u{600}'..='\u{77F}' => n_arabic += 1,
            _ => n_other += 1,
        }
    }
    (n_hebrew + n_arabic > n_other).then_some(if n_hebrew > n_arabic { "he" } else { "ar" })
}

/// Sets `dir` and `lang`, unless the author has chosen a direction. Webmail drops the attributes of
/// `html` and `body`, so the contents of the body also get an element with them.
pub(crate) fn mark_right_to_left(html: &str, language: &str) -> String {
    let (mut edits, mut body) = (Edits::default(), 0..html.len());
    let attributes = format!(" dir=\"rtl\" lang=\"{language}\"");
    let offset_of = |part: &str| part.as_ptr().addr() - html.as_ptr().addr();
    let mut is_before_body = true;
    for piece in pieces(html) {
        let Piece::Tag(tag) = piece else { continue };
        let start = offset_of(tag.source);
        let is_root = tag.is_one_of(&["html", "body"]);
        if tag.is_closing {
            if is_root {
                body.end = body.end.min(start);
            } else if is_before_body && tag.is_one_of(&["head"]) {
                body.start = start + tag.source.len();
            }
            continue;
        }
        // MJML writes `auto` and `und` if the author names nothing.
        let direction = tag.attribute("dir");
        if is_root && direction.is_some_and(|it| it != "auto") {
            return html.to_owned();
        }
        let named = [("dir", "auto", "rtl"), ("lang", "und", language)];
        for (name, unknown, value) in named {
            match tag.attribute(name) {
                Some(old)
                    if old == unknown && (is_root || tag.attribute("role") == Some("article")) =>
                {
                    edits.replace(offset_of(old)..offset_of(old) + old.len(), value);
                }
                None if tag.is_one_of(&["html"]) => {
                    edits.insert(start + "<html".len(), format!(" {name}=\"{value}\""));
                }
                Some(_) | None => {}
            }
        }
        if is_root && is_before_body {
            body.start = start + tag.source.len();
            is_before_body = !tag.is_one_of(&["body"]);
        }
    }
    edits.insert(body.start, format!("<div{attributes}>"));
    edits.insert(body.end.max(body.start), "</div>");
    // Each MJML column sets a direction for its text. The order of the columns stays.
    let column = |direction| format!("direction:{direction};display:inline-block");
    edits.apply(html).replace(&column("ltr"), &column("rtl"))
}
