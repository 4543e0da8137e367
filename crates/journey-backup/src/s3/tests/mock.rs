//! An HTTP server on loopback that records requests and responds by a script.

use std::io;
use std::sync::{Arc, Mutex};

use journey_transport::{NetStream, NodeTls, Port};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

#[derive(Debug, Clone)]
pub(super) struct Received {
    /// The method and the target.
    pub(super) line: String,
    pub(super) headers: String,
    /// The size of the body.
    pub(super) size_bytes: usize,
}

/// The server runs until the test's runtime ends.
pub(super) struct Mock {
    pub(super) url: String,
    received: Arc<Mutex<Vec<Received>>>,
}

impl Mock {
    /// `respond` gets the number of earlier requests and the request.
    pub(super) async fn start(
        respond: impl Fn(usize, &Received) -> String + Send + 'static,
    ) -> Self {
        Self::start_with(None, respond).await
    }

    pub(super) async fn start_with(
        tls: Option<&Arc<NodeTls>>,
        respond: impl Fn(usize, &Received) -> String + Send + 'static,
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
                let response = respond(log.lock().unwrap().len(), &request);
                log.lock().unwrap().push(request);
                drop(stream.write_all(response.as_bytes()).await);
                drop(stream.shutdown().await);
            }
        });
        Self { url, received }
    }

    pub(super) fn at(&self, path: &str) -> String {
        format!("{}/{path}", self.url)
    }

    pub(super) fn received(&self) -> Vec<Received> {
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
    let size_bytes = length.map_or(0, |length| length.parse().unwrap());
    stream.read_exact(&mut vec![0; size_bytes]).await?;
    Ok(Received {
        line: line.replace(" HTTP/1.1\r\n", ""),
        headers,
        size_bytes,
    })
}

pub(super) fn ok(body: &str) -> String {
    response(200, body)
}

pub(super) fn error(status: u16, code: &str) -> String {
    let body =
        format!("<Error><Code>{code}</Code><CanonicalRequest>token</CanonicalRequest></Error>");
    response(status, &body)
}

fn response(status: u16, body: &str) -> String {
    let length = body.len();
    format!("HTTP/1.1 {status} Mock\r\nETag: \"e\"\r\nContent-Length: {length}\r\n\r\n{body}")
}
