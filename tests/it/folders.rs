//! What earlier releases stored opens whole, says what it said then, and goes on.

mod cluster;
mod migration;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire::event_result::Status;
use journey_client::wire::outcome::Result as Outcome;
use journey_client::{Client, wire};
use journey_proto::v1::work_request::Request;
use journey_proto::v1::work_response::Response;
use journey_proto::v1::worker_service_client::WorkerServiceClient;
use serde_json::Value;
use tests::{
    BUSY, Ctl, IDS_REMEMBERED, LAPS, LAPS_AT_ONCE, NodeProcess, ReleaseDirectory, WAITING,
    differences, replay, report, wait_until,
};
use tokio_stream::StreamExt as _;

use crate::at_rest::expect_silent_rows;
use crate::world::{accept, counts, event, programs, send};

/// Releases whose directories are kept, by commit.
const RELEASES: [&str; 4] = ["a50e71b", "e7bdea4", "aac08dee", "6f3023a6"];
/// The releases without address records.
const RELEASES_BEFORE_FORMAT_4: [&str; 2] = ["a50e71b", "e7bdea4"];
/// Before anything of what customers wait for is due.
const AT_ONCE: Duration = Duration::from_secs(1);
/// After the timers that were near, with claims run out, and ids remembered still.
const LATER: Duration = Duration::from_hours(2);
/// Fails a test whose effect never arrives. Generous, because tests share the machine.
const EFFECT_WAIT_MAX: Duration = Duration::from_mins(2);
/// What a first start has written when it is killed for the first time; then twice as much each
/// time.
const FIRST_KILL_BYTES: u64 = 1024;

/// Compares the report of a release with today's.
fn expect_no_differences(release: &str, before: &Value, now: &Value) -> anyhow::Result<()> {
    let mut changed = differences(before, now);
    if RELEASES_BEFORE_FORMAT_4.contains(&release) {
        // The migration adds a turn to each customer with an address, which registers the address.
        changed.retain(|path| !path.contains("/sequence: ") && !path.contains("/updatedAt: "));
    }
    changed.retain(|path| !path.starts_with("/handed_over") && !path.starts_with("/left_at"));
    anyhow::ensure!(changed.is_empty(), "{}", changed.join("\n"));
    Ok(())
}

/// Everything that the release's binary reported is there; the turn that was paused has come to its
/// end.
async fn expect_whole(directory: &ReleaseDirectory, node: &NodeProcess) -> anyhow::Result<()> {
    let client = Client::connect(node.address()).await?;
    let laps = wait_until("the paused turn to end", || async {
        let counts = counts(&client, "laps").await.ok()?;
        let is_over = counts.steps.get("rest").is_some_and(|step| step.now == 1);
        is_over.then_some(counts)
    });
    let laps = laps.await?;
    assert_eq!((laps.entered, laps.parked), (1, 0), "{laps:?}");
    assert_eq!(laps.steps["lap"].entered, u64::from(LAPS_AT_ONCE));

    let ctl = Ctl::new(&programs(), node.address());
    let mut before = directory.report()?;
    // It was reported before that turn began.
    for part in ["journeys", "counts"] {
        before[part].as_object_mut().unwrap().remove("laps");
    }
    let now = report(&ctl)?;
    let release = directory.path().file_name().context("no release")?;
    expect_no_differences(&release.to_string_lossy(), &before, &now)?;
    let (before, now) = (&before["customers"], &now["customers"]);
    let number = |customers: &Value| customers.as_object().map_or(0, serde_json::Map::len);
    assert_eq!(number(now), number(before) + 1);
    assert_eq!(now[LAPS]["traits"]["laps"], f64::from(LAPS_AT_ONCE));
    Ok(())
}

/// Ids that were accepted are repeats for seven days.
async fn expect_repeats(client: &Client) -> anyhow::Result<()> {
    let mut events: Vec<_> = (0..IDS_REMEMBERED)
        .map(|id| event(BUSY, &id.to_string(), "ping"))
        .collect();
    events.extend((0..WAITING).map(|n| event(&format!("c{n}"), "once", "signed_up")));
    // Fewer than wait for one customer at most.
    for events in events.chunks(50) {
        let events = events.to_vec();
        let request = wire::IngestRequest { events, mode: 0 };
        let results = client.ingest(request).await?.results;
        let other = results.iter().find(|it| it.status() != Status::Duplicate);
        assert!(other.is_none(), "{other:?}");
    }
    Ok(())
}

