//! Serves the API port before the node is ready, and rejects every call with the reason.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use journey_node::error::ServerError;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::service::Routes;
use tonic::transport::Server;
use tower_layer::Layer;
use tower_service::Service;

use crate::connections::Incoming;
use crate::serve::ServeError;

/// Returns the reason why the node is not ready.
pub type UnreadyReason = Arc<dyn Fn() -> String + Send + Sync>;

/// Answers every call `UNAVAILABLE` with the reason, until `shutdown` completes.
///
/// # Errors
/// [`ServeError`] when the server fails.
///
/// # Cancel safety
/// Dropping the future closes all connections immediately. No call has had any effect.
pub fn serve_unready(
    reason: UnreadyReason,
    incoming: Incoming,
    shutdown: BoxFuture<'static, ()>,
) -> BoxFuture<'static, Result<(), ServeError>> {
    Box::pin(async move {
        let served = Server::builder()
            .layer(Unready { reason })
            .add_routes(Routes::default())
            .serve_with_incoming_shutdown(incoming.into_stream(), shutdown)
            .await;
        Ok(served?)
    })
}

/// Responds to every call in place of the real services.
#[derive(Clone)]
struct Unready {
    reason: UnreadyReason,
}

impl<S> Layer<S> for Unready {
    type Service = Self;

    fn layer(&self, _inner: S) -> Self {
        self.clone()
    }
}

impl<B> Service<Request<B>> for Unready {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Ready<Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _request: Request<B>) -> Self::Future {
        let reason = (self.reason)();
        ready(Ok(
            Status::from(ServerError::Unavailable { reason }).into_http()
        ))
    }
}
