//! Converts a gRPC status to the error response of the Connect protocol, and adds the reason code
//! and the retry advice from its details.

use std::collections::HashMap;

use axum::http::header::{ALLOW, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use serde_json::json;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use crate::error::{HttpError, json_response};

/// The reason codes that HTTP has a more exact status for than their gRPC code.
const HTTP_REASONS: [(&str, u16); 6] = [
    ("UNKNOWN_RPC", 404),
    ("METHOD_NOT_ALLOWED", 405),
    ("REQUEST_TIMEOUT", 408),
    ("REQUEST_TOO_LARGE", 413),
    ("UNSUPPORTED_ENCODING", 415),
    ("UNSUPPORTED_MEDIA_TYPE", 415),
];

impl From<HttpError> for Status {
    fn from(error: HttpError) -> Self {
        let (code, can_retry) = match error.status {
            StatusCode::FORBIDDEN => (Code::PermissionDenied, false),
            StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED => (Code::Unimplemented, false),
            StatusCode::REQUEST_TIMEOUT => (Code::DeadlineExceeded, true),
            StatusCode::TOO_MANY_REQUESTS => (Code::ResourceExhausted, true),
            _ => (Code::InvalidArgument, false),
        };
        let mut details = ErrorDetails::new();
        details.set_error_info(error.code.to_uppercase(), "journeyd", HashMap::new());
        if can_retry {
            details.set_retry_info(Some(journey_node::limits::RETRY_AFTER_DEFAULT));
        }
        Self::with_error_details(code, error.message, details)
    }
}

/// The response for a failed call.
pub(super) fn to_response(status: &Status) -> Response {
    let details = status.get_error_details();
    let (code, http_status) = connect_code(status.code());
    let info = details.error_info();
    let reason = info.map_or_else(|| code.to_uppercase(), |it| it.reason.clone());
    let exact = HTTP_REASONS.iter().find(|it| it.0 == reason);
    let http_status = StatusCode::from_u16(exact.map_or(http_status, |it| it.1));
    let delay = details.retry_info().and_then(|it| it.retry_delay);
    let mut body = json!({
        "code": code,
        "message": status.message(),
        "reason": reason,
        "retry": delay.is_some(),
    });
    if let Some(delay) = delay {
        body["retryAfterMs"] = u32::try_from(delay.as_millis()).unwrap_or(u32::MAX).into();
    }
    if let Some(request) = details.bad_request() {
        let violations = request.field_violations.iter();
        body["violations"] = violations
            .map(|it| json!({ "field": it.field, "description": it.description }))
            .collect();
    }
    if let Some(info) = info.filter(|it| !it.metadata.is_empty()) {
        body["metadata"] = json!(info.metadata);
    }
    let http_status = http_status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut response = json_response(http_status, &body);
    let headers = response.headers_mut();
    if let Some(delay) = delay {
        // The header has whole seconds, so the delay is rounded up.
        headers.insert(RETRY_AFTER, HeaderValue::from(delay.as_secs() + 1));
    }
    if status.code() == Code::Unauthenticated {
        headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    response
}

/// The response for a request with another HTTP method than `allowed`.
pub(super) fn method_not_allowed(allowed: &'static str) -> Response {
    let message = format!("this path accepts only {allowed} requests");
    let status = StatusCode::METHOD_NOT_ALLOWED;
    let mut response = to_response(&HttpError::new(status, "method_not_allowed", message).into());
    let allowed = HeaderValue::from_static(allowed);
    response.headers_mut().insert(ALLOW, allowed);
    response
}

/// The name and the HTTP status of a code in the Connect protocol.
const fn connect_code(code: Code) -> (&'static str, u16) {
    match code {
        Code::Cancelled => ("canceled", 499),
        Code::Ok | Code::Unknown => ("unknown", 500),
        Code::InvalidArgument => ("invalid_argument", 400),
        Code::DeadlineExceeded => ("deadline_exceeded", 504),
        Code::NotFound => ("not_found", 404),
        Code::AlreadyExists => ("already_exists", 409),
        Code::PermissionDenied => ("permission_denied", 403),
        Code::ResourceExhausted => ("resource_exhausted", 429),
        Code::FailedPrecondition => ("failed_precondition", 400),
        Code::Aborted => ("aborted", 409),
        Code::OutOfRange => ("out_of_range", 400),
        Code::Unimplemented => ("unimplemented", 501),
        Code::Internal => ("internal", 500),
        Code::Unavailable => ("unavailable", 503),
        Code::DataLoss => ("data_loss", 500),
        Code::Unauthenticated => ("unauthenticated", 401),
    }
}
