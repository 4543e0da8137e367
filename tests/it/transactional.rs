//! Transactional messages on real nodes: the APIs, the CLI, reports, roles and a failover.

use std::time::Duration;

use futures::future::try_join_all;
use journey_client::wire::{MessageStatus, Role};
use journey_client::{Client, WorkerMessage, wire};
use journey_types::report::Metric;
use serde_json::json;
use tests::{ClusterProcess, Ctl, http_get, http_post, http_request, wait_until};

use crate::cluster_world::client_of;
use crate::security::ClosedNode;
use crate::world::{World, accept, event, programs, publish};

const DOCUMENTS: &str = r#"
policy: house
purposes: { news: { default: granted } }
tracking: { consent: news, domains: [shop.example], purposes: [service] }
message_log: { keep_for: 7d, purposes: [service] }
caps: { all: { max: 1, per: 1d } }
---
content: reset
variants:
  - channel: email
    subject: Reset your password
    markdown: "[Reset](https://shop.example/reset?code={{ input.code }})"
"#;

fn reset(customer: &str, key: &str) -> wire::SendMessageRequest {
    wire::SendMessageRequest {
        customer_id: customer.to_owned(),
        content: "reset".to_owned(),
        idempotency_key: key.to_owned(),
        data_json: r#"{"code":"s3cr3t"}"#.to_owned(),
        traits_json: json!({ "email": format!("{customer}@example.org") }).to_string(),
        ..Default::default()
    }
}

/// A file whose chunks all differ.
fn file(size_bytes: usize) -> wire::Attachment {
    let content: Vec<u8> = (0..251).cycle().take(size_bytes).collect();
    wire::Attachment {
        filename: "invoice.pdf".to_owned(),
        content_type: "application/pdf".to_owned(),
        content: content.into(),
        ..Default::default()
    }
}

async fn status(client: &Client, id: &str) -> anyhow::Result<wire::GetMessageStatusResponse> {
    let request = wire::GetMessageStatusRequest {
        message_id: id.to_owned(),
        ..Default::default()
    };
    Ok(client.get_message_status(request).await?)
}

async fn wait_for(client: &Client, id: &str, expected: MessageStatus) -> anyhow::Result<()> {
    let has_status = async || (status(client, id).await.ok()?.status() == expected).then_some(());
    wait_until(expected.as_str_name(), has_status).await
}

