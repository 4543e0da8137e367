//! A node whose clock is wrong, in a cluster whose other clocks are right.

use journey_client::{Client, wire};
use tests::{ClusterProcess, Ctl, groups_at_rest, http_get, metric, wait_until};

use crate::cluster_world::{accept_in_time, client_of, customers_of};
use crate::world::{World, accept, event, programs, publish};

const PARTITIONS: u32 = 4;
const HOUR_MS: i64 = 3_600_000;
/// Each who signs up waits for a timer.
const REST: &str = "\
journey: rest
entry: [ { event: signed_up } ]
steps:
  rest: { delay: 200ms, next: end }
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn timers_of_a_node_whose_clock_is_an_hour_behind_fire_when_they_are_due()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 3, PARTITIONS).await?;
    let client = client_of(&cluster, 1).await?;
    publish(&client, REST).await?;
    let customers = customers_of(&client, PARTITIONS).await?;
    groups_at_rest(&cluster).await?;
    let behind = cluster.node(0);
    behind.terminate()?;
    let ahead_ms = (-HOUR_MS).to_string();
    behind.set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", &ahead_ms);
    behind.restart()?;
    wait_until("the node to lead again", || async {
        let n_led = metric(&cluster.nodes()[0], "raft_leader_partitions").ok()?;
        (n_led >= 1.0).then_some(())
    })
    .await?;
    for customer in customers.values() {
        accept_in_time(&client, event(customer, "up", "signed_up")).await?;
    }
    wait_until("every timer to fire", || async {
        let request = wire::GetJourneyCountsRequest {
            id: "rest".to_owned(),
            version: 0,
            allow_partial: false,
        };
        let counts = client.get_journey_counts(request).await.ok()?.counts?;
        (counts.completed == customers.len() as u64).then_some(())
    })
    .await?;

    let skew = metric(&cluster.nodes()[0], "journey_clock_skew_seconds")?;
    assert!((-3_601.0..-3_599.0).contains(&skew), "{skew}");
    let ctl = Ctl::new(&programs(), cluster.nodes()[1].address());
    let health = ctl.run(&["cluster", "health"])?;
    assert_eq!(health.code, 10, "{health:?}");
    assert!(health.stdout.contains("behind most nodes"), "{health:?}");
    let log = cluster.nodes()[0].log_lines().join("\n");
    assert!(log.contains("behind most nodes"), "{log}");
    Ok(())
}

/// The nodes are put two days ahead while they are down.
const TWO_DAYS_AHEAD_MS: &str = "172800000";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_was_down_for_two_days_asks_before_timers_fire() -> anyhow::Result<()> {
    let mut world = World::with_journeys(REST_FOR_A_DAY).await?;
    accept(&world.client, event("anna", "up", "signed_up")).await?;
    world
        .node
        .set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", TWO_DAYS_AHEAD_MS);
    world.crash().await?;
    let hint = "run `journeyctl node clock accept`";
    wait_until("the node to say that timers wait", || async {
        let log = world.node.log_lines().join("\n");
        log.contains(hint).then_some(())
    })
    .await?;
    assert_eq!(completed(&world.client).await?, 0);
    let health = http_get(world.node.http(), "/healthz?verbose")?.body;
    assert!(health.contains(hint), "{health}");

    let accepted = world.ctl.run(&["node", "clock", "accept"])?;
    assert_eq!(
        (accepted.code, accepted.stdout.trim()),
        (0, "timers of 2 partitions resumed")
    );
    wait_until("the timer to fire", || async {
        (completed(&world.client).await.ok()? == 1).then_some(())
    })
    .await?;
    let again = world.ctl.run(&["node", "clock", "accept"])?;
    assert_eq!(
        again.stdout.trim(),
        "no timers are waiting for the clock to be accepted"
    );
    Ok(())
}

/// Each who signs up waits for a day.
const REST_FOR_A_DAY: &str = "\
journey: rest
entry: [ { event: signed_up } ]
steps:
  rest: { delay: 24h, next: end }
";

async fn completed(client: &Client) -> anyhow::Result<u64> {
    let request = wire::GetJourneyCountsRequest {
        id: "rest".to_owned(),
        version: 0,
        allow_partial: false,
    };
    let counts = client.get_journey_counts(request).await?.counts;
    Ok(counts.map_or(0, |counts| counts.completed))
}