async fn settle(client: &Client, effect: &wire::Effect, result: Outcome) -> anyhow::Result<()> {
    let outcome = wire::Outcome {
        effect_id: effect.effect_id.clone(),
        attempt: effect.attempt,
        result: result.into(),
        ..Default::default()
    };
    let outcomes = vec![outcome];
    let results = client.settle(wire::SettleRequest { outcomes }).await?;
    let status = results.results[0].status();
    assert_eq!(status, wire::outcome_result::Status::Recorded);
    Ok(())
}

/// Takes so many effects, by customer. The client's own session would give them back: by the
/// machine's clock they are long too late.
async fn effects(
    address: &str,
    n_effects: usize,
) -> anyhow::Result<BTreeMap<String, wire::Effect>> {
    let mut service = WorkerServiceClient::connect(address.to_owned()).await?;
    let subscribe = wire::Subscribe {
        worker: "tests".to_owned(),
        channels: ["email", "sms", "letter"].map(str::to_owned).to_vec(),
        queues: vec!["billing".to_owned()],
        ..Default::default()
    };
    let request = wire::WorkRequest {
        request: Some(Request::Subscribe(subscribe)),
    };
    let requests = tokio_stream::once(request).chain(tokio_stream::pending());
    let mut responses = service.work(requests).await?.into_inner();
    let mut taken = BTreeMap::new();
    while taken.len() < n_effects {
        let response = tokio::time::timeout(EFFECT_WAIT_MAX, responses.message()).await??;
        let response = response.ok_or_else(|| anyhow::anyhow!("the node ended the stream"))?;
        if let Some(Response::Effect(effect)) = response.response {
            taken.insert(effect.customer_id.clone(), effect);
        }
    }
    Ok(taken)
}

/// What was under way comes to its end, once.
async fn expect_to_go_on(directory: &ReleaseDirectory, node: &NodeProcess) -> anyhow::Result<()> {
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&programs(), node.address());
    expect_repeats(&client).await?;

    let soon = wait_until("the timers that were near", || async {
        let counts = counts(&client, "soon").await.ok()?;
        let late = counts.steps.get("late").map_or(0, |step| step.now);
        (late == 2).then_some(counts)
    });
    assert_eq!(soon.await?.timers_fired, 2);

    // What the worker had in hand when the process was killed, answered by its old name.
    let in_hand: Vec<wire::Effect> =
        serde_json::from_value(directory.report()?["handed_over"].take())?;
    for effect in &in_hand {
        let result = match effect.kind.as_str() {
            "task" => Outcome::Completed,
            _ => Outcome::Sent,
        };
        settle(&client, effect, result).await?;
    }
    for journey in ["pushed", "care"] {
        let counts = counts(&client, journey).await?;
        assert_eq!(counts.steps["rest"].now, counts.entered, "{counts:?}");
    }

    let replayed = ctl.run(&["deadletter", "replay", "--customer", "texted0"])?;
    assert!(replayed.stdout.contains("1 of 1 replayed"), "{replayed:?}");
    let taken = effects(node.address(), 3).await?;
    let names: Vec<&str> = taken.keys().map(String::as_str).collect();
    assert_eq!(names, ["lettered", "mailed", "texted0"]);
    for (customer, effect) in &taken {
        assert_eq!(effect.rendered["body"], format!("Hello {customer}"));
        settle(&client, effect, Outcome::Sent).await?;
    }

    let replayed = ctl.run(&["quarantine", "replay", "--customer", "poisoned"])?;
    assert!(replayed.stdout.contains("1 of 1 replayed"), "{replayed:?}");
    let parked = send(&client, event("panicking", "9", "ping")).await?;
    assert_eq!(parked.status(), Status::Rejected, "{parked:?}");
    ctl.run(&["quarantine", "release", "panicking"])?;
    for customer in ["panicking", "c0", BUSY, LAPS] {
        accept(&client, event(customer, "new", "profile_completed")).await?;
    }
    assert_eq!(counts(&client, "waiting").await?.completed, 1);
    Ok(())
}

/// Customers that the directory holds, by ids that nothing else is called.
const NAMED: [&str; 4] = ["texted0", "poisoned", "panicking", LAPS];

