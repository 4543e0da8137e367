//! Admission control for ingest: sheds load based on a call's first bytes, before decoding.
//!
//! Decoding and validation are a large part of a batch's cost, so rejecting afterward would waste
//! capacity. Streams need no admission control, because they bound their in-flight batches and
//! apply backpressure. All other calls pass through.

mod peek;
mod refusal;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::StreamExt as _;
use http_body_util::{BodyExt as _, BodyStream, StreamBody};
use journey_node::ingest_budget::{AdmissionPermit, Overload};
use journey_node::limits::REQUEST_SIZE_BYTES_MAX;
use journey_node::node::Node;
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tower_layer::Layer;
use tower_service::Service;

use self::peek::{CallSummary, peek};
use self::refusal::Refusals;
use crate::limits::PEEK_SIZE_BYTES_MAX;
use crate::status::readable_answer;

/// The only RPC that is subject to admission control.
const INGEST_PATH: &str = "/journey.v1.IngestService/Ingest";

/// The admission control middleware.
#[derive(Debug, Clone)]
pub(crate) struct IngestAdmission {
    gate: Arc<Gate>,
}

#[derive(Debug)]
struct Gate {
    node: Arc<Node>,
    refusals: Refusals,
}

impl IngestAdmission {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        let refusals = Refusals::default();
        let gate = Arc::new(Gate { node, refusals });
        Self { gate }
    }
}

impl<S> Layer<S> for IngestAdmission {
    type Service = AdmittedService<S>;

    fn layer(&self, inner: S) -> AdmittedService<S> {
        let gate = Arc::clone(&self.gate);
        AdmittedService { gate, inner }
    }
}

/// A service that receives only admitted calls.
#[derive(Debug, Clone)]
pub(crate) struct AdmittedService<S> {
    gate: Arc<Gate>,
    inner: S,
}

type Answering<E> = Pin<Box<dyn Future<Output = Result<Response<Body>, E>> + Send>>;

impl<S> Service<Request<Body>> for AdmittedService<S>
where
    S: Service<Request<Body>, Response = Response<Body>> + Clone + Send + 'static,
    S::Future: Send + 'static,
    S::Error: Send + 'static,
{
    type Response = Response<Body>;
    type Error = S::Error;
    type Future = Answering<S::Error>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        if request.uri().path() != INGEST_PATH {
            let answering = self.inner.call(request);
            return Box::pin(async move { answering.await.map(readable_answer) });
        }
        // The service that was polled ready is the one to call.
        let waiting = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, waiting);
        let gate = Arc::clone(&self.gate);
        Box::pin(async move {
            let (head, body) = request.into_parts();
            match enter(&gate, body).await {
                Ok((held, body)) => {
                    let answer = inner.call(Request::from_parts(head, body)).await;
                    drop(held);
                    answer.map(readable_answer)
                }
                Err(refused) => Ok(refusal::answer_with(refused)),
            }
        })
    }
}

/// Admits or rejects a call. Capacity is checked after the first bytes and again after the whole
/// body, so that a slow sender holds no permit. The returned body includes the frames already read.
async fn enter(gate: &Gate, mut body: Body) -> Result<(AdmissionPermit, Body), HeaderMap> {
    let budget = gate.node.budget();
    let mut frames = Vec::new();
    let mut begun = Vec::new();
    let mut n_read = 0;
    let mut peeked = CallSummary::default();
    let mut is_judged = false;
    while !(is_judged && n_read >= peeked.body_size_bytes) && n_read <= REQUEST_SIZE_BYTES_MAX {
        let Some(frame) = body.frame().await else {
            break;
        };
        let frame = frame.map_err(refusal::headers_of)?;
        if let Some(bytes) = frame.data_ref() {
            n_read += bytes.len();
            if !is_judged {
                // Nearly always one frame holds enough: then nothing is copied.
                if begun.is_empty() {
                    peeked = peek(bytes);
                }
                if !begun.is_empty() || !peeked.is_enough {
                    begun.extend_from_slice(bytes);
                    peeked = peek(&begun);
                }
                is_judged = peeked.is_enough || n_read >= PEEK_SIZE_BYTES_MAX;
                if is_judged {
                    let room = budget.room(&peeked.workspace);
                    room.map_err(|full| refuse(gate, full, &peeked))?;
                }
            }
        }
        frames.push(Ok(frame));
    }
    let held = budget
        .admit(&peeked.workspace, peeked.n_events.max(1), n_read)
        .map_err(|full| refuse(gate, full, &peeked))?;
    let frames = futures::stream::iter(frames).chain(BodyStream::new(body));
    Ok((held, Body::new(StreamBody::new(frames))))
}

fn refuse(gate: &Gate, full: Overload, peeked: &CallSummary) -> HeaderMap {
    let n_events = peeked.n_events.max(1) as u64;
    gate.node.metrics().shed(full.code(), n_events);
    gate.refusals.of(full, &peeked.workspace)
}

#[cfg(test)]
mod tests;
