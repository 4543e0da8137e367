//! `journeyctl source`: list, show, record, resume, forget.

use std::io::Write as _;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::wire::resume_source_request::From as WireFrom;
use journey_client::{Client, source_state_word, watermark_words, wire};
use journey_types::terminal_line;

use crate::arguments::{ResumeFrom, SourceCommand};
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant, remark};

pub(crate) async fn run(
    command: SourceCommand,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    match command {
        SourceCommand::List => {
            let listed = client.list_sources(Default::default()).await?;
            output.print_with(&listed, || list(&listed, output))?;
        }
        SourceCommand::Show { name } => {
            let source = one(&client, &name).await?;
            output.print_with(&source, || show(&source, output))?;
        }
        SourceCommand::Record { name, place } => {
            let request = wire::ReadSourceRecordRequest { name, place };
            let found = client.read_source_record(request).await?;
            output.print_with(&found, || record(&found))?;
        }
        SourceCommand::Resume { name, from, anew } => {
            let from = match from {
                ResumeFrom::Earliest => WireFrom::Earliest,
                ResumeFrom::Latest => WireFrom::Latest,
                ResumeFrom::Same => WireFrom::Same,
            };
            let from = from.into();
            resume(
                &client,
                wire::ResumeSourceRequest { name, from, anew },
                output,
            )
            .await?;
        }
        SourceCommand::Forget { name } => {
            let said = format!("deleted the stored position of source {name}");
            let request = wire::ForgetSourceRequest { name };
            output.print(&client.forget_source(request).await?, said)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn one(client: &Client, name: &str) -> anyhow::Result<wire::Source> {
    let request = wire::ListSourcesRequest {
        name: name.to_owned(),
    };
    let listed = client.list_sources(request).await?;
    listed.gaps.iter().for_each(remark);
    let source = listed.sources.into_iter().find(|it| it.name == name);
    source.context("a source name is required; `journeyctl source list` lists all sources")
}

fn list(listed: &wire::ListSourcesResponse, output: Output) -> anyhow::Result<()> {
    listed.gaps.iter().for_each(remark);
    if listed.sources.is_empty() {
        return output
            .text("no sources are configured; add `[sources.<name>]` to a node's configuration");
    }
    let row = |source: &wire::Source| {
        let reading = source.nodes.iter();
        let reading = reading.filter(|on| on.state() == wire::SourceState::Reading);
        let reading: Vec<String> = reading.map(|on| on.node.to_string()).collect();
        let first = source.nodes.first();
        let producer = source.producer.as_ref();
        vec![
            source.name.clone(),
            first.map_or_else(String::new, |on| on.reads.clone()),
            source_state_word(source.state()),
            reading.join(","),
            source.lag.to_string(),
            source.errors.to_string(),
            producer.map_or(0, |it| it.set_aside_total).to_string(),
        ]
    };
    let headings = [
        "source", "reads", "state", "node", "lag", "errors", "rejected",
    ];
    output.table(&headings, listed.sources.iter().map(row).collect())?;
    for source in &listed.sources {
        for problem in &source.problems {
            output.text(&format!("{}: {problem}", source.name))?;
        }
    }
    Ok(())
}

fn show(source: &wire::Source, output: Output) -> anyhow::Result<()> {
    let first = source.nodes.first().cloned().unwrap_or_default();
    let producer = source.producer.clone().unwrap_or_default();
    let mut lines = vec![
        ("source", source.name.clone()),
        ("state", source_state_word(source.state())),
    ];
    lines.extend(source.problems.iter().map(|it| ("problem", it.clone())));
    if !source.nodes.is_empty() {
        lines.push(("reads", format!("{} ({})", first.reads, first.kind)));
        lines.push(("workspace", first.workspace));
        let unit = if first.kind == "folder" {
            "file"
        } else {
            "record"
        };
        lines.push(("lag", counted(source.lag, unit)));
    }
    let watermarks = producer.watermarks.iter();
    lines.extend(watermarks.map(|it| ("position", watermark_words(&first.kind, it))));
    lines.push(("rejected", producer.set_aside_total.to_string()));
    let lines = lines
        .iter()
        .map(|(key, value)| format!("{key:<11}{}\n", terminal_line(value)));
    output.text(&lines.collect::<String>())?;
    if !source.nodes.is_empty() {
        let row = |on: &wire::SourceOnNode| {
            let counts = [on.accepted, on.duplicates, on.errors].map(|n| n.to_string());
            let state = [on.node.to_string(), source_state_word(on.state())];
            [&state[..], &counts, std::slice::from_ref(&on.last_error)].concat()
        };
        let headings = [
            "node",
            "state",
            "accepted",
            "duplicates",
            "errors",
            "last error",
        ];
        output.text("\n")?;
        output.table(&headings, source.nodes.iter().map(row).collect())?;
    }
    if !producer.set_aside.is_empty() {
        let row = |it: &wire::SetAsideRecord| {
            vec![instant(it.at.as_ref()), it.place.clone(), it.reason.clone()]
        };
        output.text("\n")?;
        let rows = producer.set_aside.iter().map(row).collect();
        output.table(&["rejected at", "place", "reason"], rows)?;
        remark(format_args!(
            "`journeyctl source record {} PLACE` prints a record and all of its errors",
            source.name
        ));
    }
    Ok(())
}

/// The content goes to standard output byte by byte, so that it can be mended and sent again.
fn record(record: &wire::SourceRecord) -> anyhow::Result<()> {
    let mut out = std::io::stdout().lock();
    if std::io::IsTerminal::is_terminal(&out) {
        // Whoever wrote it does not get to steer the terminal.
        let text = String::from_utf8_lossy(&record.content);
        writeln!(out, "{}", journey_types::terminal_text(text.trim_end()))?;
    } else {
        out.write_all(&record.content)?;
    }
    out.flush()?;
    for problem in &record.problems {
        remark(problem);
    }
    if record.problems.is_empty() {
        remark("the record is readable and valid under the published documents");
    }
    Ok(())
}

async fn resume(
    client: &Client,
    request: wire::ResumeSourceRequest,
    output: Output,
) -> anyhow::Result<()> {
    let source = one(client, &request.name).await?;
    let moved = client.resume_source(request).await?;
    let kind = source.nodes.first().map_or("", |on| &on.kind);
    let line = |it| format!("{} resumes from {}", source.name, watermark_words(kind, it));
    output.print_lines(&moved, moved.watermarks.iter().map(line))
}
