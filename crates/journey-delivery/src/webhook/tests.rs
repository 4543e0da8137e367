//! Webhooks against a real HTTP server on a port of its own: every class of answer.

mod receiver;

use std::time::Duration;

use journey_types::{TimeSpan, Timestamp, Value};
use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use self::receiver::{Answer, Receiver};
use super::{Webhook, WebhookOptions};
use crate::delivery::{Delivery, Try};
use crate::limits::{ANSWER_SIZE_BYTES_MAX, IDEMPOTENCY_KEY_CHARS_MAX};
use crate::signature::{Secret, sign};
use crate::verdict::{Attempt, AttemptClass, Health, Verdict};
use journey_transport::{Proxy, crypto_provider};

const SECRET: &[u8] = b"whsec_0123456789abcdef";

fn now() -> Timestamp {
    Timestamp::parse("2026-11-22T00:00:00Z").unwrap()
}

fn options(url: &str) -> WebhookOptions {
    WebhookOptions {
        signature: crate::SignatureScheme::Journeyd,
        url: url.to_owned(),
        secret: Secret::from_file_content(SECRET).unwrap(),
        headers: Vec::new(),
        timeout: Duration::from_secs(30),
        allow_private: true,
        connections_max: 4,
        extra_roots: None,
        proxy: Proxy::default(),
    }
}

fn webhook(url: &str) -> Webhook {
    Webhook::new(options(url)).unwrap()
}

pub(crate) fn message() -> Delivery {
    Delivery {
        effect_id: "e1~00000000000000ab~1~default~ann~0~7~0".to_owned(),
        message_token: None,
        unsubscribe_url: None,
        attempt: 1,
        kind: "message",
        channel: Some("push".to_owned()),
        workspace: "default".to_owned(),
        customer_id: "ann".to_owned(),
        journey: "hello".to_owned(),
        version: 3,
        step: "greet".to_owned(),
        instance: 1,
        content: Some("hi".to_owned()),
        content_version: Some(2),
        rendered: [("body".to_owned(), "Hey Ann".to_owned())].into(),
        traits: [("email".to_owned(), Value::text("ann@shop.example"))].into(),
        address: None,
        input: None,
        why: "signed up".to_owned(),
        purpose: "service".to_owned(),
        created_at: now().minus(TimeSpan::from_secs(5)),
        send_by: None,
        first_attempt_at: None,
        quiet_hours_at: None,
        channel_kind: journey_types::ChannelKind::Other,
        devices: Vec::new(),
        extras: crate::EmailExtras::default(),
        is_result_read: false,
    }
}

pub(crate) fn call() -> Delivery {
    Delivery {
        kind: "call",
        is_result_read: true,
        channel: None,
        content: None,
        content_version: None,
        rendered: [].into(),
        traits: [].into(),
        address: None,
        input: Some(Value::Map(
            [("plan".to_owned(), Value::text("gold"))].into(),
        )),
        purpose: String::new(),
        ..message()
    }
}

const FIRST: Try = Try {
    number: 1,
    may_have_arrived: false,
};

/// Delivers once to a receiver that sends the given response.
async fn deliver(delivery: &Delivery, answer: Answer) -> Attempt {
    let receiver = Receiver::start(vec![answer]).await;
    let attempt = webhook(&receiver.url("/hook"))
        .deliver(delivery, FIRST, now())
        .await;
    assert_eq!(receiver.n_requests(), 1, "one request an attempt");
    attempt
}

fn reason(attempt: &Attempt) -> &str {
    match &attempt.verdict {
        Verdict::Sent => "sent",
        Verdict::Delivered { .. } => "delivered",
        Verdict::FailedForNow { reason, .. } | Verdict::FailedForGood { reason } => reason,
    }
}

#[tokio::test]
async fn the_request_carries_body_signature_and_key() {
    let receiver = Receiver::start(vec![Answer::status(200)]).await;
    let mut options = options(&receiver.url("/hook?tenant=7"));
    let token = Secret::from_file_content(b"Bearer t0ken\n").unwrap();
    options.headers.push(("Authorization".to_owned(), token));
    let webhook = Webhook::new(options).unwrap();
    let attempt = webhook.deliver(&message(), FIRST, now()).await;
    assert_eq!(attempt.verdict, Verdict::Delivered { result: None });
    let request = receiver.requests().remove(0);
    assert_eq!(
        (request.method.as_str(), request.path.as_str()),
        ("POST", "/hook?tenant=7")
    );
    assert_eq!(request.header("content-type"), "application/json");
    assert_eq!(request.header("authorization"), "Bearer t0ken");
    assert_eq!(request.header("idempotency-key"), message().effect_id);
    let secret = Secret::from_file_content(SECRET).unwrap();
    assert_eq!(
        request.header("journeyd-signature"),
        sign(&secret, now(), &request.body)
    );
    let body: serde_json::Value = serde_json::from_slice(&request.body).unwrap();
    assert_eq!(
        body,
        serde_json::json!({
            "effect_id": "e1~00000000000000ab~1~default~ann~0~7~0", "attempt": 1, "kind": "message",
            "channel": "push", "workspace": "default", "customer_id": "ann", "journey": "hello", "version": 3,
            "step": "greet", "instance": 1, "content": "hi", "content_version": 2,
            "rendered": { "body": "Hey Ann" }, "traits": { "email": "ann@shop.example" },
            "why": "signed up", "purpose": "service",
            "created_at": "2026-11-21T23:59:55Z",
        })
    );
}

