//! Why a customer is in a journey or not.

use journey_types::Value;
use serde_json::Value as Json;

use crate::world::{World, accept, event, event_with};

const OFFER: &str = "\
journey: offer
title: An offer for those on the gold plan
entry: [ { event: asked, where: event.properties.plan == 'gold' } ]
steps:
  tell: { message: { content: offer, channels: [push] }, next: rest }
  rest:
    wait_until:
      - { event: bought, next: end }
      - { after: 2d, next: again }
  again: { message: { content: offer, channels: [push] } }
---
content: offer
variants: [ { channel: push, body: An offer } ]
";

fn told(answer: &Json) -> String {
    let sentences = answer["journeys"][0]["sentences"].as_array();
    let sentences = sentences.into_iter().flatten().filter_map(Json::as_str);
    sentences.collect::<Vec<_>>().join("\n")
}

#[tokio::test]
async fn a_customer_is_explained_inside_and_outside() -> anyhow::Result<()> {
    let world = World::with_journeys(OFFER).await?;
    let plan = |plan: &str| [("plan", Value::text(plan))];
    accept(
        &world.client,
        event_with("ann", "1", "asked", &plan("gold")),
    )
    .await?;
    accept(
        &world.client,
        event_with("bob", "1", "asked", &plan("silver")),
    )
    .await?;
    accept(&world.client, event("bob", "2", "asked")).await?;
    accept(&world.client, event("cy", "1", "page_viewed")).await?;

    let ann = world.ctl.json(&["customer", "explain", "ann"])?;
    assert_eq!(ann["journeys"][0]["state"], "inside", "{ann}");
    for part in [
        "by event `asked`",
        "At step `rest`",
        "Continues to the end with the next event `bought`",
        "Continues to `again` (message `offer`) on ",
        "Message `offer` was decided",
    ] {
        assert!(told(&ann).contains(part), "{part:?} is missing in {ann}");
    }

    let bob = world.ctl.json(&["customer", "explain", "bob"])?;
    assert_eq!(bob["journeys"][0]["state"], "not_entered", "{bob}");
    for part in [
        "Enters by event `asked` if `event.properties.plan == 'gold'`",
        "The last event `asked` came on",
        "entry rejected for event `asked`: the condition was false",
        "the condition could not be evaluated: no field `plan`",
    ] {
        assert!(told(&bob).contains(part), "{part:?} is missing in {bob}");
    }

    let cy = world.ctl.run(&["customer", "explain", "cy"])?;
    assert!(cy.stdout.contains("no journey activity for cy"), "{cy:?}");
    let cy = world
        .ctl
        .run(&["customer", "explain", "cy", "--journey", "offer"])?;
    for part in [
        "offer (An offer for those on the gold plan): not entered",
        "No event `asked`",
    ] {
        assert!(cy.stdout.contains(part), "{part:?} is missing in {cy:?}");
    }
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn a_timeline_is_chosen_by_journey_time_and_kind() -> anyhow::Result<()> {
    let world = World::with_journeys(OFFER).await?;
    for n in 1..=3 {
        let plan = [("plan", Value::text(if n == 2 { "gold" } else { "silver" }))];
        accept(
            &world.client,
            event_with("ann", &n.to_string(), "asked", &plan),
        )
        .await?;
    }
    let of = |arguments: &[&str]| -> anyhow::Result<Vec<String>> {
        let arguments = [&["customer", "timeline", "ann"], arguments].concat();
        let answer = world.ctl.json(&arguments)?;
        let entries = answer["entries"].as_array().cloned().unwrap_or_default();
        let kind = |entry: &Json| entry["kind"].as_str().unwrap_or_default().to_owned();
        Ok(entries.iter().map(kind).collect())
    };
    assert_eq!(of(&["--kind", "not_entered"])?, ["not_entered"; 2]);
    let about_it = ["not_entered", "entered", "sent", "step", "refused"];
    assert_eq!(
        of(&["--journey", "offer", "--since", "1d"])?[..4],
        about_it[..4]
    );
    assert_eq!(
        of(&["--kind", "sent", "--since", "2999-01-01T00:00:00Z"])?.len(),
        0
    );
    let wrong = world
        .ctl
        .run(&["customer", "timeline", "ann", "--kind", "mail"])?;
    assert!(
        wrong.code == 1 && wrong.stderr.contains("the kinds are"),
        "{wrong:?}"
    );
    Ok(())
}
