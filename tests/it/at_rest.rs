//! Nobody reads in a node's data directory who its customers are or what anybody said of them.

use std::fs;
use std::ops::Bound;
use std::path::Path;

use journey_storage::limits::{LOG_VALUE_SIZE_BYTES_MAX, STATE_SEGMENT_SIZE_BYTES};
use journey_storage::{
    CustomerDatabase, CustomerDatabaseOptions, Engine, Scan, SledEngine, SledOptions, WalEngine,
    WalOptions,
};
use journey_types::Value;
use tests::JOURNEYS;

use crate::world::{World, accept, event, event_with};

const CUSTOMERS: [&str; 4] = [
    "ann.smith@example.org",
    "ann.smythe@example.org",
    "+4915112345678",
    "a-4711-0815",
];
/// What else senders typed: an id, a name of an event that no journey knows, a property.
const SAID: [&str; 3] = ["order-31415", "looked_at_blue_shoes", "Paris in May"];

pub(crate) fn holds(bytes: &[u8], text: &str) -> bool {
    let mut parts = bytes.windows(text.len());
    parts.any(|part| part == text.as_bytes())
}

/// Opens the customer database of a stopped node below the encryption.
pub(crate) fn open_customers(data: &Path) -> anyhow::Result<CustomerDatabase> {
    let (path, cache_bytes) = (data.join("customers"), 8 << 20);
    anyhow::ensure!(CustomerDatabase::exists(&path), "no customer database");
    Ok(CustomerDatabase::open(CustomerDatabaseOptions {
        path,
        cache_bytes,
    })?)
}

/// Checks that no key or value in any database contains one of the texts. Returns the number of rows.
pub(crate) fn expect_silent_rows(data: &Path, typed: &[&str]) -> anyhow::Result<usize> {
    let mut n_rows = 0;
    let log = WalEngine::open(WalOptions::of_log(data.join("log/wal")))?;
    let state = SledEngine::open(SledOptions {
        path: data.join("state"),
        segment_size_bytes: STATE_SEGMENT_SIZE_BYTES,
        value_size_bytes_max: LOG_VALUE_SIZE_BYTES_MAX,
        cache_capacity_bytes: 16 << 20,
    })?;
    let customers = open_customers(data)?;
    let databases = [
        ("log", &log as &dyn Engine),
        ("state", &state),
        ("customers", &customers),
    ];
    for (database, engine) in databases {
        for name in engine.tree_names() {
            let tree = engine.tree(&name)?;
            for row in Scan::new(tree.as_ref(), Bound::Unbounded, Bound::Unbounded) {
                let (key, value) = row?;
                let told = typed.iter().find(|it| holds(&key, it) || holds(&value, it));
                assert_eq!(told, None, "in a row of {name} in {database}: {key:?}");
                n_rows += 1;
            }
        }
    }
    Ok(n_rows)
}

/// The same of every byte of every file.
pub(crate) fn expect_silent_files(directory: &Path, typed: &[&str]) -> anyhow::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            expect_silent_files(&path, typed)?;
        } else {
            let bytes = fs::read(&path)?;
            let told = typed.iter().find(|it| holds(&bytes, it));
            assert_eq!(told, None, "in {}", path.display());
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_data_directory_names_no_customer_and_tells_nothing_of_any() -> anyhow::Result<()> {
    let mut world = World::with_journeys(JOURNEYS).await?;
    let data = world.directory.path().join("data");
    let typed = [&CUSTOMERS[..], &SAID].concat();
    let property = [("question", Value::Text(SAID[2].to_owned()))];
    // A stop writes every row, a kill leaves most of it in the log.
    for (round, is_killed) in [(0, false), (1, true), (2, false)] {
        for customer in CUSTOMERS {
            let id = |name| format!("{}-{name}-{round}", SAID[0]);
            // A message that waits for a worker, a timer, and what only a profile remembers.
            for event in [
                event(customer, &id("a"), "started"),
                event_with(customer, &id("b"), "asked", &property),
                event_with(customer, &id("c"), SAID[1], &property),
            ] {
                accept(&world.client, event).await?;
            }
        }
        if is_killed {
            world.node.kill()?;
        } else {
            assert!(world.node.terminate()?.success());
        }
        expect_silent_files(&data, &typed)?;
        let n_rows = expect_silent_rows(&data, &typed)?;
        assert!(n_rows > 20, "{n_rows} rows");
        world.node.restart()?;
        world.client = journey_client::Client::connect(world.node.address()).await?;
    }
    for customer in CUSTOMERS {
        accept(&world.client, event(customer, "last", "started")).await?;
    }
    let told = world.ctl.run(&["customer", "export"])?;
    for customer in CUSTOMERS {
        assert!(told.stdout.contains(customer), "{told:?}");
    }
    Ok(())
}
