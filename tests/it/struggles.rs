//! Struggle detection on the shop sessions, and learned bad outcomes on a node.

use std::collections::BTreeSet;
use std::fmt::Write;

use futures::future::try_join_all;
use journey_client::wire;
use serde_json::json;
use tests::{http_get, wait_until};

use crate::world::{World, accept, event};

/// The names of the signals that a simulation found predictive for an outcome.
fn predictive(outcome: &serde_json::Value) -> BTreeSet<&str> {
    let signals = outcome["signals"].as_array().into_iter().flatten();
    let signals = signals.filter(|it| it["is_predictive"] == true);
    signals.filter_map(|it| it["name"].as_str()).collect()
}

/// The synthetic sessions of the package `retentioneering`, under the default detectors. A struggle that
/// lasts into the customer's next session counts as a false alarm. The manual quotes these numbers.
#[tokio::test]
async fn shop_sessions_with_a_failed_payment_reach_a_struggle() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(path) = tests::real_data("shop_sessions/sessions.csv.gz") else {
        return Ok(());
    };
    let text = std::io::read_to_string(flate2::read::GzDecoder::new(std::fs::File::open(path)?))?;
    let rows: Vec<Vec<&str>> = text
        .lines()
        .skip(1)
        .map(|it| it.split(',').collect())
        .collect();
    let failures = rows
        .iter()
        .filter(|row| ["payment_error", "checkout_bug"].contains(&row[2]));
    let bad: BTreeSet<&str> = failures.map(|row| row[1]).collect();
    let mut events = String::new();
    for (id, row) in rows.iter().enumerate() {
        let line = json!({
            "customer_id": row[0], "id": id.to_string(), "name": row[2],
            "occurred_at": format!("{}Z", row[3].replace(' ', "T")),
            "properties": { "session": row[1], "is_bad": bad.contains(row[1]) },
        });
        writeln!(events, "{line}")?;
    }
    // Each journey counts the sessions in which `struggle.active` is true after any event.
    let mut yaml = include_str!("struggles/shop.yaml").to_owned();
    let names: BTreeSet<&str> = rows.iter().map(|row| row[2]).collect();
    for (journey, is_bad) in [("found", true), ("false_alarms", false)] {
        let condition = format!("struggle.active && event.properties.is_bad == {is_bad}");
        let entries = names
            .iter()
            .map(|it| json!({ "event": it, "where": condition }));
        let document = json!({
            "journey": journey, "entry": entries.collect::<Vec<_>>(), "key": "event.properties.session",
            "steps": { "wait": { "delay": "1d" } },
        });
        writeln!(yaml, "---\n{document}")?;
    }
    let world = World::start().await?;
    let (yaml, events) = (
        world.file("j.yaml", &yaml)?,
        world.file("e.jsonl", &events)?,
    );
    let report = world
        .ctl
        .json(&["simulate", "--journeys", &yaml, "--events", &events])?;
    let [found, false_alarms] =
        ["found", "false_alarms"].map(|it| report["journeys"][it]["entered"].as_f64().unwrap());
    let (recall, precision) = (found / bad.len() as f64, found / (found + false_alarms));
    let summary = format!("found {found} of {}, and {false_alarms} others", bad.len());
    assert!(
        (0.7..=1.0).contains(&recall) && precision >= 0.6,
        "{summary}"
    );
    assert_eq!(summary, "found 59 of 59, and 0 others", "update the manual");

    let outcomes = &report["bad_outcomes"];
    assert_eq!(outcomes[0]["name"], "abandoned");
    for outcome in [&outcomes[0], &outcomes[1]] {
        let signals = predictive(outcome);
        assert!(signals.contains("payment_error"), "{outcome}");
        assert!(
            signals.is_disjoint(&["product_view", "search", "error_page"].into()),
            "{outcome}"
        );
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_learns_a_signal_and_reports_it_after_a_crash() -> anyhow::Result<()> {
    let policy =
        "policy: p\nbad_outcomes: { abandoned: { after: go, without: purchase, within: 15s } }";
    let mut world = World::with_journeys(policy).await?;
    let client = &world.client;
    try_join_all((0..80).map(|n| async move {
        let last = if n % 4 == 0 {
            "<b>coupon</b>"
        } else {
            "purchase"
        };
        for name in ["go", "seen", last] {
            accept(client, event(&format!("c{n}"), name, name)).await?;
        }
        anyhow::Ok(())
    }))
    .await?;
    world.crash().await?;
    let report = wait_until("all cases to close", || async {
        let request = wire::GetLearnedRequest {
            name: "abandoned".to_owned(),
            ..Default::default()
        };
        let report = world
            .client
            .get_learned(request)
            .await
            .ok()?
            .bad_outcomes
            .pop()?;
        (report.cases == 80).then_some(report)
    })
    .await?;
    let signals: Vec<_> = report
        .signals
        .iter()
        .map(|it| (it.name.as_str(), it.is_predictive))
        .collect();
    assert_eq!(
        signals,
        [("<b>coupon</b>", true), ("seen", false)],
        "{report:?}"
    );

    let printed = world
        .ctl
        .run(&["decision", "report", "bad_outcomes"])?
        .stdout;
    let words = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        words.contains("of 80 closed cases") && words.contains("event <b>coupon</b> 20 1.00"),
        "{printed}"
    );
    let page = |path| http_get(world.node.http(), path).map(|it| it.body);
    assert!(page("/console/policies")?.contains("View signals"));
    assert!(page("/console/bad-outcomes")?.contains("&lt;b&gt;coupon&lt;/b&gt; <span"));

    // The partitions get the model within about a second.
    let n_tried = std::cell::Cell::new(0);
    wait_until("a new customer's risk to rise", || async {
        let customer_id = format!("new{}", n_tried.replace(n_tried.get() + 1));
        for name in ["go", "<b>coupon</b>"] {
            accept(&world.client, event(&customer_id, name, name))
                .await
                .ok()?;
        }
        let request = wire::IdentifierRequest {
            customer_id,
            ..Default::default()
        };
        let risks = world.client.get_emotion(request).await.ok()?.risks;
        (*risks.get("abandoned")? > 0.9).then_some(())
    })
    .await
}
