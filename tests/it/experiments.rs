//! Experiments and holdouts on a node: who went where, and what the results say of it.

use journey_client::wire;
use journey_types::Value;

use crate::world::{World, event_with};

/// In arm `b` every second customer buys, elsewhere every tenth.
const OFFER: &str = "\
journey: offer
entry: [ { event: signed_up } ]
goals: [ { id: bought, event: bought, value: 3.5 } ]
steps:
  greet:
    experiment:
      arms: { a: { weight: 50, next: some }, b: { weight: 50, next: many } }
      control: { weight: 20, next: some }
  some: { split: [ { when: entry.properties.number % 10 == 0, next: buy }, { else: end } ] }
  many: { split: [ { when: entry.properties.number % 2 == 0, next: buy }, { else: end } ] }
  buy: { emit: { event: bought } }
";

const CUSTOMERS: i64 = 3_000;

/// Every customer signs up, with events of that id.
async fn sign_up(world: &World, id: &str) -> anyhow::Result<()> {
    let numbers: Vec<i64> = (0..CUSTOMERS).collect();
    for numbers in numbers.chunks(500) {
        let events = numbers.iter().map(|number| {
            let properties = [("number", Value::Int(*number))];
            event_with(&format!("c{number}"), id, "signed_up", &properties)
        });
        let request = wire::IngestRequest {
            events: events.collect(),
            mode: 0,
        };
        world.client.ingest(request).await?;
    }
    Ok(())
}

#[tokio::test]
async fn results_say_which_arm_is_better() -> anyhow::Result<()> {
    let mut world = World::with_journeys(OFFER).await?;
    sign_up(&world, "1").await?;
    let results = world.ctl.json(&["journey", "results", "offer"])?;
    let experiment = &results["experiments"][0];
    assert_eq!(experiment["step"], "greet");
    let arms = experiment["arms"].as_array().unwrap();
    let names: Vec<_> = arms
        .iter()
        .map(|arm| arm["arm"].as_str().unwrap())
        .collect();
    assert_eq!(names, ["a", "b", "control"]);
    let people = arms.iter().map(|arm| arm["people"].as_str().unwrap());
    let people: i64 = people.map(|n| n.parse::<i64>().unwrap()).sum();
    assert_eq!(people, CUSTOMERS);
    let told = world.ctl.run(&["journey", "results", "offer"])?.stdout;
    for part in [
        "bought: b is better than control: +",
        "bought: a against control: not decided yet",
        "value: b is better than control: +",
        "revenue lift: +",
    ] {
        assert!(told.contains(part), "{part:?} is missing in:\n{told}");
    }
    let per_customer = arms[1]["valuePerCustomer"].as_f64().unwrap();
    assert!((1.5..2.0).contains(&per_customer), "{per_customer}");
    // A customer who comes again is no other one, nor is anybody lost by a crash.
    sign_up(&world, "2").await?;
    world.crash().await?;
    assert_eq!(world.ctl.json(&["journey", "results", "offer"])?, results);
    world.expect_no_warnings();
    Ok(())
}
