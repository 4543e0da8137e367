//! `journeyctl context`: list, set, clear.

use std::process::ExitCode;

use journey_client::wire;
use journey_types::{Value, read_json};

use crate::arguments::ContextCommand;
use crate::nodes::Nodes;
use crate::output::{Output, instant};

pub(crate) async fn run(
    command: ContextCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    let (name, value, span, place, speaker) = match command {
        ContextCommand::List { place } => {
            let workspace = place.workspace;
            let request = wire::ListContextRequest { workspace };
            list(&client.list_context(request).await?.facts, output)?;
            return Ok(ExitCode::SUCCESS);
        }
        ContextCommand::Set {
            name,
            value,
            span,
            place,
            speaker,
        } => (name, written(&value), span, place, speaker),
        ContextCommand::Clear {
            name,
            place,
            speaker,
        } => (name, String::new(), None, place, speaker),
    };
    let request = wire::SetContextRequest {
        name,
        value_json: value,
        for_ms: span.map_or(0, |span| span.ms().unsigned_abs()),
        by: speaker.by,
        workspace: place.workspace,
    };
    let fact = client.set_context(request).await?;
    let until = match &fact.until {
        Some(until) => format!(" until {}", instant(Some(until))),
        None => String::new(),
    };
    let text = format!("{} is {}{until}", fact.name, fact.value_json);
    output.print(&fact, text)?;
    Ok(ExitCode::SUCCESS)
}

/// What somebody typed as JSON: what reads as a number or a flag is one, the rest is text. The node
/// knows the type, and takes a number for a text that spells it.
fn written(typed: &str) -> String {
    match read_json(typed) {
        Ok(value @ (Value::Int(_) | Value::Double(_) | Value::Bool(_))) => value.to_string(),
        Ok(_) | Err(_) => Value::text(typed).to_string(),
    }
}

fn list(facts: &[wire::ContextFact], output: &Output) -> anyhow::Result<()> {
    let row = |fact: &wire::ContextFact| {
        let by = fact.said.as_ref().map_or("", |said| said.by.as_str());
        vec![
            fact.name.clone(),
            fact.value_json.clone(),
            instant(fact.until.as_ref()),
            by.to_owned(),
            fact.default_json.clone(),
        ]
    };
    let headings = ["variable", "value", "until", "set by", "default"];
    let empty = "no global variables are declared: publish a `context` document";
    output.print_list(&facts, &headings, facts.iter().map(row), empty)
}
