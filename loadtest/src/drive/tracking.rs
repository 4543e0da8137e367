//! Posts batches to the tracking API, as the SDK of a backend does.

use anyhow::Context as _;
use http_body_util::{BodyExt as _, Full};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Request, StatusCode};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use journey_client::wire;
use journey_client::wire::event_result::Status;
use prost::bytes::Bytes;
use serde::Deserialize;

use super::CallError;
use crate::limits::HTTP_IDLE_MAX;

/// A pool of HTTP connections to one node.
#[derive(Debug, Clone)]
pub(crate) struct TrackingClient {
    client: Client<HttpConnector, Full<Bytes>>,
    url: String,
    authorization: Option<String>,
}

/// The fields of a response that the load test reads.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct ResponseBody {
    accepted: usize,
    duplicates: usize,
    rejected: usize,
    code: String,
}

impl TrackingClient {
    /// `address` is the host and the port of a public listener.
    pub(crate) fn new(address: &str, server_key: &str) -> Self {
        Self {
            authorization: Some(format!("Bearer {server_key}")),
            ..Self::without_key(address)
        }
    }

    /// `address` is the host and the port of the HTTP listener of a node without authentication.
    pub(crate) fn without_key(address: &str) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let mut builder = Client::builder(TokioExecutor::new());
        builder.pool_timer(TokioTimer::new());
        Self {
            client: builder.pool_idle_timeout(HTTP_IDLE_MAX).build(connector),
            url: format!("http://{address}/v1/batch"),
            authorization: None,
        }
    }

    /// Returns one result for each event that the response counts.
    ///
    /// Every event is sent as a new one, so a duplicate was accepted by an earlier attempt, of this
    /// client or of the node. The consistency checks find an event that was not.
    pub(crate) async fn post(&self, body: Bytes) -> Result<Vec<wire::EventResult>, CallError> {
        let (status, bytes) = self.send(body).await.map_err(CallError::Fatal)?;
        match (status, serde_json::from_slice::<ResponseBody>(&bytes)) {
            (StatusCode::OK, Ok(counts)) if counts.rejected == 0 => {
                let accepted = wire::EventResult {
                    status: Status::Accepted.into(),
                    ..Default::default()
                };
                Ok(vec![accepted; counts.accepted + counts.duplicates])
            }
            (StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE, Ok(error)) => {
                Err(CallError::Temporary {
                    reason: error.code,
                    is_uncertain: true,
                })
            }
            _ => {
                let text = String::from_utf8_lossy(&bytes);
                Err(CallError::Fatal(anyhow::anyhow!("{status}: {text}")))
            }
        }
    }

    async fn send(&self, body: Bytes) -> anyhow::Result<(StatusCode, Bytes)> {
        let mut request = Request::post(&self.url).header(CONTENT_TYPE, "application/json");
        if let Some(authorization) = &self.authorization {
            request = request.header(AUTHORIZATION, authorization);
        }
        let request = request.body(Full::new(body))?;
        let response = self.client.request(request).await;
        let (head, body) = response.context("posting a batch")?.into_parts();
        Ok((head.status, body.collect().await?.to_bytes()))
    }
}
