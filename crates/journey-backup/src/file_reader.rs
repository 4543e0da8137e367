//! Reads one encrypted file of a backup frame by frame, and rejects a damaged file.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_storage::{BackupAddress, BackupKeys};
use ring::digest::{Context, SHA256};

use crate::frames::{FrameKind, FrameReader};
use crate::slot_index::SlotSpan;
use crate::store::Download;
use crate::{BackupError, BackupFile, BackupName};

/// A file of frames that is being read.
pub(crate) struct FileReader {
    backup: BackupName,
    expected: BackupFile,
    download: Download,
    frames: FrameReader,
    hash: Context,
    size_bytes: u64,
    /// A span has no checksum and no last frame, but each of its frames is authenticated.
    is_span: bool,
}

impl FileReader {
    pub(crate) const fn is_erased_from(&self) -> bool {
        self.frames.is_erased_from
    }

    pub(crate) fn new(
        backup: &BackupName,
        expected: &BackupFile,
        download: Download,
        keys: &Arc<BackupKeys>,
    ) -> Self {
        Self {
            backup: backup.clone(),
            expected: expected.clone(),
            download,
            frames: FrameReader::new(Arc::clone(keys), &expected.name),
            hash: Context::new(&SHA256),
            size_bytes: 0,
            is_span: false,
        }
    }

    /// Expects the download to contain only this span of the file.
    pub(crate) fn within(mut self, span: &SlotSpan) -> Self {
        self.frames.start_at(span.first_frame);
        self.expected.size_bytes = span.bytes.end - span.bytes.start;
        self.is_span = true;
        self
    }

    /// Returns the next frame, or `None` after the whole file has been verified.
    pub(crate) async fn next_frame(&mut self) -> Result<Option<(FrameKind, Vec<u8>)>, BackupError> {
        loop {
            let frame = self.frames.next_frame();
            if let Some(frame) = frame.map_err(|reason| self.damaged(reason))? {
                return Ok(Some(frame));
            }
            let bytes = self.download.next().await?;
            if bytes.is_empty() {
                return self.check_end().map(|()| None);
            }
            self.hash.update(&bytes);
            self.size_bytes += bytes.len() as u64;
            self.frames.push(&bytes);
        }
    }

    /// Verifies the whole file, and appends the address of each frame that has a key of its own.
    pub(crate) async fn read_addresses(
        mut self,
        addresses: &mut Vec<BackupAddress>,
    ) -> Result<(), BackupError> {
        while self.next_frame().await?.is_some() {
            addresses.extend(self.frames.last_address.take());
        }
        Ok(())
    }

    fn check_end(&self) -> Result<(), BackupError> {
        let (size_bytes, expected) = (self.size_bytes, self.expected.size_bytes);
        if size_bytes != expected {
            let reason = format!("has {size_bytes} bytes, and {expected} were written");
            return Err(self.damaged(reason));
        }
        if self.is_span && self.frames.is_drained() {
            return Ok(());
        }
        if !self.frames.is_whole() {
            return Err(self.damaged("ends before its last record".to_owned()));
        }
        let hash = HEXLOWER.encode(self.hash.clone().finish().as_ref());
        if hash == self.expected.sha256 {
            Ok(())
        } else {
            Err(self.damaged("has a checksum mismatch".to_owned()))
        }
    }

    pub(crate) fn damaged(&self, reason: String) -> BackupError {
        BackupError::Damaged {
            name: self.backup.to_string(),
            file: self.expected.name.clone(),
            reason,
        }
    }
}
