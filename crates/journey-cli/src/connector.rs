//! `journeyctl connector`: tests the connectors of a node.

use std::fmt::Write as _;
use std::process::ExitCode;

use journey_client::wire;
use journey_client::wire::connector_test_stage::Outcome;

use crate::arguments::ConnectorCommand;
use crate::nodes::Nodes;
use crate::output::Output;

pub(crate) async fn run(
    command: ConnectorCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let ConnectorCommand::Test { name, to } = command;
    let request = wire::TestConnectorRequest {
        name: name.clone(),
        to: to.unwrap_or_default(),
        node: 0,
    };
    let response = nodes.connect().await?.test_connector(request).await?;
    if output.is_json() {
        output.json(&response)?;
    } else {
        let mut text = format!("connector {name} on node {}\n", response.node);
        for stage in &response.stages {
            let outcome = match stage.outcome() {
                Outcome::Passed => "ok",
                Outcome::Failed => "FAILED",
                Outcome::Skipped | Outcome::Unspecified => "skipped",
            };
            writeln!(text, "  {:<13}{outcome:<9}{}", stage.name, stage.detail)?;
            if !stage.fix.is_empty() {
                writeln!(text, "  {:<22}fix: {}", "", stage.fix)?;
            }
        }
        output.text(&text)?;
    }
    let has_failed = (response.stages.iter()).any(|it| it.outcome() == Outcome::Failed);
    Ok(ExitCode::from(u8::from(has_failed)))
}
