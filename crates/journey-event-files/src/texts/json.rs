//! Finds JSON values: one per line, spanning several lines, or in an array.

use super::{Found, Kind, LINE_SIZE_BYTES_MAX, Rows, Texts};
use crate::error::ReadError;
use crate::json_extent::{Extent, JsonExtent};

/// Maximum size of a JSON value. Forwarders post batches of up to 4 MB.
const VALUE_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;

impl<R: Rows> Texts<R> {
    /// Finds the text at the current position.
    pub(super) fn find(&mut self) -> Result<Found, ReadError> {
        if self.list.is_some() {
            return self.find_in_list();
        }
        let is_json = match self.rows {
            None => true,
            Some(_) => self.begins_like_json()?,
        };
        if !is_json {
            return self.find_row();
        }
        let bytes = self.window.bytes();
        let at = n_blank(bytes);
        if bytes[at] == b'[' {
            self.list = Some((self.window.line(), false));
            self.window.consume(at + 1);
            return Ok(Found::Nothing);
        }
        if bytes[at] != b'{' {
            return self.json_line();
        }
        let end = match self.value_end(at)? {
            Extent::Complete(end) => self.rest_of_line(end)?,
            Extent::Incomplete | Extent::Invalid => None,
        };
        match end {
            Some((end, true)) => Ok(Found::Text(Kind::Json, end)),
            // A column may hold JSON.
            Some((_, false)) if self.rows.is_some() => self.find_row(),
            Some((end, false)) => Ok(Found::Text(Kind::Json, end)),
            None => self.json_line(),
        }
    }

    /// Whether the line is unambiguously JSON and not a table row. An ID in braces starts like an
    /// object, so the first byte is not enough.
    fn begins_like_json(&mut self) -> Result<bool, ReadError> {
        let line_end = self.line()?.unwrap_or(LINE_SIZE_BYTES_MAX);
        let line = &self.window.bytes()[..line_end];
        let mut texts = line.iter().filter(|byte| !byte.is_ascii_whitespace());
        Ok(match texts.next() {
            Some(b'{') => matches!(texts.next(), Some(b'"' | b'}') | None),
            Some(b'[') => matches!(texts.next(), Some(b'{' | b']') | None),
            _ => false,
        })
    }

    /// Finds the next value or the end of the open array.
    fn find_in_list(&mut self) -> Result<Found, ReadError> {
        let bytes = self.window.bytes();
        let at = n_blank(bytes);
        match bytes[at] {
            b']' => {
                self.list = None;
                self.window.consume(at + 1);
                return Ok(Found::Nothing);
            }
            b',' => {
                self.window.consume(at + 1);
                return Ok(Found::Nothing);
            }
            _ => {}
        }
        if let Extent::Complete(end) = self.value_end(at)?
            && matches!(self.next_byte_after(end)?, None | Some(b',' | b']'))
        {
            self.list = self.list.map(|(line, _)| (line, true));
            return Ok(Found::Text(Kind::Json, end));
        }
        // If no value was read yet, this was not an array but a line of invalid JSON.
        self.list = self.list.filter(|(_, has_values)| *has_values);
        self.json_line()
    }

    /// The first non-whitespace byte at or after `end`.
    fn next_byte_after(&mut self, end: usize) -> Result<Option<u8>, ReadError> {
        loop {
            let mut rest = self.window.bytes()[end..].iter();
            let next = rest.find(|byte| !byte.is_ascii_whitespace()).copied();
            let is_far = self.window.bytes().len() - end > LINE_SIZE_BYTES_MAX;
            if next.is_some() || is_far || !self.window.read_more()? {
                return Ok(next);
            }
        }
    }

    /// Returns the next line as JSON, and leaves validation to the parser.
    fn json_line(&mut self) -> Result<Found, ReadError> {
        let end = self.line()?;
        Ok(end.map_or(Found::TooLong, |end| Found::Text(Kind::Json, end)))
    }

    /// Finds the end of the JSON value that starts at offset `at`.
    fn value_end(&mut self, at: usize) -> Result<Extent, ReadError> {
        let mut value = JsonExtent::new();
        loop {
            let extent = value.scan(&self.window.bytes()[at..]);
            match extent {
                Extent::Complete(n_bytes) => return Ok(Extent::Complete(at + n_bytes)),
                Extent::Invalid => return Ok(extent),
                Extent::Incomplete => {}
            }
            if self.window.bytes().len() > VALUE_SIZE_BYTES_MAX || !self.window.read_more()? {
                return Ok(extent);
            }
        }
    }

    /// The end of the line that contains offset `end`, and whether the rest of it is blank.
    fn rest_of_line(&mut self, end: usize) -> Result<Option<(usize, bool)>, ReadError> {
        let line_end = self.line_from(end)?;
        Ok(line_end.map(|line_end| {
            let rest = &self.window.bytes()[end..line_end];
            (line_end, rest.iter().all(u8::is_ascii_whitespace))
        }))
    }
}

fn n_blank(bytes: &[u8]) -> usize {
    let first = bytes.iter().position(|byte| !byte.is_ascii_whitespace());
    first.unwrap_or(0)
}
