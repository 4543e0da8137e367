//! `journeyctl connector …`

use clap::Subcommand;

/// `journeyctl connector …`
#[derive(Debug, Subcommand)]
pub enum ConnectorCommand {
    /// Test a connector, and show a fix for the stage that fails.
    ///
    /// The node at --address obtains credentials, connects, logs in and checks the sender. Nothing
    /// is sent without --to. The exit code is 1 if a stage fails.
    #[command(after_help = "Examples:
  journeyctl connector test mail
  journeyctl connector test mail --to you@shop.example")]
    Test {
        /// The connector's name in the node's configuration.
        name: String,
        /// Also send a test message to this address.
        #[arg(long, value_name = "ADDRESS")]
        to: Option<String>,
    },
    /// Create the VAPID key of a Web Push connector.
    ///
    /// Writes a new file that only its owner can read, and prints the public key. Keep the file:
    /// browsers that have subscribed accept only messages that are signed with this key.
    #[command(after_help = "Examples:
  journeyctl connector vapid-key /etc/journeyd/vapid.json")]
    VapidKey {
        /// The file to create.
        file: std::path::PathBuf,
    },
}
