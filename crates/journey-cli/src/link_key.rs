//! `journeyctl link-key`: rotates the key that signs the links in messages.

use std::process::ExitCode;

use journey_client::wire;

use crate::arguments::LinkKeyCommand;
use crate::nodes::Nodes;
use crate::output::{Output, confirm};

pub(crate) async fn run(
    command: LinkKeyCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let LinkKeyCommand::Rotate { yes } = command;
    if !yes {
        confirm("restrict the links in all sent messages to unsubscribing and redirecting")?;
    }
    let client = nodes.connect().await?;
    let rotated = client
        .rotate_link_key(wire::RotateLinkKeyRequest {})
        .await?;
    let text = "the link key is rotated; earlier links only unsubscribe and redirect";
    output.print(&rotated, text)?;
    Ok(ExitCode::SUCCESS)
}
