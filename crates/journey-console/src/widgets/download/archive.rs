//! Writes a compressed ZIP archive, the container of an `.xlsx` file.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::DeflateEncoder;

#[derive(Debug, Default)]
pub(super) struct Archive {
    bytes: Vec<u8>,
    /// The central directory, which follows the files and lists each file's offset.
    directory: Vec<u8>,
    n_files: u16,
}

/// The ZIP version that a reader needs: deflate, and no later feature.
const VERSION: u16 = 20;
/// Names are UTF-8.
const FLAGS: u16 = 1 << 11;
const DEFLATED: u16 = 8;
/// 1980-01-01, the earliest date of the format. A fixed date makes the output reproducible.
const DAY: u16 = 1 << 5 | 1;

impl Archive {
    pub(super) fn add(&mut self, name: &str, text: &str) {
        let start = self.bytes.len();
        let packed = packed(text);
        let mut header = Vec::with_capacity(26 + name.len());
        for number in [VERSION, FLAGS, DEFLATED, 0, DAY] {
            header.extend(number.to_le_bytes());
        }
        header.extend(crc32fast::hash(text.as_bytes()).to_le_bytes());
        header.extend(size(packed.len()));
        header.extend(size(text.len()));
        let name_size = u16::try_from(name.len()).expect("names of parts are short");
        header.extend(name_size.to_le_bytes());
        header.extend([0; 2]);

        self.bytes.extend(b"PK\x03\x04");
        self.bytes.extend(&header);
        self.bytes.extend(name.as_bytes());
        self.bytes.extend(packed);

        self.directory.extend(b"PK\x01\x02");
        self.directory.extend(VERSION.to_le_bytes());
        self.directory.extend(&header);
        // No comment, the first disk, no attributes.
        self.directory.extend([0; 10]);
        self.directory.extend(size(start));
        self.directory.extend(name.as_bytes());
        self.n_files += 1;
    }

    pub(super) fn into_bytes(mut self) -> Vec<u8> {
        let start = self.bytes.len();
        self.bytes.extend(&self.directory);
        self.bytes.extend(b"PK\x05\x06\0\0\0\0");
        self.bytes.extend(self.n_files.to_le_bytes());
        self.bytes.extend(self.n_files.to_le_bytes());
        self.bytes.extend(size(self.directory.len()));
        self.bytes.extend(size(start));
        self.bytes.extend([0; 2]);
        self.bytes
    }
}

fn size(size_bytes: usize) -> [u8; 4] {
    let size_bytes = u32::try_from(size_bytes).expect("files are bounded far below 4 GiB");
    size_bytes.to_le_bytes()
}

fn packed(text: &str) -> Vec<u8> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
    let written = encoder.write_all(text.as_bytes());
    let packed = written.and_then(|()| encoder.finish());
    packed.expect("writing to memory cannot fail")
}
