//! The requests that an `http` connector builds, and how it classifies responses. Nothing is sent.

use futures::FutureExt as _;
use http::Response;
use journey_types::{Value, read_json};

use super::*;
use crate::endpoint::{ConnectorEndpoint, LostAnswer};
use crate::http_client::HttpOptions;
use crate::verdict::{AttemptClass, Verdict};

const BASE: &str = "url = 'http://127.0.0.1/v1/?version=2'\nallow-private = true\n";

fn open(settings: &str) -> Result<ConnectorEndpoint, Vec<String>> {
    let setup = Setup {
        timeout: Duration::from_secs(1),
        http: HttpOptions {
            extra_roots: None,
            proxy: journey_transport::Proxy::default(),
            connections_max: 1,
        },
        callback_url: None,
        ca_file: None,
        is_stored: false,
        aws_signer: |_| Err(String::new()),
    };
    let kind: &'static Kind = &KIND;
    let config = kind.parse(&toml::from_str(&format!("{BASE}{settings}")).unwrap());
    config
        .map_err(|it| vec![it])?
        .open(&setup, LostAnswer::Retry)
}

fn message(fields: &[(&str, &str)]) -> Delivery {
    let fields = fields.iter().chain(&[(METHOD, "POST")]);
    Delivery {
        rendered: fields
            .map(|it| (it.0.to_owned(), it.1.to_owned()))
            .collect(),
        ..crate::webhook::tests::message()
    }
}

fn request(settings: &str, fields: &[(&str, &str)]) -> Result<Request<Bytes>, String> {
    let endpoint = open(settings).unwrap();
    let client = endpoint.client_as::<Http>().unwrap();
    client.request(&message(fields), Timestamp::EPOCH)
}

fn classify(settings: &str, delivery: &Delivery, status: u16, body: Option<&str>) -> Attempt {
    let endpoint = open(settings).unwrap();
    let body = body.map(|it| Bytes::from(it.to_owned()));
    let response = Response::builder().status(status).body(body).unwrap();
    let classifier = &endpoint.client_as::<Http>().unwrap().classifier;
    let attempt = classifier.classify(response, delivery, Try::FIRST, Timestamp::EPOCH);
    let redacted = endpoint.redacted(Box::pin(async { attempt }));
    redacted.now_or_never().unwrap()
}

#[test]
fn a_request_extends_the_base_url_and_gets_the_credentials() {
    let settings = "username = 'ann'\npassword = 'pw'\nidempotency-header = 'X-Request-Id'";
    let sent = request(settings, &[(PATH, "/a?b=1"), (HEADERS, "x-name: Zoë")]).unwrap();
    assert_eq!(sent.uri(), "http://127.0.0.1/v1/a?version=2&b=1");
    assert_eq!(sent.headers()["authorization"], "Basic YW5uOnB3");
    assert_eq!(sent.headers()["x-name"].as_bytes(), "Zoë".as_bytes());
    assert_eq!(sent.headers()["x-request-id"].len(), 36);
    assert_eq!(
        request("", &[]).unwrap().uri(),
        "http://127.0.0.1/v1/?version=2"
    );
}

#[test]
fn a_request_cannot_replace_what_the_operator_has_set() {
    for (field, expected) in [
        ((PATH, "/../admin"), "the segment"),
        ((PATH, "@other/"), "must start with"),
        (
            (PATH, "?a=1&%56ersion=3"),
            "`version` belongs to the connector",
        ),
        ((HEADERS, "X-Api-Key: mine"), "belongs to the connector"),
        ((HEADERS, "host: other"), "belongs to the connector"),
    ] {
        let reason = request("headers = { x-api-key = 'k' }", &[field]).unwrap_err();
        assert!(reason.contains(expected), "{reason}");
    }
}

#[test]
fn every_invalid_setting_is_reported() {
    let settings = "password = 'pw'\nidempotency-header = 'a b'\ntest-path = 'me'\n\
                    signature = 'journeyd'\nresponses = [{ outcome = 'retry' }]";
    let problems = open(settings).unwrap_err();
    let keys = problems.iter().filter_map(|it| it.split(':').next());
    let expected = [
        "username",
        "idempotency-header",
        "test-path",
        "responses",
        "secret-file",
    ];
    assert_eq!(keys.collect::<Vec<_>>(), expected);
}

#[test]
fn the_first_matching_rule_or_else_the_status_decides() {
    use AttemptClass::{Delivered, Forbidden, Refused, ServerError, Throttled, Unauthorized};
    let rules = "responses = [
        { field = 'errors.0.code', values = [21], outcome = 'dead-address' },
        { field = 'errors', outcome = 'retry' },
        { status = [429], contains = 'quota', outcome = 'account-trouble' },
        { field = 'ok', values = [false], outcome = 'bad-message' },
    ]";
    for (status, body, class, n_events) in [
        (200, r#"{"ok":true,"errors":[]}"#, Delivered, 0),
        (200, r#"{"ok":false}"#, Refused, 0),
        (200, r#"{"errors":[{"code":"21"}]}"#, Refused, 1),
        (400, r#"{"errors":[{"code":22}]}"#, ServerError, 0),
        (429, r#"{"ok":false}"#, Throttled, 0),
        (429, "no quota left", Forbidden, 0),
        (401, r#"{"ok":false}"#, Unauthorized, 0),
        (404, "", Refused, 0),
        (409, "", Refused, 0),
        (302, "", Refused, 0),
    ] {
        let attempt = classify(rules, &message(&[]), status, Some(body));
        assert_eq!(
            (attempt.class, attempt.events.len()),
            (class, n_events),
            "{status} {body}"
        );
    }
}

#[test]
fn the_result_of_a_call_has_the_status_and_the_body_without_secrets() {
    let call = |is_result_read| Delivery {
        kind: "call",
        is_result_read,
        ..message(&[])
    };
    let large = format!("{:020000}", 0);
    for (is_read, body, expected) in [
        (true, Some("[1]"), Some(r#"{"status":200,"body":[1]}"#)),
        (true, Some("007"), Some(r#"{"status":200,"body":"007"}"#)),
        (true, Some(""), Some(r#"{"status":200,"body":null}"#)),
        (
            true,
            Some("is 0123456789"),
            Some(r#"{"status":200,"body":"is [redacted]"}"#),
        ),
        (true, Some(large.as_str()), None),
        (true, None, None),
        (false, None, Some(r#"{"status":200}"#)),
    ] {
        let verdict = classify("token = '0123456789'", &call(is_read), 200, body).verdict;
        let result: Option<Value> = expected.map(|it| read_json(it).unwrap());
        match result {
            Some(_) => assert_eq!(verdict, Verdict::Delivered { result }),
            None => assert!(
                matches!(verdict, Verdict::FailedForGood { .. }),
                "{verdict:?}"
            ),
        }
    }
}
