//! The events of open and click tracking.
//!
//! Machine activity has its own event names. Goals, triggers, waits, aggregates and learning select
//! events by name, so they all ignore it unless an author names it.

mod links;
mod sent;
mod tracking;

use journey_model::Policies;
use journey_types::report::Metric;
use journey_types::{CustomerEvent, EventId, EventName, Value};

use super::effect::OutboxRow;
pub use crate::kernel::{CLICKED, MACHINE_CLICKED, MACHINE_OPENED, OPENED};

/// The source of the events that tracked links raise.
pub const SOURCE: &str = "journeyd.tracking";
/// The name by which `history` calls count sent messages. No event has this name.
pub const SENT: &str = "journeyd.message_sent";
/// The name by which `history` calls count opened messages. Unlike [`OPENED`], it includes a message
/// with only a click.
pub const OPENED_MESSAGES: &str = "journeyd.message_opened";
/// The start of the names by which `history` calls count messages. The name of one of
/// [`Metric::OF_RECIPIENTS`] follows it, as in [`SENT`].
pub const METRIC_PREFIX: &str = "journeyd.message_";
/// The main channel of the only kind with tracking and a safety brake.
pub const EMAIL: &str = "email";

/// Why a request counts as machine activity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MachineReason {
    /// A `HEAD` request or a prefetch.
    Prefetch,
    /// The user agent is missing, or is that of a proxy, a scanner or a library.
    UserAgent,
    /// Several links of the email were fetched at once.
    Burst,
    /// The request came directly after the email was sent.
    TooEarly,
}

impl MachineReason {
    /// The value of the property `reason`.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::Prefetch => "prefetch",
            Self::UserAgent => "user_agent",
            Self::Burst => "burst",
            Self::TooEarly => "too_early",
        }
    }

    /// Turns an open or a click into its machine counterpart. Other events stay unchanged.
    pub fn mark(self, event: &mut CustomerEvent) {
        let name = match event.name.as_str() {
            OPENED => MACHINE_OPENED,
            CLICKED => MACHINE_CLICKED,
            _ => return,
        };
        // With the same id, the customer's own click would be a duplicate of the scanner's.
        let id = EventId::new(format!("{}.machine", event.id));
        if let (Ok(id), Ok(name)) = (id, EventName::new(name)) {
            (event.id, event.name) = (id, name);
        }
        // An event with a channel counts as a contact with the customer on that channel.
        event.channel = None;
        let reason = Value::text(self.code());
        event.properties.insert("reason".to_owned(), reason);
    }
}

/// The metric that a `history` call with this name counts.
#[must_use]
pub fn metric_named(name: &str) -> Option<Metric> {
    let name = name.strip_prefix(METRIC_PREFIX)?;
    let mut metrics = Metric::OF_RECIPIENTS.into_iter();
    metrics.find(|it| it.as_str() == name)
}

/// Whether the effect is an email.
#[must_use]
pub fn is_email(row: &OutboxRow, policies: &Policies) -> bool {
    let channel = row.destination.channel();
    channel.is_some_and(|it| policies.is_email(it))
}
