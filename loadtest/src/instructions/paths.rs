//! The main paths, on one partition in virtual time, so that each run does the same work.
//!
//! A path includes parsing JSON, the turn, the replica and a checkpoint to memory. It excludes the
//! network, Raft, encryption and the disk.

use std::sync::Arc;

use anyhow::{Context as _, anyhow, ensure};
use journey_customer::kernel::{Command, decide};
use journey_customer::profile::IngestMode;
use journey_model::{Catalog, JsonEventReader, LineDefaults, Source, check};
use journey_partition::{Answer, AnsweredEffects, Input, SoloOptions, SoloPartition};
use journey_types::{CatalogRevision, ClusterKey, TimeSpan, Timestamp, WorkspaceId};
use serde_json::{Map, Value, json};

use crate::scenario;
use crate::shop::data::{COLUMNS, EVENTS_PER_BATCH, Shop};
use crate::shop::{DOCUMENTS, TRAIT_CONDITION};

const N_CUSTOMERS: u32 = 1_000;
const N_EVENTS: u32 = 3_000;
/// The name and the number of items of each path, in the order of [`run_all`].
pub(super) const PATHS: [(&str, u32); 6] = [
    ("event", N_EVENTS),
    ("timer", N_CUSTOMERS),
    ("shop-list-row", N_CUSTOMERS),
    ("shop-past-event", N_EVENTS),
    ("shop-live-event", N_EVENTS),
    ("shop-segment", N_CUSTOMERS),
];
/// The C library function that marks the start and the end of a path. A release build has no
/// symbols of its own, and nothing else calls this function.
pub(super) const MARKER_FUNCTION: &str = "*getppid";
/// 2026-01-05T09:00:00Z.
const START: Timestamp = Timestamp::from_unix_ms(1_767_603_600_000);

/// Runs each path between two markers.
pub(crate) fn run_all() -> anyhow::Result<()> {
    run_small_customers()?;
    run_shop()
}

/// The journey of the scenario `advance`.
fn run_small_customers() -> anyhow::Result<()> {
    let mut solo = partition(&scenario::load("advance")?.journeys)?;
    let events = |name: &str, n_events: u32| {
        let event =
            |number| json!({ "customer_id": format!("c{}", number % N_CUSTOMERS), "name": name });
        lines(name, (0..n_events).map(event))
    };
    ingest(&mut solo, &events("started", N_CUSTOMERS), IngestMode::Live)?;
    let advanced = events("advanced", N_EVENTS);
    measure(&mut solo, |solo| ingest(solo, &advanced, IngestMode::Live))?;
    ensure!(
        solo.timers_left()? == u64::from(N_CUSTOMERS),
        "timers are missing"
    );
    let end = START.plus(TimeSpan::from_days(366));
    measure(&mut solo, |solo| Ok(solo.advance_to(end)?))?;
    ensure!(solo.timers_left()? == 0, "timers have not fired");
    Ok(())
}

/// The customers and the documents of `loadtest shop`.
fn run_shop() -> anyhow::Result<()> {
    let (mut shop, documents) = (Shop::new(N_CUSTOMERS, 1), DOCUMENTS.join("---\n"));
    let mut solo = partition(&documents)?;
    let rows = (0..N_CUSTOMERS as usize).flat_map(|number| events_of_row(&shop.row(number)));
    let rows = lines("row", rows);
    measure(&mut solo, |solo| ingest(solo, &rows, IngestMode::History))?;
    for (prefix, mode) in [("past", IngestMode::History), ("live", IngestMode::Live)] {
        let events = (0..N_EVENTS).map(|_| {
            let (customer_id, name, properties) = shop.event(true);
            json!({ "customer_id": customer_id, "name": name, "properties": properties })
        });
        let events = lines(prefix, events);
        measure(&mut solo, |solo| ingest(solo, &events, mode))?;
    }
    let segment = format!("---\nsegment: pro_in_uk\nwhen: '{TRAIT_CONDITION}'\n");
    let offer = Input::CatalogOffered(catalog(&(documents + &segment), 2)?);
    let n_turns = solo.core().counters().n_turns;
    measure(&mut solo, |solo| {
        solo.input(offer)?;
        Ok(solo.advance_to(START)?)
    })?;
    let n_turns = solo.core().counters().n_turns - n_turns;
    ensure!(n_turns >= shop.n_pro_in_uk, "the segment lacks members");
    Ok(())
}

/// Does work between two markers. It starts and ends without unwritten customers.
fn measure(
    solo: &mut SoloPartition,
    work: impl FnOnce(&mut SoloPartition) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let mark = || std::hint::black_box(std::os::unix::process::parent_id());
    solo.checkpoint()?;
    mark();
    work(solo)?;
    solo.checkpoint()?;
    mark();
    Ok(())
}

/// The two events of an imported row: its traits and its consent.
fn events_of_row(row: &str) -> [Value; 2] {
    let cells = COLUMNS.split(',').zip(row.split(','));
    let mut traits: Map<String, Value> = cells
        .map(|(name, cell)| (name.into(), cell.into()))
        .collect();
    let id = traits.remove("customer_id");
    traits.remove("consent.marketing");
    let consent = json!({ "purpose": "marketing", "granted": true });
    [
        json!({ "customer_id": id, "name": "identify", "properties": traits }),
        json!({ "customer_id": id, "name": "consent", "properties": consent }),
    ]
}

/// Gives each event an id and a time, and prints it as JSON.
fn lines(id_prefix: &str, events: impl Iterator<Item = Value>) -> Vec<String> {
    let line = |(number, mut event): (usize, Value)| {
        event["id"] = format!("{id_prefix}-{number}").into();
        event["occurred_at"] = START.to_string().into();
        event.to_string()
    };
    events.enumerate().map(line).collect()
}

fn ingest(solo: &mut SoloPartition, lines: &[String], mode: IngestMode) -> anyhow::Result<()> {
    let mut reader = JsonEventReader::new(LineDefaults::of(WorkspaceId::default_workspace()));
    for batch in lines.chunks(usize::try_from(EVENTS_PER_BATCH)?) {
        let mut commands = Vec::with_capacity(batch.len());
        for line in batch {
            let read = reader
                .read(line)
                .and_then(|events| events.into_iter().next().transpose());
            let event = read.map_err(|problem| anyhow!(problem.message))?;
            let event = event.context("a line has no event")?;
            commands.push((event.customer.clone(), Command::ingest(event, mode)));
        }
        for answer in solo.submit(commands)? {
            ensure!(
                matches!(answer, Answer::Done { .. }),
                "an event failed: {answer:?}"
            );
        }
    }
    Ok(())
}

fn partition(documents: &str) -> anyhow::Result<SoloPartition> {
    Ok(SoloPartition::in_memory(SoloOptions {
        decide,
        cluster_key: ClusterKey::new([1; 16]),
        start: START,
        catalog: catalog(documents, 1)?,
        hosted_customers_max: 100_000,
        dirty_size_bytes_max: usize::MAX,
        answers: AnsweredEffects::Nothing,
    })?)
}

fn catalog(documents: &str, revision: u64) -> anyhow::Result<Arc<Catalog>> {
    let report = check(&[Source::new("documents", documents)], &Catalog::default());
    ensure!(report.is_publishable(), "{}", report.render());
    let documents = report.documents.into_iter().map(|it| it.published(1));
    let documents: Vec<_> = documents.collect();
    Ok(Arc::new(Catalog::build(
        CatalogRevision::new(revision),
        &documents,
    )?))
}
