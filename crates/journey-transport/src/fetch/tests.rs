//! Downloads from a local TLS server.

use std::time::SystemTime;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use super::fetch;
use crate::{Authority, NodeTls, Port, Proxy, TlsFiles, TlsMode};

/// Serves one request with `response`, and returns the client's result.
async fn fetched(response: &str) -> Result<String, String> {
    #[expect(clippy::disallowed_methods, reason = "a certificate holds from now on")]
    let now = SystemTime::now();
    let directory = tempfile::tempdir().unwrap();
    let file = |name: &str| directory.path().join(name);
    let (authority, ca) = Authority::new(now, 1).unwrap();
    let issued = authority.issue(&["127.0.0.1".to_owned()], now, 1).unwrap();
    std::fs::write(file("ca"), ca.certificate).unwrap();
    std::fs::write(file("certificate"), issued.certificate).unwrap();
    std::fs::write(file("key"), issued.key).unwrap();
    let files = TlsFiles {
        certificate: file("certificate"),
        key: file("key"),
        authorities: file("ca"),
    };
    let tls = NodeTls::load(files, TlsMode::Require, None).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let serve = async {
        let (stream, _) = listener.accept().await.unwrap();
        let mut stream = tls.acceptor(Port::Http).accept(stream).await.unwrap();
        let mut request = [0; 1_024];
        let n_bytes = stream.read(&mut request).await.unwrap();
        let request = String::from_utf8_lossy(&request[..n_bytes]).into_owned();
        stream.write_all(response.as_bytes()).await.unwrap();
        stream.shutdown().await.unwrap();
        request
    };
    let url = format!("https://127.0.0.1:{port}/keys?of=us");
    let (ca, proxy) = (file("ca"), Proxy::default());
    let (request, fetched) = tokio::join!(serve, fetch(&url, Some(&ca), &proxy));
    assert!(
        request.starts_with("GET /keys?of=us HTTP/1.1\r\n"),
        "{request}"
    );
    fetched
}

#[tokio::test]
async fn only_a_complete_200_response_over_https_is_accepted() {
    let whole = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}";
    assert_eq!(fetched(whole).await.as_deref(), Ok("{}"));
    let moved = "HTTP/1.1 302 Found\r\nlocation: /\r\ncontent-length: 0\r\n\r\n";
    assert!(fetched(moved).await.unwrap_err().contains("302"));
    let cut = "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{}";
    fetched(cut).await.unwrap_err();
    for invalid_url in ["http://127.0.0.1/keys", "keys.json", "https://"] {
        fetch(invalid_url, None, &Proxy::default())
            .await
            .unwrap_err();
    }
}
