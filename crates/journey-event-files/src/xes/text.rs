//! Feeds a file to the XML parser as UTF-8, and bounds the size of each token.

use std::io::{self, BufRead, Read};

use encoding_rs::{Encoding, UTF_8};
use quick_xml::Reader;
use quick_xml::events::Event;

use crate::error::ReadError;
use crate::texts::LINE_SIZE_BYTES_MAX;
use crate::window::Window;

/// The bytes that are searched for the XML declaration. Blank lines may precede it.
const PROLOG_SIZE_BYTES: usize = 8 * 1024;

pub(super) struct XmlText {
    pub(super) window: Window,
    /// Why the file could not be read. The parser only gets a placeholder for this error.
    pub(super) failure: Option<ReadError>,
    has_declared_encoding: bool,
    token_size_bytes: usize,
}

impl XmlText {
    pub(super) fn new(mut window: Window) -> Result<Self, ReadError> {
        window.fill(PROLOG_SIZE_BYTES)?;
        let declared = declared_encoding(window.bytes());
        window.allow_legacy_encoding(declared);
        Ok(Self {
            window,
            failure: None,
            has_declared_encoding: declared.is_some(),
            token_size_bytes: 0,
        })
    }

    /// Starts to measure the next tag, comment or text, and returns its line.
    pub(super) const fn begin_token(&mut self) -> u64 {
        self.token_size_bytes = 0;
        self.window.line()
    }

    /// The encoding, if the file is not UTF-8 and declares no other.
    pub(super) fn guessed_encoding(&self) -> Option<&'static Encoding> {
        self.window
            .legacy_encoding()
            .filter(|_| !self.has_declared_encoding)
    }
}

/// The legacy encoding in the XML declaration. It applies only if the text is not UTF-8, because
/// editors convert files without updating the declaration.
fn declared_encoding(text: &[u8]) -> Option<&'static Encoding> {
    let mut reader = Reader::from_reader(text.trim_ascii_start());
    let Ok(Event::Decl(declaration)) = reader.read_event() else {
        return None;
    };
    let label = declaration.encoding()?.ok()?;
    // UTF-16 also has the output encoding UTF-8. The window has already decoded real UTF-16.
    Encoding::for_label(label.as_bytes()).filter(|encoding| encoding.output_encoding() != UTF_8)
}

impl BufRead for XmlText {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.token_size_bytes > LINE_SIZE_BYTES_MAX {
            let message = format!("a tag or text is longer than {LINE_SIZE_BYTES_MAX} bytes");
            return Err(io::Error::other(message));
        }
        if let Err(error) = self.window.fill(1) {
            self.failure = Some(error);
            return Err(io::ErrorKind::Other.into());
        }
        Ok(self.window.bytes())
    }

    fn consume(&mut self, n_bytes: usize) {
        self.window.consume(n_bytes);
        self.token_size_bytes += n_bytes;
    }
}

impl Read for XmlText {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let n_bytes = self.fill_buf()?.read(buffer)?;
        self.consume(n_bytes);
        Ok(n_bytes)
    }
}
