//! The global holdout on real nodes: its lift in the API, the CLI and the console, and its results
//! after a restore, a policy change and the loss of a node.

use std::time::Duration;

use journey_client::wire::arm_comparison::Verdict;
use journey_client::{Client, wire};
use journey_types::Value;
use tests::{ClusterProcess, NodeProcess, http_get, wait_until};

use crate::backup::restore;
use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{World, accept, event, event_with, programs, publish};

const POLICY: &str = "\
policy: house
purposes: { marketing: { default: granted } }
global_holdout:
  share: 25%
  period: spring
  goals:
    - { id: bought, event: bought, value: 20 }
    - { id: visited, event: visited }
";

/// Every tenth customer buys and every fifth visits, with or without the message. The message
/// persuades another three in ten to buy.
const POPULATION: &str = "\
content: hi
variants: [ { channel: push, body: Hi } ]
---
journey: offer
entry: [ { event: signed_up } ]
policy: { purpose: marketing }
steps:
  tell: { message: { content: hi, channels: [push] }, refused: alone, next: told }
  told: { split: [ { when: entry.properties.number % 10 < 4, next: buy }, { else: browse } ] }
  alone: { split: [ { when: entry.properties.number % 10 < 1, next: buy }, { else: browse } ] }
  buy: { emit: { event: bought }, next: browse }
  browse: { split: [ { when: entry.properties.number % 5 == 0, next: visit }, { else: end } ] }
  visit: { emit: { event: visited } }
";

const CUSTOMERS: u64 = 2_000;

fn sign_up(number: u64) -> wire::CustomerEvent {
    let properties = [("number", Value::Int(number.cast_signed()))];
    event_with(&format!("c{number}"), "1", "signed_up", &properties)
}

async fn periods(client: &Client) -> anyhow::Result<Vec<wire::GlobalHoldoutPeriod>> {
    let report = client.get_global_holdout_report(Default::default()).await?;
    Ok(report.periods)
}

/// The sizes of the treated group and of the holdout in the first period.
fn sizes(periods: &[wire::GlobalHoldoutPeriod]) -> [u64; 2] {
    let arms = &periods[0].results.as_ref().unwrap().arms;
    [arms[0].people, arms[1].people]
}

fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing in:\n{text}");
    }
}

#[tokio::test]
async fn the_report_recovers_a_true_lift_and_claims_no_other() -> anyhow::Result<()> {
    let mut world = World::with_journeys(&format!("{POLICY}---\n{POPULATION}")).await?;
    for first in (0..CUSTOMERS).step_by(500) {
        let events = (first..first + 500).map(sign_up).collect();
        let request = wire::IngestRequest { events, mode: 0 };
        world.client.ingest(request).await?;
    }
    let found = periods(&world.client).await?;
    let [n_treated, n_held_out] = sizes(&found);
    assert_eq!(n_treated + n_held_out, CUSTOMERS);
    let comparisons = &found[0].results.as_ref().unwrap().comparisons;
    let expected = [
        ("bought", Verdict::Better, 30.0),
        ("visited", Verdict::Undecided, 0.0),
        ("", Verdict::Better, 6.0),
    ];
    assert_eq!(comparisons.len(), expected.len());
    for (it, (goal, verdict, truth)) in comparisons.iter().zip(expected) {
        assert_eq!((it.goal.as_str(), it.verdict()), (goal, verdict), "{it:?}");
        assert!((it.low..it.high).contains(&truth), "{it:?}");
    }

    let printed = world.ctl.run(&["report", "--global-holdout"])?.stdout;
    let verdicts = [
        "treated is better than holdout: +",
        "treated against holdout: not decided yet",
    ];
    assert_contains(&printed, &verdicts);
    assert_contains(&printed, &["25%, period spring", "revenue lift: +"]);
    let page = |path: &str| http_get(world.node.http(), path).map(|it| it.body);
    assert_contains(&page("/console/global-holdout")?, &verdicts);
    assert_contains(&page("/console/policies")?, &["25% of customers get only"]);
    let other = ["--workspace", "other", "report", "--global-holdout"];
    assert_contains(&world.ctl.run(&other)?.stdout, &["no customers yet"]);

    check_customers(&world, n_held_out).await?;
    check_restore(&mut world, &found).await?;
    check_changes(&world, &found).await?;
    world.expect_no_warnings();
    Ok(())
}

/// The first customer of each group: the treated one, then the held-out one.
async fn one_of_each(client: &Client) -> anyhow::Result<[String; 2]> {
    let mut found = [None, None];
    for number in 0..100 {
        let request = wire::GetCustomerRequest {
            customer_id: format!("c{number}"),
            ..Default::default()
        };
        let customer = client.get_customer(request).await?.customer.unwrap();
        let status = customer.global_holdout.unwrap();
        assert!(status.joined_at.is_some(), "{status:?}");
        found[usize::from(status.held_out)].get_or_insert(customer.customer_id);
        if let [Some(treated), Some(held_out)] = &found {
            return Ok([treated.clone(), held_out.clone()]);
        }
    }
    anyhow::bail!("100 customers are in one group")
}

