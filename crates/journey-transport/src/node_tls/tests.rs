//! Tests which clients each port accepts, over real sockets.

use std::io;
use std::path::Path;
use std::time::SystemTime;

use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tonic::transport::Uri;
use tower_service::Service as _;

use super::{NodeTls, TlsFiles, TlsMode};
use crate::{Acceptor, Authority, Dialer, NetStream, Port};

const NODE_NAME: &str = "node.shop.example";

/// A CA and the certificate files of its nodes.
struct Shop {
    directory: TempDir,
    authority: Authority,
}

#[expect(clippy::disallowed_methods, reason = "certificates hold from now on")]
fn now() -> SystemTime {
    SystemTime::now()
}

impl Shop {
    fn new() -> Self {
        let directory = TempDir::new().unwrap();
        let (authority, issued) = Authority::new(now(), 2).unwrap();
        std::fs::write(directory.path().join("ca.crt"), issued.certificate).unwrap();
        Self {
            directory,
            authority,
        }
    }

    fn files(&self, node: &str) -> TlsFiles {
        let file = |name: &str| self.directory.path().join(name);
        TlsFiles {
            certificate: file(&format!("{node}.crt")),
            key: file(&format!("{node}.key")),
            authorities: file("ca.crt"),
        }
    }

    fn issue(&self, node: &str, names: &[&str], n_days: u32) {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let issued = self.authority.issue(&names, now(), n_days).unwrap();
        let files = self.files(node);
        std::fs::write(files.certificate, issued.certificate).unwrap();
        std::fs::write(files.key, issued.key).unwrap();
    }

    fn node(&self, node: &str, names: &[&str], mode: TlsMode) -> std::sync::Arc<NodeTls> {
        self.issue(node, names, 1);
        NodeTls::load(self.files(node), mode, Some(NODE_NAME)).unwrap()
    }
}

/// Sends a message from the dialer to the acceptor. Returns both results; the acceptor's result is
/// whether TLS was used.
async fn exchange(
    acceptor: &Acceptor,
    dialer: &Dialer,
    host: &str,
) -> (io::Result<bool>, io::Result<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let accept = async {
        loop {
            let (stream, _) = listener.accept().await?;
            let mut stream = match acceptor.accept(stream).await {
                Ok(stream) => stream,
                // A dialer that falls back to plaintext reconnects.
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => continue,
                Err(error) => return Err(error),
            };
            let mut message = [0; 5];
            stream.read_exact(&mut message).await?;
            if &message != b"hello" {
                // A node without TLS closes the connection on a TLS handshake.
                continue;
            }
            stream.write_all(b"!").await?;
            return Ok(matches!(stream, NetStream::Tls(_)));
        }
    };
    let dial = async {
        let uri: Uri = format!("http://{host}:{port}").parse().unwrap();
        let mut stream = dialer.clone().call(uri).await?.into_inner();
        stream.write_all(b"hello").await?;
        let mut response = [0];
        stream.read_exact(&mut response).await?;
        Ok(())
    };
    tokio::join!(accept, dial)
}

#[tokio::test]
async fn nodes_connect_at_any_address() {
    let shop = Shop::new();
    let one = shop.node("one", &["one.example", NODE_NAME], TlsMode::Require);
    let two = shop.node("two", &["two.example", NODE_NAME], TlsMode::Require);
    let (accepted, dialed) = exchange(&one.acceptor(Port::Peers), &two.dialer(), "127.0.0.1").await;
    dialed.unwrap();
    assert!(accepted.unwrap(), "with TLS");
    let itself = one.dialer_to_itself();
    let (accepted, dialed) = exchange(&one.acceptor(Port::Api), &itself, "127.0.0.1").await;
    dialed.unwrap();
    assert!(accepted.unwrap(), "with TLS");
}

#[tokio::test]
async fn client_accepts_a_certificate_for_the_fallback_name() {
    let shop = Shop::new();
    let node = shop.node("one", &["localhost", NODE_NAME], TlsMode::Require);
    let api = node.acceptor(Port::Api);
    let client = Dialer::of_client(Some(&shop.files("one").authorities)).unwrap();
    let (_, error) = exchange(&api, &client, "127.0.0.1").await;
    assert!(error.unwrap_err().to_string().contains("127.0.0.1"));

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let accepted = async {
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            // The first handshake fails on the address. The second uses the fallback name.
            if let Ok(stream) = api.accept(stream).await {
                return stream;
            }
        }
    };
    let uri: Uri = format!("http://{address}").parse().unwrap();
    let (_, dialed) = tokio::join!(accepted, client.with_fallback_name("localhost").call(uri));
    dialed.unwrap();
}

