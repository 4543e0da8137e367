//! Reports as mail servers send them.

use journey_types::{Timestamp, Value};
use proptest::prelude::*;

use super::{ReadReport, read_mail_report};
use crate::mail::marks::packed;
use crate::mail::{BounceCause, MailReferences, MailReport};

const EFFECT: &str = "e1~00000000c0ffee01~1~default~ann~1~7~0";
const TOKEN: &str = "abcdefghijklmnopqrstuvwxyz234567abcdefghijklmnop";

/// A report with the fields of its second part, and the headers of the mail that comes back.
fn report(to: &str, kind: &str, fields: &str, returned: &str) -> String {
    let report_type = kind.trim_start_matches("global-");
    format!(
        "Return-Path: <>\nFrom: Mail Delivery System <postmaster@mx.example>\nTo: {to}\n\
         Subject: Undelivered Mail Returned to Sender\nMIME-Version: 1.0\n\
         Content-Type: multipart/report; report-type={report_type}; boundary=\"=_b1\"\n\n\
         --=_b1\nContent-Type: text/plain\n\nWe are sorry.\n\n\
         --=_b1\nContent-Type: message/{kind}\n\n{fields}\n\
         --=_b1\nContent-Type: text/rfc822-headers\n\n{returned}\n--=_b1--\n"
    )
}

fn returned() -> String {
    format!("From: hello@shop.example\nMessage-ID: <{EFFECT}@shop.example>\nSubject: Welcome")
}

const FAILED: &str = "\
Reporting-MTA: dns; mx.example
Arrival-Date: Mon, 5 Jan 2026 09:00:00 +0100

Final-Recipient: rfc822; ann@mail.example
Action: failed
Status: 5.1.1
Diagnostic-Code: smtp; 550 5.1.1 <ann@mail.example>: no such user
    here, sorry
";

fn read(mail: &str) -> ReadReport {
    let read = read_mail_report(mail.as_bytes());
    // Mail has CR LF on its way, and often LF alone in files.
    assert_eq!(
        read,
        read_mail_report(mail.replace('\n', "\r\n").as_bytes())
    );
    assert_eq!(read, read_mail_report(mail.replace('\n', "\r").as_bytes()));
    read
}

fn bounced(mail: &str) -> MailReport {
    match read(mail) {
        ReadReport::Report { references, report } => {
            assert_eq!(references.effect, EFFECT.parse().ok());
            report
        }
        other @ (ReadReport::OfAnotherMail
        | ReadReport::NothingToTell { .. }
        | ReadReport::NoReport) => panic!("{other:?}"),
    }
}

#[test]
fn a_notification_finds_its_effect_by_the_mail_that_came_back() {
    for kind in ["delivery-status", "global-delivery-status"] {
        let report = bounced(&report("hello@shop.example", kind, FAILED, &returned()));
        let expected = MailReport::Bounced {
            address: "ann@mail.example".to_owned(),
            final_recipient: None,
            cause: BounceCause::DeadAddress,
            status: Some("5.1.1".to_owned()),
            reason: "550 5.1.1 <ann@mail.example>: no such user here, sorry".to_owned(),
        };
        assert_eq!(report, expected);
    }
}

#[test]
fn it_finds_it_by_the_return_path_where_the_mail_did_not_come_back() {
    let to = format!(
        "<bounces+{}@shop.example>",
        packed(&EFFECT.parse().unwrap())
    );
    let other_id = "Message-ID: <0100019@relay.example>";
    for returned in ["", other_id] {
        bounced(&report(&to, "delivery-status", FAILED, returned));
        bounced(&report(
            &to.to_uppercase(),
            "delivery-status",
            FAILED,
            returned,
        ));
    }
    let mail = report("hello@shop.example", "delivery-status", FAILED, other_id);
    assert_eq!(read(&mail), ReadReport::OfAnotherMail);
}

#[test]
fn a_mail_that_was_late_or_too_large_says_nothing_against_the_address() {
    for status in ["4.4.7", "5.2.2", "5.3.4", "5.7.1"] {
        let fields = FAILED.replace("5.1.1", status);
        let report = bounced(&report(
            "x@shop.example",
            "delivery-status",
            &fields,
            &returned(),
        ));
        let MailReport::Bounced { cause, .. } = report else {
            panic!("{report:?}");
        };
        assert!(!cause.is_permanent(), "{status}");
    }
}

