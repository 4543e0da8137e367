//! The live event view and the rejected events.

use journey_client::received_words::{customer_text, sender_text, status_word};
use journey_client::wire::{Role, WriteKeyScope};
use journey_client::{Client, wire};
use serde_json::{Value, json};
use tests::{ClusterProcess, Ctl, metric, wait_until};

use super::{Shop, VERIFIED, post, token_for, traits, verdict};
use crate::cluster_world::accept_in_time;
use crate::security::ClosedNode;
use crate::world::{accept, event, programs, publish, write_file};

const WELCOME: &str =
    "journey: welcome\nentry: [{ event: signed_up }]\nsteps: { a: { delay: 1h } }\n";
const STRICT: &str = "schema: shop\nevents: { signed_up: { plan: int } }\n";
const FIXED: &str = "schema: shop\nevents: { signed_up: { plan: text } }\n";

/// A call that [`STRICT`] rejects and [`FIXED`] accepts.
fn sign_up(customer: &str, id: &str) -> Value {
    json!({
        "type": "track", "event": "signed_up", "userId": customer, "messageId": id,
        "properties": { "plan": "pro" },
    })
}

fn in_workspace(workspace: &str) -> Option<wire::ReceivedEventFilter> {
    Some(wire::ReceivedEventFilter {
        workspace: workspace.to_owned(),
        ..Default::default()
    })
}

/// The event's name, customer, sender, status, reason and journeys.
fn summary(received: &wire::ReceivedEvent) -> String {
    assert!(!received.journeys_unknown, "{received:?}");
    let parts = [
        received.event.clone().unwrap_or_default().name,
        customer_text(received),
        sender_text(received),
        status_word(received.status()).to_owned(),
        received.reason.clone(),
        received.journeys.join(","),
    ];
    let parts: Vec<String> = parts.into_iter().filter(|it| !it.is_empty()).collect();
    parts.join(" | ")
}

/// Waits until the live view has at least `n_events`. With 0, only starts the view.
async fn tail(
    client: &Client,
    request: &wire::TailEventsRequest,
    n_events: usize,
) -> anyhow::Result<wire::TailEventsResponse> {
    wait_until("the events in the live view", || async {
        let tailed = client.tail_events(request.clone()).await.ok()?;
        (tailed.events.len() >= n_events).then_some(tailed)
    })
    .await
}

async fn list(client: &Client, workspace: &str) -> anyhow::Result<Vec<wire::ReceivedEvent>> {
    let request = wire::ListRejectedEventsRequest {
        filter: in_workspace(workspace),
        ..Default::default()
    };
    Ok(client.list_rejected_events(request).await?.events)
}

async fn erase(client: &Client, customer: &str) -> anyhow::Result<()> {
    let request = wire::IdentifierRequest {
        customer_id: customer.to_owned(),
        ..Default::default()
    };
    client.erase(request).await?;
    Ok(())
}

async fn wait_erased(client: &Client) -> anyhow::Result<()> {
    wait_until("the erasures to complete", || async {
        let status = client.get_erasures(wire::GetErasuresRequest::default());
        status.await.ok()?.pending.is_empty().then_some(())
    })
    .await
}

