//! A sliding window over the text of a file. Decompresses gzip and decodes common encodings, in
//! bounded memory.

use std::io::{self, Cursor, Read};
use std::sync::Arc;

use encoding_rs::Encoding;
use flate2::read::MultiGzDecoder;
use journey_model::{LineProblem, n_line_ends};

use crate::encoding::{FailingReader, TextReader};
use crate::error::ReadError;
use crate::input_file::InputFile;

/// Size of one read.
const CHUNK_SIZE_BYTES: usize = 64 * 1024;
/// First bytes of a gzip file.
const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b];
/// Magic numbers of binary formats, with advice on converting them.
const BINARY_FORMATS: [(&[u8], &str); 6] = [
    (
        &[0x28, 0xb5, 0x2f, 0xfd],
        "compressed with zstd; decompress it (zstd -d), or use gzip",
    ),
    (
        b"PK\x03\x04",
        "a zip archive; extract it (unzip), or compress its files with gzip",
    ),
    (
        &[0xfd, b'7', b'z', b'X'],
        "compressed with xz; decompress it (unxz), or use gzip",
    ),
    (
        b"BZh",
        "compressed with bzip2; decompress it (bunzip2), or use gzip",
    ),
    (b"PAR1", "a Parquet file; export it as JSON Lines"),
    (
        &[0xd0, 0xcf, 0x11, 0xe0],
        "an old Excel file; save it as CSV",
    ),
];
/// The number of bytes needed to detect the file type.
const SNIFFED_SIZE_BYTES: usize = 4;

/// How reading ended.
#[derive(Debug)]
enum End {
    /// The end of the file was reached.
    OfFile,
    /// The gzip data is damaged. The preceding data was read.
    Damaged(io::Error),
}

/// The buffered text that is not consumed yet, and its start line.
pub(crate) struct Window {
    name: Arc<str>,
    reader: TextReader,
    is_gzip: bool,
    bytes: Vec<u8>,
    /// The offset of the first unconsumed byte.
    start: usize,
    line: u64,
    end: Option<End>,
}

impl Window {
    /// Opens a file and detects its type from its first bytes.
    pub(crate) fn open(file: &InputFile) -> Result<Self, ReadError> {
        Self::of(Arc::clone(file.name()), file.open()?)
    }

    /// Like [`Self::open`], for a reader.
    pub(crate) fn of(name: Arc<str>, raw: Box<dyn Read>) -> Result<Self, ReadError> {
        let (mut start, mut reader) = sniff(raw).map_err(|source| ReadError::Reading {
            file: Arc::clone(&name),
            source,
        })?;
        let is_gzip = start.starts_with(GZIP_MAGIC);
        if is_gzip {
            // An error at the very start is reported on the first line.
            match sniff(Box::new(MultiGzDecoder::new(reader))) {
                Ok((inner, unpacked)) => (start, reader) = (inner, unpacked),
                Err(error) => {
                    start.clear();
                    reader = Box::new(FailingReader(Some(error)));
                }
            }
        }
        let kind = if is_gzip && start.starts_with(GZIP_MAGIC) {
            Some("gzip inside gzip; decompress it once (gunzip)")
        } else if let [1..=255, 0, 1..=255, 0] | [0, 1..=255, 0, 1..=255] = start[..] {
            Some("binary, or UTF-16 without a byte order mark; save it as UTF-8")
        } else {
            let mut kinds = BINARY_FORMATS.into_iter();
            let found = kinds.find(|(magic, _)| start.starts_with(magic));
            found.map(|(_, kind)| kind)
        };
        if let Some(kind) = kind {
            return Err(ReadError::NoText { file: name, kind });
        }
        Ok(Self {
            name,
            reader: TextReader::new(reader),
            is_gzip,
            bytes: Vec::new(),
            start: 0,
            line: 1,
            end: None,
        })
    }

