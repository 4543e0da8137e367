//! Messages as people read them, before anything is sent and when a worker gets them.

use journey_types::Value;
use serde_json::json;
use tests::Ctl;

use crate::world::{World, accept, event, event_with, programs, write_file};

const OFFER: &str = r#"
journey: offer
entry: [ { event: asked } ]
goals: [ { id: bought, event: bought, value: 2.5 } ]
steps:
  score: { call: { worker: risk }, next: say }
  say: { message: { content: offer, channels: [email] }, next: rest }
  rest: { delay: 1h }
---
content: offer
traits: [first_name]
variants:
  - { channel: email, subject: "Hello {{ customer.traits.first_name | default('there') }}", body: "{{ entry.properties.total | default(0) | money('EUR') }} for {{ vars.score.points | default(0) }} points" }
  - { channel: email, locale: de, subject: "Hallo", body: "{{ entry.properties.total | default(0) | money('EUR') }}" }
"#;

#[tokio::test]
async fn a_preview_shows_every_variant_as_a_customer_reads_it() -> anyhow::Result<()> {
    let world = World::start().await?;
    let path = world.file("offer.yaml", OFFER)?;
    let traits = r#"{"first_name": "Ann", "locale": "de-AT"}"#;
    let preview = ["journey", "preview", &path, "--traits", traits];
    let total = ["--properties", r#"{"total": 1234.5}"#];
    let score = ["--vars", r#"{"score": {"points": 0}}"#];
    let shown = world.ctl.json(&[&preview[..], &total, &score].concat())?;
    let expected = json!([
        { "content": "offer", "channel": "email", "locale": null, "is_chosen": false, "error": null,
          "rendered": { "subject": "Hello Ann", "body": "1.234,50 € for 0 points" } },
        { "content": "offer", "channel": "email", "locale": "de", "is_chosen": true, "error": null,
          "rendered": { "subject": "Hallo", "body": "1.234,50 €" } },
    ]);
    assert_eq!(shown["messages"], expected);

    // Of a customer that the node knows.
    let first_name = ("first_name", Value::text("Ben"));
    let identify = event_with("ben", "1", "identify", &[first_name]);
    accept(&world.client, identify).await?;
    let of_ben = ["journey", "preview", &path, "--customer", "ben"];
    let known = world.ctl.run(&[&of_ben[..], &score].concat())?;
    assert_eq!(known.code, 0, "{known:?}");
    for part in [
        "offer on email for any locale, selected for this customer",
        "Hello Ben",
    ] {
        assert!(known.stdout.contains(part), "{part}: {known:?}");
    }
    let nobody = world
        .ctl
        .run(&["journey", "preview", &path, "--customer", "nobody"])?;
    assert_eq!(nobody.code, 1, "{nobody:?}");

    // What would fail says why.
    let bare = OFFER.replace(" | default('there')", "");
    let path = world.file("bare.yaml", &bare)?;
    let preview = ["journey", "preview", &path];
    let failing = world.ctl.run(&[&preview[..], &score].concat())?;
    assert_eq!(failing.code, 1, "{failing:?}");
    let reason = "would not be sent: content `offer`, email `subject`, line 1: `customer.traits.first_name` is undefined";
    assert!(failing.stdout.contains(reason), "{failing:?}");
    Ok(())
}

#[test]
fn a_simulation_shows_the_texts_and_takes_answers() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let ctl = Ctl::new(&programs(), "http://127.0.0.1:1");
    let journeys = write_file(directory.path(), "offer.yaml", OFFER)?;
    let events = r#"{"customer_id":"ann","id":"1","name":"asked","occurred_at":"2026-01-05T09:00:00Z","properties":{"total":"7"}}
{"customer_id":"ann","id":"2","name":"bought","occurred_at":"2026-01-05T09:30:00Z"}"#;
    let events = write_file(directory.path(), "events.jsonl", events)?;
    let simulate = ["simulate", "--journeys", &journeys, "--events", &events];
    let answer = ["--messages", "--answer", r#"score={"points": 7}"#];
    let report = ctl.json(&[&simulate[..], &answer].concat())?;
    assert_eq!(report["sent"][0]["rendered"]["body"], "€7.00 for 7 points");
    assert_eq!(report["sent"][0]["customer_id"], "ann");
    assert_eq!(report["sent_not_shown"], 0);
    assert_eq!(
        report["journeys"]["offer"]["goal_values"],
        json!({ "bought": 2.5 })
    );
    let people = ctl.run(&[&simulate[..], &answer].concat())?;
    let line = "to ann: 2026-01-05T09:00:00Z offer sends offer on email";
    assert!(people.stdout.contains(line), "{people:?}");
    for (wrong, told) in [
        ("scor=1", "no `call` or `task` step is named `scor`"),
        ("score", "write the step and its answer"),
        ("score={", "the answer of `score`"),
    ] {
        let refused = ctl.run(&[&simulate[..], &["--answer", wrong]].concat())?;
        assert!(
            refused.code != 0 && refused.stderr.contains(told),
            "{refused:?}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_worker_gets_the_address_and_the_traits_that_the_content_lists() -> anyhow::Result<()> {
    let yaml = OFFER.replace(
        "score: { call: { worker: risk }, next: say }",
        "score: { delay: 0s, next: say }",
    );
    let yaml = yaml.replace("vars.score.points | default(0)", "1");
    let world = World::with_journeys(&yaml).await?;
    let traits = [
        ("first_name", Value::text("Ann")),
        ("email", Value::text("ann@shop.example")),
        ("age", Value::Int(36)),
    ];
    accept(&world.client, event_with("ann", "1", "identify", &traits)).await?;
    accept(&world.client, event("ann", "2", "asked")).await?;
    accept(&world.client, event("ann", "3", "bought")).await?;
    let given = world.ctl.json(&["worker", "--limit", "1"])?;
    let expected = json!({ "email": "ann@shop.example", "first_name": "Ann" });
    assert_eq!(given["traits"], expected, "{given}");
    // What a goal is worth is added up where it is counted.
    let counts = world.ctl.json(&["journey", "counts", "offer"])?;
    assert_eq!(counts["goalValues"], json!({ "bought": 2.5 }));
    Ok(())
}
