//! A tolerant scanner for HTML and MJML, and the rules for values inside tags.

use std::ops::Range;

use htmlize::Context;

use crate::holes::Compiled;
use crate::marks::{
    HOLE, HTML_START, TEXT_START, VALUE_END, is_mark, may_have_marks, without_marks,
};

/// The endings of attribute names that hold a URL, such as `href` and MJML's `background-url`.
const URL_ATTRIBUTES: [&str; 7] = [
    "href",
    "src",
    "url",
    "action",
    "background",
    "poster",
    "data",
];
/// The `data:` URLs that cannot contain a script.
const IMAGE_DATA: [&str; 4] = ["image/png", "image/jpeg", "image/gif", "image/webp"];

/// A part of a document.
pub(crate) enum Piece<'h> {
    Text(&'h str),
    Tag(HtmlTag<'h>),
    /// A comment or a doctype.
    Comment(&'h str),
}

/// An opening or closing tag.
pub(crate) struct HtmlTag<'h> {
    pub(crate) name: &'h str,
    pub(crate) is_closing: bool,
    /// The whole tag, with its angle brackets.
    pub(crate) source: &'h str,
    /// Each attribute's name and the range of its value in `source`, without quotes.
    pub(crate) attributes: Vec<(&'h str, Range<usize>)>,
}

impl<'h> HtmlTag<'h> {
    /// Reads the tag at the start of the text. An unfinished tag extends to the end.
    pub(crate) fn read(text: &'h str) -> Option<Self> {
        let is_closing = text.starts_with("</");
        let name_start = if is_closing { 2 } else { 1 };
        let bytes = text.as_bytes();
        bytes
            .get(name_start)
            .filter(|it| it.is_ascii_alphabetic())?;
        let until = |from: usize, stops: &dyn Fn(u8) -> bool| {
            let found = bytes[from..].iter().position(|byte| stops(*byte));
            found.map_or(bytes.len(), |offset| from + offset)
        };
        let ends_word = |byte: u8| byte.is_ascii_whitespace() || byte == b'>';
        let skip_spaces = |from| until(from, &|byte| !byte.is_ascii_whitespace());
        let mut at = until(name_start, &|byte| ends_word(byte) || byte == b'/');
        let name = &text[name_start..at];
        let mut attributes = Vec::new();
        loop {
            let start = until(at, &|byte| !byte.is_ascii_whitespace() && byte != b'/');
            if bytes.get(start).is_none_or(|byte| *byte == b'>') {
                return Some(Self {
                    name,
                    is_closing,
                    source: &text[..bytes.len().min(start + 1)],
                    attributes,
                });
            }
            let end = until(start + 1, &|it| ends_word(it) || matches!(it, b'=' | b'/'));
            at = skip_spaces(end);
            if bytes.get(at) == Some(&b'=') {
                at = skip_spaces(at + 1);
                let quote = bytes.get(at).filter(|it| matches!(it, b'"' | b'\''));
                let value = match quote {
                    Some(quote) => at + 1..until(at + 1, &|byte| byte == *quote),
                    None => at..until(at, &ends_word),
                };
                at = bytes.len().min(value.end + usize::from(quote.is_some()));
                attributes.push((&text[start..end], value));
            } else {
                attributes.push((&text[start..end], end..end));
            }
        }
    }

    pub(crate) fn is_one_of(&self, names: &[&str]) -> bool {
        names.iter().any(|it| self.name.eq_ignore_ascii_case(it))
    }

    pub(crate) fn attribute(&self, name: &str) -> Option<&'h str> {
        let mut attributes = self.attributes.iter();
        let (_, range) = attributes.find(|(it, _)| it.eq_ignore_ascii_case(name))?;
        Some(&self.source[range.clone()])
    }
}

/// Splits a document into text, tags and comments.
pub(crate) fn pieces(html: &str) -> impl Iterator<Item = Piece<'_>> {
    let mut rest = html;
    std::iter::from_fn(move || {
        let through = |end: &str| rest.find(end).map_or(rest.len(), |at| at + end.len());
        let first = rest.chars().next()?;
        let (piece, size_bytes) = if rest.starts_with("<!--") {
            (Piece::Comment(&rest[..through("-->")]), through("-->"))
        } else if rest.starts_with("<!") {
            (Piece::Comment(&rest[..through(">")]), through(">"))
        } else if let Some(tag) = (first == '<').then(|| HtmlTag::read(rest)).flatten() {
            let size_bytes = tag.source.len();
            (Piece::Tag(tag), size_bytes)
        } else {
            let from = first.len_utf8();
            let end = rest[from..].find('<').map_or(rest.len(), |at| from + at);
            (Piece::Text(&rest[..end]), end)
        };
        rest = &rest[size_bytes..];
        Some(piece)
    })
}

/// Where the start of a tag, such as `</body`, last appears in any case.
pub(crate) fn last_position(html: &str, tag: &str) -> Option<usize> {
    let mut windows = html.as_bytes().windows(tag.len());
    windows.rposition(|window| window.eq_ignore_ascii_case(tag.as_bytes()))
}

