//! Classifies a webhook response by its status, its `Retry-After` and, for a call, its body.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::Response;
use http::header::{LOCATION, RETRY_AFTER};
use journey_transport::{RequestError, ResponseBody, read_body};
use journey_types::limits::VARS_SIZE_BYTES_MAX;
use journey_types::{Timestamp, Value, read_json};
use tokio::time::{Instant, timeout_at};

use crate::http_client::HttpFault;
use crate::limits::ANSWER_SIZE_BYTES_MAX;
use crate::retry_after::parse_retry_after;
use crate::said::shortened;
use crate::verdict::{Attempt, AttemptClass, NO_ANSWER};

/// The request context needed to classify a response.
#[derive(Clone, Copy, Default)]
pub(crate) struct Expected {
    /// A call: its result is in the body.
    pub(crate) wants_result: bool,
    /// The journey reads the result, so a response without one fails the call.
    pub(crate) is_result_read: bool,
    /// An earlier attempt got no answer.
    pub(crate) may_have_arrived: bool,
}

/// Why a body was not read.
enum BodyFault {
    Late,
    Failed(RequestError),
}

/// Classifies a response. The body is read up to the deadline and the size limit.
pub(crate) async fn judge(
    response: Response<ResponseBody>,
    expected: Expected,
    deadline: Instant,
    now: Timestamp,
) -> Attempt {
    let (head, body) = response.into_parts();
    let class = AttemptClass::of_status(head.status, expected.may_have_arrived);
    let text = |name| head.headers.get(name).and_then(|value| value.to_str().ok());
    let retry_after = text(RETRY_AFTER).and_then(|value| parse_retry_after(value, now));
    let location = text(LOCATION).map(str::to_owned);
    // Always read the body, so that the connection can be reused.
    let body = match timeout_at(deadline, read_body(body, ANSWER_SIZE_BYTES_MAX)).await {
        Ok(read) => read.map_err(BodyFault::Failed),
        Err(_) => Err(BodyFault::Late),
    };
    match class {
        AttemptClass::Delivered if expected.wants_result => {
            let attempt = judge_result(body);
            match attempt.verdict.failure() {
                Some(_) if !expected.is_result_read => without_result(class),
                Some(_) | None => attempt,
            }
        }
        AttemptClass::AlreadyTaken if expected.wants_result && !expected.is_result_read => {
            without_result(class)
        }
        AttemptClass::AlreadyTaken if expected.wants_result => {
            let said = reason(head.status.as_u16(), body.ok());
            let reason = format!("it was already accepted, but its response is lost; {said}");
            Attempt::failed_for_good(class, reason)
        }
        AttemptClass::Delivered | AttemptClass::AlreadyTaken => Attempt::delivered(class, None),
        AttemptClass::Redirected => {
            let to = location.map_or_else(String::new, |to| {
                format!(" to {}", shortened(to.as_bytes()))
            });
            let reason = format!(
                "HTTP {}: redirects are not followed; the webhook redirects{to}: configure the final URL",
                head.status.as_u16()
            );
            Attempt::failed_for_good(class, reason)
        }
        AttemptClass::Refused => {
            Attempt::failed_for_good(class, reason(head.status.as_u16(), body.ok()))
        }
        AttemptClass::Network
        | AttemptClass::Timeout
        | AttemptClass::AddressRefused
        | AttemptClass::Unauthorized
        | AttemptClass::NotFound
        | AttemptClass::Throttled
        | AttemptClass::InProgress
        | AttemptClass::ServerError
        | AttemptClass::BadAnswer
        | AttemptClass::Expired
        | AttemptClass::Deferred
        | AttemptClass::Forbidden
        | AttemptClass::Blocked
        | AttemptClass::AssumedSent
        | AttemptClass::Unaddressed => {
            let status = head.status.as_u16();
            Attempt::retry_status(status, class, reason(status, body.ok()), retry_after)
        }
    }
}

/// A successful call, with the same result as an empty response.
fn without_result(class: AttemptClass) -> Attempt {
    Attempt::delivered(class, Some(Value::Map(BTreeMap::new())))
}

/// Parses a call's result, which must be a JSON object. An empty body counts as an empty object.
fn judge_result(body: Result<Bytes, BodyFault>) -> Attempt {
    let bad = |reason: String| Attempt::failed_for_good(AttemptClass::BadAnswer, reason);
    let body = match body {
        Ok(body) => body,
        Err(BodyFault::Failed(RequestError::TooLarge(_))) => {
            return bad(format!(
                "the answer is larger than {ANSWER_SIZE_BYTES_MAX} bytes"
            ));
        }
        Err(BodyFault::Late) => {
            let reason = format!("{NO_ANSWER}: it began in time but did not end");
            return Attempt::failed_for_now(AttemptClass::Timeout, reason);
        }
        Err(BodyFault::Failed(error)) => return HttpFault::from(error).into(),
    };
    let Ok(text) = str::from_utf8(&body) else {
        return bad("the answer is not UTF-8".to_owned());
    };
    let parsed = match text.trim_start_matches('\u{feff}').trim() {
        "" => Ok(Value::Map(BTreeMap::new())),
        text => read_json(text),
    };
    let result = match parsed {
        Ok(result) => result,
        Err(fault) => return bad(format!("the answer is not JSON: {fault}")),
    };
    if !matches!(result, Value::Map(_)) {
        return bad(format!(
            "the answer is a JSON {}, but a result must be an object",
            result.kind()
        ));
    }
    let size_bytes = result.size_bytes();
    if size_bytes > VARS_SIZE_BYTES_MAX {
        return bad(format!(
            "the answer takes {size_bytes} bytes, at most {VARS_SIZE_BYTES_MAX} are kept in the instance"
        ));
    }
    if !result.depth_is_fine() {
        return bad("the answer nests too deep".to_owned());
    }
    Attempt::delivered(AttemptClass::Delivered, Some(result))
}

/// Formats a failure reason: `HTTP 400: <response body>`.
fn reason(status: u16, body: Option<Bytes>) -> String {
    let said = body.map_or_else(String::new, |body| shortened(&body));
    if said.is_empty() {
        format!("HTTP {status}")
    } else {
        format!("HTTP {status}: {said}")
    }
}
