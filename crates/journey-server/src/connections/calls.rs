//! Tracks a connection's calls, from the request to the last byte of the response.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use http_body_util::BodyExt as _;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tower_layer::Layer;
use tower_service::Service;

use super::ConnectionSlot;
use super::incoming::CallConnection;

/// Counts calls per connection. Every server of [`super::Incoming`] needs this layer.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct CountCalls;

impl<S> Layer<S> for CountCalls {
    type Service = CallCounter<S>;

    fn layer(&self, inner: S) -> CallCounter<S> {
        CallCounter { inner }
    }
}

/// The service that [`CountCalls`] creates.
#[derive(Debug, Clone)]
pub(crate) struct CallCounter<S> {
    inner: S,
}

/// A call in progress. Until it is dropped, its connection is not closed to make room for others.
#[derive(Debug)]
pub struct ActiveCall(Arc<ConnectionSlot>);

impl CallConnection {
    /// Marks the connection as busy.
    #[must_use]
    pub fn begin_call(&self) -> ActiveCall {
        self.slot.call_begins();
        ActiveCall(Arc::clone(&self.slot))
    }

    /// Completes when the connection must close to make room for another.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn evicted(&self) {
        self.slot.close.cancelled().await;
    }
}

impl Drop for ActiveCall {
    fn drop(&mut self) {
        self.0.call_ends();
    }
}

type Answering<E> = Pin<Box<dyn Future<Output = Result<Response<Body>, E>> + Send>>;

impl<S> Service<Request<Body>> for CallCounter<S>
where
    S: Service<Request<Body>, Response = Response<Body>>,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = S::Error;
    type Future = Answering<S::Error>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let call = request
            .extensions()
            .get::<CallConnection>()
            .map(CallConnection::begin_call);
        let answering = self.inner.call(request);
        Box::pin(async move {
            let answer = answering.await?;
            Ok(answer.map(|body| {
                Body::new(body.map_frame(move |frame| {
                    let _goes_on = &call;
                    frame
                }))
            }))
        })
    }
}
