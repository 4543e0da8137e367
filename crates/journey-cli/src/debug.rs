//! `journeyctl debug`: what nodes tell of themselves, for whoever helps from afar.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Context as _;
use flate2::Compression;
use flate2::write::GzEncoder;
use journey_client::wire;
use serde::Serialize;
use tar::{Builder, Header};

use crate::arguments::DebugCommand;
use crate::asking::{LOOK_MAX, ask};
use crate::diagnoses::diagnose;
use crate::nodes::Nodes;
use crate::output::{Output, counted};

/// What is printed of a bundle.
#[derive(Debug, Serialize)]
struct Written {
    file: PathBuf,
    files: usize,
    silent_nodes: Vec<u64>,
}

pub(crate) async fn run(
    command: DebugCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let DebugCommand::Bundle { file } = command;
    let name = jiff::Timestamp::now()
        .strftime("journeyd-bundle-%Y%m%dT%H%M%SZ")
        .to_string();
    let path = file.unwrap_or_else(|| PathBuf::from(format!("{name}.tar.gz")));
    let parts = parts_of(nodes).await?;
    write(&path, &name, &parts.texts)?;
    let written = Written {
        file: path,
        files: parts.texts.len(),
        silent_nodes: parts.silent,
    };
    let files = counted(written.files, "file");
    let silent: String = written
        .silent_nodes
        .iter()
        .map(|node| format!("; node {node} did not answer"))
        .collect();
    let text = format!("{} holds {files}{silent}", written.file.display());
    output.print(&written, text)?;
    Ok(ExitCode::SUCCESS)
}

/// The files of a bundle by name, and who said nothing.
#[derive(Debug, Default)]
struct Parts {
    texts: Vec<(String, String)>,
    silent: Vec<u64>,
}

async fn parts_of(nodes: &Nodes) -> anyhow::Result<Parts> {
    let status = ask(nodes, LOOK_MAX, |client| async move {
        client.get_status(wire::GetStatusRequest::default()).await
    });
    let status = status.await?;
    let partitions = ask(nodes, LOOK_MAX, |client| async move {
        client
            .list_partitions(wire::ListPartitionsRequest::default())
            .await
    });
    let upgrade = ask(nodes, LOOK_MAX, |client| async move {
        client.get_upgrade(wire::GetUpgradeRequest::default()).await
    });
    let mut parts = Parts::default();
    let about = format!(
        "written {} by journeyctl {}\n",
        jiff::Timestamp::now(),
        env!("CARGO_PKG_VERSION")
    );
    let mut add = |name: &str, text: String| parts.texts.push((name.to_owned(), text));
    add("about.txt", about);
    add("status.json", serde_json::to_string_pretty(&status)?);
    // What lacks is told where it would be: a bundle is asked for when something is wrong.
    add("partitions.json", json_or_reason(partitions.await)?);
    add("upgrade.json", json_or_reason(upgrade.await)?);
    let ids: Vec<u64> = status.nodes.iter().map(|node| node.node).collect();
    for (node, answer) in diagnose(nodes, &ids, &[]).await {
        let mut add = |name: &str, text| parts.texts.push((format!("node-{node}/{name}"), text));
        match answer {
            Ok(told) => {
                add("release.txt", told.release + "\n");
                add("health.txt", told.health);
                add("metrics.txt", told.metrics);
                add("configuration.txt", told.configuration);
                add("log.txt", told.log);
            }
            Err(error) => {
                add("silent.txt", format!("{error:#}\n"));
                parts.silent.push(node);
            }
        }
    }
    Ok(parts)
}

fn json_or_reason(answer: anyhow::Result<impl Serialize>) -> anyhow::Result<String> {
    match answer {
        Ok(answer) => Ok(serde_json::to_string_pretty(&answer)?),
        Err(error) => Ok(format!("{error:#}\n")),
    }
}

fn write(path: &Path, directory: &str, texts: &[(String, String)]) -> anyhow::Result<()> {
    let cannot = || format!("cannot write {}", path.display());
    let file = File::create(path).with_context(cannot)?;
    let mut archive = Builder::new(GzEncoder::new(file, Compression::default()));
    let written_at = u64::try_from(jiff::Timestamp::now().as_second()).unwrap_or(0);
    for (name, text) in texts {
        let mut header = Header::new_gnu();
        header.set_mode(0o600);
        header.set_mtime(written_at);
        header.set_size(text.len() as u64);
        let added =
            archive.append_data(&mut header, format!("{directory}/{name}"), text.as_bytes());
        added.with_context(cannot)?;
    }
    let packed = archive.into_inner().with_context(cannot)?;
    packed.finish().with_context(cannot)?;
    Ok(())
}
