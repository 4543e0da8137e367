//! Record types, cursors, lag, erasure, gaps and restores on one node.

use journey_client::{Client, wire};
use journey_types::Value;
use serde_json::json;
use tests::{Ctl, NodeProcess, metric, wait_until};

use super::{ORDER, Subscriber, deduplicated, read};
use crate::backup::{restore, with_key};
use crate::cluster_world::HELLO;
use crate::world::{World, accept, event, event_with, publish};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_are_retried_filtered_and_erased() -> anyhow::Result<()> {
    let subscriber = Subscriber::start("400")?;
    let world = World::start_with(&subscriber.config).await?;
    let (client, ctl) = (&world.client, &world.ctl);
    publish(client, &format!("{HELLO}---{ORDER}")).await?;
    let total = [("total", Value::Double(19.99))];
    accept(client, event("ann", "1", "cart_added")).await?;
    accept(client, event_with("ann", "2", "purchase", &total)).await?;
    let purpose = [("purpose", Value::text("service"))];
    accept(client, event_with("ann", "3", "unsubscribed", &purpose)).await?;
    accept(client, event("bob", "1", "signed_up")).await?;
    ctl.run(&["worker", "--channel", "push", "--limit", "1"])?;
    let mut elsewhere = event("cy", "1", "cart_added");
    elsewhere.workspace = "shop".to_owned();
    accept(client, elsewhere).await?;

    let all = deduplicated(read(ctl, &[])?);
    let of_ann = all[..4].iter().map(|it| {
        let mut data = it["data"].clone();
        data.as_object_mut().unwrap().remove("occurred_at");
        json!([it["type"], data])
    });
    let expected = json!([
        ["journey_entered", { "journey": "order", "version": 1, "instance": 1, "holdout": false,
            "trigger": "event", "event": "cart_added", "event_id": "1" }],
        ["goal_reached", { "journey": "order", "version": 1, "instance": 1, "goal": "bought",
            "value": "19.99" }],
        ["journey_exited", { "journey": "order", "version": 1, "instance": 1, "holdout": false,
            "outcome": "goal", "goal": "bought" }],
        ["consent_changed", { "purpose": "service", "granted": false, "implicit": false }],
    ]);
    assert_eq!(json!(Vec::from_iter(of_ann)), expected);
    let statuses = read(ctl, &["--type", "message_status_changed"])?;
    let statuses = Vec::from_iter(statuses.iter().map(|it| &it["data"]["status"]));
    assert_eq!(statuses, ["queued", "dispatched", "sent"]);
    let of_shop = read(ctl, &["--workspace", "shop"])?;
    assert_eq!(
        (of_shop.len(), &of_shop[0]["customer_id"]),
        (1, &json!("cy"))
    );
    let since = of_shop[0]["recorded_at"].as_str().unwrap();
    assert_eq!(
        read(ctl, &["--workspace", "shop", "--since", since])?,
        of_shop
    );
    assert!(read(ctl, &["--latest"])?.is_empty());
    let unknown = ctl.run(&["stream", "read", "--type", "goal"])?;
    assert!(unknown.stderr.contains("goal_reached"), "{unknown:?}");
    expect_cursor_rules(&world, all.len()).await?;

    let finding = wait_until("a finding about the webhook", || async {
        let status = client.get_status(Default::default()).await.ok()?;
        status
            .findings
            .into_iter()
            .find(|it| it.text.contains("(refused)"))
    });
    assert!(finding.await?.text.contains("`webhook:crm`"));
    assert!(metric(&world.node, "journey_stream_consumer_lag_seconds")? > 0.0);

    ctl.json(&["customer", "erase", "ann", "--yes"])?;
    assert_eq!(read(ctl, &[])?, all[4..]);
    // A request that was read before the erasure may still be in flight.
    let n_requests = subscriber.receiver.received()?.len() + 1;
    subscriber.receiver.answer("200")?;
    wait_until("the webhook to catch up", || async {
        let listed = client
            .list_stream_consumers(Default::default())
            .await
            .ok()?;
        let webhook = &listed.consumers[0];
        (webhook.lag_seconds == 0.0 && webhook.failure.is_empty()).then_some(())
    })
    .await?;
    assert!(
        subscriber
            .records(n_requests)
            .iter()
            .all(|it| it["customer_id"] == "bob")
    );
    let n_requests = subscriber.receiver.received()?.len();
    ctl.json(&["stream", "consumer", "reset", "webhook:crm"])?;
    wait_until("the replay", || async {
        (subscriber.records(n_requests) == all[4..]).then_some(())
    })
    .await
}

