//! Finds table rows.

use std::borrow::Cow;

use journey_model::RowEnd;

use super::{Found, Kind, LINE_SIZE_BYTES_MAX, Rows, Texts};
use crate::error::ReadError;

/// Size of the sample for format detection: thousands of rows, so that it includes rare values of
/// each column.
const SAMPLE_SIZE_BYTES: usize = 1024 * 1024;

impl<R: Rows> Texts<R> {
    /// Finds the row at the current position.
    pub(super) fn find_row(&mut self) -> Result<Found, ReadError> {
        if !self.is_format_detected {
            self.is_format_detected = true;
            let declared = self.rows.as_ref().and_then(Rows::encoding);
            self.window.allow_legacy_encoding(declared);
            self.window.fill(SAMPLE_SIZE_BYTES)?;
            if let Some(rows) = &mut self.rows {
                rows.detect_format(valid_utf8_prefix(self.window.bytes()), self.window.line())?;
            }
        }
        let Some(line_end) = self.line()? else {
            return Ok(Found::TooLong);
        };
        if valid_utf8_prefix(&self.window.bytes()[..line_end]).len() < line_end {
            return Ok(Found::Text(Kind::Row, line_end));
        }
        let mut reach = line_end;
        loop {
            let is_all = reach == self.window.bytes().len() && self.window.is_at_end();
            let text = valid_utf8_prefix(&self.window.bytes()[..reach]);
            let text = if is_all {
                Cow::Owned(format!("{text}\n"))
            } else {
                Cow::Borrowed(text)
            };
            let row_end = self.rows.as_ref().map(|rows| rows.row_end(&text));
            if let Some(RowEnd::At(end)) = row_end {
                return Ok(Found::Text(Kind::Row, end.min(reach)));
            }
            // A quote is open, so the row continues. If it never closes, the row is one line.
            if is_all || reach > LINE_SIZE_BYTES_MAX {
                return Ok(Found::Text(Kind::Row, line_end));
            }
            self.window.fill(reach * 2)?;
            reach = (reach * 2).min(self.window.bytes().len());
        }
    }
}

/// The longest prefix that is valid UTF-8.
fn valid_utf8_prefix(bytes: &[u8]) -> &str {
    let n_valid = match std::str::from_utf8(bytes) {
        Ok(text) => return text,
        Err(error) => error.valid_up_to(),
    };
    std::str::from_utf8(&bytes[..n_valid]).unwrap_or_default()
}
