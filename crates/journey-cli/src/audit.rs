//! `journeyctl audit`: who changed what. The chain is checked here, not by the nodes that keep it.

use std::process::ExitCode;

use journey_client::audit::{digest_of, first_break, read};
use journey_client::wire;

use crate::arguments::{AuditCommand, KnownEntry};
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant};

pub(crate) async fn run(
    command: AuditCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    match command {
        AuditCommand::List { after } => list(&read(&client, after).await?, output)?,
        AuditCommand::Verify { noted } => {
            let entries = read(&client, 0).await?;
            let verdict = check(&entries, noted.as_ref());
            let is_sound = verdict.is_ok();
            output.text(&verdict.unwrap_or_else(|fault| fault))?;
            if !is_sound {
                return Ok(ExitCode::FAILURE);
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn list(entries: &[wire::AuditEntry], output: &Output) -> anyhow::Result<()> {
    let row = |entry: &wire::AuditEntry| {
        vec![
            entry.number.to_string(),
            instant(entry.at.as_ref()),
            entry.caller.clone(),
            entry.call.clone(),
            entry.outcome.clone(),
            entry.subject.clone(),
        ]
    };
    let columns = ["number", "at", "caller", "call", "outcome", "details"];
    let rows = entries.iter().map(row);
    output.print_list(&entries, &columns, rows, "the audit log is empty")
}

/// What holds of the chain, or what does not.
fn check(entries: &[wire::AuditEntry], noted: Option<&KnownEntry>) -> Result<String, String> {
    let Some((first, last)) = entries.first().zip(entries.last()) else {
        return match noted {
            None => Ok("the audit log is empty".to_owned()),
            Some(noted) => Err(format!(
                "entry {} is missing: the chain was replaced",
                noted.number
            )),
        };
    };
    if let Some(reason) = first_break(entries) {
        return Err(reason);
    }
    if let Some(noted) = noted {
        let found = entries.iter().find(|entry| entry.number == noted.number);
        match found {
            Some(found) if hex(&digest_of(found)) == noted.digest => {}
            // Its digest stands in the one behind it.
            None if noted.number + 1 == first.number && hex(&first.before) == noted.digest => {}
            None if noted.number < first.number => {
                return Err(format!(
                    "entry {} is older than the oldest retained entry, {}: record the latest \
                     entry more often",
                    noted.number, first.number
                ));
            }
            Some(_) | None => {
                return Err(format!(
                    "entry {} does not match the recorded hash: the chain was rewritten",
                    noted.number
                ));
            }
        }
    }
    Ok(format!(
        "{} verified, {} to {}; the last is\n{}:{}",
        counted(entries.len(), "entry"),
        first.number,
        last.number,
        last.number,
        hex(&digest_of(last))
    ))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
