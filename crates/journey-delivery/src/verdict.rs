//! The result of an attempt: the effect's outcome and the endpoint's health. `fault.rs` has the
//! model that providers share.
//!
//! Webhook responses:
//!
//! | response | effect | endpoint |
//! |---|---|---|
//! | 2xx | delivered | healthy |
//! | 3xx | permanent failure: redirects are not followed | healthy |
//! | 401, 403, 407 | temporary failure: our credentials or rights are wrong, not the message | failing |
//! | 404 | temporary failure: the path is wrong or is being deployed | failing |
//! | 408, 425, 5xx | temporary failure, not before `Retry-After` | failing |
//! | 429 | temporary failure, not before `Retry-After` | throttled |
//! | 409 | temporary failure: an earlier attempt is still being worked on | healthy |
//! | 422 after an attempt without a response | the receiver has it: no channel fallback; a call whose result is read fails | healthy |
//! | other 4xx | permanent failure | healthy |
//! | no response: network, TLS, timeout, rejected address | temporary failure | failing |
//! | 2xx without a JSON object, if the journey reads the result | permanent failure: the work is done, repeating it does not help | healthy |
//!
//! SMTP replies, by command:
//!
//! | response | effect | endpoint |
//! |---|---|---|
//! | 2xx to the whole mail | sent | healthy |
//! | 4xx or 5xx in the table of `mail/relay.rs` | as its fault | as its fault |
//! | 4xx or 5xx before the recipient: greeting, login, sender | temporary failure: it is not about this mail | failing |
//! | later 4xx or 5xx about our account: login, sender, relay, quota | temporary failure | failing |
//! | later 4xx or 5xx about a block list, our reputation, SPF or DMARC | temporary failure | failing, once per recipient domain |
//! | other 4xx to the recipient or to the mail | temporary failure: the address is busy, or greylisted | healthy |
//! | other 5xx to the recipient or to the mail | permanent failure, and reported as `message_bounced` | healthy |
//! | no response | temporary failure; after the mail was sent its delivery is unknown | failing |

use http::StatusCode;
use journey_transport::ConnectFault;
use journey_types::{TimeSpan, Value};

use crate::fault::Fault;
use crate::mail::MailReport;
use crate::message_event::MessageEvent;

/// Prefix of the failure reason when it is unknown whether the receiver got the effect.
pub const NO_ANSWER: &str = journey_types::NO_ANSWER_PREFIX;

/// The outcome of an attempt for its effect.
#[derive(Debug, Clone, PartialEq)]
pub enum Verdict {
    /// A relay accepted the message; delivery to the recipient is not confirmed.
    Sent,
    /// The receiver has accepted the effect.
    Delivered {
        /// The JSON object that a call returned; `None` for a message.
        result: Option<Value>,
    },
    /// A temporary failure that can be retried.
    FailedForNow {
        /// The failure reason.
        reason: String,
        /// Minimum retry delay requested by the receiver.
        retry_after: Option<TimeSpan>,
    },
    /// A permanent failure.
    FailedForGood {
        /// The failure reason.
        reason: String,
    },
}

impl Verdict {
    /// The reason, if the attempt failed.
    #[must_use]
    pub fn failure(&self) -> Option<&str> {
        match self {
            Self::Sent | Self::Delivered { .. } => None,
            Self::FailedForNow { reason, .. } | Self::FailedForGood { reason } => Some(reason),
        }
    }
}

/// Classification of an attempt's result. The names are metric labels.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AttemptClass {
    /// 2xx.
    Delivered,
    /// No connection, or one that broke.
    Network,
    /// The request timed out.
    Timeout,
    /// The address policy rejects every address of the host.
    AddressRefused,
    /// 401, 403 or 407.
    Unauthorized,
    /// 404.
    NotFound,
    /// 408, 425 or 429.
    Throttled,
    /// 409: the receiver is still processing an earlier attempt for the same effect.
    InProgress,
    /// 422 after an attempt without a response: the receiver already has the effect.
    AlreadyTaken,
    /// 5xx.
    ServerError,
    /// 3xx.
    Redirected,
    /// Any other status.
    Refused,
    /// 2xx to a call, but no JSON object of at most 64 KiB.
    BadAnswer,
    /// Its `send_by` had passed; nothing was sent.
    Expired,
    /// 4xx of a mail server to one address.
    Deferred,
    /// The provider rejects our account: login, sender, relay permission or quota.
    Forbidden,
    /// A mail server distrusts us: block list, reputation, SPF or DMARC.
    Blocked,
    /// The message cannot be built, for example because the customer has no usable address.
    Unaddressed,
    /// An earlier attempt got no answer, and the connector does not repeat such an attempt.
    AssumedSent,
}

/// The endpoint health that an attempt indicates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Health {
    /// The endpoint is healthy.
    Fine,
    /// The endpoint is failing.
    Failing,
    /// The endpoint works, but allows only a lower rate.
    Throttled,
    /// The attempt gives no information about the endpoint.
    Unknown,
}

