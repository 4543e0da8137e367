//! The failure model of all connectors. A provider maps each of its answers to a [`Fault`], and each
//! fault has one consequence:
//!
//! | Fault | The effect | The connector |
//! |---|---|---|
//! | Message | Fails, and the next channel is tried | Healthy |
//! | Dead address | Bounces, and the address is suppressed | Healthy |
//! | Recipient | Is kept and retried | Alerts, but the breaker ignores it |
//! | Account | Is kept and retried | Alerts, and the breaker counts it |
//! | Speed | Is kept and retried | Slows down, and the breaker ignores it |
//! | Outage | Is kept and retried | The breaker counts it |

use journey_types::TimeSpan;

use crate::message_event::MessageEvent;
use crate::verdict::{Attempt, AttemptClass, Health};

/// What a provider's rejection is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The provider will never accept this message.
    Message,
    /// The address can never receive messages.
    DeadAddress,
    /// Our account cannot reach this recipient or device, but can reach others.
    Recipient,
    /// Our credentials, sender or quota.
    Account,
    /// We send faster than the provider allows.
    Speed,
    /// The provider does not work.
    Outage,
}

impl Fault {
    /// The fault of an error code in a provider's table.
    pub(crate) fn of_code(table: &[(Self, &[&str])], code: &str) -> Option<Self> {
        let row = table.iter().find(|(_, codes)| codes.contains(&code));
        row.map(|(fault, _)| *fault)
    }

    /// The consequence. `code` is the provider's error code, and `retry_after` its `Retry-After`.
    pub(crate) fn attempt(
        self,
        code: &str,
        reason: String,
        retry_after: Option<TimeSpan>,
    ) -> Attempt {
        let (class, health) = match self {
            Self::Message => return Attempt::bad_message(reason),
            Self::DeadAddress => {
                return Attempt {
                    events: vec![MessageEvent::dead_address(code, &reason)],
                    ..Attempt::bad_message(reason)
                };
            }
            Self::Recipient => (AttemptClass::Forbidden, Health::Unknown),
            Self::Account => (AttemptClass::Forbidden, Health::Failing),
            Self::Speed => (AttemptClass::Throttled, Health::Throttled),
            Self::Outage => (AttemptClass::ServerError, Health::Failing),
        };
        Attempt {
            health,
            ..Attempt::retry(class, reason, retry_after)
        }
    }

    /// The consequence if the provider reports the fault after it has accepted the message. The
    /// message cannot be retried, so the next channel is tried.
    pub(crate) fn receipt(self, code: &str, reason: &str) -> MessageEvent {
        match self {
            Self::DeadAddress => MessageEvent::dead_address(code, reason),
            Self::Recipient | Self::Account => MessageEvent::account_trouble(code, reason),
            Self::Message | Self::Speed | Self::Outage => MessageEvent::undelivered(code, reason),
        }
    }
}
