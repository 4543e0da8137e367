//! The event formats of the providers. Each function returns `None` for an event that is no receipt.

use journey_types::{Timestamp, Value};

use super::BounceClass::{Hard, Soft, Undetermined};
use super::{Receipt, ReceiptKind};
use crate::mail::cause::BounceCause::{MailboxFull, Rejected, SenderBlocked, Temporary};
use crate::mail::marks::{MESSAGE_TOKEN_HEADER, message_token, token_of_message_id};
use crate::provider::TOKEN_KEY;

/// The fields that say which recipient of an email with copies an event is about.
const SES_RECIPIENTS: [&str; 3] = [
    "bounce.bouncedRecipients.emailAddress",
    "complaint.complainedRecipients.emailAddress",
    "delivery.recipients",
];

/// An event of a configuration set, or a feedback notification of an identity.
pub(super) fn ses(event: &Value) -> Option<Receipt> {
    let destinations = event.field("mail").and_then(|it| it.field("destination"));
    let has_copies = matches!(destinations, Some(Value::List(all)) if all.len() > 1);
    let mut reported = SES_RECIPIENTS.iter().map(|path| text(event, path));
    let reported = reported.find(|it| has_copies && !it.is_empty());
    let address = reported.unwrap_or_else(|| text(event, "mail.destination"));
    let name = find(event, "eventType").or_else(|| find(event, "notificationType"));
    let kind = match name?.as_text()? {
        "Delivery" => ReceiptKind::delivered(address),
        "Bounce" => {
            let diagnostic = text(event, "bounce.bouncedRecipients.diagnosticCode");
            let types = ["bounce.bounceType", "bounce.bounceSubType"].map(|it| text(event, it));
            ses_bounce(address, types, diagnostic, types[1])?
        }
        "Reject" => ReceiptKind::dropped(address, text(event, "reject.reason")),
        "Complaint" => {
            match find(event, "complaint.complaintFeedbackType").and_then(Value::as_text) {
                Some("not-spam") => return None,
                kind => ReceiptKind::complained(address, kind),
            }
        }
        "Subscription" => {
            let all = find(event, "subscription.newTopicPreferences.unsubscribeAll");
            let at = time(event, "subscription.timestamp");
            (all == Some(&Value::Bool(true))).then(|| ReceiptKind::unsubscribed(address, at))?
        }
        _ => return None,
    };
    let tags = event.field("mail").and_then(|it| it.field("tags"));
    let token = in_metadata(tags).or_else(|| in_headers(event.field("mail")));
    Some(receipt(token, kind))
}

/// Resend sends through SES, and reports its bounce types.
fn ses_bounce(
    address: &str,
    types: [&str; 2],
    diagnostic: &str,
    summary: &str,
) -> Option<ReceiptKind> {
    let class = match types {
        [
            _,
            "Suppressed" | "OnAccountSuppressionList" | "UnsubscribedRecipient",
        ] => {
            return Some(ReceiptKind::dropped(address, summary));
        }
        // An automatic reply, such as an out-of-office notice, has no diagnostic.
        ["Transient", "General"] if diagnostic.is_empty() => return None,
        ["Permanent", "General" | "NoEmail" | ""] => Hard,
        ["Permanent" | "Undetermined" | "", _] => Undetermined,
        [_, "MailboxFull"] => Soft(MailboxFull),
        [
            _,
            "MessageTooLarge" | "ContentRejected" | "AttachmentRejected",
        ] => Soft(Rejected),
        _ => Soft(Temporary),
    };
    Some(ReceiptKind::bounced(address, class, diagnostic, summary))
}

pub(super) fn sendgrid(event: &Value) -> Option<Receipt> {
    let (address, reason) = (text(event, "email"), text(event, "reason"));
    let kind = match (text(event, "event"), text(event, "type")) {
        ("delivered", _) => ReceiptKind::delivered(address),
        ("bounce", "bounce" | "") => ReceiptKind::bounced(address, Hard, reason, ""),
        ("bounce", "blocked") => ReceiptKind::bounced(address, Soft(SenderBlocked), reason, ""),
        ("bounce", _) => ReceiptKind::bounced(address, Soft(Temporary), reason, ""),
        ("dropped", _) => ReceiptKind::dropped(address, reason),
        ("spamreport", _) => ReceiptKind::complained(address, None),
        ("unsubscribe" | "group_unsubscribe", _) => {
            ReceiptKind::unsubscribed(address, time(event, "timestamp"))
        }
        _ => return None,
    };
    // A late bounce can lack the arguments.
    let token = in_metadata(Some(event)).or_else(|| token_of_message_id(text(event, "smtp-id")));
    Some(receipt(token, kind))
}

pub(super) fn postmark(event: &Value) -> Option<Receipt> {
    let (recipient, email) = (text(event, "Recipient"), text(event, "Email"));
    let (details, summary) = (text(event, "Details"), text(event, "Description"));
    let bounced = |class| ReceiptKind::bounced(email, class, details, summary);
    let kind = match (text(event, "RecordType"), text(event, "Type")) {
        ("Delivery", _) => ReceiptKind::delivered(recipient),
        ("SpamComplaint", _) | ("Bounce", "SpamComplaint") => ReceiptKind::complained(email, None),
        ("Bounce", "HardBounce" | "BadEmailAddress") => bounced(Hard),
        ("Bounce", "SoftBounce" | "DnsError") => bounced(Soft(Temporary)),
        ("Bounce", "Blocked" | "DMARCPolicy") => bounced(Soft(SenderBlocked)),
        ("Bounce", "SpamNotification") => bounced(Soft(Rejected)),
        ("Bounce", "SMTPApiError") => ReceiptKind::dropped(email, &format!("{summary} {details}")),
        ("Bounce", "Unknown") => bounced(Undetermined),
        ("Bounce", "Unsubscribe") => ReceiptKind::unsubscribed(email, time(event, "BouncedAt")),
        // Bounces and complaints also change the subscription, but have their own records.
        ("SubscriptionChange", _)
            if find(event, "SuppressSending") == Some(&Value::Bool(true))
                && text(event, "SuppressionReason") == "ManualSuppression" =>
        {
            ReceiptKind::unsubscribed(recipient, time(event, "ChangedAt"))
        }
        _ => return None,
    };
    Some(receipt(in_metadata(event.field("Metadata")), kind))
}

