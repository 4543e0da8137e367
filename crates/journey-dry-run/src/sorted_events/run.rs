//! A sorted run in an anonymous temporary file, which is deleted when the process exits.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};

use journey_codec::{decode_event, encode_event};
use journey_customer::IngestMode;

use super::PlacedEvent;

/// The header of each event: file, line, mode and length.
const HEADER_SIZE_BYTES: usize = 32;

/// Writes a run.
#[derive(Debug)]
pub(super) struct RunWriter {
    file: BufWriter<File>,
}

impl RunWriter {
    pub(super) fn new() -> io::Result<Self> {
        let file = BufWriter::new(tempfile::tempfile()?);
        Ok(Self { file })
    }

    pub(super) fn write(&mut self, placed: &PlacedEvent) -> io::Result<()> {
        let bytes = encode_event(&placed.event);
        let mut header = Vec::with_capacity(HEADER_SIZE_BYTES);
        let is_history = u64::from(placed.mode == IngestMode::History);
        for number in [
            placed.file_idx as u64,
            placed.line,
            is_history,
            bytes.len() as u64,
        ] {
            header.extend(number.to_le_bytes());
        }
        self.file.write_all(&header)?;
        self.file.write_all(&bytes)
    }

    pub(super) fn finish(self) -> io::Result<Run> {
        let file = self.file.into_inner()?;
        Ok(Run { file })
    }
}

/// A complete run.
#[derive(Debug)]
pub(super) struct Run {
    file: File,
}

impl Run {
    pub(super) fn read(mut self) -> io::Result<RunReader> {
        self.file.seek(SeekFrom::Start(0))?;
        let file = BufReader::new(self.file);
        Ok(RunReader {
            file,
            bytes: Vec::new(),
        })
    }
}

/// Reads a run.
#[derive(Debug)]
pub(super) struct RunReader {
    file: BufReader<File>,
    bytes: Vec<u8>,
}

impl RunReader {
    /// Returns the next event, or `None` at the end.
    pub(super) fn next(&mut self) -> io::Result<Option<PlacedEvent>> {
        let mut numbers = [0_u64; 4];
        for (number_idx, number) in numbers.iter_mut().enumerate() {
            let mut bytes = [0; 8];
            match self.file.read_exact(&mut bytes) {
                Ok(()) => *number = u64::from_le_bytes(bytes),
                Err(error) if error.kind() == ErrorKind::UnexpectedEof && number_idx == 0 => {
                    return Ok(None);
                }
                Err(error) => return Err(error),
            }
        }
        let [file_idx, line, is_history, size_bytes] = numbers;
        self.bytes.resize(to_usize(size_bytes)?, 0);
        self.file.read_exact(&mut self.bytes)?;
        Ok(Some(PlacedEvent {
            file_idx: to_usize(file_idx)?,
            line,
            mode: match is_history {
                0 => IngestMode::Live,
                _ => IngestMode::History,
            },
            event: decode_event(&self.bytes).map_err(io::Error::other)?,
        }))
    }
}

/// Converts back a number that this process wrote from a `usize`.
fn to_usize(number: u64) -> io::Result<usize> {
    usize::try_from(number).map_err(io::Error::other)
}
