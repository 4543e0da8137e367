//! Wraps every call: a span with its operation and a request id, its duration, its code.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use journey_node::api_metrics::OTHER;
use journey_node::node::Node;
use journey_node::router::scope::TRACE_PARENT;
use journey_proto::internal::node_service_server::SERVICE_NAME as NODE_SERVICE;
use journey_proto::rpc::Method;
use tokio::time::Instant;
use tonic::Code;
use tonic::codegen::http::{HeaderValue, Request, Response};
use tower_layer::Layer;
use tower_service::Service;
use tracing::Instrument as _;

/// The request ID header of every response. Callers can set it and quote it to support.
const REQUEST_ID: &str = "x-request-id";
/// Maximum size of a caller-supplied request ID.
const REQUEST_ID_SIZE_BYTES_MAX: usize = 64;

/// The tracing and metrics middleware.
#[derive(Debug, Clone)]
pub(crate) struct Observe {
    node: Arc<Node>,
    n_requests: Arc<AtomicU64>,
}

impl Observe {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            n_requests: Arc::default(),
        }
    }

    /// The caller's id where it is short and plain, else one that is unique in this incarnation of
    /// the node.
    fn request_id(&self, given: Option<&HeaderValue>) -> HeaderValue {
        let is_usable = |id: &&HeaderValue| {
            let is_plain =
                |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
            !id.is_empty()
                && id.len() <= REQUEST_ID_SIZE_BYTES_MAX
                && id.as_bytes().iter().all(is_plain)
        };
        let mut id = match given.filter(is_usable) {
            Some(id) => id.clone(),
            None => HeaderValue::from(self.n_requests.fetch_add(1, Ordering::Relaxed)),
        };
        // The ID is not secret. The flag keeps it out of the HPACK table, which would otherwise
        // fill with single-use IDs and be searched for every response.
        id.set_sensitive(true);
        id
    }
}

/// The `op` label of a path. Unknown paths share one label, which bounds its cardinality.
fn operation(path: &str) -> &'static str {
    match (Method::find(path), path) {
        (Some(method), _) if method.is_public() || method.service == NODE_SERVICE => method.name,
        (_, "/grpc.health.v1.Health/Check") => "HealthCheck",
        (_, "/grpc.health.v1.Health/Watch") => "HealthWatch",
        _ => OTHER,
    }
}

impl<S> Layer<S> for Observe {
    type Service = ObservedService<S>;

    fn layer(&self, inner: S) -> ObservedService<S> {
        let observe = self.clone();
        ObservedService { observe, inner }
    }
}

/// A service with every call observed.
#[derive(Debug, Clone)]
pub(crate) struct ObservedService<S> {
    observe: Observe,
    inner: S,
}

type Answering<R, E> = Pin<Box<dyn Future<Output = Result<R, E>> + Send>>;

impl<S, B, R> Service<Request<B>> for ObservedService<S>
where
    S: Service<Request<B>, Response = Response<R>>,
    S::Future: Send + 'static,
{
    type Response = Response<R>;
    type Error = S::Error;
    type Future = Answering<Response<R>, S::Error>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let observe = &self.observe;
        let op = operation(request.uri().path());
        let id = observe.request_id(request.headers().get(REQUEST_ID));
        let traceparent = request.headers().get(TRACE_PARENT);
        let traceparent = traceparent.and_then(|given| given.to_str().ok());
        let request_id = id.to_str().unwrap_or("");
        let span = tracing::debug_span!("request", op, request_id, traceparent);
        let begun = Instant::now();
        let answering = self.inner.call(request);
        let node = Arc::clone(&observe.node);
        let observed = async move {
            let mut answer = answering.await;
            if let Ok(answer) = &mut answer {
                let code = code_of(answer);
                node.metrics().answered(op, code, begun.elapsed());
                answer.headers_mut().insert(REQUEST_ID, id);
                tracing::debug!(code = i32::from(code), "request answered");
            }
            answer
        };
        Box::pin(observed.instrument(span))
    }
}

/// The status code of a trailers-only response. Later errors in a stream are not visible here.
fn code_of<R>(answer: &Response<R>) -> Code {
    let code = answer.headers().get("grpc-status");
    code.map_or(Code::Ok, |code| Code::from_bytes(code.as_bytes()))
}
