//! Changes a published broadcast, asks why it waits, and resends it.

use std::io::Write as _;
use std::net::TcpListener;

use jiff::{SignedDuration, Timestamp};
use journey_types::Value;
use tests::wait_until;

use crate::broadcasts::{effect_id, recipients, skip_three_hours, subscribe, subscribers};
use crate::identities::said;
use crate::world::{World, accept, event_with, publish};

/// Runs `journeyctl broadcast` with words that contain no spaces.
fn broadcast(world: &World, line: &str) -> anyhow::Result<serde_json::Value> {
    let words = Vec::from_iter(["broadcast"].into_iter().chain(line.split(' ')));
    world.ctl.json(&words)
}

fn assert_rejected<T: std::fmt::Debug>(result: anyhow::Result<T>, cause: &str) {
    let error = format!("{:#}", result.unwrap_err());
    assert!(error.contains(cause), "{cause}: {error}");
}

fn in_hours(hours: i64) -> String {
    let at = Timestamp::now() + SignedDuration::from_hours(hours);
    at.strftime("%Y-%m-%dT%H:%M").to_string()
}

/// The recipient and the subject of each email in the inbox, once it has so many.
async fn inbox(world: &World, n_emails: usize) -> anyhow::Result<Vec<String>> {
    wait_until("the emails", async || {
        let listed = world.client.list_inbox_emails(Default::default()).await;
        let emails = listed.ok()?.emails.into_iter();
        let lines = emails.map(|email| format!("{} {}", email.recipient, email.subject));
        let mut lines = Vec::from_iter(lines);
        lines.sort();
        (lines.len() == n_emails).then_some(lines)
    })
    .await
}

async fn wait_for_warning(world: &World, name: &str, cause: &str) -> anyhow::Result<()> {
    let show = || broadcast(world, &format!("show {name}"));
    let has_cause = async || {
        show().ok()?["warnings"]
            .to_string()
            .contains(cause)
            .then_some(())
    };
    let waited = wait_until(cause, has_cause).await;
    waited.map_err(|error| error.context(format!("{:?}", show())))
}

#[tokio::test]
async fn a_broadcast_can_change_until_it_is_sent() -> anyhow::Result<()> {
    let mut world = subscribers().await?;
    let (later, sooner) = (in_hours(30), in_hours(2));
    broadcast(
        &world,
        &format!("send may --segment uk --content news --at {later} --yes"),
    )?;
    broadcast(
        &world,
        &format!("edit may --all --subject Changed --at {sooner} --yes"),
    )?;
    let past = format!("edit may --at {} --yes", in_hours(-1));
    assert_rejected(broadcast(&world, &past), "choose a later time");

    skip_three_hours(&mut world).await?;
    recipients(&world, "may", 5).await?;
    let expected = ["abroad@example.org Changed", "ann@example.org Changed"];
    assert_eq!(inbox(&world, 2).await?, expected);
    assert_rejected(
        broadcast(&world, "edit may --subject Late --yes"),
        "has been sent",
    );
    let rewritten = "content: broadcast/may\nworkspace: default\n\
                     variants: [ { channel: email, subject: Late, markdown: Hello } ]";
    assert_rejected(publish(&world.client, rewritten).await, "has been sent");
    world.ctl.json(&["journey", "pause", "broadcast/may"])?;
    assert_rejected(publish(&world.client, rewritten).await, "has been sent");
    Ok(())
}

#[tokio::test]
async fn a_started_broadcast_keeps_its_audience_and_takes_a_new_text() -> anyhow::Result<()> {
    let world = subscribers().await?;
    let text = "content: other\nvariants: [ { channel: sms, body: Changed } ]";
    publish(&world.client, text).await?;
    broadcast(
        &world,
        "send text --where customer.id=='ann' --content text --yes",
    )?;
    wait_for_warning(
        &world,
        "text",
        "no connector or worker serves the channel `sms`",
    )
    .await?;
    assert_rejected(broadcast(&world, "edit text --all --yes"), "has started");
    assert_eq!(
        broadcast(&world, "edit text --content other --yes")?["state"],
        "sending"
    );
    Ok(())
}

