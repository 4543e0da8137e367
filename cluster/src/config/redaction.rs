//! Hides the user and password of URLs in text that the node prints.

use super::Config;

impl Config {
    /// The configuration for diagnostics. Secret settings hide themselves in their `Debug` output,
    /// but any URL can also contain a password.
    pub(crate) fn redacted(&self) -> String {
        without_logins(&format!("{self:#?}\n"))
    }
}

/// Replaces the text between the first `://` and the last `@` of each line. The URL is not parsed,
/// because a password can contain unescaped characters such as `/` and `@`.
pub(crate) fn without_logins(text: &str) -> String {
    let lines = text.split_inclusive('\n').map(|line| {
        let url = line.split_once("://");
        match url.and_then(|(scheme, rest)| Some((scheme, rest.rsplit_once('@')?.1))) {
            Some((scheme, rest)) => format!("{scheme}://…@{rest}"),
            None => line.to_owned(),
        }
    });
    lines.collect()
}

#[cfg(test)]
mod tests;
