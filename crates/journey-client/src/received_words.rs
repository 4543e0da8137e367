//! The texts for received events that the CLI and the console share.

use journey_proto::v1::event_result::Status;
use journey_proto::v1::{ChangeRejectedEventsResponse, ReceivedEvent, SenderKind};
use journey_types::CustomerId;

/// The kind and the name of an event's sender, such as `browser key web`.
#[must_use]
pub fn sender_text(received: &ReceivedEvent) -> String {
    let sender = received.sender.clone().unwrap_or_default();
    let kind = match sender.kind() {
        SenderKind::ServerKey => "server key",
        SenderKind::BrowserKey => "browser key",
        SenderKind::Webhook => "webhook",
        SenderKind::Unauthenticated => "HTTP",
        SenderKind::Api if sender.name.is_empty() => "API",
        SenderKind::Api => "token",
        SenderKind::Link => "link in a message",
        SenderKind::Source => "source",
        SenderKind::Replay if sender.name.is_empty() => "replay",
        SenderKind::Replay => "replay by",
        SenderKind::Unspecified => "sender",
    };
    format!("{kind} {}", sender.name).trim_end().to_owned()
}

/// The customer id of an event. Empty if it is unknown or erased.
#[must_use]
pub fn customer_text(received: &ReceivedEvent) -> String {
    match &received.event {
        Some(event) if event.customer_id.is_empty() => CustomerId::anonymous(&event.anonymous_id)
            .map(|id| id.to_string())
            .unwrap_or_default(),
        Some(event) => event.customer_id.clone(),
        None => String::new(),
    }
}

/// `accepted`, `duplicate` or `rejected`.
#[must_use]
pub const fn status_word(status: Status) -> &'static str {
    match status {
        Status::Accepted => "accepted",
        Status::Duplicate => "duplicate",
        Status::Rejected => "rejected",
        Status::Unspecified => "unknown",
    }
}

/// Adds one page of a replay or discard to the totals.
pub fn add_page(sum: &mut ChangeRejectedEventsResponse, page: ChangeRejectedEventsResponse) {
    sum.matched += page.matched;
    sum.done += page.done;
    for (reason, n_events) in page.failed {
        *sum.failed.entry(reason).or_default() += n_events;
    }
    sum.next_page_token = page.next_page_token;
    sum.notes.extend(page.notes);
    sum.notes.sort();
    sum.notes.dedup();
}

/// The result of a replay or discard, such as `2 of 3 replayed; failed: 1 schema_refused`.
#[must_use]
pub fn change_text(sum: &ChangeRejectedEventsResponse, done: &str) -> String {
    let text = format!("{} of {} {done}", sum.done, sum.matched);
    if sum.failed.is_empty() {
        return text;
    }
    let failed = sum.failed.iter().map(|(reason, n)| format!("{n} {reason}"));
    format!("{text}; failed: {}", failed.collect::<Vec<_>>().join(", "))
}