#[tokio::test]
async fn a_customer_whose_local_time_has_passed_is_not_lost() -> anyhow::Result<()> {
    let mut world = subscribers().await?;
    // In Tokyo, this local time has passed.
    let time = format!("--at {} --local", in_hours(2));
    broadcast(
        &world,
        &format!("send next --all --content news {time} --yes"),
    )?;
    let send = format!("send now --segment uk --content news {time} --if-passed now --yes");
    broadcast(&world, &send)?;
    let edit = [
        "broadcast",
        "edit",
        "now",
        "--all",
        "--subject=Now",
        "--yes",
    ];
    world.ctl.json(&edit)?;
    assert_eq!(inbox(&world, 1).await?, ["abroad@example.org Now"]);

    let day_ms = SignedDuration::from_hours(24).as_millis().to_string();
    world
        .node
        .set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", &day_ms);
    world.crash().await?;
    said(&world.ctl, &["node", "clock", "accept"]).await?;
    recipients(&world, "next", 5).await?;
    recipients(&world, "now", 5).await?;
    let expected = [
        "abroad@example.org News",
        "ann@example.org News",
        "ann@example.org Now",
    ];
    assert_eq!(inbox(&world, 3).await?, expected);
    Ok(())
}

#[tokio::test]
async fn a_resend_goes_to_the_recipients_who_did_not_react() -> anyhow::Result<()> {
    let world = subscribers().await?;
    for id in ["clicker", "scanned"] {
        subscribe(&world, id, &[]).await?;
    }
    broadcast(&world, "send may --all --content news --yes")?;
    recipients(&world, "may", 7).await?;
    subscribe(&world, "late", &[]).await?;
    let dry_run = world
        .ctl
        .run(&["broadcast", "resend", "may", "--dry-run"])?;
    assert!(
        dry_run.stderr.contains("open tracking was off"),
        "{dry_run:?}"
    );

    for (id, name) in [
        ("ann", "message_opened"),
        ("clicker", "message_clicked"),
        ("scanned", "message_machine_opened"),
    ] {
        let properties = [("effect_id", Value::Text(effect_id(&world, id).await?))];
        accept(&world.client, event_with(id, "9", name, &properties)).await?;
    }
    broadcast(&world, "resend may --subject Again --yes")?;
    recipients(&world, "may_resend", 2).await?;
    let mut resent = inbox(&world, 6).await?;
    resent.retain(|line| line.ends_with("Again"));
    assert_eq!(
        resent,
        ["abroad@example.org Again", "scanned@example.org Again"]
    );
    Ok(())
}

#[tokio::test]
async fn a_broadcast_names_the_rule_that_holds_it() -> anyhow::Result<()> {
    let (now, soon) = (in_hours(-1), in_hours(2));
    let quiet = format!(
        "quiet_hours: {{ zone: UTC, from: '{}', to: '{}', then: defer }}",
        &now[11..],
        &soon[11..]
    );
    for (rule, cause) in [
        (quiet.as_str(), "deferred because quiet hours"),
        (
            "channels: { email: { warm_up: { from: 1, to: 100 } } }",
            "warm-up of the channel `email`",
        ),
        (
            "channels: { email: { rate: 1/h } }",
            "rate limit of the channel `email`, 1/h",
        ),
    ] {
        let world = subscribers().await?;
        for idx in 0..20 {
            subscribe(&world, &format!("c{idx}"), &[]).await?;
        }
        publish(&world.client, &format!("policy: limits\n{rule}")).await?;
        broadcast(&world, "send may --all --content news --yes")?;
        wait_for_warning(&world, "may", cause).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_broadcast_reports_a_mail_server_that_answers_421() -> anyhow::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let config = format!(
        "[connectors.mail]\nkind = 'smtp'\nserver = '{}'\ntls = 'none'\nfrom = 'shop@example.org'\n",
        listener.local_addr()?
    );
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            drop(stream.write_all(b"421 4.3.2 Try again later\r\n"));
        }
    });
    let world = World::start_with(&config).await?;
    subscribe(&world, "ann", &[]).await?;
    let body = world.file("body.md", "Hello")?;
    let send = format!("send may --all --purpose service --subject News --markdown {body} --yes");
    broadcast(&world, &send)?;
    wait_for_warning(&world, "may", "the provider answered 421").await
}