#[test]
fn what_is_no_failure_is_told_as_such() {
    for said in ["delayed", "relayed", "expanded"] {
        let fields = FAILED.replace("failed", said);
        let mail = report("x@shop.example", "delivery-status", &fields, &returned());
        let said = said.to_owned();
        assert_eq!(read(&mail), ReadReport::NothingToTell { said });
    }
    for mail in [
        "",
        "Subject: Out of office\n\nI am back on Monday.",
        "\0\u{ff}",
    ] {
        assert_eq!(read(mail), ReadReport::NoReport, "{mail:?}");
    }
}

#[test]
fn a_complaint_names_its_kind() {
    let fields = "Feedback-Type: abuse\nUser-Agent: Mailer/1.0\nVersion: 1\nOriginal-Rcpt-To: <ann@mail.example>\n";
    let complaint = |fields: &str| report("x@shop.example", "feedback-report", fields, &returned());
    let expected = MailReport::Complained {
        address: "ann@mail.example".to_owned(),
        kind: "abuse".to_owned(),
        reason: "We are sorry.".to_owned(),
    };
    assert_eq!(bounced(&complaint(fields)), expected);
    let not_spam = fields.replace("abuse", "not-spam");
    let said = "not-spam".to_owned();
    assert_eq!(
        read(&complaint(&not_spam)),
        ReadReport::NothingToTell { said }
    );
}

#[test]
fn repeats_of_a_report_are_one_event() {
    let effect = EFFECT.parse().unwrap();
    let report = bounced(&report(
        "x@shop.example",
        "delivery-status",
        FAILED,
        &returned(),
    ));
    let event = |ms| report.event(&effect, Timestamp::from_unix_ms(ms)).unwrap();
    assert_eq!(event(1).id, event(2).id);
    let event = event(1);
    assert_eq!(
        (event.name.as_str(), event.customer.customer.as_str()),
        ("message_bounced", "ann")
    );
    assert_eq!(event.properties["permanent"], Value::Bool(true));
    assert_eq!(event.properties["cause"], Value::text("dead_address"));
    assert_eq!(event.properties["effect_id"], Value::text(EFFECT));
    assert_eq!(event.properties["address"], Value::text("ann@mail.example"));
    let complaint = MailReport::Complained {
        address: String::new(),
        kind: "abuse".to_owned(),
        reason: String::new(),
    };
    let complaint = complaint
        .event(&effect, Timestamp::from_unix_ms(1))
        .unwrap();
    assert_ne!(complaint.id, event.id);
    assert!(!complaint.properties.contains_key("address"));
}

#[test]
fn the_longest_ids_make_an_event() {
    let customer = "%F0%9F%99%82".repeat(64);
    let effect = format!("e1~00000000c0ffee01~1~default~{customer}~1~7~0")
        .parse()
        .unwrap();
    let report = MailReport::Complained {
        address: String::new(),
        kind: String::new(),
        reason: String::new(),
    };
    assert!(report.event(&effect, Timestamp::EPOCH).is_ok());
}

fn notification(fields: &str) -> MailReport {
    bounced(&report(
        "x@shop.example",
        "delivery-status",
        fields,
        &returned(),
    ))
}

fn address_and_cause(report: &MailReport) -> (&str, BounceCause) {
    let MailReport::Bounced { address, cause, .. } = report else {
        panic!("{report:?}");
    };
    (address, *cause)
}

/// A plain-text mail from `sender` that quotes a mail whose text looks like a diagnostic.
fn plain(sender: &str, subject: &str, notice: &str) -> String {
    format!(
        "Return-Path: <>\nAuto-Submitted: auto-replied\nFrom: {sender}\nTo: bounces@shop.example\n\
         Subject: {subject}\n\n{notice}\n\n{}\n\nUser unknown? 550 5.1.1 offers inside!\n",
        returned()
    )
}