#[tokio::test]
async fn peer_port_accepts_only_node_certificates() {
    let shop = Shop::new();
    let node = shop.node("one", &["127.0.0.1", NODE_NAME], TlsMode::Require);
    let peers = node.acceptor(Port::Peers);
    let ca = shop.files("one").authorities;
    let client = Dialer::of_client(Some(&ca)).unwrap();
    let (accepted, _) = exchange(&peers, &client, "127.0.0.1").await;
    accepted.unwrap_err();
    // A certificate from the same CA, but without the node name.
    shop.issue("printer", &["printer.example"], 1);
    let printer = NodeTls::load(shop.files("printer"), TlsMode::Require, None).unwrap();
    let (accepted, _) = exchange(&peers, &printer.dialer(), "127.0.0.1").await;
    assert!(accepted.unwrap_err().to_string().contains("tls.node-name"));
    // A certificate from another CA.
    let other = Shop::new().node("one", &["127.0.0.1", NODE_NAME], TlsMode::Require);
    let (accepted, dialed) = exchange(&peers, &other.dialer(), "127.0.0.1").await;
    accepted.unwrap_err();
    let error = dialed.unwrap_err().to_string();
    assert!(error.contains("untrusted authority"), "{error}");
    // The API port needs no client certificate.
    let (accepted, dialed) = exchange(&node.acceptor(Port::Api), &client, "127.0.0.1").await;
    dialed.unwrap();
    assert!(accepted.unwrap(), "with TLS");
}

#[tokio::test]
async fn cluster_migrates_to_tls_node_by_node() {
    let shop = Shop::new();
    let changing = shop.node("one", &[NODE_NAME], TlsMode::Allow);
    let changed = shop.node("two", &[NODE_NAME], TlsMode::Require);
    let (old, without) = (Acceptor::default(), Dialer::default());
    for (acceptor, dialer, has_tls) in [
        (changing.acceptor(Port::Peers), without.clone(), false),
        (old, changing.dialer(), false),
        (changing.acceptor(Port::Peers), changing.dialer(), true),
        (changing.acceptor(Port::Peers), changed.dialer(), true),
        (changed.acceptor(Port::Peers), changing.dialer(), true),
    ] {
        let (accepted, dialed) = exchange(&acceptor, &dialer, "127.0.0.1").await;
        dialed.unwrap();
        assert_eq!(accepted.unwrap(), has_tls);
    }
    let (accepted, _) = exchange(&changed.acceptor(Port::Peers), &without, "127.0.0.1").await;
    assert!(
        accepted
            .unwrap_err()
            .to_string()
            .contains("does not use TLS")
    );
}

/// Returns the response that a plaintext client gets from a TLS port.
async fn response_to(node: &std::sync::Arc<NodeTls>, request: &[u8]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let acceptor = node.acceptor(Port::Api);
    let reject = async {
        let (stream, _) = listener.accept().await.unwrap();
        acceptor.accept(stream).await.unwrap_err()
    };
    let ask = async {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(request).await.unwrap();
        let mut response = Vec::new();
        // Unread request data may cause a connection reset.
        drop(stream.read_to_end(&mut response).await);
        String::from_utf8_lossy(&response).into_owned()
    };
    tokio::join!(reject, ask).1
}

#[tokio::test]
async fn plaintext_client_gets_an_error_response() {
    let shop = Shop::new();
    let node = shop.node("one", &[NODE_NAME], TlsMode::Require);
    for request in [
        "GET /readyz HTTP/1.1\r\n\r\n",
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
    ] {
        let response = response_to(&node, request.as_bytes()).await;
        assert!(response.contains("use https://"), "{response:?}");
    }
}

#[tokio::test]
async fn reload_applies_valid_certificates_and_rejects_invalid_ones() {
    let shop = Shop::new();
    let node = shop.node("one", &[NODE_NAME], TlsMode::Require);
    let first = node.expires_at_s();
    assert!(!node.reload().unwrap(), "nothing is new");
    shop.issue("one", &[NODE_NAME], 30);
    assert!(node.reload().unwrap());
    assert!(node.expires_at_s() > first + 20 * 24 * 3_600);
    let renewed = node.expires_at_s();
    let broken = |path: &Path, text: &str| {
        std::fs::write(path, text).unwrap();
        node.reload().unwrap_err().to_string()
    };
    let files = shop.files("one");
    assert!(broken(&files.certificate, "").contains("no PEM certificate"));
    shop.issue("one", &[NODE_NAME], 30);
    assert!(broken(&files.key, "secret").contains("no unencrypted PEM private key"));
    shop.issue("two", &[NODE_NAME], 30);
    let other_key = std::fs::read_to_string(shop.files("two").key).unwrap();
    let error = broken(&files.key, &other_key);
    assert!(error.contains("does not match the key"), "{error}");
    assert_eq!(node.expires_at_s(), renewed);
}
