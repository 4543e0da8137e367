//! The flags of `journeyctl mcp`.

use std::net::SocketAddr;

use clap::Args;
use journey_model::CanarySize;
use journey_types::TimeSpan;

/// `journeyctl mcp …`
#[derive(Debug, Args)]
pub struct McpArguments {
    /// Offer the tool `publish`, which saves a draft and starts a canary release once a person has
    /// approved the draft.
    #[arg(long)]
    pub allow_publish: bool,
    /// First stage of each canary release: a share (`5%`) or a number (`500`) of the entering
    /// customers.
    #[arg(long, value_name = "SIZE", default_value = "5%")]
    pub canary: CanarySize,
    /// Minimum duration of each canary stage.
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = TimeSpan::parse)]
    pub bake: TimeSpan,
    /// Serve Streamable HTTP at `/mcp` on this loopback address, instead of standard input and
    /// output. Every user of this machine can then act with your token.
    #[arg(long, value_name = "IP:PORT")]
    pub listen: Option<SocketAddr>,
}
