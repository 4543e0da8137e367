//! Feeds a file to the XML parser as UTF-8, and bounds the size of each token.

use std::io::{self, BufRead, Read};

use encoding_rs::{Encoding, UTF_8};

use crate::error::ReadError;
use crate::texts::LINE_SIZE_BYTES_MAX;
use crate::window::Window;

/// The text from which the encoding is detected, starting at the first byte that is not ASCII.
const DETECTION_SIZE_BYTES: usize = 256 * 1024;

pub(super) struct XmlText {
    pub(super) window: Window,
    /// The encoding in the XML declaration. It applies only if the text is not UTF-8, because
    /// editors convert files without updating the declaration.
    pub(super) declared: Option<&'static Encoding>,
    pub(super) guessed: Option<&'static Encoding>,
    /// Why the file could not be read. The parser only gets a placeholder for this error.
    pub(super) failure: Option<ReadError>,
    /// The bytes at the start of the window that are known to be ASCII. `None` once the encoding is
    /// settled.
    n_ascii: Option<usize>,
    token_size_bytes: usize,
}

impl XmlText {
    pub(super) const fn new(window: Window) -> Self {
        Self {
            window,
            declared: None,
            guessed: None,
            failure: None,
            n_ascii: Some(0),
            token_size_bytes: 0,
        }
    }

    /// Starts to measure the next tag, comment or text, and returns its line.
    pub(super) const fn begin_token(&mut self) -> u64 {
        self.token_size_bytes = 0;
        self.window.line()
    }

    fn fill(&mut self) -> Result<(), ReadError> {
        self.window.fill(1)?;
        if self.n_ascii != Some(0) {
            return Ok(());
        }
        let bytes = self.window.bytes();
        let n_ascii = Encoding::ascii_valid_up_to(bytes);
        if n_ascii > 0 || bytes.is_empty() {
            self.n_ascii = Some(n_ascii);
            return Ok(());
        }
        self.n_ascii = None;
        self.window.fill(DETECTION_SIZE_BYTES)?;
        if Encoding::utf8_valid_up_to(self.window.bytes()) == 0 {
            // UTF-16 also has the output encoding UTF-8. The window has already decoded real
            // UTF-16.
            let declared = self.declared.filter(|it| it.output_encoding() != UTF_8);
            let encoding = self.window.decode(declared);
            self.guessed = declared.is_none().then_some(encoding);
            self.window.fill(1)?;
        }
        Ok(())
    }
}

impl BufRead for XmlText {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.token_size_bytes > LINE_SIZE_BYTES_MAX {
            let message = format!("a tag or text is longer than {LINE_SIZE_BYTES_MAX} bytes");
            return Err(io::Error::other(message));
        }
        if let Err(error) = self.fill() {
            self.failure = Some(error);
            return Err(io::ErrorKind::Other.into());
        }
        let bytes = self.window.bytes();
        Ok(&bytes[..self.n_ascii.unwrap_or(bytes.len())])
    }

    fn consume(&mut self, n_bytes: usize) {
        self.window.consume(n_bytes);
        self.token_size_bytes += n_bytes;
        self.n_ascii = self.n_ascii.map(|it| it - n_bytes);
    }
}

impl Read for XmlText {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let n_bytes = self.fill_buf()?.read(buffer)?;
        self.consume(n_bytes);
        Ok(n_bytes)
    }
}
