//! Delivers effects by webhook, SMTP and the Amazon SES API. Each call makes one attempt and
//! classifies the response.
//!
//! This crate never claims or settles an effect, reads a clock to make a decision, follows a
//! redirect or connects directly to an unchecked address.
//!
//! ```text
//!   Delivery ─┬─► Webhook: sign ─ resolve ─ check address ─ connect ─ POST ─┬─► Attempt
//!             └─► Smtp: compose ─ resolve ─ check address ─ connect ─ send ─┘
//!   bounce or complaint ──► read_mail_report ──► MailReport ──► customer event
//!   provider's webhook ──► read_receipts ──► Receipt ──► customer event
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
mod http_client;
mod idempotency_key;
mod json_request;
mod retry_after;
mod said;
mod signature;
mod tls;
mod verdict;

mod webhook;

mod mail;
mod oauth;
mod provider;
mod ses;
mod smtp;
mod sns;

mod check;
mod endpoint;

pub use address::AddressGuard;
pub use breaker::{Breaker, BreakerOptions, BreakerState};
pub use check::{CheckOutcome, CheckStage, StageResult};
pub use delivery::{Delivery, Try};
pub use endpoint::Endpoint;
pub use error::EndpointError;
pub use flow::{Flow, FlowOptions};
pub use http_client::HttpOptions;
pub use journey_types::Rate;
pub use json_request::PostedForm;
pub use mail::{
    BounceCause, MailOptions, MailReferences, MailReport, ReadReport, Receipt, ReportedMessage,
    read_mail_report, read_receipts,
};
pub use oauth::OAuthOptions;
pub use provider::{Provider, ProviderOptions};
pub use rate_limit::RateLimit;
pub use retry_after::parse_retry_after;
pub use ses::{AwsSigner, Ses, SesOptions, SignedRequest};
pub use signature::{SIGNATURE_HEADER, Secret, sign};
pub use smtp::{Credential, Login, Smtp, SmtpOptions, SmtpTls};
pub use sns::{SnsError, SnsMessage, SnsTopic};
pub use verdict::{Attempt, AttemptClass, Health, NO_ANSWER, Verdict};
pub use webhook::{ATTEMPT_HEADER, IDEMPOTENCY_HEADER, Webhook, WebhookOptions};
