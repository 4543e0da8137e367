//! Checks of a column's files that `lsm-tree` omits when it opens them.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use lsm_tree::Error::InvalidHeader;

/// The start of the table of contents of a table or blob file. The number of sections follows.
pub(super) const CONTENTS_MAGIC: &[u8; 4] = b"TOC!";

/// Checks the files of an existing column.
pub(super) fn verify_column(column: &Path) -> lsm_tree::Result<()> {
    verify_file_list(column)?;
    let directories = ["tables", "blobs"].map(|name| column.join(name));
    for directory in directories.iter().filter(|directory| directory.exists()) {
        for entry in fs::read_dir(directory)? {
            // `lsm-tree` allocates memory for this number before it compares the checksum, and a
            // failed allocation aborts the process. Real files have fewer than ten sections.
            if section_count(&File::open(entry?.path())?) > Some(u32::from(u8::MAX)) {
                return Err(InvalidHeader("table of contents"));
            }
        }
    }
    Ok(())
}

/// Checks the list of files against its checksum, which `lsm-tree` writes but does not read. It
/// would also treat a column without a list as new, and later delete the column's tables.
fn verify_file_list(column: &Path) -> lsm_tree::Result<()> {
    let current = fs::read(column.join("current"))?;
    let (number, checksum) = current
        .split_first_chunk()
        .ok_or(InvalidHeader("current"))?;
    let list = fs::read(column.join(format!("v{}", u64::from_le_bytes(*number))))?;
    if checksum.starts_with(&xxhash_rust::xxh3::xxh3_128(&list).to_le_bytes()) {
        Ok(())
    } else {
        Err(InvalidHeader("list of files"))
    }
}

/// Returns `None` for a file without a table of contents, such as one that a crash left
/// unfinished. `lsm-tree` deletes or reports such a file.
fn section_count(file: &File) -> Option<u32> {
    // A file ends with the position (8) and the length (8) of its table of contents.
    let (mut position, mut header) = ([0; 8], [0; 8]);
    let trailer = file.metadata().ok()?.len().checked_sub(16)?;
    file.read_exact_at(&mut position, trailer).ok()?;
    let position = u64::from_le_bytes(position);
    file.read_exact_at(&mut header, position).ok()?;
    let count = header.strip_prefix(CONTENTS_MAGIC)?.first_chunk()?;
    Some(u32::from_le_bytes(*count))
}
