//! Sends an error response to plaintext clients of a TLS port. Just closing the connection would
//! not show them the cause.

use std::io;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::limits::{UNREAD_MAX, UNREAD_SIZE_BYTES_MAX};

/// The message for both HTTP/1 and HTTP/2 clients.
const REASON: &str = "this port speaks TLS: use https:// in the address";

/// Responds in the protocol that starts with the byte `first`, and closes the connection.
pub(crate) async fn reject(stream: &mut TcpStream, first: u8) -> io::Result<()> {
    // The HTTP/2 preface starts with `PRI`, in the position of an HTTP/1 method.
    let mut start = [0; 3];
    let is_http2 = first == b'P' && stream.peek(&mut start).await? == 3 && start == *b"PRI";
    let response = if is_http2 {
        http2_goaway()
    } else {
        http1_response()
    };
    stream.write_all(&response).await?;
    stream.shutdown().await?;
    // Closing with unread data would reset the connection and lose the response.
    let mut unread = stream.take(UNREAD_SIZE_BYTES_MAX);
    let mut sink = tokio::io::sink();
    let drain = tokio::io::copy(&mut unread, &mut sink);
    match timeout(UNREAD_MAX, drain).await {
        Ok(read) => read.map(|_| ()),
        Err(_) => Ok(()),
    }
}

fn http1_response() -> Vec<u8> {
    let size_bytes = REASON.len() + 1;
    format!(
        "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: {size_bytes}\r\nConnection: close\r\n\r\n{REASON}\n"
    )
    .into_bytes()
}

/// An empty `SETTINGS` frame, then `GOAWAY` with the reason (RFC 9113, 6.5 and 6.8).
fn http2_goaway() -> Vec<u8> {
    const SETTINGS: u8 = 4;
    const GOAWAY: u8 = 7;
    const INADEQUATE_SECURITY: u32 = 0xc;
    let mut payload = 0_u32.to_be_bytes().to_vec();
    payload.extend(INADEQUATE_SECURITY.to_be_bytes());
    payload.extend(REASON.as_bytes());
    [frame(SETTINGS, &[]), frame(GOAWAY, &payload)].concat()
}

fn frame(kind: u8, payload: &[u8]) -> Vec<u8> {
    let size = u32::try_from(payload.len()).unwrap_or(0).to_be_bytes();
    let mut frame = size[1..].to_vec();
    frame.extend([kind, 0, 0, 0, 0, 0]);
    frame.extend(payload);
    frame
}
