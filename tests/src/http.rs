//! One HTTP request, as a probe or a scraper makes it.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use anyhow::Context as _;

/// Longest wait for an answer: only a hang reaches it.
const ANSWER_MAX: Duration = Duration::from_secs(60);

/// An answer.
#[derive(Debug, Clone)]
pub struct HttpAnswer {
    /// Its status code.
    pub code: u16,
    /// Its headers, as they came.
    pub head: String,
    /// Its body as text.
    pub body: String,
    /// Its body.
    pub bytes: Vec<u8>,
}

/// Gets a path from `127.0.0.1:<port>`.
///
/// # Errors
/// When nobody answers, or no HTTP.
pub fn http_get(address: &str, path: &str) -> anyhow::Result<HttpAnswer> {
    request(address, &format!("GET {path}"), "")
}

/// Sends a form.
///
/// # Errors
/// When nobody answers, or not in HTTP.
pub fn http_post(address: &str, path: &str, form: &str) -> anyhow::Result<HttpAnswer> {
    request(address, &format!("POST {path}"), form)
}

fn request(address: &str, line: &str, form: &str) -> anyhow::Result<HttpAnswer> {
    let headers = [("Content-Type", "application/x-www-form-urlencoded")];
    http_request(address, line, &headers, form.as_bytes())
}

/// Sends any request. `line` is the method and the path, such as `POST /v1/track`. `Host` and
/// `Content-Length` are added unless `headers` has them.
///
/// # Errors
/// When there is no HTTP response.
pub fn http_request(
    address: &str,
    line: &str,
    headers: &[(&str, &str)],
    body: &[u8],
) -> anyhow::Result<HttpAnswer> {
    let mut stream =
        TcpStream::connect(address).with_context(|| format!("connecting to {address}"))?;
    stream.set_read_timeout(Some(ANSWER_MAX))?;
    let size_bytes = body.len().to_string();
    let defaults = [("Host", address), ("Content-Length", &size_bytes)];
    let is_missing = |(name, _): &&(&str, &str)| headers.iter().all(|(given, _)| given != name);
    let mut head = format!("{line} HTTP/1.1\r\nConnection: close\r\n");
    for (name, value) in defaults.iter().filter(is_missing).chain(headers) {
        head.push_str(&format!("{name}: {value}\r\n"));
    }
    stream.write_all(&[head.as_bytes(), b"\r\n", body].concat())?;
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    let (head, body) = text
        .split_once("\r\n\r\n")
        .context("an answer without a body")?;
    let code = head
        .split(' ')
        .nth(1)
        .context("an answer without a code")?
        .parse()?;
    Ok(HttpAnswer {
        code,
        head: head.to_owned(),
        body: body.to_owned(),
        bytes: bytes[head.len() + 4..].to_vec(),
    })
}
