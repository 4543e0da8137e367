//! `journeyctl mail …`

use std::path::PathBuf;

use clap::Subcommand;

/// `journeyctl mail …`
#[derive(Debug, Subcommand)]
pub enum MailCommand {
    /// Report a bounce, a spam complaint or a delivery receipt for an email.
    ///
    /// Reads a delivery status notification (RFC 3464), a plain-text bounce or a feedback report
    /// (RFC 5965), and sends the event `message_bounced`, `message_complained` or
    /// `message_delivered`. Duplicates and other mail, such as automatic replies, are ignored. If
    /// no node accepts the event, the exit code is 75, which makes mail servers retry.
    #[command(after_help = "Examples:
  journeyctl mail bounce report.eml
  journeyctl mail bounce < report.eml")]
    Bounce {
        /// File that contains the email with the report [default: standard input].
        file: Option<PathBuf>,
    },
}
