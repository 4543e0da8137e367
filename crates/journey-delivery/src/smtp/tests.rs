//! Tests SMTP sessions against various server behaviors.

mod providers;
mod relay;
mod server;

use std::time::Duration;

use journey_types::{Timestamp, Value};
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use self::server::Server;
use super::judgement::attempt_without_end;
use super::session::Stage;
use super::{Credential, Login, Smtp, SmtpOptions, SmtpTls};
use crate::Delivery;
use crate::mail::{BounceCause, MailOptions, MailReport, message};
use crate::signature::Secret;
use crate::verdict::{Attempt, AttemptClass, Health, Verdict};
use journey_transport::crypto_provider;

fn options(server: &Server) -> SmtpOptions {
    SmtpOptions {
        server: server.address(),
        tls: SmtpTls::None,
        login: None,
        mail: MailOptions {
            sender: "Corner shop <hello@shop.example>".to_owned(),
            return_path: Some("bounces@shop.example".to_owned()),
            ..MailOptions::default()
        },
        provider: None,
        // Long enough that no test that expects a reply times out.
        timeout: Duration::from_secs(60),
        connections_max: 4,
        extra_roots: None,
    }
}

async fn deliver(options: SmtpOptions) -> Attempt {
    let smtp = Smtp::new(options).unwrap();
    smtp.deliver(&message(), Timestamp::EPOCH).await
}

/// A server that sends `answer` to commands starting with `beginning`, and default replies
/// otherwise.
async fn answering(beginning: &'static str, answer: &'static str) -> Server {
    Server::start(None, move |line| {
        line.starts_with(beginning).then_some(answer)
    })
    .await
}

fn reason(attempt: &Attempt) -> &str {
    match &attempt.verdict {
        Verdict::FailedForNow { reason, .. } | Verdict::FailedForGood { reason } => reason,
        Verdict::Sent | Verdict::Delivered { .. } => panic!("{attempt:?}"),
    }
}

#[tokio::test]
async fn mails_are_submitted_on_one_connection() {
    let server = answering("-", "").await;
    let smtp = Smtp::new(options(&server)).unwrap();
    for _ in 0..3 {
        let attempt = smtp.deliver(&message(), Timestamp::EPOCH).await;
        assert_eq!(attempt.class, AttemptClass::Delivered, "{attempt:?}");
        assert_eq!(attempt.verdict, Verdict::Sent);
    }
    let heard = server.heard();
    assert_eq!(heard[..2], ["greeting", "EHLO [127.0.0.1]"]);
    assert!(heard[2].starts_with("MAIL FROM:<bounces@shop.example> SIZE="));
    assert_eq!(heard[3..6], ["RCPT TO:<ann@mail.example>", "DATA", "."]);
    assert_eq!(server.n_heard("greeting"), 1);
    assert_eq!(server.n_heard("."), 3);
}

#[tokio::test]
async fn what_a_refusal_means_hangs_on_the_command() {
    use AttemptClass::{Deferred, Forbidden, Refused, Throttled, Unauthorized};
    for (command, answer, class, health) in [
        ("greeting", "554 go away", Unauthorized, Health::Failing),
        ("greeting", "421 busy", Throttled, Health::Failing),
        ("EHLO", "550 not you", Unauthorized, Health::Failing),
        ("MAIL", "550 not from there", Unauthorized, Health::Failing),
        ("MAIL", "451 later", Throttled, Health::Failing),
        ("MAIL", "552 too large", Refused, Health::Fine),
        ("RCPT", "450 4.2.0 greylisted", Deferred, Health::Fine),
        ("RCPT", "550 5.1.1 no such user", Refused, Health::Fine),
        (
            "RCPT",
            "554 5.7.1 relay access denied",
            Forbidden,
            Health::Failing,
        ),
        ("DATA", "452 4.3.1 full", Deferred, Health::Fine),
        (".", "451 later", Deferred, Health::Fine),
        (".", "554 5.6.0 we do not like it", Refused, Health::Fine),
    ] {
        let server = answering(command, answer).await;
        let attempt = deliver(options(&server)).await;
        assert_eq!(
            (attempt.class, attempt.class.health()),
            (class, health),
            "{answer}"
        );
        assert!(reason(&attempt).contains(answer), "{attempt:?}");
        let is_final = matches!(attempt.verdict, Verdict::FailedForGood { .. });
        assert_eq!(is_final, class == Refused, "{answer}");
        if command == "RCPT" {
            server.hears("QUIT").await;
        }
    }
}

