//! A lossless JSON parser. General-purpose parsers round integers that exceed 64 bits.
//!
//! ```text
//!   text ──► Reader: bounded nesting, each name once ──► Value, numbers by Value::decimal
//! ```

use std::collections::BTreeMap;

use crate::limits::JSON_DEPTH_MAX;
use crate::value::Value;

/// A JSON syntax error.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason} at {place}")]
pub struct JsonFault {
    /// A human-readable description of the error.
    pub reason: String,
    /// `column 5`, or `line 2 column 5` in multi-line input. 1-based; columns count characters.
    pub place: String,
    /// Whether the input is truncated, so that more input could make it valid.
    pub ends_early: bool,
}

/// Parses one JSON value with optional surrounding whitespace. Duplicate keys in an object are
/// rejected, because parsers disagree on which one wins.
///
/// # Errors
/// The first [`JsonFault`].
pub fn read_json(text: &str) -> Result<Value, JsonFault> {
    let mut reader = Reader {
        text,
        at: 0,
        depth_left: JSON_DEPTH_MAX,
    };
    let value = reader.value()?;
    match reader.next_byte() {
        None => Ok(value),
        Some(_) => Err(reader.fault("unexpected data after the value")),
    }
}

struct Reader<'t> {
    text: &'t str,
    /// The current byte offset, always on a character boundary.
    at: usize,
    depth_left: usize,
}