impl AttemptClass {
    /// Its name in metrics and messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Delivered => "delivered",
            Self::Network => "network",
            Self::Timeout => "timeout",
            Self::AddressRefused => "address_refused",
            Self::Unauthorized => "unauthorized",
            Self::NotFound => "not_found",
            Self::Throttled => "throttled",
            Self::InProgress => "in_progress",
            Self::AlreadyTaken => "already_taken",
            Self::ServerError => "server_error",
            Self::Redirected => "redirected",
            Self::Refused => "refused",
            Self::BadAnswer => "bad_answer",
            Self::Expired => "expired",
            Self::Deferred => "deferred",
            Self::Forbidden => "forbidden",
            Self::Blocked => "blocked",
            Self::Unaddressed => "unaddressed",
            Self::AssumedSent => "assumed_sent",
        }
    }

    /// The endpoint health that this class indicates.
    #[must_use]
    pub const fn health(self) -> Health {
        match self {
            Self::Delivered
            | Self::InProgress
            | Self::AlreadyTaken
            | Self::Redirected
            | Self::Refused
            | Self::BadAnswer
            | Self::Deferred => Health::Fine,
            Self::Network
            | Self::Timeout
            | Self::AddressRefused
            | Self::Unauthorized
            | Self::NotFound
            | Self::Throttled
            | Self::ServerError
            | Self::Forbidden
            | Self::Blocked => Health::Failing,
            Self::Expired | Self::Unaddressed | Self::AssumedSent => Health::Unknown,
        }
    }

    /// Classifies an HTTP status. The meaning of 422 depends on whether the receiver may already
    /// have the effect.
    #[must_use]
    pub(crate) fn of_status(status: StatusCode, may_have_arrived: bool) -> Self {
        match status.as_u16() {
            200..=299 => Self::Delivered,
            300..=399 => Self::Redirected,
            401 | 403 | 407 => Self::Unauthorized,
            404 => Self::NotFound,
            408 | 425 | 429 => Self::Throttled,
            409 => Self::InProgress,
            422 if may_have_arrived => Self::AlreadyTaken,
            500..=599 => Self::ServerError,
            _ => Self::Refused,
        }
    }
}

/// How an attempt ended.
#[derive(Debug, Clone, PartialEq)]
pub struct Attempt {
    /// The outcome for the effect.
    pub verdict: Verdict,
    /// The classification for metrics.
    pub class: AttemptClass,
    /// Input to the circuit breaker: the health of `class`, unless the endpoint overrides it.
    pub health: Health,
    /// A permanent rejection to record for the customer as a bounce.
    pub bounce: Option<MailReport>,
    /// Events that the customer receives before the effect is settled, whatever the verdict is.
    pub events: Vec<MessageEvent>,
}

impl Attempt {
    /// An attempt after which the receiver has the effect.
    pub(crate) const fn delivered(class: AttemptClass, result: Option<Value>) -> Self {
        Self::new(class, Verdict::Delivered { result })
    }

    pub(crate) const fn new(class: AttemptClass, verdict: Verdict) -> Self {
        let bounce = None;
        Self {
            verdict,
            class,
            health: class.health(),
            bounce,
            events: Vec::new(),
        }
    }

    /// The provider has accepted the message.
    pub(crate) const fn sent() -> Self {
        Self::new(AttemptClass::Delivered, Verdict::Sent)
    }

    /// A temporary failure. The effect is retried, but not before `retry_after`.
    pub(crate) const fn retry(
        class: AttemptClass,
        reason: String,
        retry_after: Option<TimeSpan>,
    ) -> Self {
        let verdict = Verdict::FailedForNow {
            reason,
            retry_after,
        };
        Self::new(class, verdict)
    }

    /// A temporary failure of an HTTP request. Only the status 429 is about our speed.
    pub(crate) fn retry_status(
        status: u16,
        class: AttemptClass,
        reason: String,
        retry_after: Option<TimeSpan>,
    ) -> Self {
        if status == StatusCode::TOO_MANY_REQUESTS {
            return Fault::Speed.attempt("", reason, retry_after);
        }
        Self::retry(class, reason, retry_after)
    }

    /// The provider will never accept this message. The next channel is tried.
    pub(crate) const fn bad_message(reason: String) -> Self {
        Self::failed_for_good(AttemptClass::Refused, reason)
    }

    /// A temporary failure without a requested retry delay.
    pub(crate) const fn failed_for_now(class: AttemptClass, reason: String) -> Self {
        let verdict = Verdict::FailedForNow {
            reason,
            retry_after: None,
        };
        Self::new(class, verdict)
    }

    /// A permanent failure.
    pub(crate) const fn failed_for_good(class: AttemptClass, reason: String) -> Self {
        Self::new(class, Verdict::FailedForGood { reason })
    }

    /// Nothing was sent because `send_by` has passed. The next claim's turn withdraws the effect.
    pub(crate) fn late() -> Self {
        let reason = "its send_by has passed; it was not sent".to_owned();
        Self::failed_for_now(AttemptClass::Expired, reason)
    }

    /// Nothing was sent, because there was no connection.
    pub(crate) fn without_connection(fault: &ConnectFault) -> Self {
        let class = match fault {
            ConnectFault::AddressRefused { .. } => AttemptClass::AddressRefused,
            ConnectFault::Resolve { .. }
            | ConnectFault::Connect { .. }
            | ConnectFault::Proxy(_)
            | ConnectFault::TimedOut
            | ConnectFault::Tls { .. } => AttemptClass::Network,
        };
        Self::failed_for_now(class, fault.to_string())
    }
}
