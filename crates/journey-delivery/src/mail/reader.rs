//! Reads a mail that came to the return path: a delivery status notification (RFC 3464), a
//! plain-text bounce, a feedback report (RFC 5965) or a Hotmail-style complaint.

use mailparse::MailHeaderMap as _;

use crate::limits::EMAIL_ADDRESS_SIZE_BYTES_MAX;
use crate::mail::cause::{BounceCause, Failure, FailureStage};
use crate::mail::phrases;
use crate::mail::references::MailReferences;
use crate::mail::report::MailReport;
use crate::mail::sections::{ReportFormat, Sections, field_values};
use crate::mail::status::{MailStatus, quoted_reply, reply_code_in};
use crate::mail::words::Words;
use crate::said::shortened;

/// Hotmail adds this header to the mail that it returns as a complaint.
const HOTMAIL_RECIPIENT: &str = "X-HmXmrOriginalRecipient";
/// Exim and Gmail list the failed addresses in this header.
const FAILED_RECIPIENTS: &str = "X-Failed-Recipients";

/// The meaning of a mail to the return path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReadReport {
    /// A bounce, a complaint or a delivery receipt for one of our mails.
    Report {
        /// Identifies the mail; at least one reference is present.
        references: MailReferences,
        /// What happened to the mail.
        report: MailReport,
    },
    /// A report without any reference to our mails.
    OfAnotherMail,
    /// A report that changes nothing, such as a delay warning.
    NothingToTell {
        /// The action or feedback type, such as `delayed`.
        said: String,
    },
    /// Any other mail, such as a reply or an automatic reply.
    NoReport,
}

/// Reads a mail that came to the return path.
#[must_use]
pub fn read_mail_report(content: &[u8]) -> ReadReport {
    if content.contains(&b'\r') && !content.contains(&b'\n') {
        // Some mail programs export with CR as the only line ending.
        let lines: Vec<&[u8]> = content.split(|byte| *byte == b'\r').collect();
        return read_mail_report(&lines.join(&b'\n'));
    }
    let mail = Sections::of(content);
    let read = match mail.format {
        Some(ReportFormat::DeliveryStatus) => delivery_status(&mail, &mail.fields),
        Some(ReportFormat::Feedback) => feedback(&mail),
        // Gateways flatten notifications, which leaves their fields in the text.
        None if is_bounce(&mail) => delivery_status(&mail, &mail.notice),
        None => match field_values(&mail.original, HOTMAIL_RECIPIENT).next() {
            Some(recipient) => Ok(MailReport::Complained {
                address: address(&recipient).unwrap_or_default(),
                kind: "abuse".to_owned(),
                reason: shortened(header(&mail, "Subject").as_bytes()),
            }),
            None => return ReadReport::NoReport,
        },
    };
    let references = MailReferences::find(&mail);
    match read {
        Err(said) => ReadReport::NothingToTell { said },
        Ok(_) if references == MailReferences::default() => ReadReport::OfAnotherMail,
        Ok(report) => ReadReport::Report { references, report },
    }
}

/// Whether a mail without a machine-readable part is a bounce. An empty return path and
/// `Auto-Submitted` prove nothing, because automatic replies have both.
fn is_bounce(mail: &Sections<'_>) -> bool {
    let subject = Words::of(&header(mail, "Subject"));
    if subject.start_with_any(phrases::REPLY_SUBJECT) {
        return false;
    }
    let sender = header(mail, "From");
    let sender = Words::of(sender.split('@').next().unwrap_or_default());
    // An automatic reply can repeat our subject, so the subject alone is not enough.
    let has_details = !mail.original.is_empty() || reply_code_in(&mail.notice).is_some();
    sender.match_any(phrases::MAIL_SYSTEM)
        || !header(mail, FAILED_RECIPIENTS).is_empty()
        || (has_details && subject.start_with_any(phrases::BOUNCE_SUBJECT))
}

/// The report for the first failed recipient. The error is an action that changes nothing.
fn delivery_status(mail: &Sections<'_>, fields: &str) -> Result<MailReport, String> {
    let action_of = |fields: &str| {
        let action = field_values(fields, "Action").next()?.to_ascii_lowercase();
        let word = action.split(|it: char| !it.is_alphabetic()).next();
        word.map(|word| shortened(word.as_bytes()))
    };
    let is_failure = |action: &str| matches!(action, "failed" | "failure" | "expired");
    // One group of fields describes the mail, and one describes each recipient.
    let fields = fields.replace('\r', "");
    let groups = fields.split("\n\n");
    let mut actions: Vec<_> = groups
        .filter_map(|group| Some((action_of(group)?, group)))
        .collect();
    if let Some((_, group)) = actions.iter().find(|(action, _)| is_failure(action)) {
        // Some servers put blank lines between the fields of their only recipient.
        return Ok(bounce(
            mail,
            if actions.len() == 1 { &fields } else { group },
        ));
    }
    match actions.pop() {
        Some((action, group)) if action == "delivered" => Ok(MailReport::Delivered {
            address: recipient(mail, group),
        }),
        Some((action, _)) => Err(action),
        None if Words::of(&mail.notice).match_any(phrases::STILL_TRYING) => {
            Err("delayed".to_owned())
        }
        None => match bounce(mail, &fields) {
            // Mail systems also send receipts and other notices.
            MailReport::Bounced {
                cause: BounceCause::Unknown,
                ..
            } if !states_failure(mail) => Err("nothing".to_owned()),
            report @ (MailReport::Bounced { .. }
            | MailReport::Complained { .. }
            | MailReport::Delivered { .. }) => Ok(report),
        },
    }
}