pub(super) fn mailgun(body: &Value) -> Option<Receipt> {
    let event = body.field("event-data")?;
    let (address, reason) = (text(event, "recipient"), text(event, "reason"));
    let diagnostic = text(event, "delivery-status.message");
    let summary = text(event, "delivery-status.description");
    let bounced = |class| ReceiptKind::bounced(address, class, diagnostic, summary);
    let kind = match (text(event, "event"), text(event, "severity"), reason) {
        ("delivered", ..) => ReceiptKind::delivered(address),
        (
            "failed",
            "permanent",
            "suppress-bounce" | "suppress-complaint" | "suppress-unsubscribe",
        ) => ReceiptKind::dropped(address, reason),
        ("failed", "permanent", "bounce" | "hardfail") => bounced(Hard),
        ("failed", "permanent", "espblock" | "blacklisted") => bounced(Soft(SenderBlocked)),
        ("failed", "permanent", "old") => bounced(Soft(Temporary)),
        ("failed", "permanent", _) => bounced(Undetermined),
        ("complained", ..) => ReceiptKind::complained(address, None),
        ("unsubscribed", ..) => ReceiptKind::unsubscribed(address, time(event, "timestamp")),
        _ => return None,
    };
    // Mailgun omits the angle brackets.
    let message_id = format!("<{}>", text(event, "message.headers.message-id"));
    let token = in_metadata(event.field("user-variables"));
    Some(receipt(
        token.or_else(|| token_of_message_id(&message_id)),
        kind,
    ))
}

/// Resend has no unsubscribe event for the emails that are sent by SMTP.
pub(super) fn resend(event: &Value) -> Option<Receipt> {
    let data = event.field("data")?;
    let address = text(data, "to");
    let kind = match text(event, "type") {
        "email.delivered" => ReceiptKind::delivered(address),
        "email.bounced" => {
            let types = match ["bounce.type", "bounce.subType"].map(|it| text(data, it)) {
                // The event itself means a permanent rejection.
                ["", subtype] => ["Permanent", subtype],
                types => types,
            };
            let diagnostic = text(data, "bounce.diagnosticCode");
            ses_bounce(address, types, diagnostic, text(data, "bounce.message"))?
        }
        "email.failed" => ReceiptKind::dropped(address, text(data, "failed.reason")),
        "email.suppressed" => ReceiptKind::dropped(address, text(data, "suppressed.type")),
        "email.complained" => ReceiptKind::complained(address, None),
        _ => return None,
    };
    let token = in_headers(Some(data))
        .or_else(|| in_metadata(data.field("tags")))
        .or_else(|| token_of_message_id(text(data, "message_id")));
    Some(receipt(token, kind))
}

const fn receipt(message_token: Option<String>, kind: ReceiptKind) -> Receipt {
    Receipt {
        message_token,
        kind,
    }
}

/// The token in a map of metadata, whose names can change their letter case as mail headers.
fn in_metadata(metadata: Option<&Value>) -> Option<String> {
    let Value::Map(fields) = metadata? else {
        return None;
    };
    let mut fields = fields.iter();
    let (_, value) = fields.find(|(name, _)| name.eq_ignore_ascii_case(TOKEN_KEY))?;
    message_token(first(value)?.as_text()?)
}

/// The token in the field `headers`, a list of `{name, value}`.
fn in_headers(mail: Option<&Value>) -> Option<String> {
    let Value::List(headers) = mail?.field("headers")? else {
        return None;
    };
    let is_ours = |it: &&Value| text(it, "name").eq_ignore_ascii_case(MESSAGE_TOKEN_HEADER);
    message_token(text(headers.iter().find(is_ours)?, "value").trim())
}

/// Follows a dotted path. A list counts as its first item, because an event is about one recipient.
fn find<'v>(value: &'v Value, path: &str) -> Option<&'v Value> {
    let mut names = path.split('.');
    names.try_fold(value, |value, name| first(value.field(name)?))
}

fn first(value: &Value) -> Option<&Value> {
    if let Value::List(items) = value {
        items.first()
    } else {
        Some(value)
    }
}

fn text<'v>(value: &'v Value, path: &str) -> &'v str {
    let found = find(value, path).and_then(Value::as_text);
    found.unwrap_or_default()
}

/// Reads RFC 3339 or seconds since 1970. Whole seconds are rounded up, so that an opt-out wins
/// against an opt-in of the same second.
fn time(value: &Value, path: &str) -> Option<Timestamp> {
    let value = find(value, path)?;
    let unix_ms = if let Value::Int(seconds) = value {
        seconds.checked_mul(1_000)?.checked_add(999)?
    } else if let Value::Double(seconds) = value {
        let since_1970 = std::time::Duration::try_from_secs_f64(*seconds).ok()?;
        i64::try_from(since_1970.as_millis()).ok()?
    } else {
        return Timestamp::parse(value.as_text()?);
    };
    Some(Timestamp::from_unix_ms(unix_ms))
}
