//! Unpacks the CSV files of a ZIP archive in memory, within a size limit.

use std::io::{Cursor, Read};

use bytes::Bytes;
use zip::ZipArchive;

/// The first bytes of an archive, and those of an empty one.
pub(crate) const SIGNATURES: [&[u8]; 2] = [b"PK\x03\x04", b"PK\x05\x06"];
/// The first bytes of each entry in an archive's directory.
const ENTRY_SIGNATURE: &[u8] = b"PK\x01\x02";
/// Maximum number of entries. An export has a few, and the directory is held in memory.
const ENTRIES_MAX: usize = 1_000;

/// An open archive. Its errors do not include its name.
pub(crate) struct ZipFile {
    archive: ZipArchive<Cursor<Bytes>>,
    size_bytes_max: usize,
    n_bytes_unpacked: usize,
}

/// A file in an archive.
pub(crate) struct Entry {
    idx: usize,
    /// The name without its directory.
    pub(crate) name: String,
}

impl Entry {
    pub(crate) fn is_csv(&self) -> bool {
        let extension = self.name.rsplit_once('.').map(|(_, extension)| extension);
        extension.is_some_and(|it| ["csv", "tsv"].contains(&it.to_lowercase().as_str()))
    }
}

impl ZipFile {
    /// `size_bytes_max` limits the archive, and the sum of the files that are unpacked.
    pub(crate) fn open(bytes: Bytes, size_bytes_max: usize) -> Result<Self, String> {
        if bytes.len() > size_bytes_max {
            return Err(too_large(size_bytes_max));
        }
        let windows = bytes.windows(ENTRY_SIGNATURE.len());
        if windows.filter(|it| *it == ENTRY_SIGNATURE).count() > ENTRIES_MAX {
            return Err(format!(
                "the archive has more than {ENTRIES_MAX} files; extract the list, and import it"
            ));
        }
        let archive = ZipArchive::new(Cursor::new(bytes)).map_err(|error| damaged(&error))?;
        // Only one of the files with the same path could be read.
        if archive.has_duplicate_names() {
            return Err("two files in the archive have the same name; export it again".to_owned());
        }
        Ok(Self {
            archive,
            size_bytes_max,
            n_bytes_unpacked: 0,
        })
    }

    /// The files, without the hidden ones that macOS adds.
    pub(crate) fn entries(&self) -> Result<Vec<Entry>, String> {
        let mut entries = Vec::new();
        for idx in 0..self.archive.len() {
            let entry = self.archive.by_index_data(idx);
            let entry = entry.map_err(|error| damaged(&error))?;
            let path = entry.name().map_err(|error| damaged(&error))?;
            let name = path.rsplit(['/', '\\']).next().unwrap_or_default();
            if !name.is_empty() && !name.starts_with('.') {
                let name = name.replace(char::is_control, " ");
                entries.push(Entry { idx, name });
            }
        }
        Ok(entries)
    }

    /// The limit is checked while unpacking, because the size in the directory can be wrong.
    pub(crate) fn unpack(&mut self, entry: &Entry) -> Result<Vec<u8>, String> {
        let name = &entry.name;
        let file = self.archive.by_index(entry.idx).map_err(|error| {
            format!("{name} cannot be unpacked ({error}); extract the files, and import each")
        })?;
        let n_bytes_left = self.size_bytes_max - self.n_bytes_unpacked;
        let mut bytes = Vec::new();
        let read = file.take(n_bytes_left as u64 + 1).read_to_end(&mut bytes);
        if read.map_err(|error| damaged(&error))? > n_bytes_left {
            return Err(too_large(self.size_bytes_max));
        }
        self.n_bytes_unpacked += bytes.len();
        Ok(bytes)
    }
}

fn too_large(size_bytes_max: usize) -> String {
    format!(
        "the unpacked files are larger than {} MiB; extract them, and import each",
        size_bytes_max >> 20
    )
}

fn damaged(error: &dyn std::error::Error) -> String {
    format!("the archive is incomplete or damaged ({error}); download it again")
}
