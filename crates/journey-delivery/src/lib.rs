//! Delivers effects to webhooks and as mails: one attempt at a time, and what its answer means.
//!
//! Never claims or settles anything, never reads a clock for a decision, never follows a redirect,
//! never connects to an address that was not checked.
//!
//! ```text
//!   Delivery ──► Webhook: sign ─ resolve ─ guard ─ connect ─ POST ──► Attempt { verdict, class }
//!           └──► Smtp: write a mail ─ resolve ─ guard ─ connect ─ hand over ──► Attempt
//!   a mail that came back ──► read_mail_report ──► MailReport ──► customer event
//!   now, health of attempts ──► Flow: concurrency ─ RateLimit ─ Breaker ──► how much credit may be out
//! ```
//!
//! Start at [`Endpoint::deliver`] and [`Flow::target`]; [`Delivery`] is what a receiver gets.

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
