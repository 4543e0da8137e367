//! Asks for confirmation before a change locks out the clients that call without a token.

use journey_client::{anonymous_caller_text, wire};
use maud::{Html, html};

use crate::shell::visit::Sent;
use crate::widgets::prose::with_instants;

const FIELD: &str = "confirm_lockout";
/// The error for a form that was loaded before the first caller appeared.
pub(crate) const UNCONFIRMED: &str = "Review the callers below, and select Reject these callers.";

/// The part of a form that lists the callers. Without callers, it is empty.
pub(crate) fn confirmation(callers: &[wire::AnonymousCaller]) -> Html {
    html! { @if !callers.is_empty() {
        p.callout.warn {
            "A cluster with users rejects calls without a token. These recent callers have none, "
            "so first give each a token (" code { "journeyctl token create" } "), or a write key "
            "for the tracking API (" code { "journeyctl write-key create" } ")."
        }
        ul { @for caller in callers { li { (with_instants(&anonymous_caller_text(caller))) } } }
        p.actions {
            label { input type="checkbox" name=(FIELD) value="true" required; "Reject these callers" }
        }
    } }
}

pub(crate) fn is_confirmed(sent: &Sent) -> bool {
    sent.field(FIELD) == "true"
}
