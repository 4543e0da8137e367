//! Decisions and journeys that work together, on real nodes; evaluation on a public log.

use futures::future::try_join_all;
use journey_client::{Client, wire};
use serde_json::json;
use tests::{ClusterProcess, Ctl, wait_until};

use crate::cluster_world::client_of;
use crate::identities::{said, tell};
use crate::world::{World, counts, programs, publish};

async fn decide(client: &Client, customer: &str) -> anyhow::Result<wire::DecideResponse> {
    let request = wire::DecideRequest {
        customer_id: customer.to_owned(),
        placement: "home".to_owned(),
        ..Default::default()
    };
    wait_until("a decision", || async {
        client.decide(request.clone()).await.ok()
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_nodes_learn_together_and_forget_nothing_when_all_are_killed() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    let ctl = Ctl::new(&programs(), &cluster.addresses().join(","));
    publish(
        &client,
        "policy: p\nplacements: { home: { arms: [news, sale], learn: thompson, window: 1s } }",
    )
    .await?;
    let ids: Vec<String> = (0..40).map(|n| format!("c{n}")).collect();
    try_join_all(ids.iter().map(|id| decide(&client, id))).await?;
    (0..3).try_for_each(|at| cluster.node(at).kill())?;
    cluster.restart(&[0, 1, 2])?;
    // A call that was repeated after its window is one more.
    let n_cases = |text: &str| {
        text.split("after ")
            .skip(1)
            .filter_map(|it| it.split(' ').next()?.parse::<u32>().ok())
            .sum::<u32>()
    };
    wait_until("all windows to close", || async {
        let learned = client
            .get_learned(wire::GetLearnedRequest {
                name: "home".to_owned(),
                ..Default::default()
            })
            .await
            .ok()?;
        (learned.arms.iter().map(|it| it.cases).sum::<f64>() >= 40.0).then_some(())
    })
    .await?;
    assert!(
        said(&ctl, &["decision", "report", "home"])
            .await?
            .contains("control")
    );
    let evaluated = said(
        &ctl,
        &[
            "decision",
            "evaluate",
            "home",
            "--policy",
            "event.properties.offered",
        ],
    )
    .await?;
    assert!(
        evaluated.split(' ').next().unwrap().parse::<u32>()? >= 40,
        "{evaluated}"
    );
    said(&ctl, &["customer", "merge", "c1", "c2"]).await?;
    wait_until("one partition to know the cases of all", || async {
        (n_cases(&said(&ctl, &["decision", "ask", "c1", "home"]).await.ok()?) >= 40).then_some(())
    })
    .await
}

const REFERRAL: &str = "
journey: refer
entry: [ { event: referred } ]
steps:
  begin: { start_journey: { journey: thank, input: { to: entry.properties.to } }, next: rest }
  rest: { delay: 100ms, next: signal }
  signal: { signal_journey: { journey: thank, event: now }, next: wait }
  wait: { await_journey: { journey: thank } }
---
journey: thank
entry: [ { api: enroll } ]
steps:
  both: { parallel: { branches: [at_once, wait] } }
  at_once: { emit: { event: point, to: input.to } }
  wait: { wait_until: [ { event: now, next: later }, { after: 9d } ] }
  later: { emit: { event: point, to: input.to } }
---
journey: points
entry: [ { event: point } ]
steps: { add: { update: { traits.points: history.count('point') } } }
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn starts_signals_and_events_for_others_happen_once_over_kills() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, REFERRAL).await?;
    for (round, killed) in [&[1][..], &[0, 1, 2]].into_iter().enumerate() {
        let events: Vec<_> = (0..25)
            .map(|n| {
                (
                    format!("new{round}-{n}"),
                    json!({ "to": format!("old{}", n % 7) }).to_string(),
                )
            })
            .collect();
        try_join_all(
            events
                .iter()
                .map(|(id, properties)| tell(&client, id, "referred", properties)),
        )
        .await?;
        killed.iter().try_for_each(|at| cluster.node(*at).kill())?;
        cluster.restart(killed)?;
    }
    for (journey, n) in [("refer", 50), ("thank", 50), ("points", 100)] {
        let found = wait_until(journey, || async {
            counts(&client, journey)
                .await
                .ok()
                .filter(|it| it.completed >= n)
        })
        .await?;
        assert_eq!(
            (found.entered, found.completed, found.active, found.people),
            (n, n, 0, 0),
            "{journey}"
        );
    }
    Ok(())
}

/// The Open Bandit Dataset of ZOZO (Saito and others, arXiv 2008.07146). The expected numbers are
/// those of its authors' package `obp` 0.4.1 for the uniform policy, whose own log has a click rate
/// of 0.0046.
#[tokio::test]
async fn an_evaluation_gives_the_estimates_of_the_published_method() -> anyhow::Result<()> {
    let world = World::start().await?;
    let map = world.file("log.yaml", "
map: log
format: { delimiter: ',', header: true }
customer_id: { column: user_feature_0 }
occurred_at: { column: timestamp }
name: decision_closed
id: '{row}'
properties: { placement: men, arm: '{item_id}', reward: { column: click, type: int }, propensity: { column: propensity_score, type: double } }
")?;
    for (log, expected) in [
        ("bts", [0.003_008_626_327, 0.003_189_423_162]),
        ("random", [0.0046, 0.0046]),
    ] {
        let Some(path) = tests::real_data(&format!("obd_men/{log}_men.csv.gz")) else {
            return Ok(());
        };
        let found = world.ctl.json(&[
            "decision",
            "evaluate",
            "men",
            "--policy",
            "1.0 / 34.0",
            "--map",
            &map,
            path.to_str().unwrap(),
        ])?;
        let told = |estimate: &str, field: &str| found[estimate][field].as_f64().unwrap();
        assert!(
            (told("weighted", "value") - expected[0]).abs()
                + (told("normalised", "value") - expected[1]).abs()
                < 1e-10,
            "{found}"
        );
        assert!(
            (told("normalised", "low")..told("normalised", "high")).contains(&0.0046),
            "{found}"
        );
    }
    Ok(())
}

#[test]
fn the_load_test_asks_both_placements() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let ran = programs()
        .command("loadtest")
        .args([
            "decide",
            "--customers",
            "2000",
            "--seconds",
            "1",
            "--events-per-second",
            "20",
        ])
        .output()?;
    let told = String::from_utf8([ran.stdout, ran.stderr].concat())?;
    assert!(
        ran.status.success() && told.contains("learned: at most"),
        "{told}"
    );
    Ok(())
}
