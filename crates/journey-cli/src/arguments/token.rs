//! `journeyctl token …`

use std::time::Duration;

use clap::{Subcommand, ValueEnum};

use super::duration;

/// The API token commands.
#[derive(Debug, Subcommand)]
pub enum TokenCommand {
    /// Create an API token and print it.
    ///
    /// The token is printed only once, and is not stored.
    #[command(after_help = "Examples:
  journeyctl token create shop-backend --role ingest --only-workspace shop --for 90d
  journeyctl token create ann --role author,care")]
    Create {
        /// Name that describes the token's use, such as `shop-backend`.
        name: String,
        /// Roles to grant, separated by commas.
        #[arg(long, required = true, value_enum, value_delimiter = ',')]
        role: Vec<RoleName>,
        /// Restrict the token to these workspaces [default: all].
        #[arg(
            long = "only-workspace",
            value_name = "WORKSPACE",
            value_delimiter = ','
        )]
        only_workspace: Vec<String>,
        /// Time until the token expires, such as `90d` [default: valid until revoked].
        #[arg(long = "for", value_name = "DURATION", value_parser = duration)]
        holds_for: Option<Duration>,
    },
    /// List the tokens that have not been revoked.
    #[command(after_help = "Examples:
  journeyctl token list")]
    List,
    /// Revoke a token; all nodes reject it within a second.
    #[command(after_help = r#"Examples:
  journeyctl token revoke "$TOKEN_ID""#)]
    Revoke {
        /// Token ID from `token list`, or the token itself.
        id: String,
    },
    /// Show the identity that you are authenticated as.
    #[command(after_help = "Examples:
  journeyctl token whoami --token-file my.token")]
    Whoami,
}

/// A role that a token can have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum RoleName {
    /// Send events and enroll customers.
    Ingest,
    /// Take effects and report their outcomes.
    Worker,
    /// Write, publish and pause journeys.
    Author,
    /// Operate the cluster.
    Operator,
    /// Read customer data and record customers' choices.
    Care,
    /// All permissions, including token management.
    Admin,
    /// Read journeys and reports.
    Viewer,
}