/// Pages of one record split journal entries. A reset rejects the commit of an earlier cursor.
async fn expect_cursor_rules(world: &World, n_records: usize) -> anyhow::Result<()> {
    let manage = |verb| world.ctl.json(&["stream", "consumer", verb, "app"]);
    assert_eq!(manage("create")?["result"], "created");
    let request = wire::ReadStreamRequest {
        consumer: "app".to_owned(),
        limit: 1,
        ..Default::default()
    };
    let commit = |cursor| wire::CommitStreamCursorRequest {
        consumer: "app".to_owned(),
        cursor,
        ..Default::default()
    };
    let mut ids = std::collections::BTreeSet::new();
    let cursor = loop {
        let page = world.client.read_stream(request.clone()).await?;
        assert!(page.records.len() <= 1);
        assert!(page.records.into_iter().all(|it| ids.insert(it.id)));
        world
            .client
            .commit_stream_cursor(commit(page.cursor.clone()))
            .await?;
        if !page.more {
            break page.cursor;
        }
    };
    assert_eq!(ids.len(), n_records);
    assert_eq!(manage("create")?["result"], "unchanged");
    assert!(read(&world.ctl, &["--consumer", "app"])?.is_empty());
    manage("reset")?;
    let stale = world.client.commit_stream_cursor(commit(cursor)).await;
    assert!(stale.unwrap_err().to_string().contains("was reset"));
    assert_eq!(read(&world.ctl, &["--consumer", "app"])?.len(), n_records);
    manage("delete")?;
    assert!(
        world
            .client
            .read_stream(request)
            .await
            .unwrap_err()
            .is_not_found()
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missing_records_and_a_restore_are_reported_as_gaps() -> anyhow::Result<()> {
    const RETENTION: &str = "JOURNEY__STREAM__RETENTION";
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let programs = programs.with_environment(RETENTION, "1d");
    let data = directory.path().join("original");
    let mut node = NodeProcess::start(&programs, &data, &["--partitions", "1"])?;
    let ctl = Ctl::new(&programs, node.address());
    let enter = async |node: &NodeProcess, customer: &str| {
        let client = Client::connect(node.address()).await?;
        publish(&client, ORDER).await?;
        accept(&client, event(customer, "1", "cart_added")).await
    };
    let summary = |records: &[serde_json::Value]| {
        let summaries = records
            .iter()
            .map(|it| json!([it["customer_id"], it["data"]["reason"]]));
        json!(Vec::from_iter(summaries))
    };
    let state =
        |ctl: &Ctl| anyhow::Ok(ctl.json(&["stream", "consumer", "list"])?[0]["state"].clone());
    ctl.json(&["stream", "consumer", "create", "app"])?;
    enter(&node, "ann").await?;

    for (retention, expected) in [("0d", "STATE_STREAM_DISABLED"), ("1d", "STATE_GAP")] {
        node.terminate()?;
        node.set_environment(RETENTION, retention);
        node.restart()?;
        assert_eq!(state(&ctl)?, expected);
    }
    enter(&node, "bob").await?;
    let consumed = read(&ctl, &["--consumer", "app"])?;
    assert_eq!(consumed[0]["type"], "stream_gap");
    assert_eq!(
        summary(&consumed),
        json!([["", "not_retained"], ["bob", null]])
    );
    assert_eq!(state(&ctl)?, "STATE_OK");

    let backups = directory.path().join("backups").display().to_string();
    ctl.json(&["backup", "create", "--to", &backups])?;
    enter(&node, "cy").await?;
    let lost = read(&ctl, &["--consumer", "app"])?;
    node.kill()?;
    let data = directory.path().join("restored");
    assert_eq!(restore(&backups, &key, &data)?.code, 0);
    let node = NodeProcess::start(&programs, &data, &[])?;
    let ctl = Ctl::new(&programs, node.address());
    enter(&node, "cy").await?;
    let consumed = read(&ctl, &["--consumer", "app"])?;
    assert_eq!(summary(&consumed), json!([["", "restored"], ["cy", null]]));
    assert_ne!(consumed[1]["id"], lost[0]["id"]);
    Ok(())
}
