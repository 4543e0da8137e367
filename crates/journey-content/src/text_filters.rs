//! The filters that shorten, split and encode text.

use minijinja::value::Value;
use minijinja::{Environment, Error, State};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

use crate::escaping::escape;
use crate::filters::{or_empty, text_of, too_large};
use crate::html::{Piece, decode_entities, pieces};
use crate::limits::{FILTER_ITEMS_MAX, VALUE_SIZE_BYTES_MAX};
use crate::lists::{List, fault, too_many_items};
use crate::marks::{ADDRESS, ENCODED_ADDRESS, ENCODED_LINKS, LINKS, MESSAGE_TOKEN};

pub(crate) fn add_text_filters(environment: &mut Environment<'_>) {
    environment.add_filter("urlencode", urlencode);
    environment.add_filter("truncate", truncate);
    environment.add_filter("striptags", striptags);
    environment.add_filter("split", split);
    environment.add_filter("slugify", slugify);
    environment.add_filter("nl2br", nl2br);
    environment.add_filter("pluralize", pluralize);
}

fn text(state: &State, value: &Value) -> Result<String, Error> {
    Ok(text_of(state, &or_empty(value))?.as_str().to_owned())
}

fn bounded(text: String) -> Result<String, Error> {
    if text.len() > VALUE_SIZE_BYTES_MAX {
        Err(too_large())
    } else {
        Ok(text)
    }
}

fn urlencode(state: &State, value: &Value) -> Result<String, Error> {
    bounded(percent_encode(&text(state, value)?))
}

/// Encodes everything except the unreserved characters of RFC 3986. A link placeholder becomes the
/// placeholder of the encoded link.
pub(crate) fn percent_encode(text: &str) -> String {
    const DIGITS: &[u8; 16] = b"0123456789ABCDEF";
    let mut encoded = String::with_capacity(text.len());
    for letter in text.chars() {
        if let Some(idx) = LINKS.iter().position(|it| *it == letter) {
            encoded.push(ENCODED_LINKS[idx]);
        } else if letter == ADDRESS {
            encoded.push(ENCODED_ADDRESS);
        } else if letter.is_ascii_alphanumeric()
            || matches!(letter, '-' | '.' | '_' | '~' | MESSAGE_TOKEN)
        {
            encoded.push(letter);
        } else {
            for byte in letter.encode_utf8(&mut [0; 4]).bytes() {
                let digit = |bits: u8| char::from(DIGITS[usize::from(bits)]);
                encoded.extend(['%', digit(byte >> 4), digit(byte & 15)]);
            }
        }
    }
    encoded
}

/// Shortens a text to at most `length` characters, including the ending, at a space if possible.
fn truncate(
    state: &State,
    value: &Value,
    length: usize,
    ending: Option<&str>,
) -> Result<String, Error> {
    let text = text(state, value)?;
    if text.chars().count() <= length {
        return Ok(text);
    }
    let ending = ending.unwrap_or("…");
    let n_kept = length.saturating_sub(ending.chars().count());
    let end = text.char_indices().nth(n_kept).map_or(0, |(at, _)| at);
    let (mut kept, rest) = text.split_at(end);
    if !rest.starts_with(char::is_whitespace) {
        let words = kept.rsplit_once(char::is_whitespace);
        kept = words.map_or(kept, |(whole_words, _)| whole_words);
    }
    bounded(format!("{}{ending}", kept.trim_end()))
}

/// Removes tags, decodes entities and collapses whitespace. The result is text, not HTML.
fn striptags(state: &State, value: &Value) -> Result<String, Error> {
    let html = text(state, value)?;
    let parts = pieces(&html).map(|piece| match piece {
        Piece::Text(text) => text,
        Piece::Tag(tag) if tag.is_one_of(&["br", "p", "div", "li", "td"]) => " ",
        Piece::Tag(_) | Piece::Comment(_) => "",
    });
    let text = decode_entities(&parts.collect::<String>());
    Ok(text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Splits at a separator, or at whitespace.
fn split(state: &State, value: &Value, separator: Option<&str>) -> Result<Value, Error> {
    let text = text(state, value)?;
    let parts: Vec<&str> = match separator.filter(|_| !text.is_empty()) {
        Some(separator) => text.split(separator).take(FILTER_ITEMS_MAX + 1).collect(),
        None => text.split_whitespace().take(FILTER_ITEMS_MAX + 1).collect(),
    };
    if parts.len() > FILTER_ITEMS_MAX {
        Err(too_many_items())
    } else {
        Ok(List::of(parts.into_iter().map(Value::from)))
    }
}

/// Joins the words in lowercase and without accents with hyphens.
fn slugify(state: &State, value: &Value) -> Result<String, Error> {
    let text = text(state, value)?.to_lowercase();
    let is_latin_accent = |it: &char| is_combining_mark(*it) && *it < '\u{370}';
    let text: String = text.nfd().filter(|it| !is_latin_accent(it)).nfc().collect();
    let words = text.split(|it: char| !it.is_alphanumeric() && !is_combining_mark(it));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    bounded(words.join("-"))
}

/// Turns line breaks into `<br>` in HTML. In a text field, the value stays as it is.
fn nl2br(state: &State, value: &Value) -> Result<Value, Error> {
    let text = text(state, value)?;
    if *state.auto_escape() == minijinja::AutoEscape::None {
        return Ok(Value::from(text));
    }
    let html = if value.is_safe() { text } else { escape(&text) };
    let html = html.replace("\r\n", "\n").replace('\n', "<br>");
    Ok(Value::from_safe_string(bounded(html)?))
}

/// Selects the singular for the number 1 or a list of one item. The default endings are none and `s`.
fn pluralize(value: &Value, singular: Option<&str>, plural: Option<&str>) -> Result<String, Error> {
    let is_one = match value.len().filter(|_| value.as_str().is_none()) {
        Some(n_items) => n_items == 1,
        None => {
            let number = value.to_string().trim().parse::<f64>().map_err(|_| {
                let reason = "`pluralize` needs a number or a list";
                fault(reason.to_owned())
            })?;
            number == 1.0
        }
    };
    let word = match (singular, plural) {
        (Some(singular), Some(plural)) => [plural, singular],
        (ending, _) => [ending.unwrap_or("s"), ""],
    };
    Ok(word[usize::from(is_one)].to_owned())
}
