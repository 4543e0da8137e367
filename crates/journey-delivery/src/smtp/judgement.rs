//! Maps an SMTP failure to the effect's outcome and the server's health. See the table in
//! `verdict.rs`.

use std::time::Duration;

use super::SmtpFault;
use super::options::SmtpTls;
use super::reply::Reply;
use super::session::Stage;
use crate::fault::Fault;
use crate::mail::{BounceCause, FailureStage, Mail, MailReport, stated_fault};
use crate::verdict::{Attempt, AttemptClass, NO_ANSWER};

/// Added to the failure reason if the connection ended after the whole email was sent.
const MAY_HAVE_ARRIVED: &str = "after the mail was sent: it may have arrived";

/// The attempt that ended with a fault.
pub(super) fn attempt_after(
    fault: SmtpFault,
    stage: Stage,
    mail: &Mail,
    is_provider: bool,
) -> Attempt {
    if let SmtpFault::Refused(reply) = &fault
        && let Some(fault) = fault_of_relay(reply, stage, mail, is_provider)
    {
        return fault.attempt("", reply.said(), None);
    }
    match fault {
        SmtpFault::Token(fault) => fault.into(),
        SmtpFault::Connect(fault) => Attempt::without_connection(&fault),
        SmtpFault::Broken(reason) => {
            let reason = if stage == Stage::Accepting {
                format!("{NO_ANSWER}, {MAY_HAVE_ARRIVED} ({reason})")
            } else {
                format!("the connection broke ({reason})")
            };
            Attempt::failed_for_now(AttemptClass::Network, reason)
        }
        SmtpFault::Unfit(reason) => {
            let reason = format!("the mail server cannot be used: {reason}");
            Attempt::failed_for_now(AttemptClass::ServerError, reason)
        }
        SmtpFault::Unaddressable(reason) => {
            Attempt::failed_for_good(AttemptClass::Unaddressed, reason)
        }
        SmtpFault::Refused(reply) if stage >= Stage::Recipient => {
            refused_mail(&reply, stage, &mail.given_address)
        }
        SmtpFault::Refused(reply) => refused_sender(&reply, stage),
    }
}

/// The fault of a reply that is not about the recipient's mailbox.
fn fault_of_relay(reply: &Reply, stage: Stage, mail: &Mail, is_provider: bool) -> Option<Fault> {
    let is_permanent = reply.code >= 500;
    let is_final_reply = is_provider
        && stage >= Stage::Content
        && reply.cause(FailureStage::Content) != BounceCause::DeadAddress;
    match stated_fault(&reply.lines.join(" "), mail, is_provider) {
        Some(Fault::Message) if !(is_final_reply && is_permanent) => None,
        None if is_final_reply && is_permanent => Some(Fault::Account),
        None if is_final_reply => Some(Fault::Outage),
        stated => stated,
    }
}

/// The result of an attempt that timed out.
pub(super) fn attempt_without_end(limit: Duration, stage: Stage, tls: SmtpTls) -> Attempt {
    let hint = match (stage, tls) {
        (Stage::Accepting, _) => format!(", {MAY_HAVE_ARRIVED}"),
        (Stage::Token, _) => " from the OAuth token endpoint".to_owned(),
        // A server that expects implicit TLS sends no greeting.
        (Stage::Greeting, SmtpTls::Starttls | SmtpTls::None) => {
            ", not even a greeting: a port that speaks TLS from the beginning (465) needs `tls = \"implicit\"`".to_owned()
        }
        _ => String::new(),
    };
    // Before the end of the email the server cannot have it, so a retry is never a duplicate.
    let silence = if stage == Stage::Accepting {
        NO_ANSWER
    } else {
        "no reply"
    };
    let reason = format!("{silence} within {} ms{hint}", limit.as_millis());
    Attempt::failed_for_now(AttemptClass::Timeout, reason)
}

/// A rejection before `RCPT TO`, which would also affect the next email.
fn refused_sender(reply: &Reply, stage: Stage) -> Attempt {
    let what = match stage {
        Stage::Login => "the mail server rejects the login",
        Stage::Sender => "the mail server rejects the sender",
        Stage::Token
        | Stage::Connecting
        | Stage::Greeting
        | Stage::Hello
        | Stage::Securing
        | Stage::Recipient
        | Stage::Content
        | Stage::Accepting => "the mail server rejects the connection",
    };
    let is_too_large = reply.cause(FailureStage::Sender) == BounceCause::Rejected;
    let reason = format!("{what}: {}", reply.said());
    if stage == Stage::Sender && is_too_large {
        return Attempt::failed_for_good(AttemptClass::Refused, reason);
    }
    let class = if reply.code >= 500 {
        AttemptClass::Unauthorized
    } else {
        AttemptClass::Throttled
    };
    Attempt::failed_for_now(class, reason)
}

/// The server rejected the recipient or the mail. A problem of the sender is never a bounce: the
/// mail is kept for a retry, even after a 5xx reply.
fn refused_mail(reply: &Reply, stage: Stage, recipient: &str) -> Attempt {
    let reason = reply.said();
    let cause = reply.cause(if stage == Stage::Recipient {
        FailureStage::Recipient
    } else {
        FailureStage::Content
    });
    match cause {
        BounceCause::SenderAccount => Attempt::failed_for_now(AttemptClass::Forbidden, reason),
        BounceCause::SenderBlocked => Attempt::failed_for_now(AttemptClass::Blocked, reason),
        _ if reply.code < 500 => Attempt::failed_for_now(AttemptClass::Deferred, reason),
        BounceCause::DeadAddress
        | BounceCause::MailboxFull
        | BounceCause::Rejected
        | BounceCause::Temporary
        | BounceCause::Unknown => Attempt {
            bounce: Some(MailReport::Bounced {
                address: recipient.to_owned(),
                final_recipient: None,
                cause,
                status: reply.status().map(|status| status.to_string()),
                reason: reason.clone(),
            }),
            ..Attempt::failed_for_good(AttemptClass::Refused, reason)
        },
    }
}
