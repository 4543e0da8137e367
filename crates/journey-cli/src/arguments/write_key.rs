//! `journeyctl write-key …`

use clap::{Subcommand, ValueEnum};

/// The write key commands.
#[derive(Debug, Subcommand)]
pub enum WriteKeyCommand {
    /// Create a write key for the workspace and print it.
    ///
    /// A server key is printed only once. For a browser key, a second line contains the signing
    /// secret for customer tokens, which is also printed only once.
    #[command(after_help = "Examples:
  journeyctl write-key create backend --scope server
  journeyctl write-key create web --scope browser --origin https://shop.example")]
    Create {
        /// Name of the key, which determines the source of its events.
        name: String,
        /// What the key can send.
        #[arg(long, value_enum)]
        scope: ScopeName,
        /// Web origins that may use a browser key, separated by commas, such as
        /// `https://*.shop.example` [default: all].
        #[arg(long, value_delimiter = ',')]
        origin: Vec<String>,
        /// Rate limit on each node; 0 means no limit [default: 1000 for a browser key, none for a
        /// server key].
        #[arg(long, value_name = "N")]
        events_per_second: Option<u32>,
    },
    /// List the write keys of all workspaces.
    #[command(after_help = "Examples:
  journeyctl write-key list")]
    List,
    /// Revoke a write key; all nodes reject it within a second.
    #[command(after_help = r#"Examples:
  journeyctl write-key revoke "$KEY_ID""#)]
    Revoke {
        /// Key ID from `write-key list`, or the key itself.
        id: String,
    },
}

/// The scope of a write key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ScopeName {
    /// A secret key for backends, which can send any event.
    Server,
    /// A public key for web pages and apps, which needs a customer token to name a customer.
    Browser,
}
