//! Requests to webhooks and the APIs of providers, and the classes of their failures.

use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use http::header::RETRY_AFTER;
use http::{Request, Response, Uri};
use http_body_util::Full;
use journey_transport::{
    AddressGuard, OutboundClient, OutboundOptions, Proxy, RequestError, ResponseBody, host_of,
    read_body,
};
use journey_types::{TimeSpan, Timestamp};

use crate::check::StageFailure;
use crate::error::EndpointError;
use crate::limits::ANSWER_SIZE_BYTES_MAX;
use crate::retry_after::parse_retry_after;
use crate::tls::client_config;
use crate::verdict::{Attempt, AttemptClass, NO_ANSWER};

/// How a provider's API is reached.
#[derive(Debug, Clone)]
pub struct HttpOptions {
    /// PEM certificates to trust in addition to the public CAs.
    pub extra_roots: Option<Vec<u8>>,
    /// The proxy for `https://` URLs.
    pub proxy: Proxy,
    /// The number of idle connections to keep.
    pub connections_max: usize,
}

/// The [`OutboundClient`] of one connector, with the connector's URL. It always has an address guard.
pub(crate) struct HttpClient {
    pub(crate) uri: Uri,
    client: OutboundClient,
}

/// A request that failed in a way that a retry may fix.
#[derive(Debug)]
pub(crate) struct HttpFault {
    pub(crate) class: AttemptClass,
    pub(crate) reason: String,
}

impl HttpClient {
    /// `key` is the configuration key of `url`. Requests carry credentials, so plain HTTP is
    /// allowed only on this machine.
    pub(crate) fn new(
        key: &'static str,
        url: &str,
        options: &HttpOptions,
    ) -> Result<Self, EndpointError> {
        let uri = protected_uri(url);
        let reason = "must be an https:// URL, or an http:// URL on a loopback address";
        let uri = uri.ok_or_else(|| EndpointError::setting(key, reason))?;
        // A VPC endpoint gives a provider's host a private address.
        Self::guarded(uri, true, options)
    }

    /// A client that connects to private addresses only if `allow_private` is set. Use it for URLs
    /// that customers supply. A request may have any URL: `uri` serves only `url_of` and `check`.
    pub(crate) fn guarded(
        uri: Uri,
        allow_private: bool,
        options: &HttpOptions,
    ) -> Result<Self, EndpointError> {
        let client = OutboundClient::new(OutboundOptions {
            guard: Some(AddressGuard::new(allow_private)),
            tls: client_config(options.extra_roots.as_deref())?,
            proxy: options.proxy.clone(),
            idle_connections_max: options.connections_max,
            connect_max: None,
        });
        Ok(Self { uri, client })
    }

    /// The client's URL followed by `path`, which has no leading slash.
    pub(crate) fn url_of(&self, path: &str) -> String {
        format!("{}/{path}", self.uri.to_string().trim_end_matches('/'))
    }

    /// Opens a connection and closes it again.
    pub(crate) async fn check(&self) -> Result<(), StageFailure> {
        let connected = self.client.check_connection(&self.uri).await;
        connected.map_err(|fault| StageFailure::of_connection(&fault))
    }

    /// Sends a request and reads the whole response within `limit`.
    pub(crate) async fn send_within(
        &self,
        request: Request<Bytes>,
        limit: Duration,
    ) -> Result<Response<Bytes>, HttpFault> {
        let sent = tokio::time::timeout(limit, self.send(request)).await;
        sent.unwrap_or_else(|_| Err(HttpFault::timed_out(limit)))
    }

    /// Like `send`, but returns a response that is too large without its body.
    pub(crate) async fn send_any_size(
        &self,
        request: Request<Bytes>,
    ) -> Result<Response<Option<Bytes>>, HttpFault> {
        let (head, body) = self.send_streaming(request).await?.into_parts();
        let body = match read_body(body, ANSWER_SIZE_BYTES_MAX).await {
            Err(RequestError::TooLarge(_)) => None,
            read => Some(read?),
        };
        Ok(Response::from_parts(head, body))
    }

    /// Sends a request and reads the whole response.
    pub(crate) async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpFault> {
        let (head, body) = self.send_streaming(request).await?.into_parts();
        let body = read_body(body, ANSWER_SIZE_BYTES_MAX).await?;
        Ok(Response::from_parts(head, body))
    }

    /// Sends a request, and returns the response before its body is read.
    pub(crate) async fn send_streaming(
        &self,
        request: Request<Bytes>,
    ) -> Result<Response<ResponseBody>, HttpFault> {
        Ok(self.client.send(request.map(Full::new)).await?)
    }
}

/// Parses a URL that uses HTTPS, or HTTP on a loopback address.
pub(crate) fn protected_uri(url: &str) -> Option<Uri> {
    let is_loopback =
        |host: &str| host == "localhost" || host.parse::<IpAddr>().is_ok_and(|it| it.is_loopback());
    url.parse::<Uri>()
        .ok()
        .filter(|uri| match uri.scheme_str() {
            Some("https") => !host_of(uri).is_empty(),
            Some("http") => is_loopback(host_of(uri)),
            Some(_) | None => false,
        })
}

/// The delay that the response's `Retry-After` header asks for.
pub(crate) fn retry_after_of(response: &Response<Bytes>, now: Timestamp) -> Option<TimeSpan> {
    parse_retry_after(response.headers().get(RETRY_AFTER)?.to_str().ok()?, now)
}

impl Attempt {
    /// Classifies an error response by its status alone, for errors without a known provider code.
    /// Only a status that blames the request fails the message permanently.
    pub(crate) fn of_error_status(
        response: &Response<Bytes>,
        reason: String,
        now: Timestamp,
    ) -> Self {
        let status = response.status().as_u16();
        let class = match status {
            400 | 413 | 422 => return Self::bad_message(reason),
            401 | 403 | 407 => AttemptClass::Unauthorized,
            408 | 425 | 429 => AttemptClass::Throttled,
            500.. => AttemptClass::ServerError,
            _ => AttemptClass::Forbidden,
        };
        Self::retry_status(status, class, reason, retry_after_of(response, now))
    }
}

impl HttpFault {
    /// A request without a response in time. The provider may have accepted it.
    pub(crate) fn timed_out(limit: Duration) -> Self {
        Self {
            class: AttemptClass::Timeout,
            reason: format!("{NO_ANSWER} within {} ms", limit.as_millis()),
        }
    }
}

impl From<RequestError> for HttpFault {
    fn from(error: RequestError) -> Self {
        match &error {
            RequestError::NotSent(fault) => Self {
                class: Attempt::without_connection(fault).class,
                reason: fault.to_string(),
            },
            RequestError::Broken(_) | RequestError::TooLarge(_) => Self {
                class: AttemptClass::Network,
                reason: format!("{NO_ANSWER}, {error}"),
            },
        }
    }
}

impl From<http::Error> for HttpFault {
    fn from(error: http::Error) -> Self {
        Self {
            class: AttemptClass::Network,
            reason: format!("the request is invalid: {error}"),
        }
    }
}

impl From<HttpFault> for Attempt {
    fn from(fault: HttpFault) -> Self {
        Self::failed_for_now(fault.class, fault.reason)
    }
}
