//! The HTTP client below `object_store`, with the proxy and the trust rules of `journey-transport`.
//! Each request has its own connection, because requests are few and long.

use std::error::Error;
use std::path::Path;
use std::sync::Arc;

use futures::stream;
use http::header::HOST;
use http::{Response, StatusCode};
use http_body_util::{BodyExt as _, Limited, StreamBody};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use journey_transport::{NetStream, Proxy, trusting};
use journey_types::Backoff;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
    HttpResponseBody, HttpService,
};
use serde::Deserialize;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::limits::{
    S3_BACKOFF_FIRST, S3_CONNECT_MAX, S3_ERROR_SIZE_BYTES_MAX, S3_RESPONSE_MAX,
    S3_SLOW_DOWN_BACKOFF_MAX, S3_SLOW_DOWN_TIME_MAX, S3_STALL_MAX,
};

/// Error codes that the AWS SDKs retry, whatever the status. `object_store` retries by status only.
const TRANSIENT_CODES: [&str; 9] = [
    "BandwidthLimitExceeded",
    "IDPCommunicationError",
    "PriorRequestNotComplete",
    "RequestLimitExceeded",
    "RequestThrottled",
    "RequestTimeout",
    "SlowDown",
    "Throttling",
    "ThrottlingException",
];

type BoxError = Box<dyn Error + Send + Sync>;

#[derive(Debug, Clone)]
pub(super) struct Http {
    tls: Arc<ClientConfig>,
    proxy: Proxy,
}

/// The body of an error response. Its other fields can quote the session token.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct ErrorBody {
    code: String,
    message: String,
    /// STS nests the error.
    error: Option<Box<Self>>,
}

impl Http {
    pub(super) fn new(ca_file: Option<&Path>) -> Result<Self, String> {
        let mut roots = RootCertStore {
            roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
        };
        let mut pinned = Vec::new();
        if let Some(path) = ca_file {
            let certificates = CertificateDer::pem_file_iter(path);
            let certificates = certificates.map_err(|it| format!("{}: {it}", path.display()))?;
            pinned.extend(certificates.flatten());
            // A system bundle can contain certificates that rustls does not support.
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

    async fn open(&self, uri: &http::Uri) -> Result<NetStream, BoxError> {
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        if uri.scheme_str() != Some("https") {
            let stream = TcpStream::connect((host, uri.port_u16().unwrap_or(80))).await?;
            return Ok(NetStream::Plain(stream));
        }
        let name = ServerName::try_from(host.to_owned())?;
        let stream = self.proxy.connect(host, uri.port_u16().unwrap_or(443));
        let stream = TlsConnector::from(Arc::clone(&self.tls)).connect(name, stream.await?);
        Ok(NetStream::Tls(Box::new(stream.await?.into())))
    }

    async fn send(
        &self,
        host: &str,
        mut request: HttpRequest,
    ) -> Result<Response<Incoming>, BoxError> {
        let stream = timeout(S3_CONNECT_MAX, self.open(request.uri())).await;
        let stream = stream.map_err(|_| "the connection timed out")??;
        let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
        // The task ends with the response, or when the response is dropped.
        tokio::spawn(connection);
        let uri = request.uri();
        let query = uri.query().map(|it| format!("?{it}")).unwrap_or_default();
        let target = format!("{}{query}", uri.path()).parse()?;
        *request.uri_mut() = target;
        request.headers_mut().insert(HOST, host.parse()?);
        let response = timeout(S3_RESPONSE_MAX, sender.send_request(request)).await;
        Ok(response.map_err(|_| "the request timed out")??)
    }
}

impl HttpConnector for Http {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait::async_trait]
impl HttpService for Http {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let host = request.uri().authority().map(ToString::to_string);
        let host = host.unwrap_or_default();
        let deadline = Instant::now() + S3_SLOW_DOWN_TIME_MAX;
        let mut backoff = Backoff::new(S3_BACKOFF_FIRST, S3_SLOW_DOWN_BACKOFF_MAX);
        loop {
            let mut is_throttled = false;
            let result = self
                .exchange(&host, request.clone(), &mut is_throttled)
                .await;
            if !is_throttled || Instant::now() >= deadline {
                return result;
            }
            tokio::time::sleep(backoff.next_delay()).await;
        }
    }
}

impl Http {
    async fn exchange(
        &self,
        host: &str,
        request: HttpRequest,
        is_throttled: &mut bool,
    ) -> Result<HttpResponse, HttpError> {
        let sent = self.send(host, request).await;
        let response = sent.map_err(|error| transient(format!("{host}: {error}")))?;
        let (head, body) = response.map(with_stall_timeout).into_parts();
        if head.status.is_success() {
            return Ok(Response::from_parts(head, body));
        }
        let body = Limited::new(body, S3_ERROR_SIZE_BYTES_MAX).collect().await;
        let body = body.map(|it| it.to_bytes()).unwrap_or_default();
        let body: ErrorBody = quick_xml::de::from_reader(&body[..]).unwrap_or_default();
        let ErrorBody { code, message, .. } = body.error.as_deref().unwrap_or(&body);
        let reason = format!("{code} {message} ({host})").trim().to_owned();
        *is_throttled = code == "SlowDown";
        if TRANSIENT_CODES.contains(&code.as_str()) {
            return Err(transient(reason));
        }
        // `object_store` would report a missing bucket as a missing file.
        if head.status == StatusCode::NOT_FOUND && code == "NoSuchBucket" {
            return Err(HttpError::new_boxed(HttpErrorKind::Unknown, reason.into()));
        }
        Ok(Response::from_parts(head, reason.into()))
    }
}

/// An error that `object_store` retries for every method. All requests of a backup are idempotent.
fn transient(reason: String) -> HttpError {
    HttpError::new_boxed(HttpErrorKind::Request, reason.into())
}

fn with_stall_timeout(body: Incoming) -> HttpResponseBody {
    let frames = stream::try_unfold(body, |mut body| async move {
        let frame = timeout(S3_STALL_MAX, body.frame()).await;
        let frame = frame.map_err(|_| transient("the response stalled".to_owned()))?;
        let frame = frame.transpose().map_err(|it| transient(it.to_string()))?;
        Ok::<_, HttpError>(frame.map(|frame| (frame, body)))
    });
    HttpResponseBody::new(StreamBody::new(frames))
}
