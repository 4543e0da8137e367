//! Cuts a file into texts that are read for themselves: JSON values, and rows of a table.
//!
//! ```text
//!   Window ─┬─ `{"` ─► one value, over as many lines as it takes
//!           ├─ `[`  ─► the values of a list, one by one, however long it is
//!           └─ else ─► a row: a line, or several where quotes hold line breaks
//! ```
//!
//! What is wrong costs its line, and the next one is looked at afresh.

mod json;
mod rows;

use encoding_rs::Encoding;
use journey_model::{LineProblem, RowEnd, line_size_bytes};

use crate::error::ReadError;
use crate::window::Window;

/// Longest line that is read: an event with full properties takes about 40 KiB. However much a gzip
/// file unpacks to, no more than a line of it is in memory.
pub(crate) const LINE_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// How rows of a table are cut, and what is looked at before.
pub(crate) trait Rows {
    /// Looks at the text with which the table begins.
    ///
    /// # Errors
    /// When no row of it can be read.
    fn look_at(&mut self, text: &str, first_line: u64) -> Result<(), ReadError>;
    /// How far the first row of a text reaches.
    fn row_end(&self, text: &str) -> RowEnd;
    /// The encoding of texts that are no UTF, where it is known.
    fn encoding(&self) -> Option<&'static Encoding>;
}

/// What was found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Json,
    Row,
}

/// The texts of one file.
pub(crate) struct Texts<R> {
    window: Window,
    /// Of a table, if there may be one.
    rows: Option<R>,
    has_looked: bool,
    /// Whether letters beyond ASCII have shown that the text is UTF-8, or its encoding is settled.
    is_encoding_settled: bool,
    /// Told once, where rows are in another encoding than UTF-8.
    encoding: Option<&'static Encoding>,
    /// The line of a list that is open, and whether something of it was read.
    list: Option<(u64, bool)>,
}

/// One text and the line at which it begins.
pub(crate) type Text<'t> = (u64, Result<(Kind, &'t str), LineProblem>);

impl<R: Rows> Texts<R> {
    pub(crate) const fn new(window: Window, rows: Option<R>) -> Self {
        Self {
            window,
            rows,
            has_looked: false,
            is_encoding_settled: false,
            encoding: None,
            list: None,
        }
    }

    pub(crate) const fn rows(&self) -> Option<&R> {
        self.rows.as_ref()
    }

    /// The encoding of the rows, where it is none of Unicode.
    pub(crate) const fn encoding(&self) -> Option<&'static Encoding> {
        self.encoding
    }

    /// Gives each text to `take`, with what cuts the rows, until it asks to stop.
    pub(crate) fn read<E: From<ReadError>>(
        &mut self,
        mut take: impl FnMut(Text<'_>, Option<&mut R>) -> Result<(), E>,
    ) -> Result<(), E> {
        while self.skip_blank()? {
            let line = self.window.line();
            match self.find()? {
                Found::Nothing => {}
                Found::Text(_, n_bytes) if self.window.is_cut_off_at(n_bytes) => break,
                Found::Text(kind, n_bytes) => {
                    let text = std::str::from_utf8(&self.window.bytes()[..n_bytes]);
                    let text = text.map(|text| (kind, text)).map_err(|_| not_utf8());
                    take((line, text), self.rows.as_mut())?;
                    self.window.take(n_bytes);
                }
                Found::TooLong => {
                    take((line, Err(too_long())), self.rows.as_mut())?;
                    self.skip_line()?;
                }
            }
        }
        let line = self.window.line();
        if let Some(problem) = self.window.take_damage_problem() {
            take((line, Err(problem)), self.rows.as_mut())?;
        } else if let Some((opened, _)) = self.list {
            let message = format!(
                "the list that begins at line {opened} is never closed; is the file truncated \
                 here?"
            );
            take(
                (line, Err(LineProblem::new("not_json", message))),
                self.rows.as_mut(),
            )?;
        }
        Ok(())
    }

    /// Moves on to the first line that holds something; false at the end.
    fn skip_blank(&mut self) -> Result<bool, ReadError> {
        loop {
            let bytes = self.window.bytes();
            let first = bytes.iter().position(|byte| !byte.is_ascii_whitespace());
            let mut blank = &bytes[..first.unwrap_or(bytes.len())];
            if first.is_none() && blank.ends_with(b"\r") {
                // Its `\n` may still come.
                blank = &blank[..blank.len() - 1];
            }
            // The blanks before a row may be its first columns.
            let line_end = blank.iter().rposition(|byte| matches!(byte, b'\n' | b'\r'));
            let n_bytes = match line_end {
                Some(last) => last + 1,
                None if blank.len() > LINE_SIZE_BYTES_MAX => blank.len(),
                None => 0,
            };
            self.window.take(n_bytes);
            if first.is_some() {
                return Ok(true);
            }
            if !self.window.read_on()? {
                return Ok(false);
            }
        }
    }

    /// The bytes of the first line with its end; `None` where it is too long.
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
            // A `\r` at the end may have its `\n` still to come.
            searched = bytes.len().saturating_sub(1).max(start);
            if bytes.len() - start > LINE_SIZE_BYTES_MAX {
                return Ok(None);
            }
            if !self.window.read_on()? {
                return Ok(Some(self.window.bytes().len()));
            }
        }
    }

    fn skip_line(&mut self) -> Result<(), ReadError> {
        loop {
            let bytes = self.window.bytes();
            if let Some(n_bytes) = line_size_bytes(bytes) {
                self.window.take(n_bytes);
                return Ok(());
            }
            let n_bytes = bytes.len() - usize::from(bytes.ends_with(b"\r"));
            self.window.take(n_bytes);
            if !self.window.read_on()? {
                let n_left = self.window.bytes().len();
                self.window.take(n_left);
                return Ok(());
            }
        }
    }
}

/// What [`Texts::find`] found.
#[derive(Debug)]
enum Found {
    /// A text of so many bytes.
    Text(Kind, usize),
    /// Punctuation between values, which was taken.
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
         properties take at most 32 KiB"
    );
    LineProblem::new("line_too_long", message)
}
