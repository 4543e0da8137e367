//! Delivers effects by webhook and SMTP. Each call makes one attempt and classifies the response.
//!
//! This crate never claims or settles an effect, reads a clock to make a decision, follows a
//! redirect or connects directly to an unchecked address.
//!
//! ```text
//!   Delivery ─┬─► Webhook: sign ─ resolve ─ check address ─ connect ─ POST ─┬─► Attempt
//!             └─► Smtp: compose ─ resolve ─ check address ─ connect ─ send ─┘
//!   bounce or complaint ──► read_mail_report ──► MailReport ──► customer event
//!   time, attempt health ──► Flow: concurrency ─ RateLimit ─ Breaker ──► target credit
//! ```
//!
//! Entry points: [`Endpoint::deliver`] and [`Flow::target`]. [`Delivery`] is the payload that a
//! receiver gets.

mod delivery;
mod error;
pub mod limits;

mod breaker;
mod flow;
mod rate_limit;

mod address;
mod connection;
mod connector;
mod dialer;
mod idempotency_key;
mod retry_after;
mod said;
mod signature;
mod tls;
mod verdict;

mod webhook;

mod mail;
mod smtp;

mod endpoint;

pub use address::AddressGuard;
pub use breaker::{Breaker, BreakerOptions, BreakerState};
pub use delivery::{Delivery, Try};
pub use endpoint::Endpoint;
pub use error::EndpointError;
pub use flow::{Flow, FlowOptions};
pub use journey_types::Rate;
pub use mail::{
    BounceCause, MailReferences, MailReport, ReadReport, ReportedMessage, read_mail_report,
};
pub use rate_limit::RateLimit;
pub use retry_after::parse_retry_after;
pub use signature::{SIGNATURE_HEADER, Secret, sign};
pub use smtp::{Login, Smtp, SmtpOptions, SmtpTls};
pub use verdict::{Attempt, AttemptClass, Health, NO_ANSWER, Verdict};
pub use webhook::{ATTEMPT_HEADER, IDEMPOTENCY_HEADER, Webhook, WebhookOptions};
