//! `journeyctl forecast` against what real nodes then send.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_client::wire::{self, Role};
use journey_client::{Client, WorkerMessage};
use serde_json::{Value, json};
use tests::{ClusterProcess, Ctl, NodeProcess, wait_until};

use crate::backup::{restore, with_key};
use crate::cluster_world::{accept_in_time, client_of, ctl_of};
use crate::security::ClosedNode;
use crate::world::{accept, counts, event, programs, publish, write_file};

const N_CUSTOMERS: u64 = 60;
const DOCUMENTS: &str = "
policy: house
purposes: { news: { default: granted } }
channels: { sms: { cost: 0.05 } }
caps: { few: { max: 3, per: 30d, purposes: [news], then: skip } }
---
journey: drip
policy: { purpose: news }
entry: [ { event: signed_up } ]
steps:
  one: { message: { content: hi, channels: [email] }, next: rest }
  rest: { delay: 3s, next: two }
  two: { message: { content: hi, channels: [sms] }, next: more }
  more: { delay: 2s, next: three }
  three: { message: { content: hi, channels: [email] }, next: four }
  four: { message: { content: hi, channels: [email] } }
---
journey: late
policy: { purpose: service }
entry: [ { event: ordered } ]
steps:
  rest: { delay: 10d, next: ask }
  ask: { message: { content: hi, channels: [sms] } }
---
journey: offer
policy: { purpose: service }
entry: [ { api: enroll } ]
steps: { tell: { message: { content: hi, channels: [sms] } } }
---
content: hi
variants: [ { channel: email, subject: Hi, body: Hi }, { channel: sms, body: Hi } ]
";

/// Sends a message whose render error quotes the customer's data.
const LEAK: &str = "---
journey: leak
policy: { purpose: service }
entry: [ { api: enroll } ]
steps: { tell: { message: { content: leak, channels: [sms] } } }
";

fn messages_of(volumes: &Value) -> BTreeMap<String, u64> {
    let volumes = volumes.as_object().into_iter().flatten();
    let counts = volumes.map(|(name, it)| (name.clone(), it["messages"].as_u64().unwrap()));
    counts.collect()
}

fn tally(names: impl Iterator<Item = String>) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    names.for_each(|name| *counts.entry(name).or_default() += 1);
    counts
}

/// Delivers messages until the journeys have ended and no effect is open.
async fn deliver_all(
    client: &Client,
    n_customers: u64,
    n_expected: u64,
) -> anyhow::Result<Vec<wire::Effect>> {
    let (mut session, mut sent) = (client.work(wire::Subscribe::default()).await?, Vec::new());
    while (sent.len() as u64) < n_expected {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            let outcome = wire::Outcome {
                effect_id: effect.effect_id.clone(),
                attempt: effect.attempt,
                result: wire::outcome::Result::Delivered.into(),
                ..Default::default()
            };
            session.settle(vec![outcome]).await?;
            sent.push(wire::Effect::clone(&effect));
        }
    }
    let is_quiet = || async {
        let request = wire::ListCustomersRequest::default();
        let all = client.list_customers(request).await.ok()?.customers;
        let has_ended = counts(client, "drip").await.ok()?.completed == n_customers;
        (has_ended && all.iter().all(|it| it.open_effects == 0)).then_some(())
    };
    wait_until("the end of all messages", is_quiet).await?;
    Ok(sent)
}

/// No worker runs before the forecast, so its result does not depend on which timers have fired.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_forecast_equals_what_three_nodes_then_send() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let (client, ctl) = (client_of(&cluster, 0).await?, ctl_of(&cluster));
    publish(&client, DOCUMENTS).await?;
    for n in 0..N_CUSTOMERS {
        let id = format!("c{n}");
        if n % 4 == 0 {
            accept_in_time(&client, event(&id, "0", "unsubscribed")).await?;
        }
        accept_in_time(&client, event(&id, "1", "signed_up")).await?;
    }
    let launch = "launch: offer, everybody: true";
    let forecast = ctl.json(&["forecast", "--all", "--days", "2", "--operation", launch])?;
    let (live, change) = (&forecast["live"], &forecast["change"]);
    assert_eq!(forecast["sampled_customers"], N_CUSTOMERS, "{forecast}");
    assert_eq!(
        live["messages"],
        json!({ "value": 135, "margin": 0 }),
        "{forecast}"
    );
    assert_eq!(live["cost"], 2.25);
    assert_eq!(change["more_messages"]["value"], N_CUSTOMERS, "{forecast}");
    assert_eq!(counts(&client, "offer").await?.entered, 0);

    ctl.json(&["journey", "launch", "offer", "--all", "--yes"])?;
    let changed = &change["changed"];
    let n_expected = changed["messages"]["value"].as_u64().unwrap();
    let sent = deliver_all(&client, N_CUSTOMERS, n_expected).await?;
    let by = |key: fn(&wire::Effect) -> &String| tally(sent.iter().map(|it| key(it).clone()));
    assert_eq!(by(|it| &it.journey), messages_of(&changed["journeys"]));
    assert_eq!(by(|it| &it.channel), messages_of(&changed["channels"]));
    let by_customer = by(|it| &it.customer_id);
    let histogram = tally(by_customer.values().map(u64::to_string));
    assert_eq!(json!(histogram), changed["customers_by_messages"]);
    for top in changed["top_customers"].as_array().unwrap() {
        assert_eq!(
            top["messages"],
            by_customer[top["customerId"].as_str().unwrap()]
        );
    }

    accept_in_time(&client, event("c1", "2", "ordered")).await?;
    cluster.node(2).kill()?;
    let directory = tempfile::tempdir()?;
    let migrated = DOCUMENTS.replace(
        "  ask: { message: { content: hi, channels: [sms] } }\n",
        "  ask: { message: { content: hi, channels: [email] } }\nmigrate: { from: all }\n",
    );
    let draft = write_file(directory.path(), "draft.yaml", &migrated)?;
    let forecast = || async { ctl.json(&["forecast", "--all", "--journeys", &draft]).ok() };
    let forecast = wait_until("a forecast after a failover", forecast).await?;
    assert_eq!(
        forecast["live"]["channels"]["sms"]["messages"], 1,
        "{forecast}"
    );
    assert_eq!(
        forecast["change"]["changed"]["channels"]["email"]["messages"], 1,
        "{forecast}"
    );
    assert_eq!(forecast["change"]["affected_customers"]["value"], 1);
    let text = ctl
        .run(&["forecast", "--all", "--operation", "pause: late"])?
        .stdout;
    assert!(
        text.contains("With the change: -1 messages, cost -0.05."),
        "{text}"
    );
    Ok(())
}