#[tokio::test]
async fn every_status_has_its_class() {
    let cases = [
        (200, AttemptClass::Delivered),
        (201, AttemptClass::Delivered),
        (202, AttemptClass::Delivered),
        (204, AttemptClass::Delivered),
        (301, AttemptClass::Redirected),
        (302, AttemptClass::Redirected),
        (308, AttemptClass::Redirected),
        (400, AttemptClass::Refused),
        (401, AttemptClass::Unauthorized),
        (403, AttemptClass::Unauthorized),
        (404, AttemptClass::NotFound),
        (408, AttemptClass::Throttled),
        (409, AttemptClass::InProgress),
        (410, AttemptClass::Refused),
        (422, AttemptClass::Refused),
        (425, AttemptClass::Throttled),
        (429, AttemptClass::Throttled),
        (500, AttemptClass::ServerError),
        (502, AttemptClass::ServerError),
        (503, AttemptClass::ServerError),
    ];
    let answers = cases.map(|(status, _)| Answer::status(status).with_body("No such\n device"));
    let receiver = Receiver::start(answers.to_vec()).await;
    let webhook = webhook(&receiver.url("/"));
    for (status, class) in cases {
        let attempt = webhook.deliver(&message(), FIRST, now()).await;
        assert_eq!(attempt.class, class, "{status}");
        let is_fine = attempt.class.health() == Health::Fine;
        let is_working = class == AttemptClass::InProgress;
        match attempt.verdict {
            Verdict::Sent => panic!("{status} must not be reported as sent"),
            Verdict::Delivered { result } => {
                assert!((200..300).contains(&status) && result.is_none())
            }
            Verdict::FailedForGood { reason } => {
                assert!(is_fine && reason.contains(&status.to_string()), "{reason}");
            }
            Verdict::FailedForNow {
                reason,
                retry_after,
            } => {
                assert!(is_fine == is_working && retry_after.is_none(), "{status}");
                assert_eq!(reason, format!("HTTP {status}: No such device"));
            }
        }
    }
}

#[tokio::test]
async fn retry_after_is_taken_from_refusals_for_now() {
    for (status, value, expected) in [
        (429, "120", 120),
        (503, "7", 7),
        (429, "Sun, 22 Nov 2026 00:01:30 GMT", 90),
    ] {
        let answer = Answer::status(status).with_header("retry-after", value);
        let attempt = deliver(&message(), answer).await;
        let Verdict::FailedForNow { retry_after, .. } = attempt.verdict else {
            panic!("{status} gave {attempt:?}");
        };
        assert_eq!(retry_after, Some(TimeSpan::from_secs(expected)));
    }
}

#[tokio::test]
async fn a_redirect_is_named_and_not_followed() {
    let elsewhere = Receiver::start(vec![Answer::status(200)]).await;
    let answer = Answer::status(302).with_header("location", &elsewhere.url("/other"));
    let attempt = deliver(&message(), answer).await;
    assert!(
        matches!(&attempt.verdict, Verdict::FailedForGood { reason } if reason.contains("/other")),
        "{attempt:?}"
    );
    assert_eq!(elsewhere.n_requests(), 0);
}

#[tokio::test]
async fn a_repeat_is_the_same_bytes_under_the_same_key() {
    let receiver = Receiver::start(vec![Answer::status(500), Answer::status(200)]).await;
    let webhook = webhook(&receiver.url("/"));
    for number in 1..=2 {
        let this = Try { number, ..FIRST };
        let at = now().plus(TimeSpan::from_secs(i64::from(number)));
        webhook.deliver(&message(), this, at).await;
    }
    let [first, again] = &receiver.requests()[..] else {
        panic!("two requests");
    };
    assert_eq!(first.body, again.body);
    assert_eq!(
        first.header("idempotency-key"),
        again.header("idempotency-key")
    );
    assert_eq!(first.header("journeyd-attempt"), "1");
    assert_eq!(again.header("journeyd-attempt"), "2");
    assert_ne!(
        first.header("journeyd-signature"),
        again.header("journeyd-signature")
    );
    assert_eq!(receiver.n_connections(), 1, "the connection is used again");
}

