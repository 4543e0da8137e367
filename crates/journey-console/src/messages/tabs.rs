//! The heading that the two lists of the section share.

use maud::{Markup, html};

pub(super) const MESSAGES: &str = "/console/messages";
pub(super) const INBOX: &str = "/console/inbox";

pub(super) fn head(current: &str) -> Markup {
    html! {
        h1 { "Messages" }
        nav.tools aria-label="Message lists" {
            @for (address, name) in [(MESSAGES, "Content"), (INBOX, "Inbox")] {
                a href=(address) aria-current=[(address == current).then_some("page")] { (name) }
            }
        }
    }
}
