//! `journeyctl message …`

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::journey::RecipientArguments;

/// `journeyctl message …`
#[derive(Debug, Subcommand)]
pub enum MessageCommand {
    /// Send a content to a test address through the channel's connector.
    ///
    /// The message is rendered for a sample customer, or for the customer that you name. It is not
    /// counted or tracked, no policy applies to it, and its unsubscribe links are samples. The
    /// subject starts with `[Test]`.
    #[command(after_help = r#"Examples:
  journeyctl message test greeting --to me@example.org --customer ann
  # Test a content before you publish it
  journeyctl message test greeting --to me@example.org --file welcome.yaml --traits '{"locale":"de"}'"#)]
    Test(TestArguments),
}

/// The arguments of `journeyctl message test`.
#[derive(Debug, Args)]
pub struct TestArguments {
    /// ID of the content.
    pub content: String,
    /// Address that receives the message.
    #[arg(long, value_name = "ADDRESS")]
    pub to: String,
    /// Channel of the variant to send.
    #[arg(long, default_value = "email")]
    pub channel: String,
    /// YAML file or directory whose documents replace the published ones; can be repeated.
    #[arg(long = "file", value_name = "PATH")]
    pub files: Vec<PathBuf>,
    /// The data to render the message with.
    #[command(flatten)]
    pub recipient: RecipientArguments,
}
