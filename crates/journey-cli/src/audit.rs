//! `journeyctl audit`: who changed what. The chain is checked here, not by the nodes that keep it.

use std::process::ExitCode;

use journey_client::wire;
use sha2::{Digest as _, Sha256};

use crate::arguments::{AuditCommand, KnownEntry};
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant};

pub(crate) async fn run(
    command: AuditCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    match command {
        AuditCommand::List { after } => list(&read(nodes, after).await?, output)?,
        AuditCommand::Verify { noted } => {
            let entries = read(nodes, 0).await?;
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

async fn read(nodes: &Nodes, mut after: u64) -> anyhow::Result<Vec<wire::AuditEntry>> {
    let client = nodes.connect().await?;
    let mut entries = Vec::new();
    loop {
        let page = client.list_audit(wire::ListAuditRequest { after }).await?;
        after = page.entries.last().map_or(after, |last| last.number);
        entries.extend(page.entries);
        if !page.more {
            return Ok(entries);
        }
    }
}

fn list(entries: &[wire::AuditEntry], output: &Output) -> anyhow::Result<()> {
    if output.is_json() {
        return output.json(&entries);
    }
    if entries.is_empty() {
        return output.text("the audit log is empty");
    }
    let row = |entry: &wire::AuditEntry| {
        vec![
            entry.number.to_string(),
            instant(entry.at.as_ref()),
            entry.caller.clone(),
            entry.call.clone(),
            entry.subject.clone(),
        ]
    };
    let columns = ["number", "at", "caller", "call", "details"];
    output.table(&columns, entries.iter().map(row).collect())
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
    for pair in entries.windows(2) {
        let (one, next) = (&pair[0], &pair[1]);
        if next.number != one.number + 1 || next.before.as_ref() != digest_of(one) {
            return Err(format!(
                "entry {} does not follow from entry {}: one of them was changed, or entries \
                 between them were removed",
                next.number, one.number
            ));
        }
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

/// As the API says how it is made.
fn digest_of(entry: &wire::AuditEntry) -> [u8; 32] {
    let at = entry.at.unwrap_or_default();
    let at_ms = at.seconds * 1_000 + i64::from(at.nanos) / 1_000_000;
    let mut digest = Sha256::new();
    digest.update(&entry.before);
    digest.update(entry.number.to_be_bytes());
    digest.update(at_ms.to_be_bytes());
    for text in [&entry.caller, &entry.call, &entry.subject] {
        digest.update(u32::try_from(text.len()).unwrap_or(u32::MAX).to_be_bytes());
        digest.update(text);
    }
    digest.finalize().into()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
