//! Layouts, partials and Markdown, from the file to the worker.

use crate::world::World;

const DOCUMENTS: &str = r#"
journey: welcome
policy: { purpose: service }
entry: [ { event: signed_up } ]
steps: { greet: { message: { content: hello, channels: [email] } } }
---
content: hello
variants:
  - { channel: email, subject: Hello, layout: frame, markdown: "**{% include 'name' %}**" }
---
partial: name
body: "{{ entry.properties.name | default('you') }}"
---
layout: frame
html: "<main>Old {{ content }}</main>"
"#;

const EDITS: &str = r#"
layout: frame
html: "<main>{{ brand.name }} {{ content }}</main>"
---
brand: shop
name: Corner shop
---
partial: name
body: Changed
"#;

const EMBEDDED_TEST: &str = r#"
journey: confirm
policy: { purpose: service }
entry: [ { event: signed_up } ]
steps: { ask: { message: { content: confirm, channels: [email] } } }
tests:
  - name: the link is readable
    given: [ { at: 0s, event: signed_up } ]
    expect: { sent: [ { content: confirm, body: "Confirm (https://example.com/confirm)" } ] }
---
content: confirm
variants: [ { channel: email, markdown: "[Confirm]({{ confirm_url }})" } ]
"#;

#[tokio::test]
async fn a_queued_email_keeps_its_text_and_gets_the_newest_layout() -> anyhow::Result<()> {
    let world = World::with_journeys(DOCUMENTS).await?;
    let event = r#"{"customer_id":"ann","name":"signed_up","id":"1","occurred_at":"2026-01-05T09:00:00Z","properties":{"name":"_Ann_ <3"}}"#;
    world
        .ctl
        .json(&["ingest", &world.file("events.jsonl", event)?])?;
    let edits = world.file("edits.yaml", EDITS)?;
    world.ctl.json(&["journey", "publish", &edits])?;

    let effect = world.ctl.json(&["worker", "--limit", "1"])?;
    let expected = serde_json::json!({
        "subject": "Hello",
        "html": "<main>Corner shop <p><strong>_Ann_ &lt;3</strong></p></main>",
        "body": "_Ann_ <3\n\n-- \nCorner shop",
    });
    assert_eq!(effect["rendered"], expected);

    let file = world.file("confirm.yaml", EMBEDDED_TEST)?;
    for command in ["test", "preview"] {
        world.ctl.json(&["journey", command, &file])?;
    }
    Ok(())
}
