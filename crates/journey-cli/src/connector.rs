//! `journeyctl connector`: tests the connectors of a node, and creates their keys.

use std::fmt::Write as _;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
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
    let (name, to) = match command {
        ConnectorCommand::Test { name, to } => (name, to),
        ConnectorCommand::VapidKey { file } => return create_vapid_key(&file, *output),
    };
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

/// Never replaces a file, because a new key ends every subscription.
fn create_vapid_key(path: &Path, output: Output) -> anyhow::Result<ExitCode> {
    let key = journey_delivery::generate_vapid_key();
    let (json, public_key) = key.context("the system's random number generator failed")?;
    let mut options = OpenOptions::new();
    let file = options.create_new(true).write(true).mode(0o600).open(path);
    let written = file.and_then(|mut it| writeln!(it, "{json}").and_then(|()| it.sync_all()));
    written.with_context(|| format!("cannot create {}", path.display()))?;
    match output.is_json() {
        true => output.json(&serde_json::json!({ "publicKey": public_key }))?,
        false => output.text(&format!(
            "created {}\npublic key {public_key}",
            path.display()
        ))?,
    }
    Ok(ExitCode::SUCCESS)
}
