//! The fields that hold a rendered HTTP request, and the rules that every request follows.
//!
//! A message carries these fields beside its text, and a call carries them as its input. Queued
//! effects contain them, so a released name never changes. Templates are checked against the rules
//! when they are published and rendered, and the connector checks them again before it sends.

/// The method, in upper case. Every request has this field.
pub const METHOD: &str = "request.method";
/// The percent-encoded path and query below the connector's base URL.
pub const PATH: &str = "request.path";
/// One `name: value` line for each header. Names are in lower case.
pub const HEADERS: &str = "request.headers";
/// The encoded body.
pub const BODY: &str = "request.body";

/// All fields of a request.
pub const FIELDS: [&str; 4] = [METHOD, PATH, HEADERS, BODY];

/// The methods that a request can have.
pub const METHODS: [&str; 6] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD"];

/// Headers that carry credentials, select the server or frame the request.
const RESERVED_HEADERS: [&str; 12] = [
    "accept-encoding",
    "authorization",
    "connection",
    "content-length",
    "expect",
    "host",
    "keep-alive",
    "proxy-authorization",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];

/// Whether only the connector can set the header.
#[must_use]
pub fn is_reserved_header(name: &str) -> bool {
    let mut reserved = RESERVED_HEADERS.iter();
    reserved.any(|it| it.eq_ignore_ascii_case(name))
}

/// The name and the value of each line of [`HEADERS`].
pub fn header_lines(headers: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines = headers.lines().filter_map(|line| line.split_once(':'));
    lines.map(|(name, value)| (name, value.trim_matches(' ')))
}

/// Why a path could leave the base URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnsafePath {
    /// The path would extend the host name or the last segment of the base URL.
    #[error("the path must start with `/`")]
    Relative,
    /// Servers merge the slashes, or read the next segment as a host.
    #[error("the path must not contain `//`")]
    EmptySegment,
    /// Servers resolve the segment to another directory.
    #[error("the path must not contain the segment `.` or `..`")]
    DotSegment,
}

/// Checks that a value of [`PATH`] stays below the base URL.
///
/// # Errors
/// The first rule that the path breaks.
pub fn check_path(path_and_query: &str) -> Result<(), UnsafePath> {
    let path = path_and_query.split('?').next().unwrap_or_default();
    if !path.is_empty() && !path.starts_with('/') {
        return Err(UnsafePath::Relative);
    }
    if path.contains("//") {
        return Err(UnsafePath::EmptySegment);
    }
    // Some servers decode a path, or drop `;parameters`, before they resolve its segments.
    let escapes = [("%2e", "."), ("%2f", "/"), ("%5c", "/"), ("%3b", ";")];
    let decoded = escapes
        .iter()
        .fold(path.to_ascii_lowercase(), |path, (from, to)| {
            path.replace(from, to)
        });
    let mut segments = decoded.split(['/', '\\']);
    if segments.any(|it| matches!(it.split(';').next(), Some("." | ".."))) {
        Err(UnsafePath::DotSegment)
    } else {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_paths_are_accepted() {
        for path in [
            "",
            "?a=1",
            "/",
            "/users/@me/",
            "/files/a..b/.well-known",
            "/projects/shop%2Fweb",
            "/go?to=https://shop.example/../a",
        ] {
            assert_eq!(check_path(path), Ok(()), "{path}");
        }
    }

    #[test]
    fn paths_that_could_leave_the_base_url_are_rejected() {
        for (path, expected) in [
            (".shop.example/", UnsafePath::Relative),
            ("@shop.example", UnsafePath::Relative),
            ("//shop.example", UnsafePath::EmptySegment),
            ("/a/../b", UnsafePath::DotSegment),
            ("/a/.", UnsafePath::DotSegment),
            ("/a/%2E%2e?x=1", UnsafePath::DotSegment),
            ("/a/..%2Fadmin", UnsafePath::DotSegment),
            ("/a/..%5Cadmin", UnsafePath::DotSegment),
            ("/a/..%3B/admin", UnsafePath::DotSegment),
        ] {
            assert_eq!(check_path(path), Err(expected), "{path}");
        }
    }
}
