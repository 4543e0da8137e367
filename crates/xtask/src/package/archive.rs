//! Archives that are the same for the same content: all files of one time, in the order in which
//! they were added, each directory before what lies in it.

use std::collections::BTreeSet;
use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use tar::{Builder, EntryType, Header};

/// Who owns a file.
pub(super) type Owner = u64;
/// When every file was made: 1 January 2026. Debian's tools take none that is as old as time itself.
const MADE_AT: u64 = 1_767_225_600;
/// The owner of everything that nobody writes.
pub(super) const ROOT: Owner = 0;

/// An archive that grows.
pub(super) struct Archive {
    builder: Builder<Vec<u8>>,
    directories: BTreeSet<String>,
    /// What each path begins with: `./` in Debian packages.
    prefix: &'static str,
}

impl Archive {
    pub(super) fn new(prefix: &'static str) -> Self {
        Self {
            builder: Builder::new(Vec::new()),
            directories: BTreeSet::new(),
            prefix,
        }
    }

    /// Adds a file, with the directories above it.
    pub(super) fn file(&mut self, path: &str, mode: u32, bytes: &[u8]) -> anyhow::Result<()> {
        self.above(path)?;
        let mut header = header(EntryType::Regular, mode, ROOT);
        header.set_size(bytes.len() as u64);
        self.append(&mut header, path, bytes)
    }

    /// Adds a directory, with those above it.
    pub(super) fn directory(&mut self, path: &str, mode: u32, owner: Owner) -> anyhow::Result<()> {
        self.above(path)?;
        if self.directories.insert(path.to_owned()) {
            let mut header = header(EntryType::Directory, mode, owner);
            self.append(&mut header, &format!("{path}/"), &[])?;
        }
        Ok(())
    }

    fn above(&mut self, path: &str) -> anyhow::Result<()> {
        match path.rsplit_once('/') {
            Some((above, _)) => self.directory(above, 0o755, ROOT),
            None => Ok(()),
        }
    }

    fn append(&mut self, header: &mut Header, path: &str, bytes: &[u8]) -> anyhow::Result<()> {
        let path = format!("{}{path}", self.prefix);
        self.builder.append_data(header, path, bytes)?;
        Ok(())
    }

    pub(super) fn finish(self) -> anyhow::Result<Vec<u8>> {
        Ok(self.builder.into_inner()?)
    }
}

fn header(kind: EntryType, mode: u32, owner: Owner) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_mode(mode);
    header.set_uid(owner);
    header.set_gid(owner);
    header.set_mtime(MADE_AT);
    header.set_size(0);
    header
}

/// Compressed, without a time or a name.
pub(super) fn gzip(bytes: &[u8]) -> anyhow::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}
