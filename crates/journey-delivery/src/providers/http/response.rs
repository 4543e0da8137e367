//! Classifies the response of an `http` connector: by the operator's rules, and then by its status.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::Response;
use http::header::CONTENT_TYPE;
use journey_types::limits::VARS_SIZE_BYTES_MAX;
use journey_types::{Timestamp, Value, read_json};
use serde::Deserialize;

use crate::delivery::{Delivery, Try};
use crate::fault::Fault;
use crate::http_client::retry_after_of;
use crate::said::shortened;
use crate::verdict::{Attempt, AttemptClass};

/// An item of the key `responses`. A response must meet all its conditions.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ResponseRule {
    #[serde(default)]
    status: Vec<u16>,
    /// A path in the JSON body, such as `errors.0.code`.
    field: Option<String>,
    /// Without values, the field must be present and not empty.
    #[serde(default)]
    values: Vec<toml::Value>,
    /// A text in the body.
    contains: Option<String>,
    outcome: Outcome,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Outcome {
    Success,
    /// A success that does not prove the delivery of a message.
    Sent,
    Retry,
    DeadAddress,
    BadMessage,
    AccountTrouble,
}

/// A parsed response.
struct Answer {
    status: u16,
    text: String,
    /// The parsed JSON, the text, or null if the body is empty or too large.
    body: Value,
    is_complete: bool,
}

impl ResponseRule {
    pub(super) fn check(&self) -> Result<(), &'static str> {
        let is_scalar = |it: &toml::Value| !it.is_array() && !it.is_table();
        if self.field.is_none() && !self.values.is_empty() {
            Err("has `values` but no `field`")
        } else if self.status.is_empty() && self.field.is_none() && self.contains.is_none() {
            Err("has no condition; add `status`, `field` or `contains`")
        } else if !self.status.iter().all(|it| (200..600).contains(it)) {
            Err("has a `status` outside 200 to 599")
        } else if !self.values.iter().all(is_scalar) {
            Err("has `values` that are not strings, numbers or booleans")
        } else {
            Ok(())
        }
    }

    /// A rule without `status` ignores responses that are retried anyway. Otherwise a rule for
    /// `ok: false` would turn a rate limit or an outage into a permanent failure.
    fn matches(&self, answer: &Answer, is_retried: bool) -> bool {
        let has_status = if self.status.is_empty() {
            !is_retried
        } else {
            self.status.contains(&answer.status)
        };
        let has_field = match (self.value_in(answer), self.values.is_empty()) {
            (None, _) => self.field.is_none(),
            (Some(found), true) => !["", "null", "false", "[]", "{}"].contains(&found.as_str()),
            (Some(found), false) => self.values.iter().any(|it| match it.as_str() {
                Some(text) => text == found,
                None => scalar_text(it).is_some_and(|text| text == found),
            }),
        };
        has_status
            && has_field
            && (self.contains.as_ref()).is_none_or(|it| answer.text.contains(it.as_str()))
    }

    /// The value of the rule's field as text, so that the code `21` also matches `"21"`.
    fn value_in(&self, answer: &Answer) -> Option<String> {
        let mut parts = self.field.as_ref()?.split('.');
        let value = parts.try_fold(&answer.body, |value, part| {
            if let Value::List(items) = value {
                return items.get(part.parse::<usize>().ok()?);
            }
            value.field(part)
        })?;
        let text = value.as_text();
        Some(text.map_or_else(|| value.to_string(), str::to_owned))
    }
}

fn scalar_text(value: &toml::Value) -> Option<String> {
    let value = (value.as_bool().map(Value::Bool))
        .or_else(|| value.as_integer().map(Value::Int))
        .or_else(|| value.as_float().map(Value::double));
    value.map(|it| it.to_string())
}

pub(super) struct Classifier {
    rules: Vec<ResponseRule>,
}

impl Classifier {
    pub(super) const fn new(rules: Vec<ResponseRule>) -> Self {
        Self { rules }
    }