#[tokio::test]
async fn a_refused_address_is_told_as_a_bounce() {
    use BounceCause::{DeadAddress, MailboxFull, Rejected, Unknown};
    for (command, answer, cause, status) in [
        ("RCPT", "550 no such user", DeadAddress, None),
        ("RCPT", "550 5.1.1 no such user", DeadAddress, Some("5.1.1")),
        ("RCPT", "552 5.2.2 mailbox full", MailboxFull, Some("5.2.2")),
        ("RCPT", "552 mailbox full", MailboxFull, None),
        ("RCPT", "550 no", Unknown, None),
        (".", "550 5.1.1 no such user", DeadAddress, Some("5.1.1")),
        (".", "554 smells of spam", Rejected, None),
    ] {
        let server = answering(command, answer).await;
        let attempt = deliver(options(&server)).await;
        let expected = MailReport::Bounced {
            address: "ann@mail.example".to_owned(),
            final_recipient: None,
            cause,
            status: status.map(str::to_owned),
            reason: answer.to_owned(),
        };
        assert_eq!(attempt.bounce, Some(expected));
        assert_eq!(attempt.health, Health::Fine, "{answer}");
    }
    for (command, answer) in [("RCPT", "450 later"), ("MAIL", "550 no")] {
        let server = answering(command, answer).await;
        assert_eq!(deliver(options(&server)).await.bounce, None);
    }
}

#[tokio::test]
async fn a_dead_copy_bounces_alone_and_a_deferred_one_delays_the_email() {
    let mut delivery = message();
    delivery.extras.cc = vec!["ben@mail.example".to_owned()];
    delivery.extras.bcc = vec!["cat@mail.example".to_owned()];
    let server = answering("RCPT TO:<ben", "550 5.1.1 no such user").await;
    let smtp = Smtp::new(options(&server)).unwrap();
    let attempt = smtp.deliver(&delivery, Timestamp::EPOCH).await;
    assert_eq!((attempt.verdict, attempt.bounce), (Verdict::Sent, None));
    let bounced = attempt
        .events
        .iter()
        .map(|it| it.properties["address"].as_text());
    assert_eq!(bounced.collect::<Vec<_>>(), [Some("ben@mail.example")]);
    assert_eq!((server.n_heard("RCPT"), server.n_heard(".")), (3, 1));

    for reply in ["554 5.7.1 relay access denied", "452 4.2.2 mailbox full"] {
        let server = answering("RCPT TO:<cat", reply).await;
        let smtp = Smtp::new(options(&server)).unwrap();
        let attempt = smtp.deliver(&delivery, Timestamp::EPOCH).await;
        assert_eq!((attempt.verdict, attempt.events.len()), (Verdict::Sent, 1));
    }

    let server = answering("RCPT TO:<cat", "450 4.2.0 greylisted").await;
    let smtp = Smtp::new(options(&server)).unwrap();
    let attempt = smtp.deliver(&delivery, Timestamp::EPOCH).await;
    assert_eq!(
        (attempt.class, server.n_heard("DATA")),
        (AttemptClass::Deferred, 0)
    );
}

fn message_to(address: &str) -> Delivery {
    Delivery {
        address: Some(address.to_owned()),
        ..message()
    }
}

#[tokio::test]
async fn a_bounce_names_the_address_as_the_delivery_gave_it() {
    let server = answering("RCPT", "550 5.1.1 no such user").await;
    let smtp = Smtp::new(options(&server)).unwrap();
    let given = "Ann <Ann@bücher.example>";
    let attempt = smtp.deliver(&message_to(given), Timestamp::EPOCH).await;
    let Some(MailReport::Bounced { address, .. }) = attempt.bounce else {
        panic!("{attempt:?}");
    };
    assert_eq!(address, given);
}

