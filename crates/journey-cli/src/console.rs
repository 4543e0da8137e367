//! `journeyctl console`: where to open the web console.

use std::process::ExitCode;

use journey_client::wire;

use crate::nodes::Nodes;
use crate::output::Output;

pub(crate) async fn run(nodes: &Nodes, output: &Output) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    let answer = client.open_console(wire::OpenConsoleRequest {}).await?;
    output.print(&answer, &answer.url)?;
    Ok(ExitCode::SUCCESS)
}
