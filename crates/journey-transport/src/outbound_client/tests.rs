//! Requests to scripted servers on loopback.

use std::time::Duration;

use http::Request;
use hyper::body::Bytes;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpSocket};

use super::{OutboundClient, OutboundOptions, RequestError, read_body};
use crate::{AddressGuard, ConnectFault, Proxy, client_tls};

const BODY_SIZE_BYTES_MAX: usize = 4;
const SECRET_TARGET: &str = "/hooks/s3cret?key=s3cret";

fn options() -> OutboundOptions {
    OutboundOptions {
        guard: Some(AddressGuard::new(true)),
        tls: client_tls(None, None).unwrap(),
        proxy: Proxy::default(),
        idle_connections_max: 0,
        connect_max: None,
    }
}

async fn get(options: OutboundOptions, url: &str) -> Result<Bytes, RequestError> {
    let request = Request::get(url).body(String::new()).unwrap();
    let response = OutboundClient::new(options).send(request).await?;
    read_body(response.into_body(), BODY_SIZE_BYTES_MAX).await
}

/// Returns the request that the server received, and the client's result.
async fn exchange(target: &str, response: &str) -> (String, Result<Bytes, RequestError>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}{target}", listener.local_addr().unwrap());
    let serve = async {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut request = Vec::new();
        while !request.ends_with(b"\r\n\r\n") {
            request.push(stream.read_u8().await.unwrap());
        }
        stream.write_all(response.as_bytes()).await.unwrap();
        String::from_utf8(request).unwrap()
    };
    tokio::join!(serve, get(options(), &url))
}

#[tokio::test]
async fn the_url_is_sent_unchanged_with_a_user_agent() {
    let response = "HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\ndone";
    let (request, body) = exchange("/users/%2E%2E/a//b?name='ann'", response).await;
    let line = "GET /users/%2E%2E/a//b?name='ann' HTTP/1.1\r\n";
    assert!(request.starts_with(line), "{request}");
    assert!(request.contains("user-agent: journeyd/"), "{request}");
    assert_eq!(body.unwrap(), "done");
}

#[tokio::test]
async fn a_body_above_the_limit_is_rejected() {
    let response = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nlarge";
    let error = exchange("/", response).await.1.unwrap_err();
    assert!(matches!(error, RequestError::TooLarge(4)), "{error}");
}

#[tokio::test]
async fn a_failure_after_the_request_has_an_unknown_outcome() {
    for response in ["", "HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\ndo"] {
        let error = exchange(SECRET_TARGET, response).await.1.unwrap_err();
        assert!(matches!(error, RequestError::Broken(_)), "{error}");
        assert!(!format!("{error:?}").contains("s3cret"), "{error:?}");
    }
}

#[tokio::test]
async fn a_request_without_a_connection_is_not_sent() {
    // The socket keeps the port, so that no concurrent test can listen on it.
    let closed = TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let url = format!("http://{}{SECRET_TARGET}", closed.local_addr().unwrap());
    let error = get(options(), &url).await.unwrap_err();
    let is_unsent = matches!(error, RequestError::NotSent(ConnectFault::Connect { .. }));
    assert!(is_unsent, "{error}");
    assert!(!format!("{error:?}").contains("s3cret"), "{error:?}");
}

#[tokio::test]
async fn the_guard_checks_an_ip_literal_with_and_without_a_proxy() {
    // The listener is both the server and the proxy.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let proxy = Proxy::from_environment([("HTTPS_PROXY".into(), (&address).into())]);
    for proxy in [Proxy::default(), proxy] {
        let guarded = OutboundOptions {
            guard: Some(AddressGuard::new(false)),
            proxy,
            ..options()
        };
        let url = format!("https://{address}/");
        let error = get(guarded, &url).await.unwrap_err();
        let is_rejected = matches!(
            error,
            RequestError::NotSent(ConnectFault::AddressRefused { .. })
        );
        assert!(is_rejected, "{error}");
    }
    listener.accept().unwrap_err();
}

#[tokio::test]
async fn the_connect_timeout_covers_the_tls_handshake() {
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}/", silent.local_addr().unwrap());
    let impatient = OutboundOptions {
        connect_max: Some(Duration::from_millis(50)),
        ..options()
    };
    let error = get(impatient, &url).await.unwrap_err();
    let is_timeout = matches!(error, RequestError::NotSent(ConnectFault::TimedOut));
    assert!(is_timeout, "{error}");
}
