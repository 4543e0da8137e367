//! Inputs: a file on disk, standard input, or bytes in memory.

use std::fmt;
use std::fs::File;
use std::io::{self, Cursor, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use journey_types::IsOver;

use crate::error::ReadError;

/// The path that means standard input.
const STANDARD_INPUT: &str = "-";

/// An input with a display name.
#[derive(Clone)]
pub struct InputFile {
    name: Arc<str>,
    content: Content,
    is_over: Option<IsOver>,
}

#[derive(Debug, Clone)]
enum Content {
    StandardInput,
    OnDisk(PathBuf),
    InMemory(Bytes),
}

impl fmt::Debug for InputFile {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "InputFile({})", self.name)
    }
}

impl InputFile {
    /// The file at a path; `-` is standard input.
    #[must_use]
    pub fn at(path: &Path) -> Self {
        let (name, content) = if path.as_os_str() == STANDARD_INPUT {
            ("standard input".to_owned(), Content::StandardInput)
        } else {
            let content = Content::OnDisk(path.to_path_buf());
            (path.display().to_string(), content)
        };
        Self {
            name: name.into(),
            content,
            is_over: None,
        }
    }

    /// A file that is in memory, such as one that was uploaded.
    #[must_use]
    pub fn in_memory(name: &str, bytes: impl Into<Bytes>) -> Self {
        Self {
            name: name.into(),
            content: Content::InMemory(bytes.into()),
            is_over: None,
        }
    }

    /// Returns a copy whose reads fail once `is_over` returns `true`. A small gzip file can take
    /// very long to decompress.
    #[must_use]
    pub fn read_until(&self, is_over: IsOver) -> Self {
        Self {
            is_over: Some(is_over),
            ..self.clone()
        }
    }

    /// The display name.
    #[must_use]
    pub const fn name(&self) -> &Arc<str> {
        &self.name
    }

    pub(crate) const fn is_standard_input(&self) -> bool {
        matches!(self.content, Content::StandardInput)
    }

    /// The content, if it is in memory.
    pub(crate) fn bytes(&self) -> Option<Bytes> {
        match &self.content {
            Content::InMemory(bytes) => Some(bytes.clone()),
            Content::StandardInput | Content::OnDisk(_) => None,
        }
    }

    /// A file that was unpacked from this one. Its reads are cancelled together with this file's.
    pub(crate) fn unpacked(&self, name: &str, bytes: Vec<u8>) -> Self {
        Self {
            is_over: self.is_over.clone(),
            ..Self::in_memory(&format!("{name} in {}", self.name), bytes)
        }
    }

    /// Opens a reader at the start of the file.
    pub(crate) fn open(&self) -> Result<Box<dyn Read>, ReadError> {
        let reader: Box<dyn Read> = match &self.content {
            Content::StandardInput => Box::new(io::stdin()),
            Content::OnDisk(path) => Box::new(self.open_at(path)?),
            Content::InMemory(bytes) => Box::new(Cursor::new(bytes.clone())),
        };
        Ok(match &self.is_over {
            None => reader,
            Some(is_over) => Box::new(Cancellable {
                reader,
                is_over: Arc::clone(is_over),
            }),
        })
    }

    fn open_at(&self, path: &Path) -> Result<File, ReadError> {
        let opening = |source| ReadError::Opening {
            file: Arc::clone(&self.name),
            source,
        };
        let file = File::open(path).map_err(opening)?;
        if file.metadata().map_err(opening)?.is_dir() {
            return Err(ReadError::NoText {
                file: Arc::clone(&self.name),
                kind: "a directory; specify the files in it",
            });
        }
        Ok(file)
    }
}

/// A reader that fails after cancellation.
struct Cancellable {
    reader: Box<dyn Read>,
    is_over: IsOver,
}

impl Read for Cancellable {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if (self.is_over)() {
            return Err(io::Error::other("reading was interrupted"));
        }
        self.reader.read(buffer)
    }
}

/// Checks that all files can be opened, before any is read.
///
/// # Errors
/// If standard input is named twice, or for the first file that is missing, unreadable or a
/// directory.
pub fn ensure_readable(files: &[InputFile]) -> Result<(), ReadError> {
    let n_times = files.iter().filter(|file| file.is_standard_input()).count();
    if n_times > 1 {
        return Err(ReadError::ReadTwice { n_times });
    }
    for file in files {
        file.open()?;
    }
    Ok(())
}

/// The total size of the files before decompression, for progress reporting.
#[must_use]
pub fn size_bytes(files: &[InputFile]) -> u64 {
    let size_bytes = |file: &InputFile| match &file.content {
        Content::StandardInput => 0,
        Content::OnDisk(path) => std::fs::metadata(path).map_or(0, |file| file.len()),
        Content::InMemory(bytes) => bytes.len() as u64,
    };
    files.iter().map(size_bytes).sum()
}
