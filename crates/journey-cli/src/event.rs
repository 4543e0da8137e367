//! `journeyctl event`: tail, rejected, export, status.

mod archive_reader;
mod json_lines;
mod parquet_file;
mod rejected;
mod tail;

use std::io::{self, IsTerminal as _, Write};
use std::iter::once;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::wire_to_timestamp;
use serde_json::json;

use self::archive_reader::describe;
pub(crate) use self::archive_reader::{ArchiveReader, Selection, completeness};
use crate::arguments::{EventCommand, ExportArguments, ExportFormat};
use crate::export_file::{ends_in, is_table, write_file};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};

pub(crate) async fn run(
    command: EventCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    match command {
        EventCommand::Tail(arguments) => tail::run(arguments, nodes, workspace, output).await?,
        EventCommand::Rejected(command) => {
            return rejected::run(command, nodes, workspace, output).await;
        }
        EventCommand::Export(arguments) => export(arguments, nodes, workspace, output).await?,
        EventCommand::Status => status(nodes, workspace, output).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn status(nodes: &Nodes, workspace: &str, output: Output) -> anyhow::Result<()> {
    let archive = describe(&nodes.connect().await?, workspace).await?;
    let since = completeness(archive.complete_since.as_ref().map(wire_to_timestamp));
    let line = |label| format!("{label} is being backfilled from it");
    let lines = once(since).chain(archive.filling.iter().map(line));
    output.print_lines(&archive, lines)
}

async fn export(
    arguments: ExportArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<()> {
    let to = arguments.to.as_deref().filter(|to| *to != Path::new("-"));
    anyhow::ensure!(
        arguments.format.is_some() || !to.is_some_and(is_table),
        "events are exported as JSON Lines or Parquet; name a file that ends in .jsonl, .jsonl.gz or .parquet"
    );
    let format = arguments.format.unwrap_or(match to {
        Some(to) if ends_in(to, "parquet") => ExportFormat::Parquet,
        Some(_) | None => ExportFormat::Jsonl,
    });
    anyhow::ensure!(
        to.is_some() || format == ExportFormat::Jsonl || !io::stdout().is_terminal(),
        "cannot write Parquet to a terminal; specify a file with --to"
    );
    let selection = Selection {
        since: arguments.since,
        until: arguments.until,
        names: arguments.names,
        customer: arguments.customer,
        is_export: true,
    };
    let mut reader = ArchiveReader::open(nodes, workspace, selection).await?;
    match to {
        Some(to) => write_file(to, async |out| write(&mut reader, format, out).await)
            .await
            .with_context(|| format!("exporting to {}", to.display()))?,
        None => write(&mut reader, format, &mut io::stdout()).await?,
    }
    let events = counted(reader.n_events(), "event");
    let summary = format!(
        "exported {events} of workspace {workspace}; {}",
        reader.completeness()
    );
    if to.is_none() {
        remark(summary);
        return Ok(());
    }
    let complete_since = reader.complete_since().map(|since| since.to_string());
    let json = json!({ "events": reader.n_events(), "completeSince": complete_since });
    output.print(&json, summary)
}

async fn write(
    reader: &mut ArchiveReader,
    format: ExportFormat,
    out: &mut (dyn Write + Send),
) -> anyhow::Result<()> {
    match format {
        ExportFormat::Jsonl => json_lines::write(reader, out).await,
        ExportFormat::Parquet => parquet_file::write(reader, out).await,
    }
}
