//! Retention rules expire inactive customers on a real node.

use journey_client::{Client, wire};
use serde_json::json;
use tests::{Ctl, NodeProcess, metric, wait_until};

use crate::backup::{restore_with, with_key};
use crate::identities::{said, tell};
use crate::world::{counts, event, publish, send, write_file};

const EXPIRED: &str = "journey_customers_expired_total";
const JOURNEYS: &str = "
identity: house
verified: [app]
---
policy: house
purposes: { news: { default: granted } }
---
journey: trial
entry: [ { event: trial_started } ]
steps: { rest: { delay: 1d } }
---
journey: news
entry: [ { event: news_due } ]
policy: { purpose: news }
steps: { send: { message: { content: news, channels: [email] } } }
---
content: news
variants: [ { channel: email, subject: News, body: This week } ]
";
const RULES: &str = "
policy: retention
retention:
  free: { customers: all, inactive_for: 30d, where: \"customer.traits.plan == 'free'\" }
  visitors: { customers: anonymous, inactive_for: 30d }
";

/// Creates the customers that are 31 days old in the test. Cy opts out after the backup.
async fn create_customers(client: &Client, ctl: &Ctl) -> anyhow::Result<()> {
    publish(client, JOURNEYS).await?;
    for (customer, name, properties) in [
        ("anonymous:idle", "secret_page_viewed", json!({})),
        ("anonymous:back", "seen", json!({})),
        ("anonymous:paused", "trial_started", json!({})),
        ("anonymous:queued", "news_due", json!({})),
        ("ann", "identify", json!({ "plan": "paid" })),
        (
            "bob",
            "identify",
            json!({ "plan": "free", "email": "bob@example.org" }),
        ),
        ("cy", "identify", json!({ "plan": "free" })),
        ("device:cy", "seen", json!({})),
    ] {
        tell(client, customer, name, &properties.to_string()).await?;
    }
    said(ctl, &["customer", "merge", "cy", "device:cy"]).await?;
    said(ctl, &["journey", "pause", "trial"]).await?;
    said(ctl, &["suppression", "add", "bob@example.org"]).await?;
    ctl.json(&["backup", "create"])?;
    tell(client, "cy", "unsubscribed", "").await.map(drop)
}

/// The rows of a preview: the rule, and the customers who expire, are in a journey or have an
/// undelivered effect.
fn preview(ctl: &Ctl, paths: &[&str]) -> anyhow::Result<Vec<(String, u64, u64, u64)>> {
    let found = ctl.json(&[&["retention", "preview"], paths].concat())?;
    let found: wire::PreviewRetentionResponse = serde_json::from_value(found)?;
    let row = |it: wire::RetentionMatches| (it.rule, it.expiring, it.in_journey, it.undelivered);
    Ok(found.rules.into_iter().map(row).collect())
}

fn exists(ctl: &Ctl, customer: &str) -> anyhow::Result<bool> {
    Ok(ctl.run(&["customer", "show", customer])?.code == 0)
}

async fn wait_expired(node: &NodeProcess, n_customers: u32) -> anyhow::Result<()> {
    wait_until("customers to expire", || async {
        (metric(node, EXPIRED).ok()? >= f64::from(n_customers)).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn inactive_customers_expire_and_return_with_their_opt_outs() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs
        .with_environment("JOURNEY__BACKUP__TO", &place)
        .with_environment("JOURNEY__ARCHIVE__RETENTION", "90d");
    let month_ago = jiff::Timestamp::now() - jiff::SignedDuration::from_hours(31 * 24);
    let mut node = NodeProcess::start(
        &programs.clone().with_clock_at(month_ago),
        &directory.path().join("data"),
        &["--partitions", "2"],
    )?;
    let ctl = Ctl::new(&programs, node.address());
    create_customers(&Client::connect(node.address()).await?, &ctl).await?;
    let rules = write_file(directory.path(), "retention.yaml", RULES)?;
    assert_eq!(preview(&ctl, &[&rules])?, []);
    said(&ctl, &["journey", "publish", &rules]).await?;

    // Nobody expires until the operator accepts the jump of the clock.
    node.terminate()?;
    node.set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", "0");
    node.restart()?;
    let client = Client::connect(node.address()).await?;
    let rows = |n_visitors| {
        [
            ("free".into(), 2, 0, 0),
            ("visitors".into(), n_visitors, 1, 1),
        ]
    };
    assert_eq!(preview(&ctl, &[])?, rows(2));
    tell(&client, "anonymous:back", "seen", "").await?;
    assert_eq!(preview(&ctl, &[])?, rows(1));
    let longer = write_file(
        directory.path(),
        "longer.yaml",
        &RULES.replace("30d", "40d"),
    )?;
    let unaffected = said(&ctl, &["retention", "preview", &longer]).await?;
    assert_eq!(unaffected, "0 of 7 customers would expire now\n");
    said(&ctl, &["node", "clock", "accept"]).await?;
    wait_expired(&node, 3).await?;
    said(&ctl, &["customer", "erasures", "--wait"]).await?;

    node.kill()?;
    node.restart()?;
    let client = Client::connect(node.address()).await?;
    for customer in [
        "anonymous:back",
        "anonymous:paused",
        "anonymous:queued",
        "ann",
    ] {
        said(&ctl, &["customer", "show", customer]).await?;
    }
    for customer in ["anonymous:idle", "bob", "cy", "device:cy"] {
        let shown = ctl.run(&["customer", "show", customer])?;
        assert!(shown.stderr.contains("has expired"), "{shown:?}");
    }
    let archived = said(&ctl, &["event", "export"]).await?;
    assert!(
        archived.contains("trial_started") && !archived.contains("secret"),
        "{archived}"
    );
    wait_until("the usage to exclude expired customers", || async {
        let listed = ctl.json(&["workspace", "list"]).ok()?;
        (listed["workspaces"][0]["customers"] == "4").then_some(())
    })
    .await?;

    // Only the visitor, who never opted out, gets the message.
    tell(&client, "bob", "identify", r#"{"email":"bob@example.org"}"#).await?;
    let returning = ["bob", "cy", "device:cy", "anonymous:idle"];
    for customer in returning {
        tell(&client, customer, "news_due", "").await?;
    }
    assert_eq!(counts(&client, "news").await?.entered, 5);
    let sent = said(&ctl, &["worker", "--limit", "2", "--wait", "100s"]).await?;
    assert!(
        sent.contains("anonymous:idle") && sent.contains("anonymous:queued"),
        "{sent}"
    );
    assert_eq!(said(&ctl, &["worker", "--wait", "500ms"]).await?, "");
    assert!(
        !said(&ctl, &["customer", "show", "cy"])
            .await?
            .contains("free")
    );
    node.kill()?;

    // The backup keeps expired customers, unless it lacks their opt-out.
    let data = directory.path().join("restored");
    let restored = restore_with(&place, &key, &data, &[])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let (client, ctl) = (
        Client::connect(node.address()).await?,
        Ctl::new(&programs, node.address()),
    );
    said(&ctl, &["journey", "publish", &rules]).await?;
    assert_eq!(
        preview(&ctl, &[])?,
        [("free".into(), 1, 0, 0), ("visitors".into(), 2, 1, 1)]
    );
    assert!(exists(&ctl, "bob")? && exists(&ctl, "anonymous:idle")?);
    let rejected = send(&client, event("cy", "late", "news_due")).await?;
    assert_eq!(rejected.reason, "ERASED", "{rejected:?}");
    said(&ctl, &["restore", "release", "--send-duplicates"]).await?;
    said(&ctl, &["node", "clock", "accept"]).await?;
    wait_expired(&node, 3).await
}
