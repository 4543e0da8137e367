//! `journeyctl connector …`

use clap::Subcommand;

/// `journeyctl connector …`
#[derive(Debug, Subcommand)]
pub enum ConnectorCommand {
    /// List the stored connectors and those in the node's configuration.
    #[command(after_help = "Examples:
  journeyctl connector list")]
    List,
    /// Store a connector in the cluster, or change its settings.
    ///
    /// Every node applies the change without a restart. The keys are those of [connectors.NAME] in
    /// the configuration, with each secret or certificate in place of its file. Other keys keep their
    /// values. If the server, URL or `ca` changes, set the secrets again. A new connector serves
    /// --workspace.
    #[command(after_help = "Examples:
  journeyctl connector set mail kind=smtp provider=sendgrid from=hello@shop.example password=@sendgrid.key
  journeyctl connector set mail rate=50/s receipts.secret=@verification.key
  journeyctl connector set relay kind=smtp server=mail.corp.example from=hello@shop.example ca=@company-ca.pem")]
    Set {
        /// The connector's name.
        name: String,
        /// A setting. KEY=@FILE reads the value from a file, and KEY= removes the key.
        #[arg(required = true, value_name = "KEY=VALUE")]
        settings: Vec<String>,
    },
    /// Delete a stored connector.
    ///
    /// Its messages and calls wait for another connector or a worker.
    #[command(after_help = "Examples:
  journeyctl connector delete mail")]
    Delete {
        /// The connector's name.
        name: String,
    },
    /// Test a connector, and show a fix for the stage that fails.
    ///
    /// The node at --address obtains credentials, connects, logs in and checks the sender. Nothing
    /// is sent without --to. The exit code is 1 if a stage fails.
    #[command(after_help = "Examples:
  journeyctl connector test mail
  journeyctl connector test mail --to you@shop.example")]
    Test {
        /// The connector's name.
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
