//! The answers of providers, which speak for our account and not for the recipient's mailbox.

use journey_types::Timestamp;

use super::server::Server;
use super::{answering, options};
use crate::mail::message;
use crate::verdict::{Health, Verdict};
use crate::{Delivery, Provider, ProviderOptions, Smtp, SmtpOptions};

fn through(provider: Provider, server: &Server) -> Smtp {
    let provider = Some(ProviderOptions {
        provider,
        configuration_set: None,
        message_stream: None,
    });
    let options = SmtpOptions {
        provider,
        ..options(server)
    };
    Smtp::new(options).unwrap()
}

/// Each line has the expected fault, and the reply to the end of the email.
const REPLIES: &str = "
account 554 Access denied: User `x' is not authorized to perform `ses:SendRawEmail'
account 554 Message rejected: The following identities failed the check: hello@shop.example
account 554 Message rejected: Sending paused for this account
account 454 Throttling failure: Daily message quota exceeded
account 550 The from address does not match a verified Sender Identity
account 550 A reply that no table has
recipient 554 Message rejected: The following identities failed the check: ann@mail.example
recipient 550 Free accounts are for test purposes only. Add authorized recipients
speed 454 Throttling failure: Maximum sending rate exceeded
speed 432 4.3.2 Concurrent connections limit exceeded
message 552 Message is too long
message 554 Transaction failed: Illegal header
message 550 5.1.1 no such user";

#[tokio::test]
async fn only_a_fault_of_the_message_ends_it() {
    for line in REPLIES.trim().lines() {
        let (fault, reply) = line.split_once(' ').unwrap();
        let smtp = through(Provider::Ses, &answering(".", reply).await);
        let attempt = smtp.deliver(&message(), Timestamp::EPOCH).await;
        let found = match (&attempt.verdict, attempt.health) {
            (Verdict::FailedForGood { .. }, Health::Fine) => "message",
            (Verdict::FailedForNow { .. }, Health::Failing) => "account",
            (Verdict::FailedForNow { .. }, Health::Unknown) => "recipient",
            (Verdict::FailedForNow { .. }, Health::Throttled) => "speed",
            _ => "another",
        };
        assert_eq!(found, fault, "{line}: {attempt:?}");
        assert!(fault == "message" || attempt.bounce.is_none(), "{line}");
    }
}

#[tokio::test]
async fn throttling_keeps_the_connection() {
    for command in ["MAIL", "RCPT", "."] {
        let server = answering(command, "454 Maximum sending rate exceeded").await;
        let smtp = through(Provider::Ses, &server);
        for _ in 0..3 {
            let attempt = smtp.deliver(&message(), Timestamp::EPOCH).await;
            assert_eq!(attempt.health, Health::Throttled, "{command}");
        }
        assert_eq!(server.heard()[..2], ["greeting", "EHLO shop.example"]);
        assert_eq!((server.n_heard("greeting"), server.n_heard("RSET")), (1, 3));
    }
}

#[tokio::test]
async fn a_retry_through_resend_has_the_same_key_and_bytes() {
    let smtp = through(Provider::Resend, &answering("-", "").await);
    let write = |effect_id: &str, attempt, now_ms| {
        let mut delivery = Delivery {
            effect_id: effect_id.to_owned(),
            attempt,
            first_attempt_at: Some(Timestamp::from_unix_ms(1_000)),
            ..message()
        };
        let html = ("html".to_owned(), "<p>Hi</p>".to_owned());
        delivery.rendered.extend([html]);
        let mail = smtp.write(&delivery, Timestamp::from_unix_ms(now_ms));
        String::from_utf8(mail.unwrap().content).unwrap()
    };
    let first = write("a", 1, 1_000);
    assert!(first.starts_with("Resend-Idempotency-Key: "), "{first}");
    assert_eq!(write("a", 2, 90_000), first);
    assert_ne!(write("b", 1, 1_000).lines().next(), first.lines().next());
}

#[test]
fn postmark_has_a_server_for_broadcasts_unless_the_operator_names_one() {
    let host = |host| Provider::Postmark.broadcast_host(host);
    let expected = Some("smtp-broadcasts.postmarkapp.com");
    assert_eq!(host("smtp.postmarkapp.com"), expected);
    assert_eq!(host("relay.shop.example"), None);
}