    /// The body of the response is `None` if it is too large.
    pub(super) fn classify(
        &self,
        response: Response<Option<Bytes>>,
        delivery: &Delivery,
        this: Try,
        now: Timestamp,
    ) -> Attempt {
        let is_complete = response.body().is_some();
        let response = response.map(Option::unwrap_or_default);
        let answer = Answer::read(&response, is_complete);
        let retry_class = retry_class(answer.status, this);
        let mut rules = self.rules.iter();
        let rule = rules.find(|it| it.matches(&answer, retry_class.is_some()));
        let outcome = match (rule, retry_class) {
            (Some(rule), _) => rule.outcome,
            (None, Some(_)) => Outcome::Retry,
            (None, None) if response.status().is_success() => Outcome::Success,
            (None, None) => Outcome::BadMessage,
        };
        let retry_after = retry_after_of(&response, now);
        match outcome {
            Outcome::Success | Outcome::Sent if delivery.wants_result() => {
                result(answer, delivery.is_result_read)
            }
            Outcome::Success => Attempt::delivered(AttemptClass::Delivered, None),
            Outcome::Sent => Attempt::sent(),
            Outcome::Retry => {
                let class = retry_class.unwrap_or(AttemptClass::ServerError);
                Attempt::retry_status(answer.status, class, answer.reason(), retry_after)
            }
            Outcome::AccountTrouble => Fault::Account.attempt("", answer.reason(), retry_after),
            Outcome::DeadAddress if !delivery.wants_result() => {
                let code = rule.and_then(|it| it.value_in(&answer));
                let code = code.unwrap_or_else(|| answer.status.to_string());
                Fault::DeadAddress.attempt(&shortened(code.as_bytes()), answer.reason(), None)
            }
            Outcome::DeadAddress | Outcome::BadMessage => Attempt::bad_message(answer.reason()),
        }
    }
}

impl Answer {
    fn read(response: &Response<Bytes>, is_complete: bool) -> Self {
        let text = String::from_utf8_lossy(response.body());
        let text = text.trim_start_matches('\u{feff}').to_owned();
        let content_type = response.headers().get(CONTENT_TYPE);
        let content_type = content_type.and_then(|it| it.to_str().ok());
        let is_json = content_type.is_some_and(|it| it.contains("json"))
            || text.trim_start().starts_with(['{', '[']);
        let json = is_json.then(|| read_json(&text).ok()).flatten();
        Self {
            status: response.status().as_u16(),
            body: if text.is_empty() {
                Value::Null
            } else {
                json.unwrap_or_else(|| Value::text(text.as_str()))
            },
            text,
            is_complete,
        }
    }

    /// `HTTP 400: ` and the start of the body.
    fn reason(&self) -> String {
        let status = self.status;
        match shortened(self.text.as_bytes()) {
            _ if (300..400).contains(&status) => {
                format!("HTTP {status}: redirects are not followed; use the final URL")
            }
            said if said.is_empty() => format!("HTTP {status}"),
            said => format!("HTTP {status}: {said}"),
        }
    }
}

/// The class of a status that is retried. Unlike a webhook's 404, this one is usually about one record,
/// so it must not open the circuit breaker.
const fn retry_class(status: u16, this: Try) -> Option<AttemptClass> {
    match status {
        401 | 403 | 407 => Some(AttemptClass::Unauthorized),
        402 => Some(AttemptClass::Forbidden),
        408 | 425 | 429 => Some(AttemptClass::Throttled),
        409 if this.may_have_arrived => Some(AttemptClass::InProgress),
        500.. => Some(AttemptClass::ServerError),
        _ => None,
    }
}

/// The value of `vars.<step>`. A body that does not fit fails only a journey that reads the result.
fn result(answer: Answer, is_read: bool) -> Attempt {
    let status = ("status".to_owned(), Value::Int(answer.status.into()));
    let whole = Value::Map([status.clone(), ("body".to_owned(), answer.body)].into());
    let fits =
        answer.is_complete && whole.size_bytes() <= VARS_SIZE_BYTES_MAX && whole.depth_is_fine();
    if !fits && is_read {
        let reason = format!(
            "HTTP {}: the response is too large for `vars`, which holds {VARS_SIZE_BYTES_MAX} bytes; \
             request fewer fields",
            answer.status
        );
        return Attempt::failed_for_good(AttemptClass::BadAnswer, reason);
    }
    let result = if fits {
        whole
    } else {
        Value::Map(BTreeMap::from([status]))
    };
    Attempt::delivered(AttemptClass::Delivered, Some(result))
}
