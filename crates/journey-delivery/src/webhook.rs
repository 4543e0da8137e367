//! Webhook client: builds a request, sends it once and classifies the response.

pub(crate) mod answer;
pub(crate) mod options;

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use http::{HeaderMap, Method, Request};
use journey_transport::host_of;
use journey_types::Timestamp;
use tokio::time::{Instant, timeout_at};

pub use options::WebhookOptions;

use self::options::{check_header, check_url};
use crate::check::{CheckStage, StageFailure, StagePlan, StageResult};
use crate::delivery::{Delivery, Try};
use crate::error::EndpointError;
use crate::http_client::{HttpClient, HttpFault, HttpOptions};
use crate::idempotency_key::{digest_key, idempotency_key};
use crate::limits::TEST_TIMEOUT;
use crate::signature::Signer;
use crate::verdict::{Attempt, AttemptClass};

/// The header that names the effect; the same over all attempts, also after a crash.
pub const IDEMPOTENCY_HEADER: &str = "idempotency-key";
/// The header with the attempt number, which must stay out of the body.
pub const ATTEMPT_HEADER: &str = "journeyd-attempt";

/// A webhook client with a connection pool.
pub struct Webhook {
    signer: Signer,
    headers: HeaderMap,
    timeout: Duration,
    client: HttpClient,
}

impl fmt::Debug for Webhook {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Webhook({})", host_of(&self.client.uri))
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
        for (name, value) in &options.headers {
            let (name, value) = check_header(name, value)?;
            headers.insert(name, value);
        }
        let http = HttpOptions {
            extra_roots: options.extra_roots,
            proxy: options.proxy,
            connections_max: options.connections_max,
        };
        Ok(Self {
            signer,
            headers,
            timeout: options.timeout,
            client: HttpClient::guarded(uri, options.allow_private, &http)?,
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
        request: Result<Request<Bytes>, String>,
        expected: answer::Expected,
        now: Timestamp,
    ) -> Attempt {
        let request = match request {
            Ok(request) => request,
            Err(reason) => return Attempt::failed_for_good(AttemptClass::Refused, reason),
        };
        let deadline = Instant::now() + self.timeout;
        match timeout_at(deadline, self.client.send_streaming(request)).await {
            Ok(Ok(response)) => answer::judge(response, expected, deadline, now).await,
            Ok(Err(fault)) => fault.into(),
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
        plan.add_connection(&self.client.uri);
        plan.add_send(sends, "the webhook accepted the test message");
        let mut stage = CheckStage::Connect;
        let checked = async {
            self.client.check().await?;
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
    ) -> Result<Request<Bytes>, String> {
        let invalid = |error: http::Error| format!("the request cannot be made: {error}");
        let body = Bytes::from(body);
        let mut request = Request::builder()
            .method(Method::POST)
            .uri(self.client.uri.clone())
            .body(body.clone())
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
