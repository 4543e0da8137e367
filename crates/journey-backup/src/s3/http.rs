//! Adapts the HTTP client of `journey-transport` to `object_store`, and classifies the errors of S3.

use std::path::Path;
use std::sync::Arc;

use futures::stream;
use http::{Response, StatusCode};
use http_body_util::{BodyExt as _, Limited, StreamBody};
use journey_transport::{OutboundClient, OutboundOptions, Proxy, ResponseBody, trusting};
use journey_types::Backoff;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
    HttpResponseBody, HttpService,
};
use serde::Deserialize;
use tokio::time::{Instant, timeout};
use tokio_rustls::rustls::RootCertStore;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;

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

#[derive(Debug, Clone)]
pub(super) struct Http {
    client: Arc<OutboundClient>,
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
        let client = OutboundClient::new(OutboundOptions {
            // Role credentials come from the cloud's metadata service, which a guard would reject.
            guard: None,
            tls: tls.with_no_client_auth(),
            proxy: Proxy::from_environment(std::env::vars_os()),
            // Requests are few and long.
            idle_connections_max: 0,
            connect_max: Some(S3_CONNECT_MAX),
        });
        Ok(Self {
            client: Arc::new(client),
        })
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
        let response = timeout(S3_RESPONSE_MAX, self.client.send(request))
            .await
            .map_err(|_| transient(format!("{host}: the request timed out")))?
            .map_err(|error| transient(format!("{host}: {error}")))?;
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

fn with_stall_timeout(body: ResponseBody) -> HttpResponseBody {
    let frames = stream::try_unfold(body, |mut body| async move {
        let frame = timeout(S3_STALL_MAX, body.frame()).await;
        let frame = frame.map_err(|_| transient("the response stalled".to_owned()))?;
        let frame = frame.transpose().map_err(|it| transient(it.to_string()))?;
        Ok::<_, HttpError>(frame.map(|frame| (frame, body)))
    });
    HttpResponseBody::new(StreamBody::new(frames))
}