#[test]
fn the_diagnostic_decides_when_the_status_is_generic() {
    for (diagnostic, cause) in [
        ("550 5.7.1 host is blocked", BounceCause::SenderBlocked),
        ("552 5.2.2 no", BounceCause::MailboxFull),
        ("550 relay not permitted", BounceCause::SenderAccount),
        ("550 no such user", BounceCause::DeadAddress),
        ("550 no", BounceCause::Unknown),
    ] {
        let report = notification(&format!(
            "Final-Recipient: rfc822; ann@mail.example\nAction: failed\nStatus: 5.0.0\n\
             Diagnostic-Code: smtp; {diagnostic}\n"
        ));
        assert_eq!(address_and_cause(&report), ("ann@mail.example", cause));
        let event = report.event(&EFFECT.parse().unwrap(), Timestamp::EPOCH);
        let is_dead = cause == BounceCause::DeadAddress;
        assert_eq!(event.unwrap().properties["permanent"], Value::Bool(is_dead));
    }
}

/// The causes of reports whose server declares the address dead, whatever `reply` says.
fn causes_despite_guess(reply: &str) -> [BounceCause; 6] {
    let notification = |notice: &str, status: &str, diagnostic: &str| {
        let fields = format!(
            "Final-Recipient: rfc822; ann@mail.example\nAction: failed\nStatus: {status}\n\
             Diagnostic-Code: smtp; {diagnostic}\n"
        );
        report("x@shop.example", "delivery-status", &fields, &returned())
            .replace("We are sorry.", notice)
    };
    let quoted = format!("550 {reply}");
    let transcript = format!(
        ">>> RCPT To:<ann@mail.example>\n<<< {quoted}\n550 5.1.1 <ann@mail.example>... User unknown"
    );
    let exchange = format!("550 5.1.351 Remote server returned unknown recipient -> {quoted}");
    let cisco = format!("5.1.0 - Unknown address error 550-'{reply}'");
    let zoho = format!("ann@mail.example Invalid Address, ERROR_CODE :550, ERROR_CODE :{reply}");
    [
        // Sendmail
        notification(&transcript, "5.1.1", &quoted),
        plain("mailer-daemon@mail.example", "Notice", &transcript),
        // Gmail
        notification("Address not found", "5.0.0", &quoted),
        notification("Sorry.", "5.1.351", &exchange),
        notification("Sorry.", "5.0.0", &cisco),
        plain("mailer-daemon@mail.example", "Notice", &zoho),
    ]
    .map(|mail| address_and_cause(&bounced(&mail)).1)
}

#[test]
fn the_reporting_servers_guess_does_not_make_an_address_dead() {
    for (reply, cause) in [
        ("Administrative prohibition", BounceCause::Unknown),
        ("Access denied", BounceCause::Unknown),
        ("No such user", BounceCause::DeadAddress),
        ("5.1.1 Ukendt modtager", BounceCause::DeadAddress),
    ] {
        assert_eq!(causes_despite_guess(reply), [cause; 6], "{reply}");
    }
}

#[test]
fn a_later_failure_in_a_transcript_does_not_make_the_first_recipient_dead() {
    let transcript = ">>> RCPT To:<ann@mail.example>\n<<< 550 Access denied\n\
                      >>> RCPT To:<bob@mail.example>\n<<< 550 5.1.1 No such user";
    let report = bounced(&plain("mailer-daemon@mail.example", "Notice", transcript));
    assert_eq!(address_and_cause(&report).1, BounceCause::Unknown);
}

#[test]
fn after_data_only_the_receivers_own_status_confirms_an_unknown_user() {
    for (reply, cause) in [
        // A mailbox server behind LMTP
        ("550 5.1.1 User unknown", BounceCause::DeadAddress),
        // A mobile carrier's filter
        ("550 User unknown", BounceCause::Rejected),
    ] {
        let report = notification(&format!(
            "Final-Recipient: rfc822; ann@mail.example\nAction: failed\nStatus: 5.1.1\n\
             Diagnostic-Code: smtp; {reply} (in reply to end of DATA command)\n"
        ));
        assert_eq!(address_and_cause(&report).1, cause, "{reply}");
    }
}