#[tokio::test]
async fn a_problem_of_the_sender_keeps_the_mail_and_counts_for_the_breaker() {
    use AttemptClass::{Blocked, Forbidden};
    for (command, answer, class) in [
        ("RCPT", "550 relay not permitted", Forbidden),
        ("RCPT", "454 4.7.1 Relay access denied", Forbidden),
        ("RCPT", "530 5.7.0 Authentication required", Forbidden),
        (".", "550 5.4.5 Daily sending limit exceeded", Forbidden),
        ("RCPT", "554 5.7.1 Your IP is blocked", Blocked),
        (".", "550 5.7.26 DMARC check failed", Blocked),
    ] {
        let server = answering(command, answer).await;
        let attempt = deliver(options(&server)).await;
        let expected = Attempt::failed_for_now(class, answer.to_owned());
        assert_eq!(attempt, expected);
        assert_eq!((attempt.health, attempt.bounce), (Health::Failing, None));
    }
}

#[tokio::test]
async fn a_blocking_domain_counts_once_until_it_accepts_a_mail() {
    let server = answering("RCPT TO:<blocked", "554 5.7.1 Your IP is blocked").await;
    let smtp = Smtp::new(options(&server)).unwrap();
    for (address, health) in [
        ("blocked1@a.example", Health::Failing),
        ("blocked2@A.example", Health::Unknown),
        ("ann@b.example", Health::Fine),
        ("blocked1@a.example", Health::Unknown),
        ("blocked1@b.example", Health::Failing),
        ("ann@a.example", Health::Fine),
        ("blocked1@a.example", Health::Failing),
    ] {
        let attempt = smtp.deliver(&message_to(address), Timestamp::EPOCH).await;
        assert_eq!(attempt.health, health, "{address}");
    }
}

#[tokio::test]
async fn a_server_that_hangs_or_hangs_up_is_tried_again() {
    for command in ["greeting", "EHLO", "MAIL", "RCPT", "DATA", "."] {
        let server = answering(command, "close").await;
        let attempt = deliver(options(&server)).await;
        assert_eq!(attempt.class, AttemptClass::Network, "{attempt:?}");
        assert!(matches!(attempt.verdict, Verdict::FailedForNow { .. }));
        let reason = reason(&attempt);
        assert_eq!(reason.starts_with("no answer"), command == ".", "{reason}");
        // Delivery is uncertain only after the end-of-data marker.
        let may_have_arrived = reason.contains("it may have arrived");
        assert_eq!(may_have_arrived, command == ".", "{reason}");
        let server = answering(command, "hang").await;
        let options = SmtpOptions {
            timeout: Duration::from_millis(50),
            ..options(&server)
        };
        let attempt = deliver(options).await;
        assert_eq!(attempt.class, AttemptClass::Timeout, "{attempt:?}");
        assert!(matches!(attempt.verdict, Verdict::FailedForNow { .. }));
    }
}

#[test]
fn a_silence_is_told_by_how_far_the_attempt_came() {
    let told = |stage, tls| {
        let attempt = attempt_without_end(Duration::from_millis(50), stage, tls);
        reason(&attempt).to_owned()
    };
    let plain = "no reply within 50 ms";
    assert_eq!(told(Stage::Recipient, SmtpTls::Starttls), plain);
    assert_eq!(told(Stage::Greeting, SmtpTls::Implicit), plain);
    assert!(told(Stage::Accepting, SmtpTls::Starttls).contains("it may have arrived"));
    assert!(told(Stage::Greeting, SmtpTls::Starttls).contains("needs `tls = \"implicit\"`"));
}

