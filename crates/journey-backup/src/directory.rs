//! Backups in a directory.

use std::fs;
use std::io::{self, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};

use tokio::fs::File;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};

use crate::BackupError;
use crate::limits::READ_SIZE_BYTES;

/// A file that is being written.
#[derive(Debug)]
pub(crate) struct DirectoryUpload {
    path: PathBuf,
    file: File,
}

impl DirectoryUpload {
    pub(crate) async fn create(path: PathBuf) -> Result<Self, BackupError> {
        let directory = path.parent().unwrap_or(Path::new("/")).to_owned();
        tokio::fs::create_dir_all(&directory)
            .await
            .map_err(BackupError::io("creating the directory", &directory))?;
        let file = File::create_new(&path).await;
        let file = file.map_err(BackupError::io("creating", &path))?;
        Ok(Self { path, file })
    }

    pub(crate) async fn write(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        let written = self.file.write_all(bytes).await;
        written.map_err(BackupError::io("writing", &self.path))
    }

    /// Syncs the file. Its name becomes durable with the next sync of the directory.
    pub(crate) async fn finish(mut self) -> Result<(), BackupError> {
        let flushed = self.file.flush().await;
        flushed.map_err(BackupError::io("writing", &self.path))?;
        let synced = self.file.sync_all().await;
        synced.map_err(BackupError::io("syncing", &self.path))
    }
}

/// A file that is being read.
#[derive(Debug)]
pub(crate) struct DirectoryDownload {
    path: PathBuf,
    file: File,
    /// The maximum number of bytes that are still to be read.
    remaining_bytes: u64,
}

impl DirectoryDownload {
    /// Opens a file, or returns `None` if it does not exist.
    pub(crate) async fn open(path: PathBuf) -> Result<Option<Self>, BackupError> {
        match File::open(&path).await {
            Ok(file) => Ok(Some(Self {
                path,
                file,
                remaining_bytes: u64::MAX,
            })),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(BackupError::io("opening", &path)(error)),
        }
    }

    /// The size of the whole file.
    pub(crate) async fn size_bytes(&self) -> Result<u64, BackupError> {
        let metadata = self.file.metadata().await;
        let metadata = metadata.map_err(BackupError::io("reading the size of", &self.path))?;
        Ok(metadata.len())
    }

    /// Limits the download to a range of the file.
    pub(crate) async fn seek(&mut self, range: Range<u64>) -> Result<(), BackupError> {
        let position = self.file.seek(SeekFrom::Start(range.start)).await;
        position.map_err(BackupError::io("seeking in", &self.path))?;
        self.remaining_bytes = range.end - range.start;
        Ok(())
    }

    /// Returns the next chunk, which is empty at the end of the file.
    pub(crate) async fn next(&mut self) -> Result<Vec<u8>, BackupError> {
        let remaining_bytes = usize::try_from(self.remaining_bytes).unwrap_or(usize::MAX);
        let mut bytes = vec![0; remaining_bytes.min(READ_SIZE_BYTES)];
        let n_read = self.file.read(&mut bytes).await;
        let n_read = n_read.map_err(BackupError::io("reading", &self.path))?;
        bytes.truncate(n_read);
        self.remaining_bytes -= n_read as u64;
        Ok(bytes)
    }
}

/// Writes a file atomically, and makes all entries of its directory durable.
pub(crate) async fn publish(path: PathBuf, bytes: Vec<u8>) -> Result<(), BackupError> {
    let publish = move || {
        let directory = path.parent().unwrap_or(Path::new("/"));
        fs::create_dir_all(directory)
            .map_err(BackupError::io("creating the directory", directory))?;
        // Several nodes may write one file of a shared directory.
        let half = path.with_extension(format!("{:08x}.half", rand::random::<u32>()));
        fs::write(&half, &bytes).map_err(BackupError::io("writing", &half))?;
        sync(&half)?;
        fs::rename(&half, &path).map_err(BackupError::io("renaming to", &path))?;
        sync(directory)?;
        directory.parent().map_or(Ok(()), sync)
    };
    run(publish).await
}

/// Returns the size of a file, or `None` if it does not exist. Opening the file makes an NFS client
/// refresh its cached size.
pub(crate) async fn size_bytes(path: PathBuf) -> Result<Option<u64>, BackupError> {
    let Some(download) = DirectoryDownload::open(path).await? else {
        return Ok(None);
    };
    download.size_bytes().await.map(Some)
}

pub(crate) async fn delete(path: PathBuf) -> Result<(), BackupError> {
    let removed = tokio::fs::remove_file(&path).await;
    removed.map_err(BackupError::io("removing", path))
}

/// Lists the subdirectories. A missing directory has none.
pub(crate) async fn directories_in(path: PathBuf) -> Result<Vec<String>, BackupError> {
    let list = move || {
        let failed = |error| BackupError::io("listing", &path)(error);
        let entries = match fs::read_dir(&path) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(failed(error)),
        };
        let mut names = Vec::new();
        for entry in entries {
            let entry = entry.map_err(failed)?;
            if entry.path().is_dir()
                && let Ok(name) = entry.file_name().into_string()
            {
                names.push(name);
            }
        }
        Ok(names)
    };
    run(list).await
}

/// Removes a directory with everything in it. The `first` files are removed durably, in order.
pub(crate) async fn remove(directory: PathBuf, first: &'static [&str]) -> Result<(), BackupError> {
    let remove = move || {
        for file in first.iter().map(|name| directory.join(name)) {
            match fs::remove_file(&file) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(BackupError::io("removing", &file)(error));
                }
                Ok(()) | Err(_) => {}
            }
            sync(&directory)?;
        }
        fs::remove_dir_all(&directory).map_err(BackupError::io("removing", &directory))
    };
    run(remove).await
}

fn sync(path: &Path) -> Result<(), BackupError> {
    let file = fs::File::open(path).map_err(BackupError::io("opening", path))?;
    file.sync_all().map_err(BackupError::io("syncing", path))
}

/// Runs work on a thread that may block.
pub(crate) async fn run<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, BackupError> + Send + 'static,
) -> Result<T, BackupError> {
    let done = tokio::task::spawn_blocking(work).await;
    done.unwrap_or_else(|error| {
        let failed = BackupError::io("waiting for", "a thread");
        Err(failed(io::Error::other(error)))
    })
}
