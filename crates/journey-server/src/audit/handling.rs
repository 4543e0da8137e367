//! Finishes a call with a deferred audit entry even if its client disconnects. A cancelled call may
//! have made its change and always needs an entry, so cancellations could otherwise fill the log.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use journey_proto::rpc::Responses;
use tonic::{Response, Status};

use super::outcome::AuditedCall;

type Handled = Result<Response<Responses>, Status>;

/// The future of an audited call's handler and outcome.
pub(super) struct Handling {
    call: Arc<AuditedCall>,
    /// `None` once the call has finished.
    future: Option<BoxFuture<'static, Handled>>,
}

impl Handling {
    pub(super) fn new(call: Arc<AuditedCall>, future: BoxFuture<'static, Handled>) -> Self {
        let future = Some(future);
        Self { call, future }
    }
}

impl Future for Handling {
    type Output = Handled;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Handled> {
        // Taking the future ensures that it is not spawned after a panic.
        let mut future = self.future.take().expect("a finished call is not polled");
        let polled = future.as_mut().poll(context);
        if polled.is_pending() {
            self.future = Some(future);
        }
        polled
    }
}

impl Drop for Handling {
    fn drop(&mut self) {
        if self.call.is_deferred()
            && let Some(future) = self.future.take()
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            runtime.spawn(async move { drop(future.await) });
        }
    }
}
