//! Formats numbers, times and durations.

use std::time::Duration;

use journey_client::message_status_name;
use journey_client::wire::MessageStatus;
use journey_client::wire_to_timestamp;
use journey_types::{
    CustomerId, DurationStyle, IdentifierKind, PercentStyle, duration_text, share_text,
};
use maud::{Html, html};

/// `1,400,000`.
pub(crate) fn count(n: u64) -> String {
    let digits = n.to_string();
    let mut text = String::with_capacity(digits.len() * 4 / 3);
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// `12 %`; empty if the whole is 0.
pub(crate) fn share(part: u64, whole: u64) -> String {
    let is_small = part > 0 && 100.0 * part as f64 / (whole as f64) < 9.95;
    let style = if is_small {
        PercentStyle::Tenths
    } else {
        PercentStyle::Whole
    };
    share_text(part, whole, style).replace('%', " %")
}

/// `1 node`, `1,200 nodes`.
pub(crate) fn counted(n: impl Into<u64>, noun: &str) -> String {
    match n.into() {
        1 => format!("1 {noun}"),
        n => format!("{} {noun}s", count(n)),
    }
}

/// A span in its largest unit. Below a minute it has no number, so that a live page does not
/// change every second.
pub(crate) fn span(seconds: u64) -> String {
    match seconds {
        0..60 => "less than a minute".to_owned(),
        _ => duration_text(Duration::from_secs(seconds), DurationStyle::Words),
    }
}

/// `1.5 GiB`, `640 MiB`.
pub(crate) fn size(size_bytes: u64) -> String {
    const UNITS: [&str; 4] = ["KiB", "MiB", "GiB", "TiB"];
    if size_bytes < 1_024 {
        return counted(size_bytes, "byte");
    }
    let power = (size_bytes.ilog2() / 10).min(4);
    #[expect(clippy::cast_precision_loss, reason = "shown with one digit")]
    let size = size_bytes as f64 / (1_u64 << (10 * power)) as f64;
    let digits = usize::from(size < 10.0);
    format!("{size:.digits$} {}", UNITS[power as usize - 1])
}

/// The text with its first letter in upper case.
pub(crate) fn with_capital(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

/// `Cart reminder` for `cart_reminder`.
pub(crate) fn capitalized(id: &str) -> String {
    with_capital(&id.replace('_', " "))
}

/// `SMS` for `sms`, and `Web push` for `web_push`.
pub(crate) fn channel_label(channel: &str) -> String {
    match channel {
        "sms" => "SMS".to_owned(),
        "whatsapp" => "WhatsApp".to_owned(),
        other => capitalized(other),
    }
}

/// `Quiet teams` for `quiet_teams`. A single word stays as it is, because it is often an acronym.
pub(crate) fn segment_name(id: &str) -> String {
    if id.contains('_') {
        capitalized(id)
    } else {
        id.to_owned()
    }
}

/// `ann@example.org` for `email:ann@example.org`.
pub(crate) fn identifier(id: &str) -> String {
    let Ok(id) = CustomerId::new(id) else {
        return id.to_owned();
    };
    let text = id.without_prefix();
    match id.kind() {
        IdentifierKind::Anonymous => format!("Visitor {text}"),
        IdentifierKind::Device => format!("Device {text}"),
        IdentifierKind::Email | IdentifierKind::Phone if !text.is_empty() => text.to_owned(),
        IdentifierKind::Email | IdentifierKind::Phone | IdentifierKind::Customer => id.to_string(),
    }
}

/// An instant, which the script shows in the reader's zone.
pub(crate) fn instant(at: Option<&pbjson_types::Timestamp>) -> Html {
    let at = at.map(wire_to_timestamp);
    html! {
        @if let Some(at) = at {
            time datetime=(at) { (at) }
        }
    }
}

/// The status of a message, as a colored tag.
pub(crate) fn message_status(status: MessageStatus) -> Html {
    let is_good = matches!(status, MessageStatus::Sent | MessageStatus::Delivered);
    let is_bad = matches!(status, MessageStatus::Bounced | MessageStatus::Failed);
    let hint = (status == MessageStatus::Unspecified)
        .then_some("This message is from a release that did not record statuses.");
    html! { span.tag.good[is_good].bad[is_bad] title=[hint] { (message_status_name(status)) } }
}
