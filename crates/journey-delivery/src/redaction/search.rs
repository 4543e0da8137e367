//! Finds secrets in a text: literally, in Base64, and with the escapes of URLs, JSON and HTML.

use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;

/// Replaces each secret.
pub(super) const REDACTED: &str = "[redacted]";

/// The escapes that have a name instead of a number.
const NAMED_ESCAPES: [(&str, char); 9] = [
    ("\\\"", '"'),
    ("\\'", '\''),
    ("\\/", '/'),
    ("\\\\", '\\'),
    ("&amp;", '&'),
    ("&apos;", '\''),
    ("&gt;", '>'),
    ("&lt;", '<'),
    ("&quot;", '"'),
];
/// The most characters between `&#` and `;` in an HTML character reference, as in `&#x10FFFF;`.
const REFERENCE_CHARS_MAX: usize = 7;

/// The byte sequences that reveal a secret. None is empty.
#[derive(Default)]
pub(super) struct Patterns(Vec<Vec<u8>>);

impl Patterns {
    /// Adds a secret, unless it is shorter than `size_bytes_min`, which must be at least 2.
    pub(super) fn add(&mut self, secret: &str, size_bytes_min: usize) {
        let secret = secret.trim();
        if secret.len() < size_bytes_min {
            return;
        }
        // A server can echo a part of a URL as it was sent, or decoded.
        let unescaped = Reading::of(secret, escape_at).bytes;
        let forms = [0, 1, 2].map(|n_before| base64_within(secret, n_before));
        let forms = forms.iter().map(String::as_str).chain([secret]);
        let patterns = forms.map(|form| Reading::of(form, |_| None).bytes);
        for pattern in patterns.chain([unescaped]) {
            if pattern.len() >= size_bytes_min && !self.0.contains(&pattern) {
                self.0.push(pattern);
            }
        }
    }

    /// Replaces every occurrence. Overlapping ones get one replacement.
    pub(super) fn redact(&self, text: &str) -> String {
        if self.0.is_empty() {
            return text.to_owned();
        }
        let mut found = Vec::new();
        for reading in [Reading::of(text, |_| None), Reading::of(text, escape_at)] {
            for pattern in &self.0 {
                found.extend(reading.find(pattern));
            }
        }
        found.sort_by_key(|range| range.start);
        let (mut redacted, mut end) = (String::new(), 0);
        for range in found {
            if range.start >= end {
                redacted.push_str(&text[end..range.start]);
                redacted.push_str(REDACTED);
            }
            end = end.max(range.end);
        }
        redacted.push_str(&text[end..]);
        redacted
    }
}

/// The Base64 characters that depend only on the secret, if `n_before` bytes precede it. Basic
/// authentication and SMTP encode a password together with the user name.
fn base64_within(secret: &str, n_before: usize) -> String {
    let mut bytes = vec![0; n_before];
    bytes.extend_from_slice(secret.as_bytes());
    let encoded = STANDARD_NO_PAD.encode(&bytes);
    encoded[(n_before * 8).div_ceil(6)..bytes.len() * 8 / 6].to_owned()
}

/// The bytes that a text stands for. A plus sign counts as a space, as in a form.
struct Reading {
    bytes: Vec<u8>,
    /// The position in the text of each byte's character or escape, and then the text's length.
    offsets: Vec<usize>,
}

/// An escape at the start of a text.
struct Escape {
    decoded: Vec<u8>,
    size_bytes: usize,
}

impl Reading {
    fn of(text: &str, read_escape: fn(&str) -> Option<Escape>) -> Self {
        let (mut bytes, mut offsets, mut offset) = (Vec::new(), Vec::new(), 0);
        while let Some(letter) = text[offset..].chars().next() {
            let escape = read_escape(&text[offset..]);
            let literal = &text.as_bytes()[offset..offset + letter.len_utf8()];
            let (decoded, size_bytes) = match &escape {
                Some(escape) => (escape.decoded.as_slice(), escape.size_bytes),
                None => (literal, literal.len()),
            };
            for &byte in decoded {
                bytes.push(if byte == b'+' { b' ' } else { byte });
                offsets.push(offset);
            }
            offset += size_bytes;
        }
        offsets.push(text.len());
        Self { bytes, offsets }
    }

    /// The ranges of the text that stand for the pattern.
    fn find(&self, pattern: &[u8]) -> Vec<Range<usize>> {
        let windows = self.bytes.windows(pattern.len()).enumerate();
        windows
            .filter(|(_, window)| *window == pattern)
            .map(|(start, _)| self.offsets[start]..self.offsets[start + pattern.len()])
            .collect()
    }
}

impl Escape {
    fn of_char(letter: char, size_bytes: usize) -> Self {
        Self {
            decoded: letter.to_string().into_bytes(),
            size_bytes,
        }
    }
}

fn escape_at(text: &str) -> Option<Escape> {
    if !text.starts_with(['%', '\\', '&']) {
        return None;
    }
    if let Some(rest) = text.strip_prefix('%') {
        return Some(Escape {
            decoded: vec![u8::from_str_radix(rest.get(..2)?, 16).ok()?],
            size_bytes: "%00".len(),
        });
    }
    if let Some(rest) = text.strip_prefix("\\u") {
        let code = u32::from_str_radix(rest.get(..4)?, 16).ok()?;
        return Some(Escape::of_char(char::from_u32(code)?, "\\u0000".len()));
    }
    if let Some(rest) = text.strip_prefix("&#") {
        let mut head = rest.bytes().take(REFERENCE_CHARS_MAX + 1);
        let number = &rest[..head.position(|byte| byte == b';')?];
        let code = match number.strip_prefix(['x', 'X']) {
            Some(hex) => u32::from_str_radix(hex, 16).ok()?,
            None => number.parse::<u32>().ok()?,
        };
        let size_bytes = "&#;".len() + number.len();
        return Some(Escape::of_char(char::from_u32(code)?, size_bytes));
    }
    let mut named = NAMED_ESCAPES.into_iter();
    let (name, letter) = named.find(|(name, _)| text.starts_with(*name))?;
    Some(Escape::of_char(letter, name.len()))
}
