//! Requests that are malformed, too large, too deep, too slow or too compressed.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use journey_client::Client;
use journey_client::wire::WriteKeyScope;
use serde_json::json;
use tests::{NodeProcess, free_address, http_request, long_tests_wanted};

use super::{Shop, basic, create_key, gzip, parsed, post, verdict};
use crate::world::{accept, event, programs};

const MIB: usize = 1024 * 1024;
const TOO_LARGE: &str = "413 request_too_large";
/// Only a hang reaches it.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The most memory that the process has ever used.
fn peak_memory_bytes(node: &NodeProcess) -> anyhow::Result<usize> {
    let status = std::fs::read_to_string(format!("/proc/{}/status", node.id()))?;
    let line = status.lines().find_map(|it| it.strip_prefix("VmHWM:"));
    let kib = line.unwrap_or_default().trim().trim_end_matches(" kB");
    Ok(kib.parse::<usize>()? * 1024)
}

/// A batch with one call that has this JSON text as a property.
fn batch_with(property: &str) -> Vec<u8> {
    let call = format!(r#"{{"type":"page","anonymousId":"v","properties":{{"p":{property}}}}}"#);
    format!(r#"{{"batch":[{call}]}}"#).into_bytes()
}

#[tokio::test]
async fn bad_bodies_are_rejected_in_bounded_memory() -> anyhow::Result<()> {
    let shop = Shop::start(&[]).await?;
    let nested = |depth| batch_with(&format!("{}{}", "[".repeat(depth), "]".repeat(depth)));
    let text = |size_bytes| batch_with(&format!("\"{}\"", "a".repeat(size_bytes)));
    let maps = batch_with(&format!("[{}0]", r#"{"":0},"#.repeat(70_000)));
    // 400 KB that expand to 400 MiB.
    let bomb = gzip(&vec![b' '; MIB])?.repeat(400);
    let calls = |n_calls| vec![json!({ "type": "page", "anonymousId": "v" }); n_calls];
    let too_many = json!({ "batch": calls(2_501) }).to_string();
    // 400 KB that would be copied into 2,500 calls.
    let shared = json!({ "batch": calls(2_500), "context": { "a": "a".repeat(400_000) } });
    let (browser, server) = (basic(&shop.browser.text), basic(&shop.server));
    let bodies: [(&str, &str, Vec<u8>, &str); 17] = [
        (&browser, "", text(MIB), TOO_LARGE),
        (&server, "", text(5 * MIB), TOO_LARGE),
        (&server, "", text(MIB), "400 properties_too_large"),
        ("", "", text(MIB), TOO_LARGE),
        (&browser, "gzip", bomb.clone(), TOO_LARGE),
        (&server, "gzip", bomb, TOO_LARGE),
        (&browser, "", nested(40), "200 properties_too_deep"),
        (&browser, "", nested(100_000), "400 not_json"),
        (&browser, "", maps, TOO_LARGE),
        (&server, "", too_many.into(), TOO_LARGE),
        (&server, "", shared.to_string().into(), TOO_LARGE),
        (&server, "gzip", text(1), "400 not_gzip"),
        (&server, "br", text(1), "415 unsupported_encoding"),
        (&server, "", b"\xff{}".into(), "400 not_json"),
        (&server, "", b"{}".into(), "400 missing_field"),
        (&server, "", br#"{"batch":[7]}"#.into(), "400 not_an_object"),
        (&server, "", br#"{"batch":[]}"#.into(), "200"),
    ];
    let before = peak_memory_bytes(&shop.world.node)?;
    for (row, (login, encoding, body, expected)) in bodies.into_iter().enumerate() {
        let headers = [("Authorization", login), ("Content-Encoding", encoding)];
        let answer = http_request(&shop.public, "POST /v1/batch", &headers, &body)?;
        assert_eq!(verdict(&parsed(&answer)?), expected, "row {row}");
    }
    let grown = peak_memory_bytes(&shop.world.node)? - before;
    assert!(grown < 100 * MIB, "memory grew by {grown} bytes");

    // A declared size is rejected before any of the body arrives.
    let headers = [("Content-Length", "1000000000000")];
    let answer = http_request(&shop.public, "POST /v1/batch", &headers, b"")?;
    assert_eq!(answer.code, 413);
    for (size_bytes, code) in [(30_000, 401), (40_000, 431)] {
        let padding = "a".repeat(size_bytes);
        let headers = [("X-Padding", padding.as_str())];
        let answer = http_request(&shop.public, "POST /v1/batch", &headers, br#"{"batch":[]}"#)?;
        assert_eq!(answer.code, code);
    }
    shop.world.expect_no_warnings();
    Ok(())
}

fn open(address: &str, sent: &[u8]) -> anyhow::Result<TcpStream> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(READ_TIMEOUT))?;
    stream.write_all(sent)?;
    Ok(stream)
}

fn read_to_end(mut stream: TcpStream) -> anyhow::Result<String> {
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    Ok(text)
}

const PARTIAL_HEAD: &[u8] = b"POST /v1/batch HTTP/1.1\r\nHost: a\r\n";
const PARTIAL_BODY: &[u8] = b"POST /v1/batch HTTP/1.1\r\nHost: a\r\nContent-Length: 99\r\n\r\n{";

#[tokio::test]
async fn slow_and_endless_requests_are_cut_off() -> anyhow::Result<()> {
    if !long_tests_wanted() {
        return Ok(());
    }
    let shop = Shop::start(&[]).await?;
    let (head, body) = (
        open(&shop.public, PARTIAL_HEAD)?,
        open(&shop.public, PARTIAL_BODY)?,
    );
    let chunk = format!("10000\r\n{}\r\n", " ".repeat(0x10000));
    let chunked = format!("Transfer-Encoding: chunked\r\n\r\n{}", chunk.repeat(9));
    let endless = open(&shop.public, &[PARTIAL_HEAD, chunked.as_bytes()].concat())?;
    assert!(read_to_end(endless)?.starts_with("HTTP/1.1 413"));
    assert!(read_to_end(body)?.starts_with("HTTP/1.1 408"));
    assert_eq!(read_to_end(head)?, "");
    Ok(())
}

#[tokio::test]
async fn stalled_connections_block_neither_tracking_nor_grpc() -> anyhow::Result<()> {
    let (directory, public) = (tempfile::tempdir()?, free_address()?);
    let arguments = ["--partitions", "2", "--public-listen", &public];
    let programs = programs().with_files_at_most(256);
    let node = NodeProcess::start(&programs, directory.path(), &arguments)?;
    let client = Client::connect(node.address()).await?;
    let login = basic(&create_key(&client, "a", WriteKeyScope::Server).await?.text);
    // More connections than the process can have open files.
    let stalled = [PARTIAL_HEAD, PARTIAL_BODY].into_iter().cycle().take(300);
    let stalled: anyhow::Result<Vec<_>> = stalled.map(|sent| open(&public, sent)).collect();
    let _stalled = stalled?;

    let call = json!({ "userId": "ann" });
    let (_, body) = post(&public, "/v1/page", &[("Authorization", &login)], &call)?;
    assert_eq!(body["accepted"], 1, "{body}");
    let client = Client::connect(node.address()).await?;
    accept(&client, event("ann", "1", "seen")).await
}
