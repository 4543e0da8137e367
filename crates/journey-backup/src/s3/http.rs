//! Requests to the server of a bucket, each on a connection of its own: they are few and long.

use std::error::Error;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{CONTENT_LENGTH, ETAG, HOST};
use http::{Method, Request, Response, StatusCode, Uri};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use journey_transport::{Proxy, trusting};
use journey_types::Backoff;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::BackupError;

/// A server that does not take a connection in that time counts as one that does not answer.
const CONNECT_MAX: Duration = Duration::from_secs(10);
/// A part of 8 MiB over a line of a megabit a second, twice.
const ANSWER_MAX: Duration = Duration::from_secs(150);
/// How long the next bytes of an answer may take.
const PIECE_MAX: Duration = Duration::from_secs(60);
/// How often a request is sent that the server could not take: it asks for that when it is busy.
const ATTEMPTS_MAX: u32 = 4;
/// The pause before the first repeat; each next one is twice as long.
const REPEAT_PAUSE: Duration = Duration::from_millis(500);
/// Bytes of a refusal that are told.
const REASON_SIZE_BYTES_MAX: usize = 500;

/// What requests are sent with.
#[derive(Debug)]
pub(super) struct Http {
    tls: Arc<ClientConfig>,
    proxy: Proxy,
}

/// What the server said, with what follows still to be read.
#[derive(Debug)]
pub(super) struct Answer {
    host: String,
    response: Response<Incoming>,
}

impl Http {
    pub(super) fn new(ca_file: Option<&Path>) -> Result<Self, String> {
        let mut roots = RootCertStore {
            roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
        };
        let mut pinned = Vec::new();
        if let Some(path) = ca_file {
            let refused = |error: &dyn Error| format!("{}: {error}", path.display());
            let certificates = CertificateDer::pem_file_iter(path);
            let certificates = certificates.map_err(|error| refused(&error))?;
            pinned.extend(certificates.flatten());
            // A bundle of a whole system may hold some that no TLS of today takes.
            let (n_added, _) = roots.add_parsable_certificates(pinned.clone());
            if n_added == 0 {
                return Err(format!("{} contains no PEM certificate", path.display()));
            }
        }
        let tls = trusting(roots, pinned).map_err(|error| error.to_string())?;
        Ok(Self {
            tls: Arc::new(tls.with_no_client_auth()),
            proxy: Proxy::from_environment(std::env::vars_os()),
        })
    }

    /// Sends a request until the server takes it.
    pub(super) async fn send(
        &self,
        method: Method,
        url: &str,
        body: Bytes,
    ) -> Result<Answer, BackupError> {
        let uri: Uri = url.parse().map_err(|error| failed(url, &error))?;
        let host = uri.authority().map(ToString::to_string).unwrap_or_default();
        let mut backoff = Backoff::new(REPEAT_PAUSE, Duration::MAX);
        for attempt in 1.. {
            let sent = timeout(ANSWER_MAX, self.send_once(&uri, &method, body.clone()));
            let refused = match sent.await {
                Ok(Ok(response)) if !is_busy(response.status()) || attempt == ATTEMPTS_MAX => {
                    return Ok(Answer { host, response });
                }
                Ok(Ok(response)) => response.status().to_string(),
                Ok(Err(error)) => error,
                Err(_) => format!("no answer in {} s", ANSWER_MAX.as_secs()),
            };
            if attempt == ATTEMPTS_MAX {
                return Err(failed(&host, &refused));
            }
            tokio::time::sleep(backoff.next_delay()).await;
        }
        Err(failed(&host, &"no request was sent"))
    }

