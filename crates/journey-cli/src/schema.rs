//! `journeyctl schema`: what came, held against what journeys need.

mod gaps;
mod infer;
mod inventory;

use std::process::ExitCode;

use self::inventory::Inventory;
use crate::arguments::SchemaCommand;
use crate::nodes::Nodes;
use crate::output::{Output, share, table_text};
use crate::seen_events::each_seen;

pub(crate) async fn run(
    command: SchemaCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let (SchemaCommand::Infer(seen) | SchemaCommand::Sources(seen) | SchemaCommand::Gaps(seen)) =
        &command;
    let mut inventory = Inventory::default();
    let n_bad = each_seen(seen, None, nodes, workspace, |it| {
        inventory.add(it.name.as_str(), it.source.as_str(), &it.properties)
    })
    .await?;
    match command {
        SchemaCommand::Infer(_) => {
            let schema = infer::document(&inventory);
            output.print(&serde_json::json!({ "schema": schema }), schema)?;
        }
        SchemaCommand::Sources(_) => output.print(&inventory.events, sources(&inventory))?,
        SchemaCommand::Gaps(_) => gaps::run(&inventory, nodes, workspace, output).await?,
    }
    Ok(ExitCode::from(u8::from(n_bad > 0)))
}

fn sources(inventory: &Inventory) -> String {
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
    table_text(
        &["source", "event", "events", "field", "type", "filled"],
        rows,
    )
}
