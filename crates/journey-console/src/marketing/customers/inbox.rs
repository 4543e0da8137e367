//! The in-app inbox on the page of a customer.

use journey_client::wire::{CustomerInbox, InboxMessage};
use maud::{Html, html};

use crate::widgets::format::instant;

/// Shows nothing for a customer without inbox messages.
pub(super) fn section(inbox: Option<&CustomerInbox>) -> Html {
    html! {
        @if let Some(inbox) = inbox.filter(|it| !it.messages.is_empty()) {
            h2 #inbox { "In-app inbox " span.quiet { (inbox.unread_count) " unread" } }
            div.scroll tabindex="0" { table.stacked {
                thead { tr { th { "Message" } th { "State" } th { "Delivered" } th { "Expires" } } }
                tbody { @for message in &inbox.messages { (row(message)) } }
            } }
        }
    }
}

/// The link stays text, because customer data can be part of it.
fn row(message: &InboxMessage) -> Html {
    html! { tr {
        td {
            b { (message.title) }
            div { (message.body) }
            div.quiet { (message.link) }
            @if !message.public_reason.is_empty() { div.quiet { "Reason: " (message.public_reason) } }
        }
        td data-label="State" {
            @match (&message.archived_at, &message.read_at) {
                (Some(_), _) => "Archived",
                (None, Some(_)) => "Read",
                (None, None) => b { "Unread" },
            }
        }
        td data-label="Delivered" { (instant(message.delivered_at.as_ref())) }
        td data-label="Expires" { (instant(message.expires_at.as_ref())) }
    } }
}