#[tokio::test]
async fn what_an_unanswered_attempt_may_have_brought_goes_nowhere_else() {
    let again = Try {
        number: 2,
        may_have_arrived: true,
    };
    let receiver = Receiver::start(vec![Answer::status(422); 3]).await;
    let webhook = webhook(&receiver.url("/"));
    let taken = webhook.deliver(&message(), again, now()).await;
    assert_eq!(taken.verdict, Verdict::Delivered { result: None });
    assert_eq!(taken.class, AttemptClass::AlreadyTaken);
    let lost = webhook.deliver(&call(), again, now()).await;
    assert!(reason(&lost).contains("its response is lost"), "{lost:?}");
    assert!(matches!(lost.verdict, Verdict::FailedForGood { .. }));
    // Every earlier attempt got a response, so the rejection is about the content.
    let this = Try { number: 2, ..FIRST };
    let refused = webhook.deliver(&message(), this, now()).await;
    assert_eq!(refused.class, AttemptClass::Refused);
}

#[tokio::test]
async fn keys_fit_where_receivers_keep_them() {
    let long = |last: &str| Delivery {
        effect_id: format!("e1~ab~1~default~{}~0~7~{last}", "%C3%A9".repeat(128)),
        ..message()
    };
    let receiver = Receiver::start(vec![Answer::status(200); 3]).await;
    let webhook = webhook(&receiver.url("/"));
    for delivery in [long("0"), long("0"), long("1")] {
        webhook.deliver(&delivery, FIRST, now()).await;
    }
    let requests = receiver.requests();
    let keys: Vec<&str> = requests
        .iter()
        .map(|request| request.header("idempotency-key"))
        .collect();
    assert!(keys.iter().all(|key| {
        key.len() <= IDEMPOTENCY_KEY_CHARS_MAX && key.bytes().all(|byte| byte.is_ascii_graphic())
    }));
    assert_eq!(keys[0], keys[1]);
    assert_ne!(keys[0], keys[2], "each effect has its own");
}

