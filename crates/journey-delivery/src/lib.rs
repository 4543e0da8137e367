//! Delivers effects to providers, such as webhooks, mail servers and SMS gateways. Each call makes
//! one attempt and classifies the response. Each kind of connector is a module of `providers`.
//!
//! This crate never claims or settles an effect, reads a clock to make a decision, follows a
//! redirect or connects directly to an unchecked address.
//!
//! ```text
//!   configuration ──► Kind::parse ──► EndpointConfig::open ──► ConnectorEndpoint
//!   stored connector ──► Kind::stored_table ──► configuration
//!   Delivery ──► Endpoint::deliver: compose ─ check address ─ connect ─ send ──► Attempt
//!   provider's callback ──► Endpoint::callback ──► CallbackItem ──► customer event
//!   bounce or complaint ──► read_mail_report ──► MailReport ──► customer event
//!   provider's webhook ──► read_receipts ──► Receipt ──► customer event
//!   time, attempt health ──► Flow: concurrency ─ RateLimit ─ AdaptiveRate ─ Breaker ──► target credit
//! ```
//!
//! Entry points: [`KINDS`], [`Endpoint`] and [`Flow::target`]. [`Delivery`] is the payload that a
//! receiver gets.

mod delivery;
mod error;
pub mod limits;

mod adaptive_rate;
mod breaker;
mod flow;
mod rate_limit;

mod fault;
mod http_client;
mod idempotency_key;
mod json_request;
mod retry_after;
mod said;
mod signature;
mod tls;
mod verdict;

mod webhook;

mod dns;
mod mail;
mod oauth;
mod provider;
mod sender_domain;
mod ses;
mod smtp;
mod sns;

mod callback;
mod check;
mod common_keys;
mod endpoint;
mod inbound;
mod inbox;
mod key;
mod kind;
mod message_event;
mod preset;
mod probe;
mod providers;
mod push;
mod redaction;
mod secrets;
mod settings;
mod setup;
mod stored;

pub use breaker::{Breaker, BreakerOptions, BreakerState};
pub use callback::{Callback, CallbackError, CallbackItem, CallbackReply};
pub use check::{CheckOutcome, CheckStage, StageResult};
pub use delivery::{Delivery, Try};
pub use endpoint::{ConnectorEndpoint, Endpoint, LostAnswer};
pub use error::EndpointError;
pub use flow::{Flow, FlowOptions};
pub use http_client::HttpOptions;
pub use inbound::{Inbound, Keyword, Medium};
pub use json_request::PostedForm;
pub use key::{Availability, FileKey, Key, Requirement, ValueType};
pub use kind::{EndpointConfig, Kind};
pub use mail::{
    Attachment, BounceCause, EmailExtras, MailOptions, MailReferences, MailReport, ReadReport,
    Receipt, ReportedMessage, check_email_address, read_mail_report, read_receipts,
};
pub use message_event::{CONNECTOR_SOURCE, MessageEvent};
pub use oauth::OAuthOptions;
pub use preset::{FormField, Preset};
pub use provider::{Provider, ProviderOptions};
pub use providers::KINDS;
pub use providers::web_push::generate_vapid_key;
pub use rate_limit::RateLimit;
pub use retry_after::parse_retry_after;
pub use secrets::{HiddenText, certificates_of_file, password_of_file};
pub use sender_domain::check_sender_domain;
pub use ses::{AwsSigner, Ses, SesOptions, SignedRequest};
pub use setup::{AwsAccess, AwsAccessKey, AwsCredentials, Setup};
pub use signature::{SIGNATURE_HEADER, Secret, SignatureScheme, sign};
pub use smtp::{Credential, Login, Smtp, SmtpOptions, SmtpTls};
pub use sns::{SnsError, SnsMessage, SnsTopic};
pub use stored::InvalidSetting;
pub use verdict::{Attempt, AttemptClass, Health, NO_ANSWER, Verdict};
pub use webhook::{ATTEMPT_HEADER, IDEMPOTENCY_HEADER, Webhook, WebhookOptions};
