//! An HTTP server on loopback that records requests and responds by a script.

use std::io;
use std::sync::{Arc, Mutex};

use journey_transport::{NetStream, NodeTls, Port};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

#[derive(Debug, Clone)]
pub(crate) struct Received {
    /// The method and the target.
    pub(crate) line: String,
    pub(crate) headers: String,
    pub(crate) body: Vec<u8>,
}

/// The server runs until the test's runtime ends.
pub(crate) struct Mock {
    pub(crate) url: String,
    received: Arc<Mutex<Vec<Received>>>,
}

impl Mock {
    /// `respond` gets the number of earlier requests and the request.
    pub(crate) async fn start<R: Into<Vec<u8>>>(
        respond: impl Fn(usize, &Received) -> R + Send + 'static,
    ) -> Self {
        Self::start_with(None, respond).await
    }

    pub(crate) async fn start_with<R: Into<Vec<u8>>>(
        tls: Option<&Arc<NodeTls>>,
        respond: impl Fn(usize, &Received) -> R + Send + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", listener.local_addr().unwrap());
        let acceptor = tls.map(|tls| tls.acceptor(Port::Http));
        let received = Arc::<Mutex<Vec<Received>>>::default();
        let log = Arc::clone(&received);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let stream = match &acceptor {
                    Some(acceptor) => acceptor.accept(stream).await.ok(),
                    None => Some(NetStream::Plain(stream)),
                };
                let Some(mut stream) = stream.map(BufReader::new) else {
                    continue;
                };
                let request = read(&mut stream).await.unwrap();
                let response = respond(log.lock().unwrap().len(), &request).into();
                log.lock().unwrap().push(request);
                drop(stream.write_all(&response).await);
                drop(stream.shutdown().await);
            }
        });
        Self { url, received }
    }

    pub(crate) fn at(&self, path: &str) -> String {
        format!("{}/{path}", self.url)
    }

    pub(crate) fn received(&self) -> Vec<Received> {
        self.received.lock().unwrap().clone()
    }
}

async fn read(stream: &mut BufReader<NetStream>) -> io::Result<Received> {
    let (mut line, mut headers) = (String::new(), String::new());
    stream.read_line(&mut line).await?;
    while stream.read_line(&mut headers).await? > "\r\n".len() {}
    let length = headers
        .lines()
        .find_map(|it| it.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    stream.read_exact(&mut body).await?;
    Ok(Received {
        line: line.replace(" HTTP/1.1\r\n", ""),
        headers,
        body,
    })
}

pub(crate) fn ok(body: &str) -> String {
    response(200, body)
}

pub(crate) fn file(bytes: &[u8]) -> Vec<u8> {
    [head(200, bytes.len()).as_bytes(), bytes].concat()
}

pub(crate) fn error(status: u16, code: &str) -> String {
    let body =
        format!("<Error><Code>{code}</Code><CanonicalRequest>token</CanonicalRequest></Error>");
    response(status, &body)
}

fn response(status: u16, body: &str) -> String {
    head(status, body.len()) + body
}

fn head(status: u16, length: usize) -> String {
    format!("HTTP/1.1 {status} Mock\r\nETag: \"e\"\r\nContent-Length: {length}\r\n\r\n")
}
