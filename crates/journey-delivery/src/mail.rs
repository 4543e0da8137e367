//! Builds emails from effects, and parses their bounces, complaints and receipts.
//!
//! ```text
//!   Delivery ──► MailWriter ──► Mail ──► the mail server ──► … ──► read_mail_report ──► MailReport
//!        message token, effect id ─► headers, return path ─────────► MailReferences ──► customer event
//!   SMTP reply or bounce report ──► Failure ──► BounceCause
//! ```

mod address;
mod body;
mod cause;
pub(crate) mod extras;
mod marks;
mod options;
mod pattern;
mod phrases;
mod reader;
mod receipt;
mod references;
mod relay;
mod report;
mod sections;
mod status;
mod texts;
mod words;
mod writer;

pub(crate) use address::NamedAddress;
pub use cause::BounceCause;
pub(crate) use cause::{Failure, FailureStage};
pub use extras::{Attachment, EmailExtras, check_email_address};
pub use options::MailOptions;
#[cfg(test)]
pub(crate) use pattern::{ReturnPath, UnsubscribeLink};
pub use reader::{ReadReport, read_mail_report};
pub use receipt::{Receipt, read_receipts};
pub use references::MailReferences;
pub(crate) use relay::stated_fault;
pub use report::{MailReport, ReportedMessage};
pub(crate) use status::MailStatus;
#[cfg(test)]
pub(crate) use writer::tests::message;
pub(crate) use writer::{Mail, MailWriter};
