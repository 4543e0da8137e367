//! `journeyctl schema`: what came, held against what journeys need.

mod gaps;
mod infer;
mod inventory;

use std::process::ExitCode;

use journey_event_files::read_events;
use journey_wire::read_map;

use self::inventory::Inventory;
use crate::arguments::{SchemaCommand, SeenArguments};
use crate::event::{ArchiveReader, Selection};
use crate::event_files::{bad_line_text, files_at, line_format, tell_remarks};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark, share};

pub(crate) async fn run(
    command: SchemaCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let (SchemaCommand::Infer(seen) | SchemaCommand::Sources(seen) | SchemaCommand::Gaps(seen)) =
        &command;
    let (inventory, n_bad) = read(seen, nodes, workspace).await?;
    match command {
        SchemaCommand::Infer(_) if output.is_json() => {
            output.json(&serde_json::json!({ "schema": infer::document(&inventory) }))?
        }
        SchemaCommand::Infer(_) => output.text(&infer::document(&inventory))?,
        SchemaCommand::Sources(_) => sources(&inventory, output)?,
        SchemaCommand::Gaps(_) => gaps::run(&inventory, nodes, workspace, output).await?,
    }
    Ok(ExitCode::from(u8::from(n_bad > 0)))
}

/// With the number of lines that do not read.
async fn read(
    seen: &SeenArguments,
    nodes: &Nodes,
    workspace: &str,
) -> anyhow::Result<(Inventory, u64)> {
    let (mut inventory, mut n_bad) = (Inventory::default(), 0);
    if seen.files.is_empty() {
        let mut reader = ArchiveReader::open(
            nodes,
            workspace,
            Selection {
                since: Some(seen.since),
                ..Selection::default()
            },
        )
        .await?;
        while let Some(received) = reader.next().await? {
            let event = received.event;
            inventory.add(
                &event.name,
                &event.source,
                &read_map(event.properties, &event.properties_json)?,
            )?;
        }
        remark(format_args!(
            "read {} of workspace {workspace}; {}",
            counted(reader.n_events(), "event"),
            reader.completeness()
        ));
    }
    let format = line_format(seen.map.as_deref(), workspace)?;
    for file in files_at(&seen.files) {
        let remarks = read_events(&file, &format, |_, read| match read {
            Ok(event) => inventory.add(
                event.name.as_str(),
                event.source.as_str(),
                &event.properties,
            ),
            Err(bad) => {
                n_bad += 1;
                if n_bad == 1 {
                    remark(bad_line_text(&bad));
                }
                Ok(())
            }
        });
        tell_remarks(&remarks?);
    }
    if n_bad > 0 {
        remark(format_args!(
            "left out {} that could not be read",
            counted(n_bad, "line")
        ));
    }
    Ok((inventory, n_bad))
}

fn sources(inventory: &Inventory, output: Output) -> anyhow::Result<()> {
    if output.is_json() {
        return output.json(&inventory.events);
    }
    let mut rows = Vec::new();
    for (event, source, sent) in inventory.iter() {
        let row = |field: &str, types: String, filled: String| {
            vec![
                source.to_owned(),
                event.to_owned(),
                sent.events.to_string(),
                field.to_owned(),
                types,
                filled,
            ]
        };
        if sent.fields.is_empty() {
            rows.push(row("-", String::new(), String::new()));
        }
        for (field, types) in &sent.fields {
            let words: Vec<&str> = types.keys().copied().collect();
            rows.push(row(
                field,
                words.join(", "),
                share(types.values().sum(), sent.events),
            ));
        }
    }
    rows.sort();
    output.table(
        &["source", "event", "events", "field", "type", "filled"],
        rows,
    )
}