/// Runs `journeyctl event rejected`, and returns its exit code and its output.
fn rejected(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<(i32, String)> {
    let output = ctl.run(&[&["event", "rejected"], arguments].concat())?;
    Ok((output.code, output.stdout.trim_end().to_owned()))
}

fn n_files(node: &tests::NodeProcess) -> usize {
    std::fs::read_dir(node.data_dir().join("rejected")).map_or(0, Iterator::count)
}

#[tokio::test]
async fn the_live_view_shows_each_event_with_its_sender_and_its_journeys() -> anyhow::Result<()> {
    let inbox = tempfile::tempdir()?;
    let path = inbox.path().display();
    let config = format!("[sources.files]\nkind = 'folder'\npath = '{path}'\nrest = '100ms'\n");
    let shop = Shop::start(&["--config", &write_file(inbox.path(), ".toml", &config)?]).await?;
    let client = &shop.world.client;
    publish(client, &format!("{WELCOME}---\n{VERIFIED}")).await?;
    shop.merge("v1", "cem").await?;
    let request = wire::TailEventsRequest::default();
    assert_eq!(tail(client, &request, 0).await?.events, []);

    // Only the first of two equal events enters the journey, and a resent one is a duplicate.
    let batch = [
        sign_up("ann", "1"),
        sign_up("ann", "2"),
        sign_up("ann", "1"),
    ];
    shop.post(&shop.server, "/v1/batch", &json!({ "batch": batch }))?;
    shop.post(&shop.browser.text, "/v1/track", &sign_up("bob", "3"))?;
    let merged = json!({ "event": "signed_up", "anonymousId": "v1" });
    shop.post(&shop.browser.text, "/v1/track", &merged)?;
    accept(client, event("dan", "4", "signed_up")).await?;
    let line = json!({
        "customer_id": "eve", "id": "5", "name": "signed_up",
        "occurred_at": jiff::Timestamp::now().to_string(),
    });
    write_file(inbox.path(), "events.jsonl", &format!("{line}\n"))?;
    let tailed = tail(client, &request, 7).await?;
    assert_eq!(
        tailed.events.iter().map(summary).collect::<Vec<_>>(),
        [
            "signed_up | ann | server key backend | accepted | welcome",
            "signed_up | ann | server key backend | accepted",
            "signed_up | ann | server key backend | duplicate",
            "signed_up | bob | browser key web | rejected | token_required",
            "signed_up | anonymous:v1 | browser key web | accepted | welcome",
            "signed_up | dan | API | accepted | welcome",
            "signed_up | eve | source files | accepted | welcome",
        ]
    );
    let printed = shop
        .world
        .ctl
        .run(&["event", "tail", "--count", "7"])?
        .stdout;
    assert_eq!(printed.lines().count(), 7, "{printed}");
    assert_eq!(printed.matches("entered welcome").count(), 4, "{printed}");
    let next = wire::TailEventsRequest {
        cursor: tailed.cursor,
        ..request
    };
    assert_eq!(tail(client, &next, 0).await?.events, []);
    shop.world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn a_filter_finds_its_events_in_a_flood() -> anyhow::Result<()> {
    let shop = Shop::start(&[]).await?;
    let client = &shop.world.client;
    let view = |change: fn(&mut wire::ReceivedEventFilter), rejected_only| {
        let mut filter = wire::ReceivedEventFilter::default();
        change(&mut filter);
        wire::TailEventsRequest {
            filter: Some(filter),
            rejected_only,
            cursor: String::new(),
        }
    };
    let views = [
        (view(|_| {}, true), "bad"),
        (view(|it| it.name = "rare".to_owned(), false), "c998"),
        (view(|it| it.customer_id = "c997".to_owned(), false), "c997"),
        (view(|it| it.sender = "backend".to_owned(), false), "ann"),
    ];
    let everything = view(|_| {}, false);
    for request in views.iter().map(|(it, _)| it).chain([&everything]) {
        tail(client, request, 0).await?;
    }
    let common = (0..998).map(|n| event(&format!("c{n}"), "1", "common"));
    let events = common.chain([event("c998", "1", "rare"), event("bad", "", "common")]);
    let request = wire::IngestRequest {
        events: events.collect(),
        ..Default::default()
    };
    client.ingest(request).await?;
    shop.accept("/v1/track", &sign_up("ann", "1"))?;
    for (request, customer) in &views {
        let found = tail(client, request, 1).await?.events;
        assert_eq!(
            found.iter().map(customer_text).collect::<Vec<_>>(),
            [*customer]
        );
    }
    assert!(tail(client, &everything, 1).await?.skipped >= 900);
    // A gRPC client reads its results, so its rejected event is not stored.
    assert_eq!(list(client, "").await?, []);
    Ok(())
}

#[tokio::test]
async fn rejected_events_survive_a_restart_and_are_replayed_once() -> anyhow::Result<()> {
    let mut shop = Shop::start(&[]).await?;
    publish(&shop.world.client, &format!("{WELCOME}---\n{STRICT}")).await?;
    // More events for one customer than fit in a mailbox.
    let mut batch: Vec<Value> = (0..100).map(|n| sign_up("ann", &n.to_string())).collect();
    batch.push(json!({ "type": "track", "event": "other", "userId": "ann" }));
    let (status, body) = shop.post(&shop.server, "/v1/batch", &json!({ "batch": batch }))?;
    assert_eq!((status, &body["rejected"]), (200, &json!(100)));
    assert_eq!(
        metric(&shop.world.node, "journey_rejected_events_stored")?,
        100.0
    );
    shop.world.node.terminate()?;
    shop.world.node.restart()?;
    let (client, ctl) = (
        Client::connect(shop.world.node.address()).await?,
        &shop.world.ctl,
    );

    let id = list(&client, "").await?.remove(0).id;
    let (_, listed) = rejected(ctl, &["list", "--key", "backend", "--limit", "0"])?;
    assert_eq!(listed.matches("schema_refused").count(), 100, "{listed}");
    let (_, shown) = rejected(ctl, &["show", &id])?;
    assert!(
        shown.contains(r#"{"plan":"pro"}"#) && shown.contains("event id    99"),
        "{shown}"
    );
    let failed = "0 of 100 replayed; failed: 100 schema_refused";
    assert_eq!(rejected(ctl, &["replay", "--yes"])?, (1, failed.to_owned()));
    assert_eq!(
        rejected(ctl, &["discard", &id])?,
        (0, "1 of 1 discarded".to_owned())
    );
    assert_eq!(rejected(ctl, &["discard", &id])?.0, 1);

    publish(&client, FIXED).await?;
    shop.accept("/v1/track", &sign_up("ann", "0"))?;
    let replay = ["replay", "--reason", "schema_refused", "--dry-run"];
    assert_eq!(rejected(ctl, &replay)?.1, "99 of 99 would be replayed");
    assert_eq!(
        rejected(ctl, &replay[..3])?,
        (0, "99 of 99 replayed".to_owned())
    );
    assert_eq!(
        (list(&client, "").await?, n_files(&shop.world.node)),
        (Vec::new(), 0)
    );
    let events = shop.events(100).await?;
    let replayed = events.iter().filter(|it| it["name"] == "signed_up");
    let ids: Vec<String> = replayed
        .map(|it| it["id"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(ids, (0..99).map(|n| n.to_string()).collect::<Vec<_>>());
    shop.world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn a_replay_gives_a_browser_key_no_rights_and_no_credential_is_stored() -> anyhow::Result<()>
{
    let shop = Shop::start(&[]).await?;
    let (client, ctl, key) = (&shop.world.client, &shop.world.ctl, &shop.browser.text);
    publish(client, VERIFIED).await?;
    shop.merge("v1", "ann").await?;
    let token = token_for(&shop.browser, "bob");
    let batch = json!([
        { "type": "track", "event": "unsubscribed", "anonymousId": "v1", "writeKey": key },
        { "type": "identify", "userId": "ann", "traits": { "email": "x@example.org" },
          "context": { "journeyd": { "token": token }, "misplaced": token } },
        { "type": "identify", "anonymousId": "v1", "traits": { "plan": "free" } },
        { "type": "track", "event": "\u{1b}[2J", "properties": { "email": "y@example.org" } },
    ]);
    shop.post(key, "/v1/batch", &json!({ "batch": batch }))?;
    let mut shown = String::new();
    for received in list(client, "").await? {
        shown += &rejected(ctl, &["show", &received.id])?.1;
    }
    assert!(shown.contains("x@example.org"), "{shown}");
    for absent in [key.as_str(), token.as_str(), "y@example.org", "\u{1b}"] {
        assert!(!shown.contains(absent), "{absent} in {shown}");
    }
    let failed = "0 of 4 replayed; failed: 1 EVENT_REFUSED, 3 NOT_REPLAYABLE";
    assert_eq!(
        rejected(ctl, &["replay", "--key", key])?,
        (1, failed.to_owned())
    );
    assert_eq!(traits(client, "ann").await.unwrap_or(json!({})), json!({}));
    Ok(())
}

#[tokio::test]
async fn erasures_and_workspace_deletions_remove_rejected_events() -> anyhow::Result<()> {
    let shop = Shop::start(&[]).await?;
    let (client, node) = (&shop.world.client, &shop.world.node);
    publish(client, &format!("{STRICT}---\n{VERIFIED}")).await?;
    shop.merge("v1", "ann").await?;
    let mut of_visitor = sign_up("", "1");
    of_visitor["anonymousId"] = json!("v1");
    // Only rejected events name `bob`.
    for call in [of_visitor, sign_up("ann", "2"), sign_up("bob", "3")] {
        assert_eq!(
            verdict(&shop.post(&shop.server, "/v1/track", &call)?),
            "400 schema_refused"
        );
    }
    wait_until("a file", || async { (n_files(node) > 0).then_some(()) }).await?;
    assert!(erase(client, "nobody").await.is_err());
    erase(client, "ann").await?;
    erase(client, "bob").await?;
    wait_erased(client).await?;
    assert_eq!(n_files(node), 0);

    // The first call fails the schema before its customer is read.
    shop.post(&shop.server, "/v1/track", &sign_up("ann", "4"))?;
    let call = json!({ "userId": "ann", "traits": { "email": "ann@example.org" } });
    shop.post(&shop.server, "/v1/identify", &call)?;
    let stored = list(client, "").await?;
    let summaries: Vec<String> = stored.iter().map(summary).collect();
    assert_eq!(
        summaries,
        ["identify | server key backend | rejected | ERASED"]
    );
    let (_, shown) = rejected(&shop.world.ctl, &["show", &stored[0].id, "-o", "json"])?;
    assert!(
        !shown.contains("\"ann") && !shown.contains("example.org"),
        "{shown}"
    );

    let request = wire::CreateWriteKeyRequest {
        name: "blog".to_owned(),
        scope: WriteKeyScope::Server.into(),
        workspace: "blog".to_owned(),
        ..Default::default()
    };
    let key = client.create_write_key(request).await?.text;
    shop.post(&key, "/v1/track", &json!({ "userId": "cem" }))?;
    assert_eq!(list(client, "blog").await?.len(), 1);
    let request = wire::DeleteWorkspaceRequest {
        workspace: "blog".to_owned(),
    };
    client.delete_workspace(request).await?;
    wait_erased(client).await?;
    assert_eq!(
        (list(client, "blog").await?, n_files(node)),
        (Vec::new(), 1)
    );
    Ok(())
}

#[tokio::test]
async fn only_the_care_role_reads_events_and_only_in_its_workspaces() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let (care, _) = closed.caller(&[Role::Care], &["shop"]).await?;
    let (operator, _) = closed.caller(&[Role::Operator], &[]).await?;
    let (stranger, _) = closed.caller(&[Role::Ingest], &["blog"]).await?;
    let view = |workspace| wire::TailEventsRequest {
        filter: in_workspace(workspace),
        ..Default::default()
    };
    for (client, workspace) in [(&care, "blog"), (&care, ""), (&operator, "shop")] {
        assert!(client.tail_events(view(workspace)).await.is_err());
        assert!(list(client, workspace).await.is_err());
    }
    let request = wire::ChangeRejectedEventsRequest {
        filter: in_workspace("blog"),
        ..Default::default()
    };
    assert!(care.discard_rejected_events(request.clone()).await.is_err());
    assert!(care.replay_rejected_events(request.clone()).await.is_err());
    operator.replay_rejected_events(request).await?;

    tail(&care, &view("shop"), 0).await?;
    for (client, workspace) in [(&stranger, "blog"), (&stranger, "shop"), (&care, "shop")] {
        let mut sent = event("ann", "1", "signed_up");
        workspace.clone_into(&mut sent.workspace);
        crate::world::send(client, sent).await?;
    }
    let tailed = tail(&care, &view("shop"), 1).await?.events;
    let summaries: Vec<String> = tailed.iter().map(summary).collect();
    assert_eq!(summaries, ["signed_up | ann | token a caller | accepted"]);
    Ok(())
}

#[tokio::test]
async fn any_node_covers_the_whole_cluster_and_notes_a_node_that_is_down() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = Client::connect(cluster.nodes()[0].address()).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    publish(&client, &format!("{WELCOME}---\n{STRICT}")).await?;
    let send = |cluster: &ClusterProcess, at: usize, customer: &str| {
        let call = sign_up(customer, customer);
        post(cluster.nodes()[at].http(), "/v1/track", &[], &call).map(|it| verdict(&it))
    };
    let customers: Vec<String> = (0..9).map(|n| format!("c{n}")).collect();
    for (n, customer) in customers.iter().enumerate() {
        assert_eq!(send(&cluster, n % 3, customer)?, "400 schema_refused");
        // Events of different nodes are ordered by the millisecond of their arrival.
        let sent_at = jiff::Timestamp::now().as_millisecond();
        let is_later = async || (jiff::Timestamp::now().as_millisecond() > sent_at).then_some(());
        wait_until("the next millisecond", is_later).await?;
    }
    let (mut listed, mut request) = (Vec::new(), wire::ListRejectedEventsRequest::default());
    request.page_size = 2;
    for _ in 0..5 {
        let page = client.list_rejected_events(request.clone()).await?;
        listed.extend(page.events.iter().map(customer_text));
        request.page_token = page.next_page_token;
    }
    listed.reverse();
    assert_eq!((&listed, request.page_token.as_str()), (&customers, ""));

    // A node that was down during an erasure follows it afterwards.
    cluster.node(2).terminate()?;
    let page = client.list_rejected_events(request).await?;
    assert_eq!((page.total, page.notes.len()), (6, 1), "{page:?}");
    assert!(erase(&client, "c2").await.is_err());
    accept_in_time(&client, event("c2", "other", "other")).await?;
    erase(&client, "c2").await?;
    cluster.restart(&[2])?;
    cluster.wait_whole().await?;
    wait_erased(&client).await?;
    assert_eq!(
        metric(&cluster.nodes()[2], "journey_rejected_events_stored")?,
        2.0
    );

    publish(&client, FIXED).await?;
    let view = wire::TailEventsRequest::default();
    assert_eq!(tail(&client, &view, 0).await?.notes, [""; 0]);
    assert_eq!(
        rejected(&ctl, &["replay", "--yes"])?,
        (0, "8 of 8 replayed".to_owned())
    );
    assert_eq!(send(&cluster, 1, "ann")?, "200");
    let tailed = tail(&client, &view, 9).await?.events;
    let replayed = customers.iter().filter(|it| *it != "c2");
    let expected = replayed.map(|it| format!("signed_up | {it} | replay | accepted | welcome"));
    let expected = expected.chain(["signed_up | ann | HTTP | accepted | welcome".to_owned()]);
    assert_eq!(
        tailed.iter().map(summary).collect::<Vec<_>>(),
        expected.collect::<Vec<_>>()
    );
    Ok(())
}
