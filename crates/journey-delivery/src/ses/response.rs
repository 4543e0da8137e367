//! Classifies the responses of SES.

use bytes::Bytes;
use http::Response;
use serde_json::Value;

use crate::fault::Fault;
use crate::mail::{Mail, stated_fault};
use crate::said::shortened;
use crate::verdict::{Attempt, AttemptClass};

/// The name of the error, without the namespace that can precede or follow it.
pub(super) fn error_type(response: &Response<Bytes>) -> String {
    let json: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let header = response.headers().get("x-amzn-errortype");
    let header = header.and_then(|it| it.to_str().ok());
    let name = header.or(json["__type"].as_str()).unwrap_or_default();
    let name = name.split(':').next().and_then(|it| it.rsplit('#').next());
    name.unwrap_or_default().to_owned()
}

/// The error types that the HTTP status does not explain.
const FAULTS: &[(Fault, &[&str])] = &[
    (Fault::Message, &["BadRequestException"]),
    (
        Fault::Speed,
        &["TooManyRequestsException", "ThrottlingException"],
    ),
];

/// Only an invalid request fails permanently. `MessageRejected` usually means an unverified sender
/// or a sandboxed account, so the email is kept like any other problem of the account.
pub(super) fn attempt_of(response: &Response<Bytes>, mail: Option<&Mail>) -> Attempt {
    if response.status().is_success() {
        return Attempt::sent();
    }
    let (status, name) = (response.status().as_u16(), error_type(response));
    let json: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let message = json["message"].as_str().or(json["Message"].as_str());
    let said = shortened(message.map_or(&response.body()[..], str::as_bytes));
    let reason = shortened(format!("SES returned HTTP {status} {name}").as_bytes());
    let reason = format!("{reason}: {said}");
    // A daily quota has the error type of throttling, and the sandbox that of an unverified sender.
    let stated = message
        .zip(mail)
        .and_then(|(text, mail)| stated_fault(text, mail, false));
    let fault = match (status, stated.or(Fault::of_code(FAULTS, &name))) {
        (401 | 403, _) => return Attempt::failed_for_now(AttemptClass::Unauthorized, reason),
        (_, Some(fault)) => fault,
        (429, None) => Fault::Speed,
        (408 | 500.., None) => Fault::Outage,
        (_, None) => Fault::Account,
    };
    fault.attempt(&name, reason, None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::Verdict;

    #[test]
    fn only_an_invalid_request_fails_permanently() {
        use AttemptClass::{Forbidden, Refused, ServerError, Throttled, Unauthorized};
        for (status, name, class) in [
            (400, "BadRequestException:http://internal.example/", Refused),
            (400, "MessageRejected", Forbidden),
            (400, "AccountSuspendedException", Forbidden),
            (400, "SendingPausedException", Forbidden),
            (400, "ThrottlingException", Throttled),
            (403, "InvalidSignatureException", Unauthorized),
            (404, "NotFoundException", Forbidden),
            (429, "TooManyRequestsException", Throttled),
            (502, "", ServerError),
        ] {
            let response = Response::builder().status(status);
            let response = response.header("x-amzn-ErrorType", name);
            let response = response.body(Bytes::from(r#"{"message":"why"}"#));
            let attempt = attempt_of(&response.unwrap(), None);
            assert_eq!((attempt.class, &attempt.bounce), (class, &None), "{name}");
            let is_final = matches!(attempt.verdict, Verdict::FailedForGood { .. });
            assert_eq!(is_final, class == Refused, "{name}");
            assert!(attempt.verdict.failure().unwrap().ends_with(": why"));
        }
    }
}
