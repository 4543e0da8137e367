//! Builds rejection responses. The latest is cached, because an overloaded node sends the same
//! response thousands of times per second.

use journey_node::error::ServerError;
use journey_node::ingest_budget::Overload;
use journey_node::limits::RETRY_AFTER_BUSY;
use parking_lot::Mutex;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Response};

/// Formats rejections and caches the latest.
#[derive(Debug, Default)]
pub(super) struct Refusals {
    last: Mutex<Option<Said>>,
}

#[derive(Debug)]
struct Said {
    full: Overload,
    workspace: Box<str>,
    headers: HeaderMap,
}

impl Refusals {
    /// The headers that reject a call for the workspace.
    pub(super) fn of(&self, full: Overload, workspace: &str) -> HeaderMap {
        let is_it = |said: &&Said| said.full == full && *said.workspace == *workspace;
        if let Some(said) = self.last.lock().as_ref().filter(is_it) {
            return said.headers.clone();
        }
        let headers = headers_of(status_of(full, workspace));
        *self.last.lock() = Some(Said {
            full,
            workspace: workspace.into(),
            headers: headers.clone(),
        });
        headers
    }
}

fn status_of(full: Overload, workspace: &str) -> Status {
    let subject = match full {
        Overload::Node { .. } => "node".to_owned(),
        Overload::Workspace { .. } => format!("workspace:{workspace}"),
    };
    let refused = ServerError::Overloaded {
        cause: full.code(),
        subject,
        reason: full.to_string(),
        retry_after: RETRY_AFTER_BUSY,
    };
    refused.into()
}

/// The headers of a trailers-only response with this status.
pub(super) fn headers_of(status: Status) -> HeaderMap {
    status.into_http::<Body>().into_parts().0.headers
}

pub(super) fn answer_with(headers: HeaderMap) -> Response<Body> {
    let mut answer = Response::new(Body::empty());
    *answer.headers_mut() = headers;
    answer
}
