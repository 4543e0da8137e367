//! Collects the results of a request's calls, and builds the response.

use axum::http::StatusCode;
use axum::response::Response;
use journey_node::api_metrics::ApiMetrics;
use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status;
use serde_json::json;

use crate::error::{HttpError, json_response};
use crate::limits::REJECTIONS_LISTED_MAX;

/// The reason codes of ingestion that do not depend on a customer's data. A browser key gets no
/// others, or it could find out whether a customer exists, was merged or was erased.
pub(crate) const PUBLIC_REASONS: [&str; 2] = ["schema_refused", "WORKSPACE_DELETING"];

/// The final results of one request.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    n_calls: usize,
    is_browser: bool,
    /// Whether the sender repeats the request after any error, and queues its later calls meanwhile.
    pub(super) repeats_after_error: bool,
    n_accepted: u64,
    n_duplicates: u64,
    /// The rejections that the sender gets, by the index of the call.
    rejected: Vec<(usize, HttpError)>,
    /// The reason codes of the other rejections.
    hidden: Vec<String>,
}

impl Outcome {
    pub(super) fn new(n_calls: usize, is_browser: bool) -> Self {
        Self {
            n_calls,
            is_browser,
            ..Self::default()
        }
    }

    /// Records a call that was rejected before ingestion.
    pub(super) fn reject(&mut self, index: usize, error: HttpError) {
        self.rejected.push((index, error));
    }

    /// Records the result of ingestion.
    pub(super) fn add(&mut self, index: usize, result: wire::EventResult) {
        let is_hidden = self.is_browser && !PUBLIC_REASONS.contains(&result.reason.as_str());
        match result.status() {
            Status::Accepted => self.n_accepted += 1,
            Status::Duplicate => self.n_duplicates += 1,
            Status::Rejected | Status::Unspecified if is_hidden => self.hidden.push(result.reason),
            Status::Rejected | Status::Unspecified => {
                self.reject(index, HttpError::invalid(&result.reason, result.message));
            }
        }
    }

    /// Counts the results and builds the response. It is an error only if every call was rejected,
    /// because SDKs treat an error as the failure of the whole batch. A mobile SDK never gets one.
    pub(super) fn finish(mut self, metrics: &ApiMetrics) -> Response {
        self.rejected.sort_by_key(|(index, _)| *index);
        let reasons = self.rejected.iter().map(|(_, error)| &error.code);
        let reasons: Vec<&str> = reasons.chain(&self.hidden).map(String::as_str).collect();
        metrics.tracked(self.n_accepted, self.n_duplicates, &reasons);

        let (mut status, mut body) = (StatusCode::OK, json!({ "success": true }));
        if let Some((_, first)) = self.rejected.first() {
            if self.rejected.len() == self.n_calls {
                if !self.repeats_after_error {
                    status = first.status;
                }
                body = json!({ "success": false, "code": first.code, "message": first.message });
            }
            let listed = self.rejected.iter().take(REJECTIONS_LISTED_MAX);
            body["rejected"] = self.rejected.len().into();
            body["errors"] = listed
                .map(
                    |(index, it)| json!({ "index": index, "code": it.code, "message": it.message }),
                )
                .collect();
        }
        if !self.is_browser {
            body["accepted"] = self.n_accepted.into();
            body["duplicates"] = self.n_duplicates.into();
        }
        json_response(status, &body)
    }
}
