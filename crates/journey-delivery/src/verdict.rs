//! What an answer means for the effect and for the endpoint. Of webhooks:
//!
//! | answer | effect | endpoint |
//! |---|---|---|
//! | 2xx | delivered | fine |
//! | 3xx | failed for good: redirects are not followed | fine |
//! | 401, 403, 407 | failed for now: our credentials or rights are wrong, not the message | failing |
//! | 404 | failed for now: the path is wrong or is being deployed | failing |
//! | 408, 425, 429, 5xx | failed for now, not before `Retry-After` | failing |
//! | 409 | failed for now: an earlier attempt is still being worked on | fine |
//! | 422 after an attempt without an answer | the receiver has it: no other channel begins; a call whose result is read fails | fine |
//! | other 4xx | failed for good | fine |
//! | no answer: network, TLS, timeout, refused address | failed for now | failing |
//! | 2xx without a JSON object, if the journey reads the result | failed for good: the work is done, repeating it does not help | fine |
//!
//! Of mail servers, by the command that they answer to:
//!
//! | answer | effect | endpoint |
//! |---|---|---|
//! | 2xx to the whole mail | sent | fine |
//! | 4xx or 5xx before the recipient: greeting, login, sender | failed for now: it is not about this mail | failing |
//! | later 4xx or 5xx about our account: login, sender, relay, quota | failed for now | failing |
//! | later 4xx or 5xx about a block list, our reputation, SPF or DMARC | failed for now | failing, once per recipient domain |
//! | other 4xx to the recipient or to the mail | failed for now: the address is busy, or greylisted | fine |
//! | other 5xx to the recipient or to the mail | failed for good, and reported as `message_bounced` | fine |
//! | no answer | failed for now; after the mail was sent nobody knows whether it arrived | failing |

use http::StatusCode;
use journey_types::{TimeSpan, Value};

use crate::dialer::ConnectFault;
use crate::mail::MailReport;
use crate::message_event::MessageEvent;

/// How the reasons begin of attempts after which nobody knows whether the receiver has the effect.
pub const NO_ANSWER: &str = "no answer";

/// What becomes of the effect.
#[derive(Debug, Clone, PartialEq)]
pub enum Verdict {
    /// A relay accepted the message; delivery to the recipient is not confirmed.
    Sent,
    /// The receiver has it; a call has its result.
    Delivered {
        /// The JSON object that answered a call; `None` for a message.
        result: Option<Value>,
    },
    /// It is worth another attempt.
    FailedForNow {
        /// Why.
        reason: String,
        /// Not before so long, by the receiver's word.
        retry_after: Option<TimeSpan>,
    },
    /// It is not.
    FailedForGood {
        /// Why.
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

/// What kind of end an attempt had; the names are labels of metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AttemptClass {
    /// 2xx.
    Delivered,
    /// No connection, or one that broke.
    Network,
    /// No answer in time.
    Timeout,
    /// Every address of the host is refused.
    AddressRefused,
    /// 401, 403 or 407.
    Unauthorized,
    /// 404.
    NotFound,
    /// 408, 425 or 429.
    Throttled,
    /// 409: it works on an earlier attempt at the same effect.
    InProgress,
    /// 422 where an earlier attempt got no answer: it knows the effect.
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
    /// It cannot be written as a mail: the customer has no usable address, for one.
    Unaddressed,
    /// An earlier attempt got no answer, and the connector does not repeat such an attempt.
    AssumedSent,
}

/// What an attempt says about the endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Health {
    /// It works.
    Fine,
    /// It does not.
    Failing,
    /// Nothing.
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

    /// What it says about the endpoint.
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

    /// The class of a status; what 422 means hangs on whether the receiver may have the effect
    /// already.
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
    /// For the effect.
    pub verdict: Verdict,
    /// For the metrics.
    pub class: AttemptClass,
    /// For the breaker: the health of the class, unless the endpoint knows better.
    pub health: Health,
    /// That the far end refused the message for good, where its customer is to hear of it.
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

    /// The address can never receive messages. It is suppressed, and the next channel is tried.
    /// `status` is the provider's error code.
    pub(crate) fn dead_address(status: &str, reason: String) -> Self {
        Self {
            events: vec![MessageEvent::dead_address(status, &reason)],
            ..Self::bad_message(reason)
        }
    }

    /// The provider will never accept this message. The next channel is tried.
    pub(crate) const fn bad_message(reason: String) -> Self {
        Self::failed_for_good(AttemptClass::Refused, reason)
    }

    /// The provider rejects the credentials, the sender or the quota. The effect is retried, the
    /// failure counts toward the circuit breaker, and the operator is alerted.
    pub(crate) const fn account_trouble(reason: String) -> Self {
        Self::failed_for_now(AttemptClass::Forbidden, reason)
    }

    /// An attempt that failed without an answer.
    pub(crate) const fn failed_for_now(class: AttemptClass, reason: String) -> Self {
        let verdict = Verdict::FailedForNow {
            reason,
            retry_after: None,
        };
        Self::new(class, verdict)
    }

    /// An attempt that there need not be another one of.
    pub(crate) const fn failed_for_good(class: AttemptClass, reason: String) -> Self {
        Self::new(class, Verdict::FailedForGood { reason })
    }

    /// Nothing was sent, because it came too late: the turn of the next claim withdraws it.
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
            | ConnectFault::Tls { .. } => AttemptClass::Network,
        };
        Self::failed_for_now(class, fault.to_string())
    }
}