/// What the release stored as it was names nobody after a while, in any database.
async fn expect_encrypted(node: &mut NodeProcess, data: &Path) -> anyhow::Result<()> {
    let client = Client::connect(node.address()).await?;
    wait_until("everything to be sealed", || async {
        let upgrade = client.get_upgrade(wire::GetUpgradeRequest {}).await.ok()?;
        upgrade
            .nodes
            .iter()
            .all(|node| !node.holds_unsealed)
            .then_some(())
    })
    .await?;
    // The kill may have interrupted the migration, which then starts again.
    let is_migrated = || async { (migration::format_of(data).ok()? == "5").then_some(()) };
    wait_until("the storage migration", is_migrated).await?;
    assert!(node.terminate()?.success(), "{:#?}", node.log_lines());
    let n_rows = expect_silent_rows(data, &NAMED)?;
    assert!(n_rows > 50, "{n_rows} rows");
    Ok(())
}

#[test]
fn journals_of_released_binaries_lead_to_the_same_state_for_ever() -> anyhow::Result<()> {
    for release in RELEASES {
        let directory = ReleaseDirectory::of(release);
        let expected = std::fs::read_to_string(directory.path().join("journal.hash"))?;
        let hash = replay(&directory.path().join("journal.gz"))?;
        assert_eq!(format!("{hash:032x}"), expected.trim(), "{release}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn directories_of_released_binaries_open_whole_and_go_on() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    for release in RELEASES {
        let directory = ReleaseDirectory::of(release);
        let data = directory.unpack()?;
        let at_once = directory.programs(&programs(), AT_ONCE)?;
        let mut node = ReleaseDirectory::start(&at_once, data.path())?;
        expect_whole(&directory, &node).await?;
        node.kill()?;
        let later = directory.programs(&programs(), LATER)?;
        let mut node = ReleaseDirectory::start(&later, data.path())?;
        expect_to_go_on(&directory, &node).await?;
        expect_encrypted(&mut node, &data.path().join("data")).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn first_start_on_a_released_directory_may_be_killed_at_any_moment() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    for release in RELEASES {
        let directory = ReleaseDirectory::of(release);
        let data = directory.unpack()?;
        let programs = directory.programs(&programs(), AT_ONCE)?;
        let mut n_bytes = FIRST_KILL_BYTES;
        while ReleaseDirectory::kill_start(&programs, data.path(), n_bytes)? {
            n_bytes *= 2;
        }
        assert!(n_bytes > FIRST_KILL_BYTES, "it served before it was killed");
        let node = ReleaseDirectory::start(&programs, data.path())?;
        expect_whole(&directory, &node).await?;
    }
    Ok(())
}

/// The situations are listed in `tests/src/release/contacts.rs`.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn consent_and_suppressions_of_each_release_hold_after_the_upgrade() -> anyhow::Result<()> {
    for release in &RELEASES[1..] {
        expect_contacts(&ReleaseDirectory::of(release))
            .await
            .context(*release)?;
    }
    Ok(())
}

async fn expect_contacts(directory: &ReleaseDirectory) -> anyhow::Result<()> {
    let data = directory.unpack_contacts()?;
    let mut node =
        ReleaseDirectory::start(&directory.programs(&programs(), AT_ONCE)?, data.path())?;
    let ctl = Ctl::new(&programs(), node.address());
    let cause = |id: &str| {
        let consent = ctl.json(&["customer", "consent", id]).ok()?;
        consent["suppressed"][0]["cause"]
            .as_str()
            .map(str::to_owned)
    };
    assert_eq!(cause("ann").as_deref(), Some("complained"));
    let backfilled = wait_until("the backfill", || async {
        let explained = ctl.run(&["customer", "show", "fay"]).ok()?.stdout;
        cause("bob").filter(|_| explained.contains("timer at"))
    });
    assert_eq!(backfilled.await?, "complained");
    node.kill()?;

    let node = ReleaseDirectory::start(&directory.programs(&programs(), LATER)?, data.path())?;
    let client = Client::connect(node.address()).await?;
    for customer in ["ann", "bob", "cy"] {
        accept(&client, event(customer, "new", "published")).await?;
    }
    let refused = counts(&client, "news").await?.refused;
    assert_eq!(
        (refused["unreachable"], refused["no_consent"]),
        (2, 1),
        "{refused:?}"
    );
    let erased = send(&client, event("gus", "new", "published")).await?;
    assert_eq!(erased.reason, "ERASED");
    let taken = effects(node.address(), 3).await?;
    assert_eq!(taken.keys().collect::<Vec<_>>(), ["dee", "eve", "fay"]);
    assert_eq!(taken["dee"].rendered["body"], "2 items");
    assert_eq!(taken["eve"].address, "eve@home.example");
    assert_eq!(taken["fay"].kind, "call");
    Ok(())
}
