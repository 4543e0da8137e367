//! Tests of who may use the JSON API.

use axum::http::header::{CONTENT_TYPE, HOST};
use axum::http::{HeaderMap, HeaderValue, StatusCode};

use super::{JsonAccess, check_sender};

#[test]
fn a_disabled_api_rejects_a_request_that_a_local_one_accepts() {
    let headers = HeaderMap::from_iter([
        (HOST, HeaderValue::from_static("localhost:7702")),
        (CONTENT_TYPE, HeaderValue::from_static("application/json")),
    ]);
    assert_eq!(check_sender(JsonAccess::Local, &headers), Ok(()));
    let error = check_sender(JsonAccess::Off, &headers).unwrap_err();
    assert_eq!(
        (error.status, error.code.as_str()),
        (StatusCode::FORBIDDEN, "json_api_off")
    );
}
