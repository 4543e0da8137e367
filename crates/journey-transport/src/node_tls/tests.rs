//! Who gets through which port, and how, over real sockets.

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

/// An authority and the files of its nodes.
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
        let (authority, made) = Authority::new(now(), 2).unwrap();
        std::fs::write(directory.path().join("ca.crt"), made.certificate).unwrap();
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
        let made = self.authority.issue(&names, now(), n_days).unwrap();
        let files = self.files(node);
        std::fs::write(files.certificate, made.certificate).unwrap();
        std::fs::write(files.key, made.key).unwrap();
    }

    fn node(&self, node: &str, names: &[&str], mode: TlsMode) -> std::sync::Arc<NodeTls> {
        self.issue(node, names, 1);
        NodeTls::load(self.files(node), mode, Some(NODE_NAME)).unwrap()
    }
}

/// Sends a word over a connection that both sides made, and answers what came.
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
                // Whoever goes on without TLS comes again.
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => continue,
                Err(error) => return Err(error),
            };
            let mut word = [0; 5];
            stream.read_exact(&mut word).await?;
            if &word != b"hello" {
                // A node that knows no TLS closes what it does not understand.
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
        let mut answer = [0];
        stream.read_exact(&mut answer).await?;
        Ok(())
    };
    tokio::join!(accept, dial)
}

#[tokio::test]
async fn nodes_reach_each_other_wherever_they_are() {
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
async fn clients_reach_nodes_that_one_has_told_of_by_its_name() {
    let shop = Shop::new();
    let node = shop.node("one", &["localhost", NODE_NAME], TlsMode::Require);
    let api = node.acceptor(Port::Api);
    let client = Dialer::of_client(Some(&shop.files("one").authorities)).unwrap();
    let (_, refused) = exchange(&api, &client, "127.0.0.1").await;
    assert!(refused.unwrap_err().to_string().contains("127.0.0.1"));

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let accepted = async {
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            // The first handshake ends at the address, the second is by the name.
            if let Ok(stream) = api.accept(stream).await {
                return stream;
            }
        }
    };
    let uri: Uri = format!("http://{address}").parse().unwrap();
    let (_, dialed) = tokio::join!(accepted, client.told_of_by("localhost").call(uri));
    dialed.unwrap();
}

#[tokio::test]
async fn only_nodes_get_through_the_port_of_nodes() {
    let shop = Shop::new();
    let node = shop.node("one", &["127.0.0.1", NODE_NAME], TlsMode::Require);
    let peers = node.acceptor(Port::Peers);
    let ca = shop.files("one").authorities;
    let client = Dialer::of_client(Some(&ca)).unwrap();
    let (accepted, _) = exchange(&peers, &client, "127.0.0.1").await;
    accepted.unwrap_err();
    // Of the same authority, and no node.
    shop.issue("printer", &["printer.example"], 1);
    let printer = NodeTls::load(shop.files("printer"), TlsMode::Require, None).unwrap();
    let (accepted, _) = exchange(&peers, &printer.dialer(), "127.0.0.1").await;
    assert!(accepted.unwrap_err().to_string().contains("tls.node-name"));
    // Of another authority.
    let other = Shop::new().node("one", &["127.0.0.1", NODE_NAME], TlsMode::Require);
    let (accepted, dialed) = exchange(&peers, &other.dialer(), "127.0.0.1").await;
    accepted.unwrap_err();
    let refused = dialed.unwrap_err().to_string();
    assert!(refused.contains("untrusted authority"), "{refused}");
    // Clients are served at the API.
    let (accepted, dialed) = exchange(&node.acceptor(Port::Api), &client, "127.0.0.1").await;
    dialed.unwrap();
    assert!(accepted.unwrap(), "with TLS");
}

#[tokio::test]
async fn a_cluster_changes_over_node_by_node() {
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

/// What a client without TLS reads at a port that has it.
async fn answer_to(node: &std::sync::Arc<NodeTls>, request: &[u8]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let acceptor = node.acceptor(Port::Api);
    let refuse = async {
        let (stream, _) = listener.accept().await.unwrap();
        acceptor.accept(stream).await.unwrap_err()
    };
    let ask = async {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(request).await.unwrap();
        let mut answer = Vec::new();
        // What was sent and not read may end it with a reset.
        drop(stream.read_to_end(&mut answer).await);
        String::from_utf8_lossy(&answer).into_owned()
    };
    tokio::join!(refuse, ask).1
}

#[tokio::test]
async fn who_speaks_without_tls_is_told() {
    let shop = Shop::new();
    let node = shop.node("one", &[NODE_NAME], TlsMode::Require);
    for request in [
        "GET /readyz HTTP/1.1\r\n\r\n",
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
    ] {
        let answer = answer_to(&node, request.as_bytes()).await;
        assert!(answer.contains("use https://"), "{answer:?}");
    }
}

#[tokio::test]
async fn certificates_are_renewed_and_broken_ones_left() {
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
    let refused = broken(&files.key, &other_key);
    assert!(refused.contains("does not match the key"), "{refused}");
    assert_eq!(node.expires_at_s(), renewed);
}
