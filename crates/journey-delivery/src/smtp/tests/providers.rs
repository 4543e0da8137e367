//! Provider headers, pipelining and the stages of a connector test.

use journey_types::Timestamp;

use super::server::Server;
use super::{answering, deliver, options};
use crate::mail::message;
use crate::{
    AttemptClass, CheckOutcome, Delivery, Provider, ProviderOptions, Smtp, SmtpOptions, SmtpTls,
};

#[test]
fn postmark_sends_marketing_through_the_broadcast_stream() {
    let postmark = ProviderOptions {
        provider: Provider::Postmark,
        configuration_set: None,
        message_stream: None,
    };
    let expected = "X-PM-Message-Stream: broadcast\r\n";
    assert_eq!(postmark.headers(&message()), expected);
    let service = Delivery {
        purpose: "service".to_owned(),
        message_token: Some("abc".to_owned()),
        ..message()
    };
    let expected = "X-PM-Metadata-journeyd-token: abc\r\n";
    assert_eq!(postmark.headers(&service), expected);
}

#[tokio::test]
async fn a_pipelined_rejection_belongs_to_its_command() {
    for (command, class) in [
        ("-", AttemptClass::Delivered),
        ("MAIL", AttemptClass::Unauthorized),
        ("RCPT", AttemptClass::Refused),
    ] {
        let server = Server::start(None, move |line| match line {
            _ if line.starts_with("EHLO") => Some("250-test\r\n250 PIPELINING"),
            _ => line.starts_with(command).then_some("550 5.1.1 no"),
        });
        let server = server.await;
        assert_eq!(deliver(options(&server)).await.class, class);
        // The server has answered `DATA` with 354 in each case.
        server.hears("DATA").await;
        assert_eq!(server.n_heard("."), usize::from(command == "-"));
    }
}

#[tokio::test]
async fn a_test_stops_at_the_stage_that_fails() {
    use CheckOutcome::{Failed, Passed, Skipped};
    let (plain, starttls) = (SmtpTls::None, SmtpTls::Starttls);
    for (command, tls, sends, expected) in [
        (
            "-",
            plain,
            false,
            [Passed, Skipped, Skipped, Passed, Skipped],
        ),
        ("-", plain, true, [Passed, Skipped, Skipped, Passed, Passed]),
        (
            "greeting",
            plain,
            true,
            [Failed, Skipped, Skipped, Skipped, Skipped],
        ),
        (
            "-",
            starttls,
            true,
            [Passed, Failed, Skipped, Skipped, Skipped],
        ),
        (
            "MAIL",
            plain,
            false,
            [Passed, Skipped, Skipped, Failed, Skipped],
        ),
        (
            "RCPT",
            plain,
            true,
            [Passed, Skipped, Skipped, Passed, Failed],
        ),
    ] {
        let server = answering(command, "550 no").await;
        let smtp = Smtp::new(SmtpOptions {
            tls,
            ..options(&server)
        });
        let (smtp, delivery) = (smtp.unwrap(), message());
        let results = smtp.check(&delivery, sends, Timestamp::EPOCH).await;
        let outcomes: Vec<_> = results.iter().map(|it| it.outcome).collect();
        assert_eq!(outcomes, expected, "{results:#?}");
        let mut failed = results.iter().filter(|it| it.outcome == Failed);
        assert!(failed.all(|it| !it.fix.is_empty()), "{results:#?}");
        assert!(sends || server.n_heard("RCPT") == 0);
    }
}
