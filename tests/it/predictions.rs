//! Predictions on the CDNOW purchases: a node's errors beside those of the `lifetimes` package, and
//! the coverage of a journey's intervals in a simulation.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_client::{Client, wire};
use serde_json::{Value, json};
use tests::{cdnow, long_tests_wanted, slow_tests_wanted, wait_until};

use crate::simulate::{date, day};
use crate::world::{World, publish};

/// Written by `predictions/reference.py`.
const REFERENCE: &str = include_str!("predictions/reference.json");

const POLICY: &str = "
policy: shop
purchases: { event: purchase, value: total, churn_after: 273d, horizon: 273d }
";
const SEGMENT: &str = "segment: at_risk\nwhen: customer.churn_risk > 0.8";

const REPURCHASE: &str = "
journey: repurchase
entry: [ { event: purchase } ]
key: event.id
goals: [ { id: again, event: purchase, where: event.occurred_at > entry.occurred_at, match_key: false } ]
predict:
  within: 30d
  features: { orders: \"history.count('purchase')\", spent: \"history.sum('purchase', 'total')\" }
steps:
  wait: { delay: 31d }
";

/// A customer, a day and the value as text.
type Purchase = (String, i64, String);

/// The purchases of the customers whose id is a multiple of the returned number.
fn purchases() -> anyhow::Result<Option<(u32, Vec<Purchase>)>> {
    let Some(path) = long_tests_wanted().then(cdnow).flatten() else {
        return Ok(None);
    };
    let every = if slow_tests_wanted() { 1 } else { 10 };
    let mut purchases = Vec::new();
    for line in std::fs::read_to_string(path)?.lines().skip(1) {
        if let [id, when, _, value] = line.split_whitespace().collect::<Vec<_>>()[..]
            && id.parse::<u32>()?.is_multiple_of(every)
        {
            purchases.push((id.to_owned(), day(when), value.to_owned()));
        }
    }
    Ok(Some((every, purchases)))
}

/// The purchases as events, moved by some days.
fn events(purchases: &[Purchase], shift: i64) -> String {
    let event = |(n, (id, when, value)): (usize, &Purchase)| {
        let (year, month, day) = date(when + shift);
        let event = json!({
            "customer_id": id, "id": format!("p{n}"), "name": "purchase",
            "occurred_at": format!("{year}-{month:02}-{day:02}T00:00:00Z"),
            "properties": { "total": value },
        });
        format!("{event}\n")
    };
    purchases.iter().enumerate().map(event).collect()
}

async fn predictions(client: &Client, id: &str) -> anyhow::Result<wire::CustomerPredictions> {
    let request = wire::GetCustomerRequest {
        customer_id: id.to_owned(),
        ..Default::default()
    };
    let customer = client.get_customer(request).await?.customer;
    Ok(customer.and_then(|it| it.predictions).unwrap_or_default())
}

async fn wait_for_model(world: &World, id: &str, n_customers: usize) -> anyhow::Result<()> {
    wait_until("a model of all customers", || async {
        let found = predictions(&world.client, id).await.ok()?;
        (found.model_customers == n_customers as u64 && found.churn_risk.is_some()).then_some(())
    })
    .await
}

/// Compares the errors with the reference, and returns the number of customers at risk.
async fn expect_accuracy(
    world: &World,
    ids: &BTreeSet<&str>,
    future: &[Purchase],
    reference: &Value,
) -> anyhow::Result<usize> {
    let mut outcomes: BTreeMap<&str, (BTreeSet<i64>, f64)> = BTreeMap::new();
    for (id, when, value) in future {
        let (days, total) = outcomes.entry(id).or_default();
        days.insert(*when);
        *total += value.parse::<f64>()?;
    }
    let calls: Vec<_> = ids
        .iter()
        .map(|id| predictions(&world.client, id))
        .collect();
    let all: Vec<_> = stream::iter(calls).buffered(16).try_collect().await?;
    let (mut squares, mut risks, mut churned) = ([0.0; 2], 0.0, 0.0);
    for (id, it) in ids.iter().zip(&all) {
        let (days, total) = outcomes.remove(id).unwrap_or_default();
        squares[0] += (it.expected_purchases() - days.len() as f64).powi(2);
        squares[1] += (it.expected_value() - total).powi(2);
        risks += it.churn_risk();
        churned += f64::from(days.is_empty());
    }
    let n = ids.len() as f64;
    let errors = squares.map(|it| (it / n).sqrt());
    let (risk, churn) = (risks / n, churned / n);
    eprintln!("RMSE {errors:?}, reference {reference}; churn {risk} predicted, {churn} observed");
    assert_eq!(reference["customers"], ids.len());
    for (name, error) in ["purchases", "value"].into_iter().zip(errors) {
        assert!(error <= 1.05 * reference[name].as_f64().unwrap(), "{name}");
    }
    assert!((risk - reference["mean churn risk"].as_f64().unwrap()).abs() < 0.01);
    Ok(all.iter().filter(|it| it.churn_risk() > 0.8).count())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn imported_purchases_predict_as_well_as_lifetimes() -> anyhow::Result<()> {
    let Some((every, purchases)) = purchases()? else {
        return Ok(());
    };
    let end = day("19970930");
    let (mut past, future): (Vec<_>, Vec<_>) = purchases.into_iter().partition(|it| it.1 <= end);
    past.reverse();
    let days_since_1970 = jiff::Timestamp::now().as_second() / 86_400;
    let today = day("19700101") + days_since_1970;
    let mut world = World::start().await?;
    let file = world.file("purchases.jsonl", &events(&past, today - end))?;
    world.ctl.json(&["ingest", &file, "--history"])?;
    publish(&world.client, POLICY).await?;
    let ids: BTreeSet<&str> = past.iter().map(|it| it.0.as_str()).collect();
    wait_for_model(&world, "00010", ids.len()).await?;

    let reference = &serde_json::from_str::<Value>(REFERENCE)?[format!("every {every}")];
    let n_at_risk = expect_accuracy(&world, &ids, &future, reference).await?;
    let shown = world.ctl.run(&["customer", "show", "00010"])?.stdout;
    assert!(shown.contains("% (no purchase within 39w)"), "{shown}");
    publish(&world.client, SEGMENT).await?;
    wait_until("the members of the segment", || async {
        let shown = world.ctl.json(&["segment", "show", "at_risk"]).ok()?;
        let n_members: usize = shown["members"].as_str()?.parse().ok()?;
        // Time has passed, so a customer at the limit may have crossed it.
        (n_members.abs_diff(n_at_risk) <= n_at_risk / 100).then_some(())
    })
    .await?;

    world.ctl.json(&["customer", "erase", "00020", "--yes"])?;
    world.crash().await?;
    wait_for_model(&world, "00010", ids.len() - 1).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_intervals_of_a_journey_cover_what_happens() -> anyhow::Result<()> {
    let Some((_, purchases)) = purchases()? else {
        return Ok(());
    };
    let world = World::start().await?;
    let journeys = world.file("repurchase.yaml", REPURCHASE)?;
    let events = world.file("purchases.jsonl", &events(&purchases, 0))?;
    // Later forecasts would miss the purchases after the end of the data.
    let until = "1998-06-30T00:00:00Z";
    let simulate = [
        "simulate",
        "--journeys",
        &journeys,
        "--events",
        &events,
        "--until",
        until,
    ];
    let printed = world.ctl.run(&simulate)?;
    eprintln!("{}{}", printed.stdout, printed.stderr);
    let rows = printed.stdout.lines().filter_map(|line| {
        let cells = line.strip_prefix("goal ")?.split_whitespace();
        let numbers: Vec<f64> = cells.filter_map(|it| it.parse().ok()).collect();
        <[f64; 5]>::try_from(numbers).ok()
    });
    let (mut n_cases, mut n_covered, mut widths) = (0.0, 0.0, 0.0);
    for [cases, _, observed, low, high] in rows {
        n_cases += cases;
        n_covered += cases * f64::from((low..=high).contains(&observed));
        widths += cases * (high - low);
    }
    assert!(n_cases > 0.7 * purchases.len() as f64, "{n_cases}");
    assert!(n_covered >= 0.95 * n_cases, "{n_covered} of {n_cases}");
    assert!(widths < 0.3 * n_cases, "{}", widths / n_cases);
    Ok(())
}