#[tokio::test]
async fn the_answer_to_a_call_is_its_result() {
    let answer = Answer::status(200).with_body(r#"{"score": 0.5, "tier": "gold", "visits": 3}"#);
    let attempt = deliver(&call(), answer).await;
    let Verdict::Delivered {
        result: Some(Value::Map(fields)),
    } = attempt.verdict
    else {
        panic!("{attempt:?}");
    };
    assert_eq!(fields["score"], Value::Double(0.5));
    assert_eq!(fields["visits"], Value::Int(3));
    let attempt = deliver(&call(), Answer::status(204)).await;
    assert_eq!(
        attempt.verdict,
        Verdict::Delivered {
            result: Some(Value::Map([].into()))
        }
    );
}

#[tokio::test]
async fn a_call_is_answered_with_an_object_or_fails_for_good() {
    let deep = format!("{}{}", "[".repeat(100), "]".repeat(100));
    let deep = format!("{{\"a\": {deep}}}");
    let long = format!("{{\"a\": \"{}\"}}", "x".repeat(17_000));
    for (body, expected) in [
        ("done", "not JSON"),
        ("[1]", "a JSON list"),
        ("null", "a JSON null"),
        (deep.as_str(), "too deep"),
        (long.as_str(), "at most 16384 are kept"),
        (
            &"x".repeat(ANSWER_SIZE_BYTES_MAX + 1),
            "larger than 65536 bytes",
        ),
    ] {
        let attempt = deliver(&call(), Answer::status(200).with_body(body)).await;
        assert_eq!(attempt.class, AttemptClass::BadAnswer);
        assert!(reason(&attempt).contains(expected), "{attempt:?}");
        assert!(matches!(attempt.verdict, Verdict::FailedForGood { .. }));
    }
}

#[tokio::test]
async fn a_call_whose_result_is_not_read_succeeds_with_any_2xx_body() {
    let unread = Delivery {
        is_result_read: false,
        ..call()
    };
    let long = format!("{{\"a\": \"{}\"}}", "x".repeat(17_000));
    let huge = "x".repeat(ANSWER_SIZE_BYTES_MAX + 1);
    for body in ["ok", "<html>Thanks</html>", "[1]", "{\"a\": ", &long, &huge] {
        let attempt = deliver(&unread, Answer::status(202).with_body(body)).await;
        let result = Some(Value::Map([].into()));
        assert_eq!(attempt.verdict, Verdict::Delivered { result });
    }
}

#[tokio::test]
async fn a_result_may_begin_with_a_byte_order_mark() {
    let answer = Answer::status(200).with_body("\u{feff}{\"visits\": 3}");
    let result = Some(Value::Map([("visits".to_owned(), Value::Int(3))].into()));
    let attempt = deliver(&call(), answer).await;
    assert_eq!(attempt.verdict, Verdict::Delivered { result });
}

#[tokio::test]
async fn a_huge_answer_is_not_read_to_its_end() {
    let huge = "x".repeat(ANSWER_SIZE_BYTES_MAX * 100);
    let attempt = deliver(&message(), Answer::status(200).with_body(&huge)).await;
    assert_eq!(attempt.class, AttemptClass::Delivered);
    let attempt = deliver(&message(), Answer::status(500).with_body(&huge)).await;
    assert_eq!(reason(&attempt), "HTTP 500");
}

#[tokio::test]
async fn a_receiver_that_does_not_answer_times_out() {
    let receiver = Receiver::start(vec![Answer::never()]).await;
    let mut options = options(&receiver.url("/"));
    options.timeout = Duration::from_millis(50);
    let attempt = Webhook::new(options)
        .unwrap()
        .deliver(&message(), FIRST, now())
        .await;
    assert_eq!(attempt.class, AttemptClass::Timeout);
    assert_eq!(reason(&attempt), "no answer within 50 ms");
}

#[tokio::test]
async fn a_port_where_nobody_listens_is_a_network_failure() {
    // The socket keeps the port, so that no concurrent test can listen on it.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let port = closed.local_addr().unwrap().port();
    let attempt = webhook(&format!("http://127.0.0.1:{port}/"))
        .deliver(&message(), FIRST, now())
        .await;
    assert_eq!(attempt.class, AttemptClass::Network);
    assert!(
        reason(&attempt).contains(&format!("connecting to 127.0.0.1:{port}")),
        "{attempt:?}"
    );
    assert!(matches!(attempt.verdict, Verdict::FailedForNow { .. }));
}

#[tokio::test]
async fn a_connection_that_breaks_is_a_network_failure() {
    let attempt = deliver(&message(), Answer::hang_up()).await;
    assert_eq!(attempt.class, AttemptClass::Network, "{attempt:?}");
}

#[tokio::test]
async fn a_receiver_without_tls_is_a_network_failure() {
    let receiver = Receiver::start(vec![Answer::status(200)]).await;
    let url = receiver.url("/").replace("http://", "https://");
    let attempt = webhook(&url).deliver(&message(), FIRST, now()).await;
    assert_eq!(attempt.class, AttemptClass::Network);
    assert!(
        reason(&attempt).contains("TLS with 127.0.0.1"),
        "{attempt:?}"
    );
    assert_eq!(receiver.n_requests(), 0);
}

/// Returns a receiver with a self-signed certificate, and that certificate in PEM format.
async fn https_receiver(is_ca: IsCa) -> (Receiver, Vec<u8>) {
    let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    params.is_ca = is_ca;
    let key = KeyPair::generate().unwrap();
    let certificate = params.self_signed(&key).unwrap();
    let key = PrivateKeyDer::try_from(key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], key)
        .unwrap();
    let receiver = Receiver::start_tls(vec![Answer::status(200)], config).await;
    (receiver, certificate.pem().into_bytes())
}

#[tokio::test]
async fn https_is_tunneled_through_a_proxy_after_the_address_check() {
    let (receiver, certificate) = https_receiver(IsCa::Ca(BasicConstraints::Unconstrained)).await;
    let url = receiver.url("");
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let proxy = Proxy::from_environment([("HTTPS_PROXY".into(), address.into())]);
    let target = url.replace("https://", "");
    let tunnel = tokio::spawn(async move {
        let mut client = BufReader::new(listener.accept().await.unwrap().0);
        let mut request = String::new();
        while client.read_line(&mut request).await.unwrap() > "\r\n".len() {}
        assert!(request.starts_with(&format!("CONNECT {target} ")));
        client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.unwrap();
        let mut server = tokio::net::TcpStream::connect(target).await.unwrap();
        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut server).await });
    });
    let through_proxy = |url: &str, allow_private| {
        let options = WebhookOptions {
            extra_roots: Some(certificate.clone()),
            proxy: proxy.clone(),
            allow_private,
            ..options(url)
        };
        Webhook::new(options).unwrap()
    };
    // The resolver turns this name into 127.0.0.1.
    let private = through_proxy(&url.replace("127.0.0.1", "127.1"), false);
    let attempt = private.deliver(&message(), FIRST, now()).await;
    assert_eq!(attempt.class, AttemptClass::AddressRefused, "{attempt:?}");
    let allowed = through_proxy(&url, true);
    let attempt = allowed.deliver(&message(), FIRST, now()).await;
    assert_eq!(attempt.class, AttemptClass::Delivered, "{attempt:?}");
    assert!(tunnel.is_finished());
    assert_eq!(receiver.n_requests(), 1);
}