    /// The buffered bytes that are not consumed yet.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes[self.start..]
    }

    /// The line number of the first unconsumed byte, starting at 1.
    pub(crate) const fn line(&self) -> u64 {
        self.line
    }

    /// Whether the input has no more data to buffer.
    pub(crate) const fn is_at_end(&self) -> bool {
        self.end.is_some()
    }

    /// Whether the next `n_bytes` are the possibly truncated last line of a damaged file.
    pub(crate) fn is_cut_off_at(&self, n_bytes: usize) -> bool {
        let is_damaged = matches!(self.end, Some(End::Damaged(_)));
        is_damaged && n_bytes == self.bytes().len() && !self.bytes().ends_with(b"\n")
    }

    /// Returns the problem once, if damaged gzip data ended the text early.
    pub(crate) fn take_damage_problem(&mut self) -> Option<LineProblem> {
        let Some(End::Damaged(error)) = self.end.replace(End::OfFile) else {
            return None;
        };
        let message = format!(
            "the gzip data is truncated or damaged here ({error}); the preceding data was read"
        );
        Some(LineProblem::new("gzip_damaged", message))
    }

    /// Advances past `n_bytes`.
    pub(crate) fn consume(&mut self, n_bytes: usize) {
        self.line += n_line_ends(&self.bytes[self.start..self.start + n_bytes]);
        self.start += n_bytes;
    }

    /// Buffers another chunk, and returns whether there was more data.
    ///
    /// # Errors
    /// If reading fails. Damaged gzip data counts as the end of the file.
    pub(crate) fn read_more(&mut self) -> Result<bool, ReadError> {
        if self.end.is_some() {
            return Ok(false);
        }
        self.bytes.drain(..self.start);
        self.start = 0;
        let n_before = self.bytes.len();
        self.bytes.resize(n_before + CHUNK_SIZE_BYTES, 0);
        let read = loop {
            match self.reader.read(&mut self.bytes[n_before..]) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                read => break read,
            }
        };
        self.bytes.truncate(n_before + *read.as_ref().unwrap_or(&0));
        match read {
            Ok(0) => self.end = Some(End::OfFile),
            Ok(_) => {}
            Err(error) if self.is_gzip && is_damage(&error) => {
                self.end = Some(End::Damaged(error));
            }
            Err(source) => {
                let file = Arc::clone(&self.name);
                return Err(ReadError::Reading { file, source });
            }
        }
        Ok(self.end.is_none())
    }

    /// Reads until `n_bytes` are buffered or the file ends.
    pub(crate) fn fill(&mut self, n_bytes: usize) -> Result<(), ReadError> {
        while self.bytes().len() < n_bytes && self.read_more()? {}
        Ok(())
    }

    /// Reads all unconsumed text that is not UTF-8 in the declared encoding, or else in a detected
    /// one. The window is empty afterwards.
    pub(crate) fn allow_legacy_encoding(&mut self, declared: Option<&'static Encoding>) {
        let unread = self.bytes.split_off(self.start);
        self.bytes.clear();
        self.start = 0;
        let end = self.end.take().map(|end| match end {
            End::OfFile => Ok(()),
            End::Damaged(error) => Err(error),
        });
        self.reader.allow_legacy_encoding(declared, unread, end);
    }

    /// The encoding of the file, if it is not UTF-8 or UTF-16.
    pub(crate) const fn legacy_encoding(&self) -> Option<&'static Encoding> {
        self.reader.legacy_encoding()
    }
}

/// Returns the first bytes, and a reader that still includes them.
pub(crate) fn sniff(mut reader: Box<dyn Read>) -> io::Result<(Vec<u8>, Box<dyn Read>)> {
    let mut start = Vec::new();
    reader
        .by_ref()
        .take(SNIFFED_SIZE_BYTES as u64)
        .read_to_end(&mut start)?;
    let whole = Cursor::new(start.clone()).chain(reader);
    Ok((start, Box::new(whole)))
}

/// Whether a decompression error means corrupt or truncated gzip data.
fn is_damage(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::InvalidData | io::ErrorKind::InvalidInput | io::ErrorKind::UnexpectedEof
    )
}