#[test]
fn irregular_notifications_are_read() {
    let expired = "Final-Recipient: rfc822; ann@mail.example\nAction: expired\nStatus: 4.4.7\n";
    let forwarded = FAILED.replace(
        "Final-Recipient: rfc822; ann",
        "Original-Recipient: rfc822; ann@mail.example\nFinal-Recipient: rfc822; old",
    );
    for (fields, cause) in [
        (expired.to_owned(), BounceCause::Temporary),
        (forwarded, BounceCause::DeadAddress),
        (
            FAILED.replace("Action: failed\n", ""),
            BounceCause::DeadAddress,
        ),
        (
            FAILED.replace("failed\n", "Failed (bad)\n\n"),
            BounceCause::DeadAddress,
        ),
    ] {
        let report = notification(&fields);
        let expected = ("ann@mail.example", cause);
        assert_eq!(address_and_cause(&report), expected, "{fields}");
    }
}

#[test]
fn a_success_notification_becomes_message_delivered() {
    let report = notification("Final-Recipient: rfc822; ann@mail.example\nAction: delivered\n");
    let event = report.event(&EFFECT.parse().unwrap(), Timestamp::EPOCH);
    let event = event.unwrap();
    assert_eq!(event.name.as_str(), "message_delivered");
    assert_eq!(event.properties["effect_id"], Value::text(EFFECT));
}

#[test]
fn plain_text_bounces_are_classified_without_the_quoted_mail() {
    use BounceCause::{DeadAddress, MailboxFull, SenderBlocked, Temporary, Unknown};
    for (notice, cause) in [
        // Exim
        (
            "The following address(es) failed:\n\n  ann@mail.example\n    after RCPT TO:<ann@mail.example>:\n    \
             550 Unrouteable address\n\n------ This is a copy of the message. ------",
            DeadAddress,
        ),
        // qmail
        (
            "<ann@mail.example>:\nSorry, no mailbox here by that name. (#5.1.1)",
            DeadAddress,
        ),
        // Yahoo
        (
            "<ann@mail.example>:\n554: This user doesn't have a mail.example account",
            DeadAddress,
        ),
        // OpenSMTPD
        (
            "An error has occurred.\n\nann@mail.example: 550 Invalid recipient",
            DeadAddress,
        ),
        // Exchange
        (
            "Your message\n  To: ann@mail.example\n  Subject: No spam\ndid not reach:\n\
             ann@mail.example on Monday\n  The recipient name is not recognized",
            DeadAddress,
        ),
        // Gmail
        (
            "Delivery failed permanently:\n\n  ann@mail.example\n\nThe user is over quota.",
            MailboxFull,
        ),
        // UTF-8 without a declared character set
        ("ann@mail.example: Empfänger unbekannt", DeadAddress),
        // Postfix
        (
            "<ann@mail.example>: host mx.mail.example said: 550 SPF\n    check failed",
            SenderBlocked,
        ),
        ("ann@mail.example\n  retry timeout exceeded", Temporary),
        ("Delivery failed:\nann@mail.example", Unknown),
    ] {
        let mail = plain("MAILER-DAEMON@mail.example", "Notice", notice);
        let expected = ("ann@mail.example", cause);
        assert_eq!(address_and_cause(&bounced(&mail)), expected, "{notice}");
        assert_eq!(read(&format!("\u{feff}{mail}")), read(&mail));
    }
}

#[test]
fn replies_and_delay_warnings_are_no_bounces() {
    let notice = "This address is no longer in use. 550 thanks!";
    for (sender, subject) in [
        ("ann@mail.example", "Welcome"),
        ("ann@mail.example", "Re: Delivery failure of your parcel"),
        ("postmaster@mail.example", "Automatic reply: Welcome"),
    ] {
        let mail = plain(sender, subject, notice);
        assert_eq!(read(&mail), ReadReport::NoReport, "{subject}");
    }
    let notice = "ann@mail.example\n  Host not found\nDelivery attempts will continue.";
    let warning = plain("Mailer-Daemon@mail.example", "Warning", notice);
    let said = "delayed".to_owned();
    assert_eq!(read(&warning), ReadReport::NothingToTell { said });
}