fn states_failure(mail: &Sections<'_>) -> bool {
    reply_code_in(&mail.notice).is_some()
        || Words::of(&header(mail, "Subject")).match_any(phrases::FAILURE)
        || Words::of(&mail.notice).match_any(phrases::FAILURE)
}

/// Classifies the fields of a failed recipient, or the notice if the fields state no cause.
fn bounce(mail: &Sections<'_>, fields: &str) -> MailReport {
    let value = |name| field_values(fields, name).next();
    let diagnostic = value("Diagnostic-Code").map(|text| without_type(&text).to_owned());
    let stated = value("Status").and_then(|text| MailStatus::find(&text));
    let stage = FailureStage::named_in(&format!("{}\n{fields}", mail.notice));
    let classify = |text: &str| {
        // The receiver's own status is more exact than the one that the reporting server derived.
        let quoted = MailStatus::find(text);
        let exact = quoted.filter(|status| status.cause().is_some());
        let status = exact.or(stated).or(quoted);
        let failure = Failure {
            stage,
            code: reply_code_in(text),
            status,
            text,
        };
        (failure.cause(), status)
    };
    let (cause, status) = match diagnostic.as_deref().map(classify) {
        None | Some((BounceCause::Unknown, _)) => classify(&mail.notice),
        Some(classified) => classified,
    };
    // Reporting servers guess. Sendmail turns any 550 to `RCPT TO` into "5.1.1 User unknown", and
    // Gmail's notice says "Address not found" even for a rejected sender. So a dead address has to
    // follow from the quoted reply alone, as it would if we had received that reply ourselves.
    let cause = match quoted_reply(diagnostic.as_deref().unwrap_or(&mail.notice)) {
        Some(reply) if cause.is_permanent() => Failure {
            stage,
            code: reply_code_in(&reply),
            status: MailStatus::find(&reply),
            text: &reply,
        }
        .cause(),
        Some(_) | None => cause,
    };
    let reason = diagnostic.or_else(|| Some(format!("status {}", stated?)));
    let address = recipient(mail, fields);
    MailReport::Bounced {
        final_recipient: final_recipient(mail, fields)
            .filter(|it| !it.eq_ignore_ascii_case(&address)),
        address,
        cause,
        status: status.map(|status| status.to_string()),
        reason: shortened(reason.unwrap_or_else(|| details(&mail.notice)).as_bytes()),
    }
}

/// The address that we sent the mail to. `Final-Recipient` can be a forwarding target.
fn recipient(mail: &Sections<'_>, fields: &str) -> String {
    address_in(fields, "Original-Recipient")
        .or_else(|| address(&field_values(&mail.original, "To").next()?))
        .or_else(|| final_recipient(mail, fields))
        .unwrap_or_default()
}

fn final_recipient(mail: &Sections<'_>, fields: &str) -> Option<String> {
    address_in(fields, "Final-Recipient")
        .or_else(|| address(&header(mail, FAILED_RECIPIENTS)))
        .or_else(|| mail.notice.lines().find_map(leading_address))
}

fn address_in(fields: &str, name: &str) -> Option<String> {
    field_values(fields, name).find_map(|text| address(without_type(&text)))
}

/// The notice without its introduction: from the line with the address or with a reply code.
fn details(notice: &str) -> String {
    let is_detail = |line: &&str| leading_address(line).is_some() || reply_code_in(line).is_some();
    let lines: Vec<&str> = notice.lines().collect();
    let start = lines.iter().position(is_detail).unwrap_or(0);
    lines[start..].join("\n")
}

/// The complaint in a feedback report. The error is a feedback type that is no complaint.
fn feedback(mail: &Sections<'_>) -> Result<MailReport, String> {
    let value = |name| field_values(&mail.fields, name).next().unwrap_or_default();
    let kind = shortened(value("Feedback-Type").to_ascii_lowercase().as_bytes());
    if matches!(kind.as_str(), "not-spam" | "auth-failure" | "") {
        return Err(kind);
    }
    Ok(MailReport::Complained {
        address: address(&value("Original-Rcpt-To")).unwrap_or_default(),
        kind,
        reason: shortened(mail.notice.as_bytes()),
    })
}

fn header(mail: &Sections<'_>, name: &str) -> String {
    mail.headers.get_first_value(name).unwrap_or_default()
}

/// `rfc822; ann@shop.example` or `smtp; 550 …` without the type.
fn without_type(text: &str) -> &str {
    match text.split_once(';') {
        Some((kind, value)) if !kind.trim().contains(' ') => value.trim(),
        Some(_) | None => text,
    }
}

/// The address at the start of a line, where plain-text bounces name the recipient.
fn leading_address(line: &str) -> Option<String> {
    address(line.split_whitespace().next()?.trim_end_matches([':', '.']))
}

/// A single address, with or without a display name and angle brackets.
fn address(text: &str) -> Option<String> {
    let address = text.rsplit('<').next()?.trim().trim_end_matches('>');
    let is_single = address.matches('@').count() == 1
        && address.len() <= EMAIL_ADDRESS_SIZE_BYTES_MAX
        && !address.contains(|letter: char| letter.is_control() || letter.is_whitespace());
    is_single.then(|| address.to_owned())
}

#[cfg(test)]
mod tests;
