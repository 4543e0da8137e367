//! Records a release's data for consent, suppression, digests, merges and erasure.

use std::path::Path;

use serde_json::{Value, json};

use super::directory::{ReleaseDirectory, pack};
use crate::command::Ctl;
use crate::node_process::Programs;

const JOURNEYS: &str = include_str!("contacts.yaml");

/// The archive within a release's directory.
pub(super) const ARCHIVE: &str = "contacts.tar.gz";

/// Drives a node of the release into these situations, kills it, and packs its data:
///
/// | customer | situation |
/// |---|---|
/// | `ann` | has complained |
/// | `bob` | has the same address, and a queued message |
/// | `cy` | has unsubscribed |
/// | `dee` | has two items that wait for a digest |
/// | `eve` | is merged with `anonymous:1`, and has a queued message |
/// | `fay` | has paused everything, before a call to billing |
/// | `gus` | is erased |
pub(super) fn record(kept: &ReleaseDirectory, programs: &Programs) -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let mut node = ReleaseDirectory::start(programs, directory.path())?;
    let ctl = Ctl::new(programs, node.address());
    let run = |arguments: &[&str]| {
        let output = ctl.run(arguments)?;
        anyhow::ensure!(output.code == 0, "{arguments:?}: {output:?}");
        Ok(())
    };
    let file = directory.path().join("input").display().to_string();
    let event = |customer: &str, name: &str, properties: Value| {
        write_event(Path::new(&file), customer, name, &properties)?;
        run(&["ingest", &file])
    };
    let journeys = format!("{file}.yaml");
    std::fs::write(&journeys, JOURNEYS)?;
    run(&["journey", "publish", &journeys])?;
    for customer in ["ann", "cy", "dee", "eve", "gus"] {
        let email = format!("{customer}@home.example");
        event(customer, "identify", json!({ "email": email }))?;
    }
    event("bob", "identify", json!({ "email": "Ann@Home.example" }))?;
    event("dee", "published", json!({}))?;
    run(&["worker", "--limit", "1"])?;
    event("anonymous:1", "seen", json!({}))?;
    run(&["customer", "merge", "anonymous:1", "eve"])?;
    for customer in ["bob", "dee", "dee", "eve"] {
        event(customer, "published", json!({}))?;
    }
    event("ann", "message_complained", json!({ "channel": "email" }))?;
    event("cy", "unsubscribed", json!({}))?;
    event("fay", "overdue", json!({}))?;
    let pause = json!({ "purpose": "all_journeys", "granted": false });
    event("fay", "consent", pause)?;
    run(&["customer", "erase", "gus", "--yes"])?;
    node.kill()?;
    pack(directory.path(), &["data"], &kept.path().join(ARCHIVE))
}

fn write_event(file: &Path, customer: &str, name: &str, properties: &Value) -> anyhow::Result<()> {
    let now = jiff::Timestamp::now();
    let event = json!({
        "customer_id": customer,
        "id": now.as_nanosecond().to_string(),
        "name": name,
        "occurred_at": format!("{now:.3}"),
        "properties": properties,
    });
    Ok(std::fs::write(file, format!("{event}\n"))?)
}
