//! The journey map, milestones and public reasons, from the API to the privacy page.

use journey_client::wire::step_progress::State;
use journey_client::{Client, wire};
use serde_json::Value;
use tests::{http_get, http_post, http_request, wait_until};

use crate::identities::{said, tell};
use crate::world::{World, publish};

fn documents() -> anyhow::Result<String> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/it/customers/journey_map.yaml");
    Ok(std::fs::read_to_string(path)?)
}

async fn map(client: &Client, id: &str) -> anyhow::Result<Vec<wire::InstanceProgress>> {
    let request = wire::GetCustomerJourneyMapRequest {
        customer_id: id.to_owned(),
        ..Default::default()
    };
    Ok(client.get_customer_journey_map(request).await?.instances)
}

/// The done, current, next, later, unknown and untaken steps, separated by `|`.
fn states(progress: &wire::InstanceProgress) -> String {
    let order = [
        State::Done,
        State::Current,
        State::Next,
        State::Later,
        State::Unknown,
        State::NotTaken,
    ];
    let groups = order.map(|state| {
        let steps = progress.steps.iter().filter(|it| it.state() == state);
        let ids = steps.map(|it| it.step.as_ref().unwrap().id.as_str());
        ids.collect::<Vec<_>>().join(" ")
    });
    groups.join("|")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_map_follows_each_event_and_outlasts_the_timeline() -> anyhow::Result<()> {
    let mut world = World::with_journeys(&documents()?).await?;
    tell(&world.client, "ann", "applied", "").await?;
    let loan = &map(&world.client, "ann").await?[0];
    let exact = "begin check thanks route fast note|both sign review|remind pay|close||sorry slow";
    assert_eq!(states(loan), exact);
    assert_eq!((loan.branches.len(), loan.can_complete), (2, false));

    // These events push the steps out of the timeline. The message still rules out `sorry`.
    for _ in 0..40 {
        tell(&world.client, "ann", "seen", "").await?;
    }
    world.crash().await?;
    let inferred =
        "begin check thanks route note|both sign review|remind pay|close|fast slow|sorry";
    assert_eq!(states(&map(&world.client, "ann").await?[0]), inferred);

    tell(&world.client, "ann", "signed", "").await?;
    let signed = "begin check thanks route sign note|both review|pay|close|fast slow remind|sorry";
    assert_eq!(states(&map(&world.client, "ann").await?[0]), signed);

    let printed = said(&world.ctl, &["customer", "map", "ann"]).await?;
    let printed = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    for row in [
        "#1 loan v1 active",
        "not taken sorry",
        "next pay delay close",
    ] {
        assert!(printed.contains(row), "{row}: {printed}");
    }
    let unknown = ["customer", "map", "ann", "--journey", "laon"];
    let error = world.ctl.run(&unknown)?.stderr;
    assert!(error.contains("loan"), "{error}");
    let page = http_get(world.node.http(), "/console/customers/default/ann")?.body;
    assert!(page.contains("Done: ") && page.contains("Next: "), "{page}");
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_customer_sees_milestones_and_reasons_but_nothing_internal() -> anyhow::Result<()> {
    let yaml = documents()?;
    let world = World::with_journeys(&yaml).await?;
    let (client, ctl, http) = (&world.client, &world.ctl, world.node.http());
    tell(
        client,
        "ann",
        "secret_placed",
        r#"{"order": "A-1", "total": 9}"#,
    )
    .await?;
    tell(
        client,
        "anonymous:7",
        "secret_placed",
        r#"{"order": "<B-2>"}"#,
    )
    .await?;
    let shipped = r#"{"order": "<B-2>", "eta": "2031-05-06"}"#;
    tell(client, "anonymous:7", "secret_shipped", shipped).await?;
    inbox(client, "anonymous:7", 1).await?;
    said(ctl, &["customer", "merge", "ann", "anonymous:7"]).await?;
    tell(client, "ann", "payment_failed", "").await?;
    let decision = client.decide(wire::DecideRequest {
        customer_id: "ann".to_owned(),
        placement: "secret_banner".to_owned(),
        ..Default::default()
    });
    assert_eq!(
        decision.await?.arms[0].public_reason,
        "You bought <i>shoes</i>."
    );
    // A later edit does not change a recorded reason.
    publish(client, &yaml.replace("You ordered", "You once ordered")).await?;
    let reasons = inbox(client, "ann", 2).await?;
    assert!(
        reasons[0].starts_with("This message is part of “Help”."),
        "{reasons:?}"
    );
    assert_eq!(reasons[1], "You ordered <script>this</script>.");

    let orders = map(client, "anonymous:7").await?;
    assert_eq!((&orders[0].eta, orders[1].eta.is_some()), (&None, true));
    assert_eq!(
        states(&orders[1]),
        "secret_pack secret_tell|secret_rest||||"
    );

    let path = said(ctl, &["customer", "link", "ann"]).await?;
    expect_privacy_page(http, path.trim())
}

/// The reasons in a customer's inbox, once it has this many messages.
async fn inbox(client: &Client, id: &str, n_messages: usize) -> anyhow::Result<Vec<String>> {
    wait_until("messages in the inbox", || async {
        let request = wire::GetInboxRequest {
            customer_id: id.to_owned(),
            ..Default::default()
        };
        let messages = client.get_inbox(request).await.ok()?.messages;
        let reasons: Vec<String> = messages.into_iter().map(|it| it.public_reason).collect();
        (reasons.len() == n_messages).then_some(reasons)
    })
    .await
}

fn expect_privacy_page(http: &str, path: &str) -> anyhow::Result<()> {
    let get = |header: (&str, &str)| http_request(http, &format!("GET {path}"), &[header], b"");
    let page = http_get(http, path)?.body;
    let (first, second) = page.split_once("Your order (&lt;B-2&gt;)").expect(&page);
    assert!(
        first.contains("Your order (A-1)") && !first.contains("Estimated"),
        "{page}"
    );
    for shown in [
        "Estimated arrival: 6 May 2031</strong>",
        "<li>On its &lt;b&gt;way&lt;/b&gt;",
        "<li class=\"ahead\">Delivered",
        "You ordered &lt;script&gt;this",
        "You bought &lt;i&gt;shoes",
        "This message is part of “Help”.",
        "Your satisfaction",
        "Your future purchases",
    ] {
        assert!(second.contains(shown), "{shown}: {page}");
    }
    for hidden in ["secret", "struggle", "Delayed", "<script>"] {
        assert!(!page.contains(hidden), "{hidden}: {page}");
    }
    let german = get(("Accept-Language", "de"))?.body;
    assert!(
        german.contains("Diese Nachricht gehört zu „Help“."),
        "{german}"
    );

    let json = get(("Accept", "application/json"))?.body;
    assert!(!json.contains("struggle"), "{json}");
    let view: Value = serde_json::from_str(&json)?;
    assert_eq!(view["journeys"][1]["eta"]["date"], "2031-05-06", "{json}");
    let export = http_post(http, path, "wish=export")?.body;
    for held in [
        "2031-05-06",
        "reason for the customer: You bought",
        "checkout failed",
        "\"purchases\":{\"count\":",
        "\"churnAfter\"",
    ] {
        assert!(export.contains(held), "{held}: {export}");
    }
    Ok(())
}
