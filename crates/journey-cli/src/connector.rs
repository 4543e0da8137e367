//! `journeyctl connector`: stores, lists and tests connectors, and creates their keys.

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
use crate::output::{Output, remark};

pub(crate) async fn run(
    command: ConnectorCommand,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    match command {
        ConnectorCommand::List => list(nodes, *output).await?,
        ConnectorCommand::Set { name, settings } => {
            let saved = set(nodes, name, workspace, &settings).await?;
            let name = &saved.name;
            let text = format!("saved {name}; check it with `journeyctl connector test {name}`");
            output.print(&saved, text)?;
        }
        ConnectorCommand::Delete { name } => {
            let text = format!("deleted {name}");
            let request = wire::DeleteConnectorRequest { name };
            let deleted = nodes.connect().await?.delete_connector(request).await?;
            output.print(&deleted, text)?;
        }
        ConnectorCommand::Test { name, to } => return test(nodes, name, to, *output).await,
        ConnectorCommand::VapidKey { file } => return create_vapid_key(&file, *output),
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(nodes: &Nodes, output: Output) -> anyhow::Result<()> {
    let client = nodes.connect().await?;
    let listed = client.list_connectors(wire::ListConnectorsRequest {});
    let connectors = listed.await?.connectors;
    let rows = connectors.iter().map(|it| {
        let source = if it.version == 0 {
            "configuration"
        } else {
            "stored"
        };
        vec![
            it.name.clone(),
            it.settings.get("kind").cloned().unwrap_or_default(),
            it.channels.join(", "),
            it.workspace.clone(),
            source.to_owned(),
            it.receipt_url.clone(),
        ]
    });
    let columns = [
        "name",
        "kind",
        "channels",
        "workspace",
        "source",
        "receipt URL",
    ];
    let empty = "there are no connectors; add one with `journeyctl connector set`";
    output.print_list(&connectors, &columns, rows, empty)?;
    for stopped in connectors.iter().filter(|it| !it.problem.is_empty()) {
        remark(format_args!(
            "{} is not running: {}",
            stopped.name, stopped.problem
        ));
    }
    Ok(())
}

async fn set(
    nodes: &Nodes,
    name: String,
    workspace: &str,
    pairs: &[String],
) -> anyhow::Result<wire::Connector> {
    let client = nodes.connect().await?;
    let listed = client.list_connectors(wire::ListConnectorsRequest {});
    let mut all = listed.await?.connectors.into_iter();
    let (version, mut settings) = match all.find(|it| it.name == name && it.version > 0) {
        Some(stored) => (stored.version, stored.settings),
        None => (0, [("workspace".to_owned(), workspace.to_owned())].into()),
    };
    for pair in pairs {
        // The errors quote no value, because it may be a secret.
        let (key, value) = (pair.split_once('=')).context("write each setting as KEY=VALUE")?;
        if value.is_empty() {
            settings.remove(key);
            continue;
        }
        let value = match value.strip_prefix('@') {
            Some(path) => journey_event_files::read_text(path.as_ref())
                .with_context(|| format!("cannot read the file for `{key}`"))?,
            None => value.to_owned(),
        };
        // An empty secret would keep the old one unnoticed.
        anyhow::ensure!(!value.trim().is_empty(), "the value for `{key}` is empty");
        settings.insert(key.to_owned(), value);
    }
    let request = wire::SaveConnectorRequest {
        name,
        version,
        settings,
    };
    Ok(client.save_connector(request).await?)
}

async fn test(
    nodes: &Nodes,
    name: String,
    to: Option<String>,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let request = wire::TestConnectorRequest {
        name: name.clone(),
        to: to.unwrap_or_default(),
        node: 0,
    };
    let response = nodes.connect().await?.test_connector(request).await?;
    let mut text = format!("connector {name} on node {}", response.node);
    match response.workspace.as_str() {
        "" => text.push('\n'),
        workspace => writeln!(text, " serves only workspace {workspace}")?,
    }
    for stage in &response.stages {
        let outcome = match stage.outcome() {
            Outcome::Passed => "ok",
            Outcome::Failed => "FAILED",
            Outcome::Warning => "WARNING",
            Outcome::Skipped | Outcome::Unspecified => "skipped",
        };
        writeln!(text, "  {:<13}{outcome:<9}{}", stage.name, stage.detail)?;
        if !stage.fix.is_empty() {
            writeln!(text, "  {:<22}fix: {}", "", stage.fix)?;
        }
    }
    output.print(&response, text)?;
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
    let text = format!("created {}\npublic key {public_key}", path.display());
    output.print(&serde_json::json!({ "publicKey": public_key }), text)?;
    Ok(ExitCode::SUCCESS)
}
