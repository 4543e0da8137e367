//! Reads the audit log and verifies its hash chain, without trusting the digests that a node reports.

use ring::digest::{Context, SHA256};

use crate::{Client, ClientError, wire};

/// Reads all entries after a number, oldest first.
///
/// # Errors
/// When a call fails.
pub async fn read(client: &Client, mut after: u64) -> Result<Vec<wire::AuditEntry>, ClientError> {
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

/// Describes the first place at which the chain is broken. Returns `None` if it is intact.
#[must_use]
pub fn first_break(entries: &[wire::AuditEntry]) -> Option<String> {
    let mut pairs = entries.iter().zip(entries.iter().skip(1));
    let (one, next) =
        pairs.find(|(one, next)| next.number != one.number + 1 || next.before != digest_of(one))?;
    Some(format!(
        "entry {} does not follow from entry {}: one of them was changed, or entries between them \
         were removed",
        next.number, one.number
    ))
}

/// Computes an entry's digest, as `AuditEntry` in the API defines it.
#[must_use]
pub fn digest_of(entry: &wire::AuditEntry) -> Vec<u8> {
    let at = entry.at.unwrap_or_default();
    let at_ms = at.seconds * 1_000 + i64::from(at.nanos) / 1_000_000;
    let mut digest = Context::new(&SHA256);
    digest.update(&entry.before);
    digest.update(&entry.number.to_be_bytes());
    digest.update(&at_ms.to_be_bytes());
    for text in [&entry.caller, &entry.call, &entry.subject] {
        digest.update(&u32::try_from(text.len()).unwrap_or(u32::MAX).to_be_bytes());
        digest.update(text.as_bytes());
    }
    digest.finish().as_ref().to_vec()
}
