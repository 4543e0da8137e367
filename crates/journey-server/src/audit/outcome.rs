//! The outcome of an audited call. An entry never changes, so a failure is a second entry that
//! names the first. The hash chain then covers the outcome, and older clients can still verify it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::StreamExt as _;
use journey_consensus::AuditNote;
use journey_node::api_metrics::code_name;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::rpc::Responses;
use tonic::{Code, Response, Status};

/// The call of an entry that records a failure.
const CALL_FAILED: &str = "CallFailed";

/// The extension of a successful response that reports a rejection, with its reason code.
#[derive(Debug, Clone)]
pub(crate) struct Rejected(pub(crate) String);

/// A call in progress. Dropping it between its entry and its outcome records a cancellation.
pub(crate) struct AuditedCall {
    node: Arc<Node>,
    name: &'static str,
    /// 0 unless an entry waits for its outcome.
    call_id: AtomicU64,
}

impl AuditedCall {
    pub(crate) const fn new(node: Arc<Node>, name: &'static str) -> Self {
        Self {
            node,
            name,
            call_id: AtomicU64::new(0),
        }
    }

    /// Records the call. The change must not be made if this fails.
    pub(crate) async fn begin(
        &self,
        node: &Node,
        caller: &str,
        subject: String,
    ) -> Result<(), ServerError> {
        let call_id = rand::random();
        self.call_id.store(call_id, Ordering::Relaxed);
        append(node, caller, self.name, subject, call_id).await
    }

    /// Records the failure, if there is one.
    pub(crate) async fn finish(&self, failure: Option<&str>) {
        let call_id = self.call_id.swap(0, Ordering::Relaxed);
        if let Some(failure) = failure.filter(|_| call_id != 0) {
            append_failure(&self.node, call_id, failure).await;
        }
    }

    /// As [`Self::finish`], for the result of a handler. A stream of responses can still fail later.
    pub(super) async fn finish_rpc(
        &self,
        result: Result<Response<Responses>, Status>,
    ) -> Result<Response<Responses>, Status> {
        let call_id = self.call_id.load(Ordering::Relaxed);
        if call_id == 0 {
            return result;
        }
        let failure = match &result {
            Ok(response) => response
                .extensions()
                .get()
                .map(|it: &Rejected| it.0.clone()),
            Err(status) => Some(code_name(status.code()).to_owned()),
        };
        self.finish(failure.as_deref()).await;
        let node = Arc::clone(&self.node);
        Ok(result?.map(|responses| {
            Responses::new(responses.then(move |response| {
                let (node, code) = (Arc::clone(&node), response.as_ref().err().map(Status::code));
                async move {
                    if let Some(code) = code {
                        append_failure(&node, call_id, code_name(code)).await;
                    }
                    response
                }
            }))
        }))
    }
}

impl Drop for AuditedCall {
    fn drop(&mut self) {
        let call_id = *self.call_id.get_mut();
        if call_id != 0
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            let (node, failure) = (Arc::clone(&self.node), code_name(Code::Cancelled));
            runtime.spawn(async move { append_failure(&node, call_id, failure).await });
        }
    }
}

/// Appends an entry. With a `call_id` of 0, the entry has no outcome.
pub(crate) async fn append(
    node: &Node,
    caller: &str,
    call: &str,
    subject: String,
    call_id: u64,
) -> Result<(), ServerError> {
    let note = AuditNote {
        at_ms: node.now().unix_ms(),
        caller: caller.to_owned(),
        call: call.to_owned(),
        subject,
        call_id,
    };
    node.record(note).await
}

/// Only the code is recorded, because an error message can name a customer.
async fn append_failure(node: &Node, call_id: u64, failure: &str) {
    let metadata = node.metadata().current();
    let found = metadata
        .audit()
        .entries()
        .rfind(|it| it.note.call_id == call_id);
    let Some(entry) = found else {
        return;
    };
    let subject = format!("entry {}: {failure}", entry.number);
    if let Err(error) = append(node, &entry.note.caller, CALL_FAILED, subject, 0).await {
        tracing::warn!(%error, entry = entry.number, failure, "failed to audit a failed call");
    }
}

/// Reads an entry of [`append_failure`]: the number of the failed call's entry, and the failure.
pub(super) fn failure_of(note: &AuditNote) -> Option<(u64, &str)> {
    let subject = (note.call == CALL_FAILED).then_some(&note.subject)?;
    let (number, failure) = subject.strip_prefix("entry ")?.split_once(": ")?;
    Some((number.parse().ok()?, failure))
}
