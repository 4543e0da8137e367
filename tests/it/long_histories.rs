//! Imports of files in which one customer has many events in a row.

use journey_types::limits::DEDUPE_IDS_MAX;
use serde_json::{Value, json};

use crate::world::World;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_customer_with_too_many_events_does_not_stop_an_import() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let world = World::start_with("").await?;
    let bot = (0..DEDUPE_IDS_MAX + 300).map(|id| ("bot".to_owned(), id));
    let others = (0..100).map(|n| (format!("c{n}"), 0));
    let lines = bot.chain(others).map(|(customer, id)| {
        let (id, at) = (id.to_string(), "2026-01-05T09:00:00Z");
        json!({ "customer_id": customer, "id": id, "name": "seen", "occurred_at": at }).to_string()
    });
    let file = world.file("events.jsonl", &lines.collect::<Vec<_>>().join("\n"))?;

    let output = world
        .ctl
        .run(&["ingest", "--history", &file, "-o", "json"])?;

    assert_eq!(output.code, 1, "{output:?}");
    let first_rejected = format!("events.jsonl:{}: HOT_CUSTOMER", DEDUPE_IDS_MAX + 1);
    assert!(output.stderr.contains(&first_rejected), "{output:?}");
    let totals: Value = serde_json::from_str(&output.stdout)?;
    assert_eq!(totals["accepted"], DEDUPE_IDS_MAX + 100);
    assert_eq!(totals["rejected"], 300);
    Ok(())
}