#[test]
fn a_returned_mail_with_hotmails_header_is_a_complaint() {
    let attached = |header: &str| {
        format!(
            "From: staff@provider.example\nSubject: complaint\n\
             Content-Type: multipart/mixed; boundary=b\n\n\
             --b\nContent-Type: message/rfc822\n\n{header}{}\n\nHello\n--b--\n",
            returned()
        )
    };
    let expected = MailReport::Complained {
        address: "ann@mail.example".to_owned(),
        kind: "abuse".to_owned(),
        reason: "complaint".to_owned(),
    };
    let complaint = attached("X-HmXmrOriginalRecipient: <ann@mail.example>\n");
    assert_eq!(bounced(&complaint), expected);
    assert_eq!(read(&attached("")), ReadReport::NoReport);
}

fn references(mail: &str) -> MailReferences {
    let read = read(mail);
    let ReadReport::Report { references, .. } = read else {
        panic!("{read:?} from {mail}");
    };
    references
}

#[test]
fn the_token_is_found_in_a_quoted_header_or_a_return_path() {
    let header = format!("X-Journeyd-Message-Token: {TOKEN}");
    let path = format!("<bounces+{TOKEN}@shop.example>");
    let bounce = |to: &str, returned: &str| report(to, "delivery-status", FAILED, returned);
    let complaint = format!("Feedback-Type: abuse\nOriginal-Mail-From: {path}\n");
    let expected = MailReferences {
        message_token: Some(TOKEN.to_owned()),
        effect: None,
    };
    for mail in [
        bounce("x@shop.example", &header),
        bounce(
            "x@shop.example",
            &header.to_uppercase().replace(' ', "\n\t"),
        ),
        bounce(&path.to_uppercase(), ""),
        format!("Delivered-To: {path}\n{}", bounce("x@shop.example", "")),
        bounce("x@shop.example", &format!("Return-Path: {path}")),
        report("fbl@shop.example", "feedback-report", &complaint, ""),
        format!("From: postmaster@mail.example\n\n550 no such user\n\n> {header}\n> To: ann\n"),
    ] {
        assert_eq!(references(&mail), expected, "{mail}");
    }
    let both = references(&bounce(&path, &returned()));
    assert_eq!(both.message_token, expected.message_token);
    assert_eq!(both.effect, EFFECT.parse().ok());
    let truncated = bounce("x@shop.example", &header[..header.len() - 1]);
    assert_eq!(read(&truncated), ReadReport::OfAnotherMail);
}

#[test]
fn without_a_token_the_effect_id_is_found() {
    let header = format!("Message-ID: <1@provider.example>\nX-Journeyd-Effect-Id: {EFFECT}");
    bounced(&report(
        "x@shop.example",
        "delivery-status",
        FAILED,
        &header,
    ));
    // This packed id has the length of a token.
    let effect = EFFECT.replace("ann", &"a".repeat(15)).parse().unwrap();
    let id = packed(&effect);
    assert_eq!(id.len(), TOKEN.len());
    let mail = report(
        &format!("b+{id}@shop.example"),
        "delivery-status",
        FAILED,
        "",
    );
    let expected = MailReferences {
        message_token: None,
        effect: Some(effect),
    };
    assert_eq!(references(&mail), expected);
}

proptest! {
    #[test]
    fn no_mail_makes_it_panic(
        cut in 0..1_000_usize,
        at in 0..1_000_usize,
        noise in prop::collection::vec(any::<u8>(), 0..20),
    ) {
        let mut mail = report("x@shop.example", "delivery-status", FAILED, &returned()).into_bytes();
        let at = at.min(mail.len());
        let end = (at + cut % 40).min(mail.len());
        mail.splice(at..end, noise);
        drop(read_mail_report(&mail));
    }
}

#[test]
fn the_bounce_of_a_copy_names_its_mailbox_beside_the_main_recipient() {
    let fields = "Final-Recipient: rfc822; cc@mail.example\nAction: failed\nStatus: 5.1.1\n";
    let original = format!("To: ann@mail.example\n{}", returned());
    let report = bounced(&report(
        "x@shop.example",
        "delivery-status",
        fields,
        &original,
    ));
    let message = EFFECT.parse::<journey_types::EffectId>().unwrap();
    let event = report.event(&message, Timestamp::EPOCH).unwrap();
    let named = ["address", "final_recipient"].map(|it| event.properties[it].as_text());
    assert_eq!(named, [Some("ann@mail.example"), Some("cc@mail.example")]);
}