#[tokio::test]
async fn recent_signups_repeat_and_only_care_sees_customers() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    publish(&closed.admin, DOCUMENTS).await?;
    accept(&closed.admin, event("ann", "1", "signed_up")).await?;
    let elsewhere = wire::CustomerEvent {
        workspace: "other".to_owned(),
        ..event("olga", "1", "signed_up")
    };
    accept(&closed.admin, elsewhere).await?;
    for (role, n_named) in [(Role::Author, 0), (Role::Care, 1)] {
        let (client, _) = closed.caller(&[role], &[]).await?;
        let request = wire::ForecastRequest {
            days: 25,
            repeat_days: 7,
            ..Default::default()
        };
        let live = client.estimate_forecast(request, Duration::MAX).await?.live;
        // Ann, and one new customer in each of three weeks.
        assert_eq!(
            (live.recipients.value, live.messages.value),
            (4, 12),
            "{live:?}"
        );
        assert_eq!(live.top_customers.len(), n_named);
        assert!(
            live.holds
                .iter()
                .any(|it| it.reason == "cap_reached: few" && it.skipped >= 3)
        );
    }
    let (author, _) = closed.caller(&[Role::Author], &[]).await?;
    let text = "content: leak\nvariants: [ { channel: sms, body: '{{ customer.id | number }}' } ]";
    let request = wire::ForecastRequest {
        files: vec![wire::SourceFile {
            name: "leak.yaml".to_owned(),
            text: format!("{text}\n{LEAK}"),
        }],
        directives: vec![wire::Directive {
            journey: "leak".to_owned(),
            verb: Some(wire::directive::Verb::Launch(Default::default())),
            ..Default::default()
        }],
        ..Default::default()
    };
    let forecast = format!(
        "{:?}",
        author.estimate_forecast(request, Duration::MAX).await?
    );
    assert!(
        forecast.contains("\"render_failed\"") && !forecast.contains("`ann`"),
        "{forecast}"
    );

    let with = |change: fn(&mut wire::ForecastRequest)| {
        let mut request = wire::ForecastRequest::default();
        change(&mut request);
        closed.admin.forecast(request)
    };
    for (field, answer) in [
        ("days", with(|it| it.days = 367).await),
        ("repeat_days", with(|it| it.repeat_days = 29).await),
        (
            "time_zone",
            with(|it| it.time_zone.push_str("Berlin")).await,
        ),
        (
            "page_token",
            with(|it| it.page_token.push_str("0:0:100")).await,
        ),
    ] {
        let error = answer.unwrap_err().to_string();
        assert!(error.contains(field), "{error}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_forecast_during_a_restore_hold_warns_and_assumes_the_release() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let data = directory.path().join("original");
    let mut original = NodeProcess::start(&programs, &data, &["--partitions", "2"])?;
    let client = Client::connect(original.address()).await?;
    // The test waits for these delays in real time.
    let documents = DOCUMENTS.replace("delay: 3s", "delay: 1s");
    publish(&client, &documents.replace("delay: 2s", "delay: 1s")).await?;
    accept(&client, event("ann", "1", "signed_up")).await?;
    Ctl::new(&programs, original.address()).json(&["backup", "create"])?;
    original.kill()?;

    let data = directory.path().join("restored");
    let restored = restore(&place, &key, &data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let ctl = Ctl::new(&programs, node.address());
    let held = ctl.json(&["forecast", "--all"])?;
    let notes = held["notes"].to_string();
    assert!(notes.contains("held after a restore"), "{held}");
    assert_eq!(held["live"]["messages"]["value"], 3, "{held}");

    let released = ctl.json(&["restore", "release", "--send-duplicates"])?;
    assert_eq!(released["wasHeld"], true, "{released}");
    let sent = deliver_all(&Client::connect(node.address()).await?, 1, 3).await?;
    let channels = tally(sent.into_iter().map(|it| it.channel));
    assert_eq!(channels, messages_of(&held["live"]["channels"]));
    assert_eq!(ctl.json(&["forecast", "--all"])?["notes"], json!([]));
    Ok(())
}
