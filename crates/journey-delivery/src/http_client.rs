//! The HTTP client for the APIs of providers.

use std::error::Error;
use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use http::header::{HeaderValue, RETRY_AFTER, USER_AGENT};
use http::{Request, Response, Uri};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use journey_transport::Proxy;
use journey_types::{TimeSpan, Timestamp};

use crate::address::AddressGuard;
use crate::check::StageFailure;
use crate::connector::{GuardedConnector, host_of};
use crate::dialer::{ConnectFault, Dialer};
use crate::error::EndpointError;
use crate::limits::{ANSWER_SIZE_BYTES_MAX, IDLE_CONNECTION_SPAN_MAX};
use crate::retry_after::parse_retry_after;
use crate::tls::client_config;
use crate::verdict::{Attempt, AttemptClass, NO_ANSWER};

/// The protocols that are offered in the TLS handshake.
pub(crate) const PROTOCOLS: &[&[u8]] = &[b"http/1.1"];
pub(crate) const AGENT: &str = concat!("journeyd/", env!("CARGO_PKG_VERSION"));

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

/// A client for one provider. It follows no redirects, and its callers set the timeouts.
pub(crate) struct HttpClient {
    pub(crate) uri: Uri,
    connector: GuardedConnector,
    client: Client<GuardedConnector, Full<Bytes>>,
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
        let tls = client_config(options.extra_roots.as_deref(), PROTOCOLS)?;
        let dialer = Dialer::new(AddressGuard::new(allow_private), tls);
        let connector = GuardedConnector::new(dialer, options.proxy.clone());
        Ok(Self {
            uri,
            client: pooled_client(connector.clone(), options.connections_max),
            connector,
        })
    }

    /// The client's URL followed by `path`, which has no leading slash.
    pub(crate) fn url_of(&self, path: &str) -> String {
        format!("{}/{path}", self.uri.to_string().trim_end_matches('/'))
    }

    /// Opens a connection and closes it again.
    pub(crate) async fn check(&self) -> Result<(), StageFailure> {
        self.connector.check(&self.uri).await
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

    /// Like `send`, but keeps the request's `User-Agent`, and returns a response that is too large
    /// without its body.
    pub(crate) async fn send_any_size(
        &self,
        mut request: Request<Bytes>,
    ) -> Result<Response<Option<Bytes>>, HttpFault> {
        let agent = request.headers_mut().entry(USER_AGENT);
        agent.or_insert(HeaderValue::from_static(AGENT));
        let response = self.client.request(request.map(Full::new)).await;
        let (head, body) = response.map_err(|it| HttpFault::of(&it))?.into_parts();
        let body = match Limited::new(body, ANSWER_SIZE_BYTES_MAX).collect().await {
            Ok(body) => Some(body.to_bytes()),
            Err(error) if error.is::<http_body_util::LengthLimitError>() => None,
            Err(error) => return Err(HttpFault::of(&*error)),
        };
        Ok(Response::from_parts(head, body))
    }

    /// Sends a request and reads the whole response.
    pub(crate) async fn send(
        &self,
        mut request: Request<Bytes>,
    ) -> Result<Response<Bytes>, HttpFault> {
        let agent = HeaderValue::from_static(AGENT);
        request.headers_mut().insert(USER_AGENT, agent);
        let response = self.client.request(request.map(Full::new)).await;
        let (head, body) = response.map_err(|it| HttpFault::of(&it))?.into_parts();
        match Limited::new(body, ANSWER_SIZE_BYTES_MAX).collect().await {
            Ok(body) => Ok(Response::from_parts(head, body.to_bytes())),
            Err(error) => Err(HttpFault::of(&*error)),
        }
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

    /// Describes a request without a response by its root cause.
    pub(crate) fn of(error: &(dyn Error + 'static)) -> Self {
        let mut cause = error;
        while !cause.is::<ConnectFault>()
            && let Some(source) = cause.source()
        {
            cause = source;
        }
        match cause.downcast_ref::<ConnectFault>() {
            Some(fault) => Self {
                class: Attempt::without_connection(fault).class,
                reason: fault.to_string(),
            },
            None => Self {
                class: AttemptClass::Network,
                reason: format!("{NO_ANSWER}, the connection broke: {cause}"),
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

pub(crate) fn pooled_client(
    connector: GuardedConnector,
    connections_max: usize,
) -> Client<GuardedConnector, Full<Bytes>> {
    Client::builder(TokioExecutor::new())
        .pool_timer(TokioTimer::new())
        .pool_idle_timeout(IDLE_CONNECTION_SPAN_MAX)
        .pool_max_idle_per_host(connections_max)
        .build(connector)
}
