//! The in-app inbox on the page of a customer.

use journey_client::wire::{CustomerInbox, InboxMessage};
use maud::{Html, html};

use crate::widgets::format::instant;
use crate::widgets::table::Table;

/// Shows nothing for a customer without inbox messages.
pub(super) fn section(inbox: Option<&CustomerInbox>) -> Html {
    html! {
        @if let Some(inbox) = inbox.filter(|it| !it.messages.is_empty()) {
            h2 #inbox { "In-app inbox " span.quiet { (inbox.unread_count) " unread" } }
            (Table::of(&inbox.messages)
                .plain("Message", content)
                .text("State", |it| html! { @match (&it.archived_at, &it.read_at) {
                    (Some(_), _) => "Archived",
                    (None, Some(_)) => "Read",
                    (None, None) => b { "Unread" },
                } })
                .text("Delivered", |it| instant(it.delivered_at.as_ref()))
                .text("Expires", |it| instant(it.expires_at.as_ref())))
        }
    }
}

/// The link stays text, because customer data can be part of it.
fn content(message: &InboxMessage) -> Html {
    html! {
        b { (message.title) }
        div { (message.body) }
        div.quiet { (message.link) }
        @if !message.public_reason.is_empty() { div.quiet { "Reason: " (message.public_reason) } }
    }
}