#[tokio::test]
async fn https_goes_only_to_whom_a_trusted_certificate_names() {
    let (receiver, certificate) = https_receiver(IsCa::NoCa).await;
    let url = receiver.url("/");
    let unknown = webhook(&url).deliver(&message(), FIRST, now()).await;
    assert_eq!(unknown.class, AttemptClass::Network);
    assert!(reason(&unknown).contains("UnknownIssuer"), "{unknown:?}");
    let trusting = |url: &str| WebhookOptions {
        extra_roots: Some(certificate.clone()),
        ..options(url)
    };
    let known = Webhook::new(trusting(&url)).unwrap();
    let known = known.deliver(&message(), FIRST, now()).await;
    assert_eq!(known.class, AttemptClass::Delivered, "{known:?}");
    let other_name = url.replace("127.0.0.1", "localhost");
    let other_name = Webhook::new(trusting(&other_name)).unwrap();
    let refused = other_name.deliver(&message(), FIRST, now()).await;
    assert_eq!(refused.class, AttemptClass::Network, "{refused:?}");
    assert_eq!(receiver.n_requests(), 1);
}

#[tokio::test]
async fn a_name_that_leads_to_a_private_address_is_refused() {
    let receiver = Receiver::start(vec![Answer::status(200)]).await;
    // Neither parses as an IP address, but both resolve to 127.0.0.1, as any hostname could.
    for host in ["127.1", "2130706433"] {
        let url = receiver.url("/").replace("127.0.0.1", host);
        let mut options = options(&url);
        options.allow_private = false;
        let attempt = Webhook::new(options)
            .unwrap()
            .deliver(&message(), FIRST, now())
            .await;
        assert_eq!(attempt.class, AttemptClass::AddressRefused, "{attempt:?}");
        assert!(reason(&attempt).contains("loopback"), "{attempt:?}");
        assert!(matches!(attempt.verdict, Verdict::FailedForNow { .. }));
    }
    assert_eq!((receiver.n_requests(), receiver.n_connections()), (0, 0));
}

#[tokio::test]
async fn what_is_too_late_is_not_sent() {
    let receiver = Receiver::start(vec![Answer::status(200)]).await;
    let late = Delivery {
        send_by: Some(now().minus(TimeSpan::from_ms(1))),
        ..message()
    };
    let attempt = webhook(&receiver.url("/"))
        .deliver(&late, FIRST, now())
        .await;
    assert_eq!(
        (attempt.class, attempt.class.health()),
        (AttemptClass::Expired, Health::Unknown)
    );
    assert_eq!(receiver.n_connections(), 0);
}

#[test]
fn every_problem_of_the_options_is_reported() {
    let mut options = options("https://user:pass@example.com/");
    options.secret = Secret::from_file_content(b"short").unwrap();
    let value = Secret::from_file_content(b"a\nb").unwrap();
    options.headers = vec![
        ("Host".to_owned(), value.clone()),
        ("x y".to_owned(), value.clone()),
        ("x-ok".to_owned(), value),
    ];
    options.extra_roots = Some(b"nothing".to_vec());
    let problems: Vec<String> = options.problems().iter().map(ToString::to_string).collect();
    assert_eq!(problems.len(), 6, "{problems:#?}");
    assert!(!format!("{problems:?}{options:?}").contains("pass@"));
}

#[test]
fn urls_that_cannot_be_webhooks_are_refused() {
    for (url, expected) in [
        ("", "cannot be read"),
        ("/path", "must be"),
        ("ftp://example.com/", "must be"),
        ("https://example.com/#part", "fragment"),
        ("http://127.0.0.1:80/", "loopback"),
        ("http://[::1]/", "loopback"),
        ("http://[::ffff:10.0.0.1]/", "private"),
        ("http://169.254.169.254/latest", "link-local"),
        ("http://LocalHost/", "this machine"),
    ] {
        let mut options = options(url);
        options.allow_private = false;
        let problems = format!("{:?}", options.problems());
        assert!(problems.contains(expected), "{url}: {problems}");
        assert_eq!(options.problems().len(), 1);
    }
}