async fn check_customers(world: &World, n_held_out: u64) -> anyhow::Result<()> {
    let [treated, held_out] = one_of_each(&world.client).await?;
    let status = "In the global holdout: gets only service messages.";
    let explained = world.ctl.run(&["customer", "explain", &held_out])?.stdout;
    assert_contains(&explained, &[status, "customer is in the global holdout"]);
    for (id, is_shown) in [(&treated, false), (&held_out, true)] {
        let path = format!("/console/customers/default/{id}");
        let page = http_get(world.node.http(), &path)?.body;
        assert_eq!(page.contains(status), is_shown, "{page}");
    }
    let exported = world.ctl.run(&["customer", "export", &held_out])?.stdout;
    assert_contains(&exported, &["global_holdout", "spring"]);
    for (purpose, expected) in [("marketing", n_held_out), ("service", 0)] {
        let request = wire::CountAudienceRequest {
            purpose: purpose.to_owned(),
            channels: vec!["push".to_owned()],
            ..Default::default()
        };
        let counted = world.client.estimate_audience(request, Duration::MAX);
        let counted = counted.await?;
        let found = (counted.held_out, counted.reachable);
        assert_eq!(found, (expected, CUSTOMERS - expected), "{purpose}");
    }
    Ok(())
}

/// The results survive a crash, and a restored node has the same results and groups.
async fn check_restore(
    world: &mut World,
    expected: &[wire::GlobalHoldoutPeriod],
) -> anyhow::Result<()> {
    let path = |name: &str| world.directory.path().join(name);
    let data = path("restored");
    let [key, place] = ["backup.key", "backups"].map(|it| path(it).display().to_string());
    assert_eq!(world.ctl.run(&["backup", "new-key", &key])?.code, 0);
    world
        .node
        .set_environment("JOURNEY__BACKUP__KEY_FILE", &key);
    world.crash().await?;
    assert_eq!(periods(&world.client).await?, expected);
    world.ctl.json(&["backup", "create", "--to", &place])?;
    let restored = restore(&place, &key, &data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs(), &data, &[])?;
    let client = Client::connect(node.address()).await?;
    assert_eq!(periods(&client).await?, expected);
    assert_eq!(
        one_of_each(&client).await?,
        one_of_each(&world.client).await?
    );
    Ok(())
}

/// A merge leaves one person, an erasure keeps the totals, and another share starts from zero.
async fn check_changes(world: &World, before: &[wire::GlobalHoldoutPeriod]) -> anyhow::Result<()> {
    let [treated, held_out] = one_of_each(&world.client).await?;
    world
        .ctl
        .json(&["customer", "merge", &treated, &held_out])?;
    wait_until("the merge", || async {
        let request = wire::GetCustomerRequest {
            customer_id: treated.clone(),
            ..Default::default()
        };
        let customer = world.client.get_customer(request).await.ok()?.customer?;
        (!customer.identifiers.is_empty()).then_some(())
    })
    .await?;
    let merged = periods(&world.client).await?;
    let totals = [sizes(&merged), sizes(before)].map(|it| it[0] + it[1]);
    assert_eq!(totals, [CUSTOMERS - 1, CUSTOMERS]);
    world.ctl.json(&["customer", "erase", "c1000", "--yes"])?;
    assert_eq!(periods(&world.client).await?, merged);

    publish(&world.client, &POLICY.replace("25%", "10%")).await?;
    let restarted = wait_until("a customer to join the new period", || async {
        let id = format!("n{}", jiff::Timestamp::now().as_nanosecond());
        accept(&world.client, event(&id, "1", "signed_up"))
            .await
            .ok()?;
        let found = periods(&world.client).await.ok()?;
        (sizes(&found).iter().sum::<u64>() == 1).then_some(found)
    });
    let restarted = restarted.await?;
    let is_over = |it: &wire::GlobalHoldoutPeriod| it.results.as_ref().unwrap().is_over;
    assert_eq!(
        restarted.iter().map(is_over).collect::<Vec<_>>(),
        [false, true]
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_reports_the_same_totals_also_after_a_failover() -> anyhow::Result<()> {
    const N: u64 = 40;
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let first = client_of(&cluster, 0).await?;
    publish(&first, &format!("{POLICY}---\n{POPULATION}")).await?;
    for number in 0..N {
        accept_in_time(&first, sign_up(number)).await?;
    }
    let expected = wait_until("a report", || async { periods(&first).await.ok() }).await?;
    assert_eq!(sizes(&expected).iter().sum::<u64>(), N);
    cluster.node(0).kill()?;
    for at in 1..3 {
        let client = client_of(&cluster, at).await?;
        let found = wait_until("a report", || async { periods(&client).await.ok() }).await?;
        assert_eq!(found, expected);
    }
    Ok(())
}