#[tokio::test]
async fn a_message_is_sent_once_and_its_status_is_visible_everywhere() -> anyhow::Result<()> {
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    let (client, ctl, http) = (&world.client, &world.ctl, world.node.http());
    publish(client, DOCUMENTS).await?;
    let first = client.send_message(reset("ann", "1")).await?;
    wait_for(client, &first.message_id, MessageStatus::Sent).await?;
    let inbox = wire::GetInboxEmailRequest { id: 1 };
    let html = client.get_inbox_email(inbox).await?.email.unwrap().html;
    let link = "href=\"https://shop.example/reset?code=s3cr3t\"";
    assert!(html.contains(link), "the link is not tracked: {html}");

    // The same request as JSON, with other whitespace and a Struct in place of the text.
    let body = json!({
        "customerId": "ann", "content": "reset", "idempotencyKey": "1",
        "data": { "code": "s3cr3t" }, "traits": { "email": "ann@example.org" },
    });
    let (line, headers) = (
        "POST /journey.v1.MessageService/SendMessage",
        [("Content-Type", "application/json")],
    );
    let again = http_request(http, line, &headers, format!("{body:#}").as_bytes())?.body;
    assert!(again.contains(&first.message_id), "{again}");
    assert!(again.contains(r#""duplicate":true"#), "{again}");

    let send = ["message", "send", "reset", "--customer", "ann"];
    let second = ctl.json(&[&send[..], &["--data", r#"{"code":"s3cr3t"}"#]].concat())?;
    let second = second["messageId"].as_str().unwrap();
    wait_for(client, second, MessageStatus::Sent).await?;
    let shown = ctl.run(&["message", "status", second])?.stdout;
    assert!(shown.starts_with("reset: sent on email"), "{shown}");
    let inbox = client.list_inbox_emails(Default::default()).await?;
    assert_eq!(inbox.total, 2);

    for command in [
        &["customer", "export", "ann"][..],
        &["customer", "explain", "ann"],
        &["customer", "timeline", "ann"],
        &["message", "list", "--journey", "transactional:reset"],
    ] {
        let output = ctl.run(command)?;
        let text = &output.stdout;
        assert!(
            text.contains("reset") && !text.contains("s3cr3t"),
            "{output:?}"
        );
    }
    for journey in ["transactional:reset", "transactional:*", "*"] {
        let request = wire::GetReportRequest {
            journey: journey.to_owned(),
            ..Default::default()
        };
        let report = client.report(request).await?;
        assert_eq!(report.total(Metric::Sent), 2, "{journey}");
    }
    let page = http_get(http, "/console/transactional")?.body;
    assert!(
        page.contains(r#"/console/messages/reset">reset<"#),
        "{page}"
    );
    assert!(page.contains(r#"data-label="Sent">2<"#), "{page}");
    assert_eq!(http_get(http, "/console/customers/default/ann")?.code, 200);
    let page = http_get(http, "/console/delivery")?.body;
    assert!(page.contains(r#"scope="row">email <"#), "{page}");

    check_another_purpose(&world).await?;
    check_errors(&world).await?;
    ctl.json(&["customer", "erase", "ann", "--yes"])?;
    let erased = status(client, second).await.unwrap_err().to_string();
    assert!(erased.contains("there is no message"), "{erased}");
    Ok(())
}

#[tokio::test]
async fn an_email_reaches_a_named_recipient_with_copies_and_attachments() -> anyhow::Result<()> {
    let url = "https://shop.example";
    let world =
        World::start_in(tempfile::tempdir()?, &["--dev-inbox", "--public-url", url]).await?;
    let (client, http) = (&world.client, world.node.http());
    publish(client, &DOCUMENTS.replace("max: 1,", "max: 9,")).await?;
    let news = |key, to: &str| wire::SendMessageRequest {
        purpose: "news".to_owned(),
        to: to.to_owned(),
        ..reset("ann", key)
    };
    let mut request = news("1", "guest@example.org");
    request.cc.push("boss@example.org".to_owned());
    request.attachments.push(file(10 << 20));
    let (line, headers) = (
        "POST /journey.v1.MessageService/SendMessage",
        [("Content-Type", "application/json")],
    );
    let answer = http_request(http, line, &headers, &serde_json::to_vec(&request)?)?;
    assert_eq!(answer.code, 200, "{}", answer.body);
    let again = client.send_message(request.clone()).await?;
    assert!(again.duplicate);
    wait_for(client, &again.message_id, MessageStatus::Sent).await?;
    let inbox = wire::GetInboxEmailRequest { id: 1 };
    let email = client.get_inbox_email(inbox).await?.email.unwrap();
    assert_eq!(email.recipient, "guest@example.org");
    assert!(
        email.attachments == request.attachments,
        "the file has changed"
    );
    let header = |name: &str| {
        &email
            .headers
            .iter()
            .find(|it| it.name == name)
            .unwrap()
            .value
    };
    assert_eq!(header("Cc"), "boss@example.org");

    let link = header("List-Unsubscribe").trim_matches(['<', '>']);
    let page = http_post(
        http,
        link.strip_prefix(url).unwrap(),
        "List-Unsubscribe=One-Click",
    )?;
    assert!(
        page.code == 200 && !page.body.contains("/m/p/"),
        "{}",
        page.body
    );
    for (key, to, expected) in [
        ("2", "guest@example.org", MessageStatus::Suppressed),
        ("3", "", MessageStatus::Sent),
    ] {
        let sent = client.send_message(news(key, to)).await?;
        wait_for(client, &sent.message_id, expected).await?;
    }
    Ok(())
}

/// The content's id covers the messages of all purposes, and the export has their statuses.
async fn check_another_purpose(world: &World) -> anyhow::Result<()> {
    let (client, ctl, journey) = (&world.client, &world.ctl, "transactional:reset");
    let mut request = reset("ann", "news");
    request.purpose = "news".to_owned();
    let id = client.send_message(request).await?.message_id;
    wait_for(client, &id, MessageStatus::Sent).await?;
    for command in [
        &["message", "list", "--journey", journey][..],
        &["customer", "explain", "ann", "--journey", journey],
    ] {
        let found = ctl.json(command)?.to_string();
        assert!(found.contains("transactional:reset:news"), "{found}");
    }
    for (journey, n_sent) in [(journey, 3), ("transactional:reset:news", 1)] {
        let request = wire::GetReportRequest {
            journey: journey.to_owned(),
            ..Default::default()
        };
        let report = client.report(request).await?;
        assert_eq!(report.total(Metric::Sent), n_sent, "{journey}");
    }
    let export = ctl.run(&["customer", "export", "ann"])?.stdout;
    let export: serde_json::Value = serde_json::from_str(&export)?;
    let messages = export["export"]["transactional_messages"].as_array();
    let purposes = messages.into_iter().flatten().map(|it| &it["purpose"]);
    let purposes: Vec<_> = purposes.collect();
    assert_eq!(purposes, ["service", "service", "news"], "{export}");
    Ok(())
}

async fn check_errors(world: &World) -> anyhow::Result<()> {
    type Change = fn(&mut wire::SendMessageRequest);
    let cases: [(Change, &str); 11] = [
        (|it| it.to = "ann".into(), "to: is not an e-mail address"),
        (|it| it.to = "+4915112345678".into(), "to: no channel"),
        (|it| it.attachments.push(file(0)), "file 1 has no content"),
        (|it| it.content.push('s'), "there is no content `resets`"),
        (|it| it.data_json.clear(), "cannot be rendered for `email`"),
        (|it| it.data_json = "[]".into(), "data_json"),
        (
            |it| it.idempotency_key.clear(),
            "idempotency_key: must have",
        ),
        (|it| it.channels = vec!["sms".into()], "no variant"),
        (|it| it.purpose = "offers".into(), "no policy declares"),
        (|it| it.ttl_seconds = 700_000, "is 7 days"),
        (
            |it| (it.idempotency_key, it.traits_json) = ("1".into(), String::new()),
            "already used for a different request",
        ),
    ];
    for (change, expected) in cases {
        let mut request = reset("ann", "new");
        change(&mut request);
        let error = world.client.send_message(request).await.unwrap_err();
        assert!(error.to_string().contains(expected), "{expected}: {error}");
    }
    // The suppression of an address that no customer has had yet is in the first response.
    world.ctl.json(&["suppression", "add", "ben@example.org"])?;
    let sent = world.client.send_message(reset("ben", "1")).await?;
    let answer = (sent.status(), sent.reason.as_str());
    assert_eq!(answer, (MessageStatus::Suppressed, "address_suppressed"));
    let output = world
        .ctl
        .run(&["message", "send", "reset", "--customer", "ben"])?;
    assert_eq!(output.code, 1, "{output:?}");
    assert!(
        output.stdout.contains("address is suppressed"),
        "{output:?}"
    );
    Ok(())
}

#[tokio::test]
async fn a_backend_token_sends_but_reads_no_personal_data() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    publish(
        &closed.admin,
        "content: reset\nvariants: [ { channel: email, body: Hi } ]",
    )
    .await?;
    let (backend, _) = closed.caller(&[Role::Ingest], &["default"]).await?;
    let id = backend.send_message(reset("ann", "1")).await?.message_id;
    let ctl = Ctl::new(&programs(), closed.node.address());
    let token = crate::security::ADMIN;
    let worker = ctl.run(&["worker", "--limit", "1", "--fail", "good", "--token", token])?;
    assert_eq!(worker.code, 0, "{worker:?}");
    wait_for(&backend, &id, MessageStatus::Failed).await?;
    let (own, full) = (
        status(&backend, &id).await?,
        status(&closed.admin, &id).await?,
    );
    assert_eq!(
        (&*own.reason, &*full.reason),
        ("delivery_error", "delivery_error")
    );
    assert!(
        !format!("{own:?}").contains(&full.detail),
        "{own:?} {full:?}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ids_and_statuses_survive_merges_and_a_failover() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let first = client_of(&cluster, 0).await?;
    publish(&first, DOCUMENTS).await?;
    let customers: Vec<String> = (0..12).map(|n| format!("c{n}")).collect();
    let send_all = async |client: &Client| {
        let sends = customers
            .iter()
            .map(|it| client.send_message(reset(it, "1")));
        try_join_all(sends).await
    };
    let sent = send_all(&first).await?;
    let mut invoice = reset("billed", "1");
    invoice.attachments.push(file(1_500_000));
    first.send_message(invoice.clone()).await?;
    let ctl = Ctl::new(&programs(), &cluster.addresses()[0]);
    for (n, customer) in customers.iter().take(4).enumerate() {
        // The id that sorts last survives a merge.
        let person = format!("z{n}");
        accept(&first, event(&person, "1", "seen")).await?;
        ctl.json(&["customer", "merge", customer, &person])?;
    }
    let busiest = cluster.busiest()?;
    cluster.node(busiest).kill()?;
    let other = client_of(&cluster, (busiest + 1) % 3).await?;
    let again = wait_until("new leaders", async || send_all(&other).await.ok()).await?;
    for (sent, again) in sent.iter().zip(again) {
        assert_eq!(
            (&again.message_id, again.duplicate),
            (&sent.message_id, true)
        );
        let found = status(&other, &sent.message_id).await?;
        assert_eq!(
            (found.status(), found.attempts.len()),
            (MessageStatus::Queued, 1)
        );
    }
    let new = other.send_message(reset("c0", "2")).await?;
    assert_eq!(
        (new.status(), new.duplicate),
        (MessageStatus::Queued, false)
    );
    let request = wire::GetReportRequest {
        journey: "transactional:*".to_owned(),
        ..Default::default()
    };
    let report = other.report(request).await?;
    assert_eq!(report.total(Metric::Queued), 14);
    let mut worker = other.work(wire::Subscribe::default()).await?;
    let attached = async {
        loop {
            if let WorkerMessage::Effect(effect) = worker.next().await?
                && effect.customer_id == "billed"
            {
                return anyhow::Ok(effect.attachments);
            }
        }
    };
    let attached = tokio::time::timeout(Duration::from_secs(100), attached).await??;
    assert!(attached == invoice.attachments, "the file has changed");
    Ok(())
}
