//! Webhook client: builds a request, sends it once and classifies the response.

pub(crate) mod answer;
pub(crate) mod options;

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, HeaderName, HeaderValue, USER_AGENT};
use http::{HeaderMap, Method, Request, Uri};
use http_body_util::Full;
use hyper_util::client::legacy::Client;
use journey_types::Timestamp;
use tokio::time::{Instant, timeout_at};

pub use options::WebhookOptions;

use self::options::{check_header, check_url};
use crate::address::AddressGuard;
use crate::check::{CheckStage, StageFailure, StagePlan, StageResult};
use crate::connector::{GuardedConnector, host_of};
use crate::delivery::{Delivery, Try};
use crate::dialer::Dialer;
use crate::error::EndpointError;
use crate::http_client::{AGENT, HttpFault, PROTOCOLS, pooled_client};
use crate::idempotency_key::{digest_key, idempotency_key};
use crate::limits::TEST_TIMEOUT;
use crate::signature::Signer;
use crate::tls::client_config;
use crate::verdict::{Attempt, AttemptClass};

/// The header that names the effect; the same over all attempts, also after a crash.
pub const IDEMPOTENCY_HEADER: &str = "idempotency-key";
/// The header with the attempt number, which must stay out of the body.
pub const ATTEMPT_HEADER: &str = "journeyd-attempt";

/// A webhook client with a connection pool.
pub struct Webhook {
    uri: Uri,
    signer: Signer,
    headers: HeaderMap,
    timeout: Duration,
    connector: GuardedConnector,
    client: Client<GuardedConnector, Full<Bytes>>,
}

impl fmt::Debug for Webhook {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Webhook({})", host_of(&self.uri))
    }
}

impl Webhook {
    /// Creates the client without connecting.
    ///
    /// # Errors
    /// [`EndpointError`]: the first problem that [`WebhookOptions::problems`] reports.
    pub fn new(options: WebhookOptions) -> Result<Self, EndpointError> {
        let uri = check_url(&options.url, options.allow_private)?;
        let signer = Signer::new(options.signature, &options.secret)?;
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        headers.insert(USER_AGENT, HeaderValue::from_static(AGENT));
        for (name, value) in &options.headers {
            let (name, value) = check_header(name, value)?;
            headers.insert(name, value);
        }
        let guard = AddressGuard::new(options.allow_private);
        let tls = client_config(options.extra_roots.as_deref(), PROTOCOLS)?;
        let connector = GuardedConnector::new(Dialer::new(guard, tls), options.proxy);
        let client = pooled_client(connector.clone(), options.connections_max);
        Ok(Self {
            uri,
            signer,
            headers,
            timeout: options.timeout,
            connector,
            client,
        })
    }

    /// Sends the effect once, unless its `send_by` has passed. `now` is the signature's timestamp.
    ///
    /// # Cancel safety
    /// Not safe: the request may have reached the receiver.
    pub async fn deliver(&self, delivery: &Delivery, this: Try, now: Timestamp) -> Attempt {
        if delivery.is_late(now) {
            return Attempt::late();
        }
        let body = match serde_json::to_vec(delivery) {
            Ok(body) => body,
            Err(error) => {
                let reason = format!("the effect cannot be written as JSON: {error}");
                return Attempt::failed_for_good(AttemptClass::Refused, reason);
            }
        };
        let expected = answer::Expected {
            wants_result: delivery.wants_result(),
            is_result_read: delivery.is_result_read,
            may_have_arrived: this.may_have_arrived,
        };
        let key = idempotency_key(&delivery.effect_id);
        let request = self.request(body, &key, this.number, now);
        self.send(request, expected, now).await
    }

    /// Posts a signed JSON body once. Its idempotency key is a digest of the body.
    ///
    /// # Cancel safety
    /// Not safe: the request may have reached the receiver.
    pub async fn post(&self, body: Vec<u8>, attempt: u32, now: Timestamp) -> Attempt {
        let key = digest_key("s1", &body);
        let request = self.request(body, &key, attempt, now);
        self.send(request, answer::Expected::default(), now).await
    }

    async fn send(
        &self,
        request: Result<Request<Full<Bytes>>, String>,
        expected: answer::Expected,
        now: Timestamp,
    ) -> Attempt {
        let request = match request {
            Ok(request) => request,
            Err(reason) => return Attempt::failed_for_good(AttemptClass::Refused, reason),
        };
        let deadline = Instant::now() + self.timeout;
        match timeout_at(deadline, self.client.request(request)).await {
            Ok(Ok(response)) => answer::judge(response, expected, deadline, now).await,
            Ok(Err(error)) => HttpFault::of(&error).into(),
            Err(_) => HttpFault::timed_out(self.timeout).into(),
        }
    }

    /// Connects, and posts `delivery` if `sends` is set.
    pub(crate) async fn check(
        &self,
        delivery: &Delivery,
        sends: bool,
        now: Timestamp,
    ) -> Vec<StageResult> {
        let mut plan = StagePlan::default();
        plan.add_connection(&self.uri);
        plan.add_send(sends, "the webhook accepted the test message");
        let mut stage = CheckStage::Connect;
        let checked = async {
            self.connector.check(&self.uri).await?;
            if !sends {
                return Ok(());
            }
            stage = CheckStage::Send;
            let attempt = self.deliver(delivery, Try::FIRST, now).await;
            let fix = "check `url`, `headers`, and that the receiver has the same secret";
            StageFailure::of_attempt(&attempt, stage, fix).map_or(Ok(()), Err)
        };
        let checked = tokio::time::timeout(TEST_TIMEOUT, checked).await;
        plan.results(checked.unwrap_or_else(|_| Err(StageFailure::timed_out(stage))))
    }

    fn request(
        &self,
        body: Vec<u8>,
        key: &str,
        number: u32,
        now: Timestamp,
    ) -> Result<Request<Full<Bytes>>, String> {
        let invalid = |error: http::Error| format!("the request cannot be made: {error}");
        let body = Bytes::from(body);
        let mut request = Request::builder()
            .method(Method::POST)
            .uri(self.uri.clone())
            .body(Full::new(body.clone()))
            .map_err(invalid)?;
        let headers = request.headers_mut();
        headers.extend(self.headers.clone());
        self.signer.sign(headers, key, &body, now);
        for (name, value) in [
            (IDEMPOTENCY_HEADER, key),
            (ATTEMPT_HEADER, &*number.to_string()),
        ] {
            let value =
                HeaderValue::from_str(value).map_err(|error| invalid(http::Error::from(error)))?;
            headers.insert(HeaderName::from_static(name), value);
        }
        Ok(request)
    }
}

#[cfg(test)]
pub(crate) mod tests;
