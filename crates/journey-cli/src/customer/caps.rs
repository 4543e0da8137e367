//! What the caps of policies still let through to one customer.

use journey_client::wire;
use journey_types::TimeSpan;

use crate::output::{counted, instant, span};

/// Every cap with how much of it is used, and when the next message may go where none may now.
pub(super) fn lines(customer: &wire::Customer) -> String {
    customer.caps.iter().map(line).collect()
}

fn line(cap: &wire::CapUse) -> String {
    let wire::CapUse {
        cap: name,
        scope,
        used,
        reserved,
        max,
        per_ms,
        free_at,
    } = cap;
    let scope = match scope.as_str() {
        "" => String::new(),
        scope => format!(" for {scope}"),
    };
    let per = span(TimeSpan::from_ms(
        i64::try_from(*per_ms).unwrap_or(i64::MAX),
    ));
    let next = match free_at {
        Some(_) => format!(", next allowed at {}", instant(free_at.as_ref())),
        None if used >= max && *reserved > 0 => {
            "; the next allowed time is known once the reservations have ended".to_owned()
        }
        None if used >= max => {
            "; the next allowed time is known once the queued messages are dispatched".to_owned()
        }
        None => String::new(),
    };
    let max = counted(*max, "message");
    let reserved = match reserved {
        0 => String::new(),
        n_reserved => format!(" ({n_reserved} reserved)"),
    };
    format!("cap         {name}{scope}: {used} of {max} in {per}{reserved}{next}\n")
}

#[cfg(test)]
mod tests;