    async fn send_once(
        &self,
        uri: &Uri,
        method: &Method,
        body: Bytes,
    ) -> Result<Response<Incoming>, String> {
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_secure = uri.scheme_str() == Some("https");
        let port = uri.port_u16().unwrap_or(if is_secure { 443 } else { 80 });
        let stream = match is_secure {
            true => timeout(CONNECT_MAX, self.proxy.connect(host, port)).await,
            false => timeout(CONNECT_MAX, TcpStream::connect((host, port))).await,
        };
        let stream = stream.map_err(|_| "it does not accept connections".to_owned())?;
        let stream = stream.map_err(|error| format!("no connection: {error}"))?;
        if !is_secure {
            return exchange(stream, request(uri, method, body)?).await;
        }
        let name = ServerName::try_from(host.to_owned()).map_err(|error| error.to_string())?;
        let connected = TlsConnector::from(Arc::clone(&self.tls)).connect(name, stream);
        let connected = timeout(CONNECT_MAX, connected).await;
        let stream = connected.map_err(|_| "it does not respond with TLS".to_owned())?;
        let stream = stream.map_err(|error| format!("TLS: {error}"))?;
        exchange(stream, request(uri, method, body)?).await
    }
}

fn request(uri: &Uri, method: &Method, body: Bytes) -> Result<Request<Full<Bytes>>, String> {
    let host = uri.authority().map_or("", |authority| authority.as_str());
    let path = uri.path_and_query().map_or("/", |path| path.as_str());
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(HOST, host)
        .header(CONTENT_LENGTH, body.len());
    let request = request.body(Full::new(body));
    request.map_err(|error| error.to_string())
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    request: Request<Full<Bytes>>,
) -> Result<Response<Incoming>, String> {
    let shaken = http1::handshake(TokioIo::new(stream)).await;
    let (mut sender, connection) = shaken.map_err(|error| error.to_string())?;
    // It ends with the answer, or with whoever reads it.
    tokio::spawn(connection);
    let answered = sender.send_request(request).await;
    answered.map_err(|error| format!("the connection broke: {error}"))
}

/// Whether the server asks for a repeat.
fn is_busy(status: StatusCode) -> bool {
    status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS
}

fn failed(host: &str, reason: &dyn std::fmt::Display) -> BackupError {
    BackupError::Server {
        place: host.to_owned(),
        reason: reason.to_string(),
    }
}

impl Answer {
    pub(super) fn is_missing(&self) -> bool {
        self.response.status() == StatusCode::NOT_FOUND
    }

    /// The answer, unless it is a refusal.
    pub(super) async fn ok(self) -> Result<Self, BackupError> {
        if self.response.status().is_success() {
            return Ok(self);
        }
        let (host, status) = (self.host.clone(), self.response.status());
        let text: String = self.text().await?;
        let text: String = text.chars().take(REASON_SIZE_BYTES_MAX).collect();
        Err(failed(&host, &format!("{status} {text}")))
    }

    /// Of an answer that there is no such thing: whether only the file is missing.
    pub(super) async fn check_bucket(self) -> Result<(), BackupError> {
        let host = self.host.clone();
        let text = self.text().await?;
        if text.contains("NoSuchBucket") {
            return Err(failed(&host, &"there is no such bucket"));
        }
        Ok(())
    }

    /// What tells this state of a file from others.
    pub(super) fn tag(&self) -> Option<String> {
        let tag = self.response.headers().get(ETAG)?;
        Some(tag.to_str().ok()?.to_owned())
    }

    pub(super) async fn text(mut self) -> Result<String, BackupError> {
        let mut text = Vec::new();
        loop {
            let bytes = self.next().await?;
            if bytes.is_empty() {
                return Ok(String::from_utf8_lossy(&text).into_owned());
            }
            text.extend(bytes);
        }
    }

    /// The next bytes; none behind the last.
    pub(super) async fn next(&mut self) -> Result<Vec<u8>, BackupError> {
        loop {
            let frame = timeout(PIECE_MAX, self.response.frame()).await;
            let frame = frame.map_err(|_| failed(&self.host, &"its response stalled"))?;
            let Some(frame) = frame else {
                return Ok(Vec::new());
            };
            let frame = frame.map_err(|error| failed(&self.host, &error))?;
            if let Ok(bytes) = frame.into_data()
                && !bytes.is_empty()
            {
                return Ok(bytes.into());
            }
        }
    }
}