#[tokio::test]
async fn a_connection_that_the_server_gave_up_is_opened_anew() {
    for last_word in [
        "close",
        "421 idle for too long",
        "451 4.4.2 Timeout waiting for data",
    ] {
        let n_mails = std::sync::atomic::AtomicUsize::new(0);
        let server = Server::start(None, move |line| {
            let is_second = line.starts_with("MAIL")
                && n_mails.fetch_add(1, std::sync::atomic::Ordering::SeqCst) == 1;
            is_second.then_some(last_word)
        });
        let server = server.await;
        let smtp = Smtp::new(options(&server)).unwrap();
        for _ in 0..2 {
            let attempt = smtp.deliver(&message(), Timestamp::EPOCH).await;
            assert_eq!(attempt.class, AttemptClass::Delivered, "{attempt:?}");
        }
        assert_eq!(server.n_heard("greeting"), 2);
        assert_eq!(server.n_heard("."), 2);
    }
}

#[tokio::test]
async fn what_speaks_no_smtp_is_told_as_such() {
    for (answer, expected) in [
        (
            "HTTP/1.1 400 Bad Request",
            "it is not an SMTP server: it sent `HTTP/1.1 400 Bad Request`",
        ),
        ("\u{1}", "it is not an SMTP server"),
        ("354 go on", "it sent an unexpected reply: 354 go on"),
    ] {
        let server = answering("greeting", answer).await;
        let attempt = deliver(options(&server)).await;
        assert_eq!(attempt.class, AttemptClass::ServerError);
        assert!(reason(&attempt).contains(expected), "{attempt:?}");
    }
    let endless: &'static str = "250-and\r\n".repeat(10_000).leak();
    let server = answering("EHLO", endless).await;
    let attempt = deliver(options(&server)).await;
    assert!(
        reason(&attempt).contains("reply exceeds 65536 bytes"),
        "{attempt:?}"
    );
}

#[tokio::test]
async fn an_address_beyond_ascii_needs_a_server_that_takes_it() {
    let delivery = Delivery {
        traits: [("email".to_owned(), Value::text("用户@mail.example"))].into(),
        ..message()
    };
    let server = answering("-", "").await;
    let smtp = Smtp::new(options(&server)).unwrap();
    let attempt = smtp.deliver(&delivery, Timestamp::EPOCH).await;
    assert_eq!(attempt.class, AttemptClass::Unaddressed);
    assert_eq!(
        reason(&attempt),
        "the mail server does not support non-ASCII addresses"
    );
    let server = answering("EHLO", "250-test\r\n250-8BITMIME\r\n250 SMTPUTF8").await;
    let smtp = Smtp::new(options(&server)).unwrap();
    let attempt = smtp.deliver(&delivery, Timestamp::EPOCH).await;
    assert_eq!(attempt.class, AttemptClass::Delivered, "{attempt:?}");
    let heard = server.heard();
    assert!(heard[2].ends_with("BODY=8BITMIME SMTPUTF8"), "{heard:?}");
    assert_eq!(heard[3], "RCPT TO:<用户@mail.example>");
}

#[tokio::test]
async fn a_login_goes_by_the_way_that_the_server_offers() {
    let login = || Login {
        user: "shop".to_owned(),
        credential: Credential::Password(Secret::from_file_content(b"secret\n").unwrap()),
    };
    let with_login = |server: &Server| SmtpOptions {
        login: Some(login()),
        ..options(server)
    };
    let server = answering("-", "").await;
    assert_eq!(
        deliver(with_login(&server)).await.class,
        AttemptClass::Delivered
    );
    assert_eq!(server.heard()[2], "AUTH PLAIN AHNob3AAc2VjcmV0");
    let server = Server::start(None, |line| match line {
        "AUTH LOGIN" | "c2hvcA==" => Some("334 go on"),
        _ if line.starts_with("EHLO") => Some("250-test\r\n250 AUTH=LOGIN"),
        _ => None,
    });
    let server = server.await;
    assert_eq!(
        deliver(with_login(&server)).await.class,
        AttemptClass::Delivered
    );
    assert_eq!(server.heard()[2..5], ["AUTH LOGIN", "c2hvcA==", "c2VjcmV0"]);
    let server = answering("AUTH", "535 5.7.8 wrong password").await;
    let refused = deliver(with_login(&server)).await;
    assert_eq!(refused.class, AttemptClass::Unauthorized);
    assert_eq!(
        reason(&refused),
        "the mail server rejects the login: 535 5.7.8 wrong password"
    );
    let server = answering("EHLO", "250 test").await;
    let refused = deliver(with_login(&server)).await;
    assert!(
        reason(&refused).contains("no login by password"),
        "{refused:?}"
    );
}

