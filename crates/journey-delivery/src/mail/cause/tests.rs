//! Replies of mail servers and their causes.

use super::{BounceCause, Failure, FailureStage};
use crate::mail::status::{MailStatus, reply_code_in};

#[track_caller]
fn check(stage: FailureStage, expected: BounceCause, replies: &[&str]) {
    for text in replies {
        let failure = Failure {
            stage,
            code: reply_code_in(text),
            status: MailStatus::find(text),
            text,
        };
        assert_eq!(failure.cause(), expected, "{text}");
    }
}

#[test]
fn missing_mailboxes_and_domains_are_dead() {
    let replies = [
        "550 5.1.1 <ann@mail.example>: Recipient address rejected: User unknown in local table",
        "550 5.1.1 No such user. If you think that you are blocked, see our spam policy",
        "550 No such user here",
        "550 Not our customer",
        "550 <spam@mail.example> unknown user at mx.quota.example",
        "550 Requested action not taken: mailbox unavailable",
        "550 5.2.1 User unknown",
        "550 5.4.1 Recipient address rejected: Access denied",
        "550 Unrouteable address",
        "556 5.1.10 Domain has a null MX",
        "550 Empfänger unbekannt",
    ];
    check(FailureStage::Recipient, BounceCause::DeadAddress, &replies);
    check(FailureStage::Unknown, BounceCause::DeadAddress, &replies);
}

#[test]
fn our_account_is_blamed_whatever_the_status_says() {
    let replies = [
        "550 relay not permitted",
        "554 5.7.1 <ann@mail.example>: Relay access denied",
        "454 4.7.1 Relay access denied",
        "530 5.7.0 Authentication required",
        "550 Sender verify failed",
        "550 5.1.1 Sender address rejected: User unknown in virtual mailbox table",
        "553 5.7.1 Sender address rejected: not owned by user shop",
        "554 Message rejected: Email address is not verified",
        "550 5.4.5 Daily user sending limit exceeded",
        "554 5.2.0 SubmissionQuotaExceededException",
        "550 5.1.90 too much for today",
        "454 Throttling failure: Daily message quota exceeded",
    ];
    for stage in [FailureStage::Recipient, FailureStage::Content] {
        check(stage, BounceCause::SenderAccount, &replies);
    }
    let replies = ["550 5.1.1 User unknown", "552 Daily quota exceeded"];
    check(FailureStage::Sender, BounceCause::SenderAccount, &replies);
}

#[test]
fn block_lists_and_failed_authentication_are_our_problem() {
    let replies = [
        "554 5.7.1 Client host [192.0.2.7] blocked using list.example.org",
        "553 5.1.3 https://www.spamhaus.org/query?ip=192.0.2.7",
        "550 Mailbox unavailable: your IP is on our block list",
        "550 5.7.26 This mail is not accepted",
        "550 SPF check failed",
        "421 4.7.0 Too many connections",
    ];
    check(FailureStage::Content, BounceCause::SenderBlocked, &replies);
}

#[test]
fn a_policy_is_about_us_before_data_and_about_the_mail_after_it() {
    let replies = ["550 5.7.1 Access denied", "554 Looks like spam"];
    check(
        FailureStage::Recipient,
        BounceCause::SenderBlocked,
        &replies,
    );
    check(FailureStage::Content, BounceCause::Rejected, &replies);
}

#[test]
fn an_unknown_user_after_data_needs_confirmation() {
    let stage = FailureStage::Content;
    check(stage, BounceCause::Rejected, &["550 User unknown"]);
    let confirmed = [
        "550 5.1.1 User unknown",
        "554 This user doesn't have a mail.example account",
    ];
    check(stage, BounceCause::DeadAddress, &confirmed);
}

#[test]
fn other_failures_leave_the_address_alive() {
    let stage = FailureStage::Recipient;
    let full = [
        "552 mailbox full",
        "552 Requested mail action aborted",
        "550 5.1.1 User is over quota",
        "550 5.2.2 no",
    ];
    check(stage, BounceCause::MailboxFull, &full);
    let temporary = [
        "450 4.1.1 User unknown",
        "550 Mailbox temporarily unavailable",
        "550 5.2.1 This account is disabled",
        "554 5.4.6 Too many hops",
        "550 5.4.4 Host not found, try again",
    ];
    check(stage, BounceCause::Temporary, &temporary);
    let rejected = ["552 5.3.4 Message too large", "550 5.7.1 No such user"];
    check(stage, BounceCause::Rejected, &rejected);
    check(stage, BounceCause::Unknown, &["550 no", "550 5.0.0 no"]);
}

#[test]
fn a_report_names_the_failed_command() {
    use FailureStage::{Content, Recipient, Sender, Unknown};
    for (text, stage) in [
        ("error after MAIL FROM:<a@shop.example>: 550 no", Sender),
        ("550 no (in reply to RCPT TO command)", Recipient),
        (">>> DATA\n<<< 550 no\n<<< 503 no recipient", Recipient),
        (">>> DATA\n<<< 550 no", Content),
        ("550 no (in reply to end of DATA command)", Content),
        ("550 : User unknown", Content),
        ("550 no", Unknown),
    ] {
        assert_eq!(FailureStage::named_in(text), stage, "{text}");
    }
}
