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
}