/// A certificate for 127.0.0.1 with the server's side of it.
fn certificate() -> (Vec<u8>, ServerConfig) {
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = PrivateKeyDer::try_from(made.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![made.cert.der().clone()], key)
        .unwrap();
    (made.cert.pem().into_bytes(), config)
}

#[tokio::test]
async fn starttls_comes_before_everything_that_matters() {
    let offering = |line: &str| {
        line.starts_with("EHLO")
            .then_some("250-test\r\n250-STARTTLS\r\n250 AUTH PLAIN")
    };
    let (roots, config) = certificate();
    let server = Server::start(Some(config), offering).await;
    let with_tls = |server: &Server, extra_roots| SmtpOptions {
        tls: SmtpTls::Starttls,
        extra_roots,
        ..options(server)
    };
    let unknown = deliver(with_tls(&server, None)).await;
    assert_eq!(unknown.class, AttemptClass::Network);
    assert!(reason(&unknown).contains("UnknownIssuer"), "{unknown:?}");
    assert_eq!(server.n_heard("MAIL"), 0);
    let trusted = deliver(with_tls(&server, Some(roots))).await;
    assert_eq!(trusted.class, AttemptClass::Delivered, "{trusted:?}");
    // A man in the middle strips `STARTTLS` or injects replies before the handshake.
    let server = answering("-", "").await;
    let refused = deliver(with_tls(&server, None)).await;
    assert!(
        reason(&refused).contains("offers no STARTTLS"),
        "{refused:?}"
    );
    assert_eq!(server.n_heard("MAIL"), 0);
    let server = Server::start(None, move |line| match line {
        "STARTTLS" => Some("220 go on\r\n250 I am the server"),
        _ => offering(line),
    });
    let refused = deliver(with_tls(&server.await, None)).await;
    assert!(
        reason(&refused).contains("unexpected data before TLS"),
        "{refused:?}"
    );
}

#[tokio::test]
async fn what_cannot_be_a_mail_server_is_refused_with_its_key() {
    let server = answering("-", "").await;
    let options = SmtpOptions {
        server: "mail server".to_owned(),
        mail: MailOptions {
            sender: "shop".to_owned(),
            return_path: Some("{effect}".to_owned()),
            unsubscribe: Some("http://shop.example".to_owned()),
            ..MailOptions::default()
        },
        extra_roots: Some(b"none".to_vec()),
        ..options(&server)
    };
    let problems: Vec<String> = options.problems().iter().map(ToString::to_string).collect();
    let expected = [
        "is not a server address",
        "is not an e-mail address",
        "is not an e-mail address",
        "must be",
        "PEM",
    ];
    assert_eq!(problems.len(), expected.len(), "{problems:#?}");
    for (problem, expected) in problems.iter().zip(expected) {
        assert!(problem.contains(expected), "{problem}");
    }
    for (text, host, port) in [
        ("smtp.example.com", "smtp.example.com", 25),
        ("smtp.example.com:2525", "smtp.example.com", 2_525),
        ("[::1]:2525", "::1", 2_525),
    ] {
        let read = super::options::server_address(text, SmtpTls::None).unwrap();
        assert_eq!((read.host.as_str(), read.port), (host, port));
    }
    for text in ["", "a:b", "a:0", "a:99999", "me@a", "https://a", "a/b"] {
        assert!(
            super::options::server_address(text, SmtpTls::None).is_err(),
            "{text}"
        );
    }
}