/// Covers the cases in which escaping does not keep a marked value from becoming markup: a value
/// after `<`, a value outside quotes in a tag, and a value that makes a URL run a script.
///
/// Tags inside comments are covered too, because Outlook renders conditional comments.
pub(crate) fn guard(marked: &str) -> String {
    if !may_have_marks(marked) {
        return marked.to_owned();
    }
    let mut guarded = String::with_capacity(marked.len());
    let mut rest = marked;
    while let Some(at) = rest.find('<') {
        guarded.push_str(&rest[..at]);
        rest = &rest[at..];
        let Some(tag) = HtmlTag::read(rest) else {
            rest = &rest[1..];
            let starts_tag = rest.starts_with(TEXT_START);
            guarded.push_str(if starts_tag { "&lt;" } else { "<" });
            continue;
        };
        rest = &rest[tag.source.len()..];
        if tag.source.contains(VALUE_END) {
            guard_tag(&escape_unquoted(tag.source), &mut guarded)
        } else {
            guarded.push_str(tag.source)
        }
    }
    guarded + rest
}

/// Guards a shape. The tags with holes depend on the values, so they are left to [`guard`].
pub(crate) fn guard_shape(shape: &str) -> Compiled<()> {
    let (mut text, mut tags) = (String::with_capacity(shape.len()), Vec::new());
    let (mut copied, mut scanned) = (0, 0);
    while let Some(offset) = shape[scanned..].find('<') {
        let start = scanned + offset;
        let tag = HtmlTag::read(&shape[start..]).map_or("<", |tag| tag.source);
        scanned = start + tag.len();
        if tag.contains(HOLE) {
            text.push_str(&guard(&shape[copied..start]));
            tags.push((text.len()..text.len() + tag.len(), ()));
            text.push_str(tag);
            copied = scanned;
        }
    }
    Compiled::new(text + &guard(&shape[copied..]), tags)
}

/// Escapes the characters with which a value outside quotes could add an attribute.
fn escape_unquoted(tag: &str) -> String {
    let mut kept = String::with_capacity(tag.len());
    let (mut quote, mut is_text) = (None, false);
    let (mut follows_equals, mut is_unquoted_value) = (false, false);
    for letter in tag.chars() {
        let is_space = letter.is_ascii_whitespace();
        match letter {
            TEXT_START => is_text = true,
            HTML_START => is_text = follows_equals || is_unquoted_value,
            VALUE_END => is_text = false,
            _ if quote.is_some() => quote = quote.filter(|it| *it != letter),
            _ if is_text && (is_space || letter == '=') => {
                kept.push_str(if is_space { "&#32;" } else { "&#61;" });
                continue;
            }
            '"' | '\'' if follows_equals => quote = Some(letter),
            _ => {}
        }
        if is_space {
            is_unquoted_value = false;
        } else {
            is_unquoted_value |= follows_equals && quote.is_none();
            follows_equals = letter == '=' && quote.is_none() && !is_unquoted_value;
        }
        kept.push(letter);
    }
    kept
}

/// Writes a tag with `#` in place of each URL that contains a value and runs a script.
fn guard_tag(source: &str, guarded: &mut String) {
    let mut at = 0;
    for (name, range) in HtmlTag::read(source)
        .into_iter()
        .flat_map(|it| it.attributes)
    {
        let (name, url) = (name.to_ascii_lowercase(), &source[range.clone()]);
        let is_url = URL_ATTRIBUTES.iter().any(|it| name.ends_with(it));
        if is_url && url.contains(VALUE_END) && runs_script(url) {
            guarded.extend([&source[at..range.start], "#"]);
            at = range.end;
        }
    }
    guarded.push_str(&source[at..]);
}

/// Browsers ignore case, spaces and control characters in a scheme.
fn runs_script(url: &str) -> bool {
    let mut url = decode_entities(url);
    url.retain(|it| !it.is_whitespace() && !it.is_control() && !is_mark(it));
    url.make_ascii_lowercase();
    match url.split_once(':') {
        Some(("javascript" | "vbscript", _)) => true,
        Some(("data", rest)) => !IMAGE_DATA.iter().any(|it| rest.starts_with(it)),
        _ => false,
    }
}

/// Decodes the entities of a text as a browser does, except that `&nbsp;` becomes a space.
pub(crate) fn decode_entities(html: &str) -> String {
    if !html.contains('&') {
        return html.to_owned();
    }
    decode(&html.replace("&nbsp;", " "), Context::General)
}

/// Decodes an attribute's value, in which `&copy=1` is not an entity.
pub(crate) fn decode_attribute(value: &str) -> String {
    decode(value, Context::Attribute)
}

/// An entity never produces a mark.
fn decode(html: &str, context: Context) -> String {
    let mut text = String::with_capacity(html.len());
    for part in html.split_inclusive(is_mark) {
        let before_mark = part.trim_end_matches(is_mark);
        let decoded = htmlize::unescape_in(before_mark, context);
        text.extend([&without_marks(&decoded), &part[before_mark.len()..]]);
    }
    text
}
