//! Files that are dropped into a directory.

use std::fs;

use anyhow::Context as _;
use journey_client::wire::producer_service_client::ProducerServiceClient;
use journey_client::wire::{AdvanceRequest, SourceState};
use tests::{http_get, metric};

use super::{Feed, SOURCE, config_of, survives_kills, wait_for};
use crate::world::{World, accept, event, publish, write_file};

struct Folder {
    directory: tempfile::TempDir,
    n_files: u32,
}

impl Folder {
    fn new() -> anyhow::Result<Self> {
        let directory = tempfile::tempdir()?;
        Ok(Self {
            directory,
            n_files: 0,
        })
    }
}

impl Feed for Folder {
    fn keys(&self) -> String {
        let path = self.directory.path().display();
        format!("kind = 'folder'\npath = '{path}'\nrest = '1ms'\n")
    }

    /// An empty list is no fault in a file, so another line stands for it.
    async fn write(&mut self, records: &[(u64, String)]) -> anyhow::Result<()> {
        let lines = records.iter().map(|(_, it)| it.replace("[]", "7") + "\n");
        let written = self.directory.path().join("next.part");
        fs::write(&written, lines.collect::<String>())?;
        self.n_files += 1;
        let name = format!("{:04}.jsonl", self.n_files);
        Ok(fs::rename(written, self.directory.path().join(name))?)
    }

    /// A writer dies in the middle of a file.
    async fn crash(&mut self) -> anyhow::Result<()> {
        Ok(fs::write(
            self.directory.path().join("next.part"),
            "{\"customer_id\"",
        )?)
    }
}

#[tokio::test]
async fn a_directory_is_read_once_over_kills() -> anyhow::Result<()> {
    survives_kills(&mut Folder::new()?).await.map(drop)
}

const MAP: &str = r#"
map: purchases
format: { delimiter: ",", header: true }
customer_id: { column: customer }
occurred_at: { column: day }
name: "{kind}"
id: "{row}"
"#;
const SCHEMA: &str = "schema: shop\nevents: { refund: { amount: double } }";
const ROWS: &str = "customer;day;kind\r\nann;2026-01-05;paid\r\nbob;zelda@example.org;paid\r\n\
                    gone;2026-01-05;paid\r\ncy;2026-01-06;paid\r\n";
const UNFIT: &str = r#"{"customer_id":"a","id":"1","name":"refund","occurred_at":"2026-01-05T09:00:00Z","properties":{"amount":"zelda"}}"#;

#[tokio::test]
async fn rejected_records_are_shown_everywhere_and_kept_nowhere() -> anyhow::Result<()> {
    let (feed, maps) = (Folder::new()?, tempfile::tempdir()?);
    let map = write_file(maps.path(), "map.yaml", MAP)?;
    let mut world =
        World::start_with(&config_of(&format!("{}map-file = '{map}'", feed.keys()))).await?;
    publish(&world.client, SCHEMA).await?;
    accept(&world.client, event("gone", "1", "seen")).await?;
    assert_eq!(
        world.ctl.run(&["customer", "erase", "gone", "--yes"])?.code,
        0
    );
    for (name, text) in [
        ("a zelda.csv", ROWS),
        ("b.json", UNFIT),
        ("c.zip", "PK\u{3}\u{4}\n"),
    ] {
        let written = write_file(maps.path(), name, text)?;
        fs::rename(written, feed.directory.path().join(name))?;
    }
    let source = wait_for(&world.client, "all to be read", |it| {
        it.lag == 0
            && it
                .producer
                .as_ref()
                .is_some_and(|it| it.set_aside_total == 4)
    })
    .await?;
    assert_eq!(source.nodes[0].accepted, 2);
    let listed = source.producer.unwrap_or_default().set_aside;
    let reasons = listed
        .iter()
        .map(|it| it.reason.split(':').next().unwrap_or_default());
    let mut reasons: Vec<&str> = reasons.collect();
    reasons.sort_unstable();
    assert_eq!(
        reasons,
        ["ERASED", "bad_time", "schema_refused", "unreadable"]
    );

    let list = world.ctl.run(&["source", "list"])?.stdout;
    let row: Vec<&str> = list
        .lines()
        .nth(1)
        .unwrap_or_default()
        .split_whitespace()
        .collect();
    assert_eq!(
        row[3..],
        ["reading", &source.nodes[0].node.to_string(), "0", "0", "4"]
    );
    let shown = world.ctl.run(&["source", "show", SOURCE])?.stdout;
    let page = http_get(world.node.http(), "/console/sources?source=feed")?.body;
    let mut told = String::new();
    for record in &listed {
        assert!(
            shown.contains(&record.place) && page.contains(&record.place),
            "{shown}{page}"
        );
        let printed = world
            .ctl
            .run(&["source", "record", SOURCE, &record.place])?;
        told += &(printed.stdout + &printed.stderr);
    }
    for words in [
        "a zelda.csv:3",
        "zelda@example.org",
        "schema_refused",
        "zip",
    ] {
        assert!(told.contains(words), "{told}");
    }
    let n_rejected = metric(&world.node, "journey_source_set_aside_total")?;
    assert_eq!(n_rejected.to_string(), "4");
    let kept = format!("{shown} {page} {:?}", world.node.log());
    assert!(!kept.contains("zelda"), "{kept}");

    let refused = world.ctl.run(&["source", "forget", SOURCE])?;
    assert!(refused.stderr.contains("remove it from"), "{refused:?}");
    world.file("node.toml", "")?;
    world.crash().await?;
    wait_for(&world.client, "no node", |it| {
        it.state() == SourceState::Absent
    })
    .await?;
    assert_eq!(world.ctl.run(&["source", "forget", SOURCE])?.code, 0);
    let none = world.ctl.run(&["source", "show", SOURCE])?;
    assert!(none.stderr.contains("there is no source"), "{none:?}");
    Ok(())
}

#[tokio::test]
async fn an_idle_directory_with_unequal_watermarks_does_not_block_a_resize() -> anyhow::Result<()> {
    let feed = Folder::new()?;
    let world = World::start_with(&config_of(&feed.keys())).await?;
    let source = wait_for(&world.client, "the source to be idle", |it| {
        it.state() == SourceState::Reading && it.producer.is_some()
    })
    .await?;
    // As after the restore of a backup whose partition 1 was marked later than partition 0.
    let mut watermarks = source.producer.context("no producer")?.watermarks;
    watermarks[0].next.as_mut().context("no position")?.serial += 1_000;
    let mut request = tonic::Request::new(AdvanceRequest {
        producer: SOURCE.to_owned(),
        watermarks,
        ..Default::default()
    });
    for header in ["journey-hop", "journey-hop-partitions"] {
        request.metadata_mut().insert(header, "1".parse()?);
    }
    let mut service = ProducerServiceClient::connect(world.node.address().to_owned()).await?;
    service.advance(request).await?;

    let resize = ["cluster", "resize", "--partitions", "3", "--yes"];
    let resized = world.ctl.run(&resize)?;
    assert_eq!(resized.code, 0, "{resized:?}");
    Ok(())
}
