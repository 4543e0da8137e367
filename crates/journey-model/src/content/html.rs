//! A tolerant scanner for HTML and MJML, and the rules for values inside tags.

use std::ops::Range;

use super::marks::{HTML_START, TEXT_START, VALUE_END, is_mark, may_have_marks};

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
/// The named entities that are decoded. Others stay as they are written.
const ENTITIES: [(&str, char); 24] = [
    ("amp", '&'),
    ("lt", '<'),
    ("gt", '>'),
    ("quot", '"'),
    ("apos", '\''),
    ("nbsp", ' '),
    ("copy", '©'),
    ("reg", '®'),
    ("trade", '™'),
    ("euro", '€'),
    ("pound", '£'),
    ("times", '×'),
    ("middot", '·'),
    ("bull", '•'),
    ("ndash", '–'),
    ("mdash", '—'),
    ("hellip", '…'),
    ("lsquo", '‘'),
    ("rsquo", '’'),
    ("ldquo", '“'),
    ("rdquo", '”'),
    ("rarr", '→'),
    ("zwnj", '\u{200C}'),
    ("colon", ':'),
];
/// The longest entity that is decoded, `&#x10FFFF;`, fits with room to spare.
const ENTITY_SIZE_BYTES_MAX: usize = 12;

/// A part of a document.
pub(super) enum Piece<'h> {
    Text(&'h str),
    Tag(HtmlTag<'h>),
    /// A comment or a doctype.
    Comment,
}

/// An opening or closing tag.
pub(super) struct HtmlTag<'h> {
    pub(super) name: &'h str,
    pub(super) is_closing: bool,
    /// The whole tag, with its angle brackets.
    pub(super) source: &'h str,
    /// Each attribute's name and the range of its value in `source`, without quotes.
    attributes: Vec<(&'h str, Range<usize>)>,
}

impl<'h> HtmlTag<'h> {
    /// Reads the tag at the start of the text. An unfinished tag extends to the end.
    fn read(text: &'h str) -> Option<Self> {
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

    pub(super) fn is_one_of(&self, names: &[&str]) -> bool {
        names.iter().any(|it| self.name.eq_ignore_ascii_case(it))
    }

    pub(super) fn attribute(&self, name: &str) -> Option<&'h str> {
        let mut attributes = self.attributes.iter();
        let (_, range) = attributes.find(|(it, _)| it.eq_ignore_ascii_case(name))?;
        Some(&self.source[range.clone()])
    }
}

/// Splits a document into text, tags and comments.
pub(super) fn pieces(html: &str) -> impl Iterator<Item = Piece<'_>> {
    let mut rest = html;
    std::iter::from_fn(move || {
        let through = |end: &str| rest.find(end).map_or(rest.len(), |at| at + end.len());
        let first = rest.chars().next()?;
        let (piece, size_bytes) = if rest.starts_with("<!--") {
            (Piece::Comment, through("-->"))
        } else if rest.starts_with("<!") {
            (Piece::Comment, through(">"))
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

/// Covers the cases in which escaping does not keep a marked value from becoming markup: a value
/// after `<`, a value outside quotes in a tag, and a value that makes a URL run a script.
///
/// Tags inside comments are covered too, because Outlook renders conditional comments.
pub(super) fn guard(marked: &str) -> String {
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
        match tag.source.contains(VALUE_END) {
            true => guard_tag(&keep_values_whole(tag.source), &mut guarded),
            false => guarded.push_str(tag.source),
        }
    }
    guarded + rest
}

/// Escapes the characters with which a value outside quotes could add an attribute.
fn keep_values_whole(tag: &str) -> String {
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

/// Decodes numeric entities and the common named ones. An entity never produces a mark.
pub(super) fn decode_entities(html: &str) -> String {
    let mut parts = html.split('&');
    let mut text = String::with_capacity(html.len());
    text.extend(parts.next());
    for part in parts {
        let head = &part[..part.floor_char_boundary(ENTITY_SIZE_BYTES_MAX)];
        let decoded = head
            .split_once(';')
            .and_then(|(name, _)| Some((entity(name)?, &part[name.len() + 1..])));
        let (letter, rest) = decoded.unwrap_or(('&', part));
        text.push(letter);
        text.push_str(rest);
    }
    text
}

fn entity(name: &str) -> Option<char> {
    let Some(number) = name.strip_prefix('#') else {
        return ENTITIES.iter().find(|it| it.0 == name).map(|it| it.1);
    };
    let code = match number.strip_prefix(['x', 'X']) {
        Some(digits) => u32::from_str_radix(digits, 16),
        None => number.parse(),
    };
    char::from_u32(code.ok()?).filter(|letter| !is_mark(*letter))
}
