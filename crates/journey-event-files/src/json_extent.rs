//! Finds the end of a JSON value that is followed by other values or spans several lines.
//!
//! Only the structure is checked. The JSON parser validates strings, numbers and literals later.
//! The structure is enough to detect a truncated line as soon as the next line starts.

use journey_types::limits::JSON_DEPTH_MAX;

/// The result of scanning for the end of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// The value is complete and has this many bytes.
    Complete(usize),
    /// The value continues beyond the available bytes.
    Incomplete,
    /// The bytes are not valid JSON.
    Invalid,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Expected {
    Value,
    /// At the start of a list.
    ValueOrEnd,
    Name,
    /// At the start of an object.
    NameOrEnd,
    Colon,
    CommaOrEnd,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Token {
    None,
    Text {
        is_name: bool,
        is_escaped: bool,
    },
    /// A number, `true`, `false` or `null`.
    Literal,
}

/// An incremental scanner for one JSON value.
#[derive(Debug)]
pub(crate) struct JsonExtent {
    n_bytes: usize,
    expected: Expected,
    token: Token,
    /// For each open bracket, whether it starts an object.
    open: Vec<bool>,
}

impl JsonExtent {
    pub(crate) const fn new() -> Self {
        Self {
            n_bytes: 0,
            expected: Expected::Value,
            token: Token::None,
            open: Vec::new(),
        }
    }

    /// Continues the scan. `bytes` must start at the value; bytes seen earlier are skipped.
    pub(crate) fn scan(&mut self, bytes: &[u8]) -> Extent {
        while let Some(byte) = bytes.get(self.n_bytes) {
            // A literal ends before the current byte, which is not part of it.
            let is_past_end = self.token == Token::Literal && self.open.is_empty();
            if !self.step(*byte) {
                return Extent::Invalid;
            }
            if self.token == Token::None
                && self.open.is_empty()
                && self.expected == Expected::CommaOrEnd
            {
                return Extent::Complete(self.n_bytes + usize::from(!is_past_end));
            }
            self.n_bytes += 1;
        }
        Extent::Incomplete
    }

    /// Consumes one byte. Returns `false` if the byte is invalid here.
    fn step(&mut self, byte: u8) -> bool {
        match self.token {
            Token::Text {
                is_name,
                is_escaped,
            } => match byte {
                _ if is_escaped => {
                    self.token = Token::Text {
                        is_name,
                        is_escaped: false,
                    };
                }
                b'\\' => {
                    self.token = Token::Text {
                        is_name,
                        is_escaped: true,
                    };
                }
                b'"' => {
                    self.token = Token::None;
                    self.expected = if is_name {
                        Expected::Colon
                    } else {
                        Expected::CommaOrEnd
                    };
                }
                ..b' ' => return false,
                _ => {}
            },
            Token::Literal if is_literal_byte(byte) => {}
            Token::Literal => {
                self.token = Token::None;
                self.expected = Expected::CommaOrEnd;
                // Bytes after the top-level value are not checked.
                return self.open.is_empty() || self.step_between_tokens(byte);
            }
            Token::None => return self.step_between_tokens(byte),
        }
        true
    }

    /// Consumes a byte outside of strings and literals.
    fn step_between_tokens(&mut self, byte: u8) -> bool {
        use Expected as E;
        let takes_value = matches!(self.expected, E::Value | E::ValueOrEnd);
        let is_name = matches!(self.expected, E::Name | E::NameOrEnd);
        match byte {
            b' ' | b'\t' | b'\n' | b'\r' => {}
            b'{' | b'[' if takes_value && self.open.len() < JSON_DEPTH_MAX => {
                let is_object = byte == b'{';
                self.open.push(is_object);
                self.expected = if is_object {
                    E::NameOrEnd
                } else {
                    E::ValueOrEnd
                };
            }
            b'"' if takes_value || is_name => {
                self.token = Token::Text {
                    is_name,
                    is_escaped: false,
                };
            }
            b'}' | b']'
                if matches!(self.expected, E::CommaOrEnd | E::NameOrEnd | E::ValueOrEnd) =>
            {
                if self.open.pop() != Some(byte == b'}') {
                    return false;
                }
                self.expected = E::CommaOrEnd;
            }
            b',' if self.expected == E::CommaOrEnd => {
                let is_object = self.open.last() == Some(&true);
                self.expected = if is_object { E::Name } else { E::Value };
            }
            b':' if self.expected == E::Colon => self.expected = E::Value,
            _ if takes_value && is_literal_byte(byte) => self.token = Token::Literal,
            _ => return false,
        }
        true
    }
}

const fn is_literal_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'+' | b'.')
}

#[cfg(test)]
mod tests;
