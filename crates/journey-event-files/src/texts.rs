//! Splits a file into texts that are parsed independently: JSON values and table rows.
//!
//! ```text
//!   Window ─┬─ `{"` ─► one value, which can span several lines
//!           ├─ `[`  ─► the values of an array of any length, one by one
//!           └─ else ─► a row: a line, or several if quotes contain line breaks
//! ```
//!
//! An error affects only its own line. Splitting resumes at the next line.

mod json;
mod rows;

use encoding_rs::Encoding;
use journey_model::{LineProblem, RowEnd, line_size_bytes};

use crate::error::ReadError;
use crate::window::Window;

/// Maximum line length. An event with the largest allowed properties takes about 40 KiB. The limit
/// bounds memory use regardless of the decompressed size of a gzip file.
pub(crate) const LINE_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// Detects the format of a table and finds its row boundaries.
pub(crate) trait Rows {
    /// Detects the format from a sample at the start of the table.
    ///
    /// # Errors
    /// If no row of the table can be read.
    fn detect_format(&mut self, text: &str, first_line: u64) -> Result<(), ReadError>;
    /// Finds the end of the first row in `text`.
    fn row_end(&self, text: &str) -> RowEnd;
    /// The declared encoding for text that is not Unicode, if any.
    fn encoding(&self) -> Option<&'static Encoding> {
        None
    }
}

/// The kind of a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Json,
    Row,
}

/// Splits one file into texts.
pub(crate) struct Texts<R> {
    window: Window,
    /// The row splitter, if the file may contain a table.
    rows: Option<R>,
    is_format_detected: bool,
    /// The start line of the open JSON array, and whether it has yielded a value.
    list: Option<(u64, bool)>,
}

/// A text with its start line.
pub(crate) type Text<'t> = (u64, Result<(Kind, &'t str), LineProblem>);

impl<R: Rows> Texts<R> {
    pub(crate) const fn new(window: Window, rows: Option<R>) -> Self {
        Self {
            window,
            rows,
            is_format_detected: false,
            list: None,
        }
    }

    pub(crate) const fn rows(&self) -> Option<&R> {
        self.rows.as_ref()
    }

    /// The encoding of the rows, if it is not a Unicode encoding.
    pub(crate) const fn encoding(&self) -> Option<&'static Encoding> {
        self.window.legacy_encoding()
    }

    /// Passes each text and the row splitter to `on_text`, until it returns an error.
    pub(crate) fn read<E: From<ReadError>>(
        &mut self,
        mut on_text: impl FnMut(Text<'_>, Option<&mut R>) -> Result<(), E>,
    ) -> Result<(), E> {
        while self.skip_blank()? {
            let line = self.window.line();
            match self.find()? {
                Found::Nothing => {}
                Found::Text(_, n_bytes) if self.window.is_cut_off_at(n_bytes) => break,
                Found::Text(kind, n_bytes) => {
                    let text = std::str::from_utf8(&self.window.bytes()[..n_bytes]);
                    let text = text.map(|text| (kind, text)).map_err(|_| not_utf8());
                    on_text((line, text), self.rows.as_mut())?;
                    self.window.consume(n_bytes);
                }
                Found::TooLong => {
                    on_text((line, Err(too_long())), self.rows.as_mut())?;
                    self.skip_line()?;
                }
            }
        }
        let line = self.window.line();
        if let Some(problem) = self.window.take_damage_problem() {
            on_text((line, Err(problem)), self.rows.as_mut())?;
        } else if let Some((opened, _)) = self.list {
            let message = format!(
                "the list that begins at line {opened} is never closed; is the file truncated \
                 here?"
            );
            on_text(
                (line, Err(LineProblem::new("not_json", message))),
                self.rows.as_mut(),
            )?;
        }
        Ok(())
    }

    /// Advances to the next non-blank line. Returns `false` at the end of the file.
    fn skip_blank(&mut self) -> Result<bool, ReadError> {
        loop {
            let bytes = self.window.bytes();
            let first = bytes.iter().position(|byte| !byte.is_ascii_whitespace());
            let mut blank = &bytes[..first.unwrap_or(bytes.len())];
            if first.is_none() && blank.ends_with(b"\r") {
                // The `\n` of a CRLF may be in the next chunk.
                blank = &blank[..blank.len() - 1];
            }
            // Leading whitespace may be a row's first, empty columns.
            let line_end = blank.iter().rposition(|byte| matches!(byte, b'\n' | b'\r'));
            let n_bytes = match line_end {
                Some(last) => last + 1,
                None if blank.len() > LINE_SIZE_BYTES_MAX => blank.len(),
                None => 0,
            };
            self.window.consume(n_bytes);
            if first.is_some() {
                return Ok(true);
            }
            if !self.window.read_more()? {
                return Ok(false);
            }
        }
    }

    /// The length of the next line including its terminator, or `None` if it is too long.
    fn line(&mut self) -> Result<Option<usize>, ReadError> {
        self.line_from(0)
    }

    fn line_from(&mut self, start: usize) -> Result<Option<usize>, ReadError> {
        let mut searched = start;
        loop {
            let bytes = self.window.bytes();
            if let Some(n_bytes) = line_size_bytes(&bytes[searched..]) {
                let end = searched + n_bytes;
                return Ok((end - start <= LINE_SIZE_BYTES_MAX).then_some(end));
            }
            // The `\n` of a CRLF may be in the next chunk.
            searched = bytes.len().saturating_sub(1).max(start);
            if bytes.len() - start > LINE_SIZE_BYTES_MAX {
                return Ok(None);
            }
            if !self.window.read_more()? {
                return Ok(Some(self.window.bytes().len()));
            }
        }
    }

    fn skip_line(&mut self) -> Result<(), ReadError> {
        loop {
            let bytes = self.window.bytes();
            if let Some(n_bytes) = line_size_bytes(bytes) {
                self.window.consume(n_bytes);
                return Ok(());
            }
            let n_bytes = bytes.len() - usize::from(bytes.ends_with(b"\r"));
            self.window.consume(n_bytes);
            if !self.window.read_more()? {
                let n_left = self.window.bytes().len();
                self.window.consume(n_left);
                return Ok(());
            }
        }
    }
}

/// The result of [`Texts::find`].
#[derive(Debug)]
enum Found {
    /// A text and its length in bytes.
    Text(Kind, usize),
    /// Punctuation between values, already consumed.
    Nothing,
    TooLong,
}

fn not_utf8() -> LineProblem {
    let message = "the line is not UTF-8 text; convert the file (iconv -t UTF-8)";
    LineProblem::new("not_utf8", message)
}

fn too_long() -> LineProblem {
    let message = format!(
        "longer than {LINE_SIZE_BYTES_MAX} bytes; each event must be on one line and its \
         properties take at most 128 KiB"
    );
    LineProblem::new("line_too_long", message)
}
