//! What sources send, what journeys lack, and a schema of what came.

use crate::world::{World, publish};

const CART: &str = "
journey: cart
entry: [ { event: cart, where: event.properties.total > 20 } ]
steps:
  wait: { wait_until: [ { event: order, next: end }, { when: \"customer.traits.?vip.orValue(false)\", next: end }, { after: 1d, next: end } ] }
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn gaps_name_journey_field_and_source_and_the_proposed_schema_refuses_nothing()
-> anyhow::Result<()> {
    let world = World::with_journeys(CART).await?;
    let events = [
        (
            "web",
            "cart",
            r#"{"total": 30, "at": "2026-01-05T09:00:00Z"}"#,
        ),
        ("web", "cart", r#"{"total": 9.5, "no": true}"#),
        ("app", "cart", r#"{"sum: net": 30}"#),
        ("app", "Product Viewed", r#"{"tags": ["a"]}"#),
        ("app", "opened", "{}"),
        ("app", "identify", r#"{"name": "Ann", "vip": false}"#),
    ];
    let lines = events.iter().enumerate().map(|(n, (source, name, properties))| {
        format!(r#"{{"customer_id":"c{n}","id":"{n}","source":"{source}","name":"{name}","occurred_at":"{}","properties":{properties}}}"#, jiff::Timestamp::now())
    });
    let file = world.file("events.jsonl", &lines.collect::<Vec<_>>().join("\n"))?;
    assert_eq!(world.ctl.run(&["ingest", &file])?.code, 0);

    let gaps = world.ctl.json(&["schema", "gaps"])?;
    let gaps: Vec<String> = gaps
        .as_array()
        .unwrap()
        .iter()
        .map(|it| format!("{} {} {}", it["lacks"], it["stopped"], it["sources"]).replace('"', ""))
        .collect();
    assert_eq!(
        gaps,
        [
            "event.properties.total 1 app in 0% of cart, web in 100% of cart",
            "event order null none"
        ]
    );
    assert_eq!(
        world.ctl.json(&["schema", "sources"])?["cart"]["web"]["fields"]["total"]["double"],
        1
    );
    let schema = world.ctl.run(&["schema", "infer", &file])?.stdout;
    assert_eq!(schema, world.ctl.run(&["schema", "infer"])?.stdout);
    assert!(
        schema.contains(r#"cart: { at: time, "no": bool, "sum: net": int, total: double }"#)
            && schema.contains(r#""Product Viewed": { tags: list }"#),
        "{schema}"
    );
    publish(&world.client, &schema).await?;
    assert_eq!(world.ctl.run(&["ingest", &file])?.code, 0);
    Ok(())
}
