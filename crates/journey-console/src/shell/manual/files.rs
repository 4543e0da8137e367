//! The files of the manual, which the build script embeds in the program.

use std::io::Read as _;
use std::path::{Component, Path};

use flate2::read::DeflateDecoder;

/// The path and the compressed content of each file.
pub(super) static EMBEDDED: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));

/// The content of a file, by its path in the manual.
pub(super) fn read(path: &str) -> Option<Vec<u8>> {
    from_checkout(path).or_else(|| embedded(path))
}

/// Only a debug build knows the checkout.
fn from_checkout(path: &str) -> Option<Vec<u8>> {
    let directory = Path::new(option_env!("MANUAL_DIRECTORY")?);
    let mut components = Path::new(path).components();
    let is_inside = components.all(|it| matches!(it, Component::Normal(_)));
    is_inside.then(|| std::fs::read(directory.join(path)).ok())?
}

pub(super) fn embedded(path: &str) -> Option<Vec<u8>> {
    let (_, compressed) = EMBEDDED.iter().find(|(name, _)| *name == path)?;
    let mut content = Vec::new();
    DeflateDecoder::new(*compressed)
        .read_to_end(&mut content)
        .ok()?;
    Some(content)
}
