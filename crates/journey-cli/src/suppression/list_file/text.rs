//! Reads a list into memory as text, whatever its compression, encoding and line endings.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::Context as _;
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use flate2::read::MultiGzDecoder;

/// The largest list, after decompression: several million addresses, held in memory.
const LIST_SIZE_BYTES_MAX: u64 = 256 * 1024 * 1024;
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// Returns the name for messages, and the text. The path `-` is standard input.
pub(in crate::suppression) fn read(path: &Path) -> anyhow::Result<(String, String)> {
    let (name, bytes) = if path == Path::new("-") {
        ("standard input".to_owned(), read_all(std::io::stdin()))
    } else {
        let name = path.display().to_string();
        let file = File::open(path).with_context(|| format!("opening {name}"))?;
        (name, read_all(file))
    };
    let text = bytes.and_then(decode);
    let text = text.with_context(|| format!("reading {name}"))?;
    Ok((name, text))
}

pub(super) fn decode(mut bytes: Vec<u8>) -> anyhow::Result<String> {
    if bytes.starts_with(&GZIP_MAGIC) {
        bytes = read_all(MultiGzDecoder::new(bytes.as_slice()))?;
    }
    let encoding: &'static Encoding = match str::from_utf8(&bytes) {
        Ok(_) => UTF_8,
        Err(_) => WINDOWS_1252,
    };
    // A byte order mark overrides the encoding.
    let (text, _, _) = encoding.decode(&bytes);
    anyhow::ensure!(
        !text.contains('\0'),
        "the file is not text; save it as CSV in UTF-8"
    );
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}

fn read_all(reader: impl Read) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    reader
        .take(LIST_SIZE_BYTES_MAX + 1)
        .read_to_end(&mut bytes)?;
    anyhow::ensure!(
        bytes.len() as u64 <= LIST_SIZE_BYTES_MAX,
        "the list is larger than {} MiB; split it into several files",
        LIST_SIZE_BYTES_MAX >> 20
    );
    Ok(bytes)
}