impl Reader<'_> {
    fn value(&mut self) -> Result<Value, JsonFault> {
        match self.next_byte() {
            Some(b'{') => self.nested(Self::map),
            Some(b'[') => self.nested(Self::list),
            Some(b'"') => self.quoted().map(Value::Text),
            Some(b'-' | b'0'..=b'9') => self.number(),
            Some(_) => {
                let words = [
                    ("null", Value::Null),
                    ("true", Value::Bool(true)),
                    ("false", Value::Bool(false)),
                ];
                let rest = &self.text[self.at..];
                let known = words.into_iter().find(|(word, _)| rest.starts_with(word));
                let (word, value) = known.ok_or_else(|| self.expected("a value"))?;
                self.at += word.len();
                Ok(value)
            }
            None => Err(self.expected("a value")),
        }
    }

    /// Parses an array or an object, and enforces the depth limit.
    fn nested(
        &mut self,
        read: fn(&mut Self) -> Result<Value, JsonFault>,
    ) -> Result<Value, JsonFault> {
        if self.depth_left == 0 {
            return Err(self.fault(&format!("it nests deeper than {JSON_DEPTH_MAX} levels")));
        }
        self.depth_left -= 1;
        self.at += 1;
        let value = read(self);
        self.depth_left += 1;
        value
    }

    fn list(&mut self) -> Result<Value, JsonFault> {
        let mut items = Vec::new();
        if self.take(b']') {
            return Ok(Value::List(items));
        }
        loop {
            items.push(self.value()?);
            if !self.take(b',') {
                break;
            }
        }
        self.require(b']', "`,` or `]`")?;
        Ok(Value::List(items))
    }

    fn map(&mut self) -> Result<Value, JsonFault> {
        let mut fields = BTreeMap::new();
        if self.take(b'}') {
            return Ok(Value::Map(fields));
        }
        loop {
            if self.next_byte() != Some(b'"') {
                return Err(self.expected("a name in quotes"));
            }
            let start = self.at;
            let name = self.quoted()?;
            if fields.contains_key(&name) {
                self.at = start;
                return Err(self.fault(&format!("`{name}` is written twice")));
            }
            self.require(b':', "`:`")?;
            let value = self.value()?;
            fields.insert(name, value);
            if !self.take(b',') {
                break;
            }
        }
        self.require(b'}', "`,` or `}`")?;
        Ok(Value::Map(fields))
    }

    /// Parses a string, including both quotes.
    fn quoted(&mut self) -> Result<String, JsonFault> {
        self.at += 1;
        let mut text = String::new();
        loop {
            let rest = &self.text[self.at..];
            let plain = rest.bytes().position(crate::value::needs_json_escape);
            let n_plain = plain.unwrap_or(rest.len());
            text.push_str(&rest[..n_plain]);
            self.at += n_plain;
            match rest.as_bytes().get(n_plain) {
                Some(b'"') => {
                    self.at += 1;
                    return Ok(text);
                }
                Some(b'\\') => text.push(self.escaped()?),
                Some(_) => {
                    return Err(self.fault("unescaped control character in a string"));
                }
                None => return Err(self.expected("the closing quote of a string")),
            }
        }
    }

    /// Parses an escape sequence, starting at its backslash.
    fn escaped(&mut self) -> Result<char, JsonFault> {
        let letter = self.text[self.at + 1..].chars().next();
        let c = match letter {
            Some(c @ ('"' | '\\' | '/')) => c,
            Some('b') => '\u{8}',
            Some('f') => '\u{c}',
            Some('n') => '\n',
            Some('r') => '\r',
            Some('t') => '\t',
            Some('u') => return self.unicode(),
            Some(_) => return Err(self.fault("`\\` starts an invalid escape sequence")),
            None => {
                self.at = self.text.len();
                return Err(self.expected("the rest of an escape sequence"));
            }
        };
        self.at += 2;
        Ok(c)
    }

    /// Parses `\uXXXX` or a surrogate pair.
    fn unicode(&mut self) -> Result<char, JsonFault> {
        let unit = |at: usize| {
            let digits = self.text[at..].strip_prefix("\\u")?.get(..4)?;
            let is_hex = digits.bytes().all(|byte| byte.is_ascii_hexdigit());
            is_hex.then(|| u16::from_str_radix(digits, 16).ok())?
        };
        let first = unit(self.at);
        let Some(first) = first else {
            return Err(self.fault("`\\u` needs four hexadecimal digits"));
        };
        let is_pair = (0xD800..0xDC00).contains(&first);
        let second = is_pair.then(|| unit(self.at + 6)).flatten();
        let mut decoded = char::decode_utf16([first].into_iter().chain(second));
        let Some(Ok(c)) = decoded.next() else {
            return Err(self.fault("unpaired surrogate"));
        };
        self.at += if is_pair { 12 } else { 6 };
        Ok(c)
    }

    fn number(&mut self) -> Result<Value, JsonFault> {
        let start = self.at;
        self.skip(|byte| byte == b'-');
        let has_leading_zero = self.text[self.at..].starts_with('0');
        let n_whole = self.skip_digits();
        let mut is_fine = n_whole > 0 && (n_whole == 1 || !has_leading_zero);
        if self.skip(|byte| byte == b'.') {
            is_fine &= self.skip_digits() > 0;
        }
        if self.skip(|byte| matches!(byte, b'e' | b'E')) {
            self.skip(|byte| matches!(byte, b'+' | b'-'));
            is_fine &= self.skip_digits() > 0;
        }
        let number = &self.text[start..self.at];
        if is_fine && let Some(value) = Value::decimal(number) {
            return Ok(value);
        }
        let ends_early = self.at == self.text.len();
        let reason = if is_fine {
            format!("`{number}` is out of range")
        } else {
            format!("`{number}` is not a JSON number (put an id in quotes)")
        };
        self.at = start;
        Err(JsonFault {
            ends_early: ends_early && !is_fine,
            ..self.fault(&reason)
        })
    }

    /// Skips the next byte if it matches the predicate.
    fn skip(&mut self, is_meant: impl Fn(u8) -> bool) -> bool {
        let next = self.text.as_bytes().get(self.at);
        let is_there = next.is_some_and(|byte| is_meant(*byte));
        self.at += usize::from(is_there);
        is_there
    }

    fn skip_digits(&mut self) -> usize {
        let start = self.at;
        while self.skip(|byte| byte.is_ascii_digit()) {}
        self.at - start
    }

    /// Skips whitespace and returns the next byte without consuming it.
    fn next_byte(&mut self) -> Option<u8> {
        while self.skip(|byte| matches!(byte, b' ' | b'\t' | b'\n' | b'\r')) {}
        self.text.as_bytes().get(self.at).copied()
    }

    fn take(&mut self, byte: u8) -> bool {
        let is_next = self.next_byte() == Some(byte);
        self.at += usize::from(is_next);
        is_next
    }

    fn require(&mut self, byte: u8, what: &str) -> Result<(), JsonFault> {
        if self.take(byte) {
            Ok(())
        } else {
            Err(self.expected(what))
        }
    }

    fn expected(&self, what: &str) -> JsonFault {
        let found = self.text[self.at..].chars().next();
        let instead = found.map_or_else(
            || "the end".to_owned(),
            |c| format!("`{}`", if c.is_control() { ' ' } else { c }),
        );
        JsonFault {
            ends_early: found.is_none(),
            ..self.fault(&format!("expected {what}, found {instead}"))
        }
    }

    fn fault(&self, reason: &str) -> JsonFault {
        let before = &self.text[..self.at];
        let line_start = before.rfind('\n').map_or(0, |end| end + 1);
        let mut place = format!("column {}", before[line_start..].chars().count() + 1);
        if self.text.trim_end().contains('\n') {
            place = format!("line {} {place}", before.matches('\n').count() + 1);
        }
        JsonFault {
            reason: reason.to_owned(),
            place,
            ends_early: false,
        }
    }
}

#[cfg(test)]
mod tests;
