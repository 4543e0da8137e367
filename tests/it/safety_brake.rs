//! The safety brake in a cluster: it pauses, shows its reason, and starts again after a resume.

use std::ops::Range;

use journey_client::{Client, wire};
use serde_json::json;
use tests::{MailServer, free_address, http_get, wait_until};

use crate::cluster_world::{client_of, ctl_of};
use crate::engagement::{ingest, mail_cluster};
use crate::identities::said;
use crate::world::{counts, publish};

const NEWS: &str = "
policy: house
purposes: { news: { default: granted } }
safety_brake: { bounce_rate: 20%, min_messages: 10 }
---
journey: news
policy: { purpose: news }
entry: [ { event: subscribed } ]
steps: { tell: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: Note, body: Hi } ]
";

/// Sends one email to each customer, and waits until all are counted. The mailbox `gone` bounces.
async fn send(client: &Client, numbers: Range<u64>, mailbox: &str) -> anyhow::Result<()> {
    for number in numbers.clone() {
        let (customer, email) = (
            format!("c{number}"),
            format!("{mailbox}{number}@mail.example"),
        );
        ingest(client, &customer, "identify", json!({ "email": email })).await?;
        ingest(client, &customer, "subscribed", json!({})).await?;
    }
    let are_counted = || async {
        let cohorts = counts(client, "news").await.ok()?.email_cohorts;
        (cohorts.iter().map(|it| it.sent).sum::<u64>() == numbers.end).then_some(())
    };
    wait_until("the emails to be counted", are_counted).await
}

async fn wait_for_pause(client: &Client) -> anyhow::Result<String> {
    let pause = || async {
        let id = "news".to_owned();
        let control = client.get_journey_control(wire::GetJourneyControlRequest {
            id,
            allow_partial: false,
        });
        Some(control.await.ok()?.paused?.reason)
    };
    wait_until("the pause", pause).await
}

async fn wait_for_text(http: &str, path: &str, text: &str) -> anyhow::Result<()> {
    let is_shown = || async { http_get(http, path).ok()?.body.contains(text).then_some(()) };
    wait_until(text, is_shown).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_journey_pauses_on_bounces_and_counts_anew_after_a_resume() -> anyhow::Result<()> {
    let server = MailServer::start()?;
    server.answer("RCPT TO:<gone", Some("550 5.1.1 no such user"));
    let mut cluster = mail_cluster(&server, &free_address()?).await?;
    let (client, ctl) = (client_of(&cluster, 1).await?, ctl_of(&cluster));
    let http = cluster.nodes()[1].http().to_owned();
    publish(&client, NEWS).await?;

    // The rate is 100% at first, but the sample is too small. The counts survive a failover.
    send(&client, 0..3, "gone").await?;
    send(&client, 3..9, "here").await?;
    cluster.node(0).kill()?;
    send(&client, 9..10, "here").await?;
    let reason = "the bounce rate of 30% (3 of 10 emails) exceeds 20%";
    assert_eq!(wait_for_pause(&client).await?, reason);
    let shown = said(&ctl, &["journey", "counts", "news"]).await?;
    assert!(
        shown.contains(&format!("by safety brake: {reason}")),
        "{shown}"
    );
    wait_for_text(&http, "/console/journeys/news", reason).await?;
    let metric = "journey_safety_brake_engaged{definition=\"news\"}";
    wait_for_text(&http, "/metrics", &format!("{metric} 1")).await?;
    let is_audited = || async {
        let audit = ctl.run(&["audit", "list"]).ok()?.stdout;
        audit.contains(reason).then_some(())
    };
    wait_until("the audit entry", is_audited).await?;

    // With the earlier counts, the brake would engage before these ten emails are sent.
    said(&ctl, &["journey", "resume", "news"]).await?;
    wait_for_text(&http, "/metrics", &format!("{metric} 0")).await?;
    send(&client, 10..14, "gone").await?;
    send(&client, 14..20, "here").await?;
    let reason = "the bounce rate of 40% (4 of 10 emails) exceeds 20%";
    assert_eq!(wait_for_pause(&client).await?, reason);
    Ok(())
}
