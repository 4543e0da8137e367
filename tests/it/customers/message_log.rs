//! The message log in the API, the CLI and the console.

use journey_client::wire;
use journey_types::Value;
use tests::{http_get, wait_until};

use crate::world::{World, accept, event, event_with, publish};

const DOCUMENTS: &str = r#"
policy: house
purposes: { news: { default: granted } }
tracking: { consent: news, domains: [shop.example] }
message_log: { keep_for: 7d }
---
journey: letter
policy: { purpose: news }
entry: [ { event: published } ]
steps: { tell: { message: { content: note, channels: [email] } } }
---
journey: reset
policy: { purpose: service }
entry: [ { event: forgot } ]
steps: { tell: { message: { content: note, channels: [email] } } }
---
content: note
variants:
  - channel: email
    subject: "News for {{ customer.traits.name }}"
    markdown: "Hello {{ customer.traits.name }}, [visit us](https://shop.example/new)"
"#;

async fn listed(world: &World, request: wire::ListMessagesRequest) -> Vec<wire::CustomerMessage> {
    world.client.list_messages(request).await.unwrap().messages
}

fn of_ann() -> wire::ListMessagesRequest {
    wire::ListMessagesRequest {
        customer_id: "ann".to_owned(),
        ..Default::default()
    }
}

/// Ann has got a newsletter and a password reset. Ben has unsubscribed.
async fn world() -> anyhow::Result<World> {
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    publish(&world.client, DOCUMENTS).await?;
    let traits = [
        ("name", Value::text("Ann <b>")),
        ("email", Value::text("ann@example.org")),
    ];
    for event in [
        event_with("ann", "1", "identify", &traits),
        event("ann", "2", "published"),
        event("ann", "3", "forgot"),
        event("ben", "1", "unsubscribed"),
        event("ben", "2", "published"),
    ] {
        accept(&world.client, event).await?;
    }
    let sent = || wire::ListMessagesRequest {
        statuses: vec![wire::MessageStatus::Sent.into()],
        ..of_ann()
    };
    let are_sent = || async { (listed(&world, sent()).await.len() == 2).then_some(()) };
    wait_until("two sent messages", are_sent).await?;
    Ok(world)
}

#[tokio::test]
async fn the_log_shows_what_was_sent_without_working_links() -> anyhow::Result<()> {
    let mut world = world().await?;
    let renamed = [("name", Value::text("Zoe"))];
    accept(&world.client, event_with("ann", "4", "identify", &renamed)).await?;
    publish(&world.client, &DOCUMENTS.replace("Hello", "Goodbye")).await?;
    world.crash().await?;

    let first = wire::ListMessagesRequest {
        page_size: 1,
        ..of_ann()
    };
    let first = world.client.list_messages(first).await?;
    let page_token = first.next_page_token;
    let rest = listed(
        &world,
        wire::ListMessagesRequest {
            page_token,
            ..of_ann()
        },
    )
    .await;
    let ([reset], [letter]) = (&first.messages[..], &rest[..]) else {
        anyhow::bail!("{:?} {rest:?}", first.messages);
    };
    assert_eq!((&*reset.journey, reset.has_text), ("reset", false));
    assert_eq!(
        (&*letter.subject, &*letter.address),
        ("News for Ann <b>", "ann@example.org")
    );

    assert_eq!(reset.subject, "News for Ann <b>");
    let again = ["message", "show", "ann", &reset.effect, "--field", "html"];
    let again = world.ctl.run(&again)?.stdout;
    assert!(again.contains("Hello Zoe"), "{again}");

    let show = ["message", "show", "ann", &letter.effect];
    let shown = world.ctl.json(&show)?;
    let html = shown["rendered"]["html"].as_str().unwrap();
    for part in [
        "Hello Ann &lt;b&gt;",
        "https://shop.example/new",
        "https://example.com/unsubscribe",
    ] {
        assert!(html.contains(part), "{part}: {html}");
    }
    assert!(
        !shown.to_string().contains("/m/") && shown["layoutChanged"].is_null(),
        "{shown}"
    );
    publish(&world.client, "brand: house\nname: Shop").await?;
    assert!(
        world
            .ctl
            .run(&show)?
            .stderr
            .contains("has changed since the dispatch")
    );

    let log = ["message", "list", "--journey", "letter"];
    assert_eq!(
        world.ctl.json(&log)?["messages"].as_array().unwrap().len(),
        2
    );
    let table = world
        .ctl
        .run(&[&log[..], &["--status", "suppressed"]].concat())?
        .stdout;
    assert!(table.contains("ben") && !table.contains("ann "), "{table}");

    let page = |path: &str| anyhow::Ok(http_get(world.node.http(), path)?.body);
    let address = format!("/console/customers/default/ann/messages/{}", letter.effect);
    let list = page("/console/message-log?journey=letter&status=sent")?;
    assert!(
        list.contains(&address) && !list.contains("default/ben"),
        "{list}"
    );
    let one = page(&address)?;
    assert!(
        one.contains("News for Ann &lt;b&gt;") && one.contains("sandbox="),
        "{one}"
    );

    let sent = page("/console/messages/note?version=1")?;
    assert!(sent.contains("Version 1 of 2"), "{sent}");

    let export = world.ctl.run(&["customer", "export", "ann"])?.stdout;
    assert!(export.contains("News for Ann"), "{export}");
    // The id that sorts last survives a merge.
    accept(&world.client, event("zoe", "1", "seen")).await?;
    world.ctl.json(&["customer", "merge", "ann", "zoe"])?;
    let moved = listed(&world, of_ann())
        .await
        .into_iter()
        .find(|it| it.has_text)
        .unwrap();
    assert_eq!(
        (&*moved.customer_id, &*moved.subject),
        ("zoe", "News for Ann <b>")
    );
    world.ctl.json(&["customer", "erase", "ann", "--yes"])?;
    assert_ne!(
        world
            .ctl
            .run(&["message", "show", "zoe", &moved.effect])?
            .code,
        0
    );
    assert_eq!(
        world.ctl.json(&log)?["messages"].as_array().unwrap().len(),
        1
    );
    Ok(())
}
