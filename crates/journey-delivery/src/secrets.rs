//! Reads secrets and certificates from files of limited size.

use std::fmt;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use serde::Deserialize;

use crate::limits::SECRET_SIZE_BYTES_MAX;
use crate::signature::Secret;

/// Bytes of a file of certificates: a bundle of all public roots takes about 250 KiB.
const CERTIFICATES_SIZE_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// A setting that is never logged: a password, or a URL whose path may be a secret.
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub struct HiddenText(String);

impl HiddenText {
    /// The text.
    #[must_use]
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl From<String> for HiddenText {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl fmt::Debug for HiddenText {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("HiddenText(…)")
    }
}

pub(crate) fn secret_of_file(path: &Path) -> Result<Secret, String> {
    // One byte more than is allowed, so that a file which is too long is noticed.
    let content = read(path, SECRET_SIZE_BYTES_MAX as u64 + 3)?;
    Secret::from_file_content(&content).map_err(|error| format!("{}: {error}", path.display()))
}

/// Reads a secret that is text, without its line end.
///
/// # Errors
/// If the file is unreadable, empty, too large or not UTF-8.
pub fn password_of_file(path: &Path) -> Result<String, String> {
    secret_of_file(path)?;
    let text = String::from_utf8(read(path, SECRET_SIZE_BYTES_MAX as u64 + 3)?);
    let text = text.map_err(|_| format!("{} is not UTF-8 text", path.display()))?;
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

pub(crate) fn secret_of_text(text: &str) -> Result<Secret, String> {
    Secret::from_file_content(text.as_bytes()).map_err(|error| error.to_string())
}

/// Reads a file of PEM certificates.
///
/// # Errors
/// If the file is unreadable or too large.
pub fn certificates_of_file(path: &Path) -> Result<Vec<u8>, String> {
    let content = read(path, CERTIFICATES_SIZE_BYTES_MAX + 1)?;
    if content.len() as u64 > CERTIFICATES_SIZE_BYTES_MAX {
        return Err(format!(
            "{} is larger than {CERTIFICATES_SIZE_BYTES_MAX} bytes",
            path.display()
        ));
    }
    Ok(content)
}

fn read(path: &Path, n_max: u64) -> Result<Vec<u8>, String> {
    let cannot = |error: std::io::Error| format!("cannot read {}: {error}", path.display());
    let mut content = Vec::new();
    File::open(path)
        .map_err(cannot)?
        .take(n_max)
        .read_to_end(&mut content)
        .map_err(cannot)?;
    Ok(content)
}
