//! `journeyctl broadcast` on a node without a policy.

mod review;

use jiff::{SignedDuration, Timestamp};
use journey_client::wire;
use journey_edit::broadcast::{Audience, Broadcast};
use journey_types::Value;
use serde_json::json;
use tests::wait_until;

use crate::world::{World, accept, counts, event_with, publish};

const DOCUMENTS: &str = r#"
segment: uk
when: customer.traits.?country.orValue("") == "UK"
---
content: news
variants: [ { channel: email, subject: News, markdown: Hello } ]
---
content: text
variants: [ { channel: sms, body: Hello } ]
"#;

/// A node with an inbox. Of the four customers in the segment `uk`, only Ann can get marketing.
pub(crate) async fn subscribers() -> anyhow::Result<World> {
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    publish(&world.client, DOCUMENTS).await?;
    let named = [("first_name", "Ann"), ("phone", "+15550100")];
    subscribe(&world, "ann", &named).await?;
    subscribe(&world, "unsubscribed", &[]).await?;
    subscribe(&world, "suppressed", &[]).await?;
    subscribe(&world, "no_address", &[("email", "")]).await?;
    subscribe(
        &world,
        "abroad",
        &[("country", "JP"), ("zone", "Asia/Tokyo")],
    )
    .await?;
    let opt_out = event_with("unsubscribed", "3", "unsubscribed", &[]);
    accept(&world.client, opt_out).await?;
    world
        .ctl
        .json(&["suppression", "add", "suppressed@example.org"])?;
    let is_settled = async || {
        let request = wire::CountAudienceRequest {
            purpose: "marketing".to_owned(),
            ..Default::default()
        };
        let counted = world
            .client
            .estimate_audience(request, std::time::Duration::MAX);
        (counted.await.ok()?.suppressed == 1).then_some(())
    };
    wait_until("the suppression to reach its customer", is_settled).await?;
    Ok(world)
}

pub(crate) async fn subscribe(
    world: &World,
    id: &str,
    overrides: &[(&str, &str)],
) -> anyhow::Result<()> {
    let email = format!("{id}@example.org");
    let traits = [&[("email", email.as_str()), ("country", "UK")], overrides].concat();
    let traits: Vec<_> = traits
        .iter()
        .map(|(name, it)| (*name, Value::text(*it)))
        .collect();
    accept(&world.client, event_with(id, "1", "identify", &traits)).await?;
    let consent = [
        ("purpose", Value::text("marketing")),
        ("granted", Value::Bool(true)),
    ];
    accept(&world.client, event_with(id, "2", "consent", &consent)).await
}

/// Restarts the node with its clock three hours ahead. This empties the inbox.
pub(crate) async fn skip_three_hours(world: &mut World) -> anyhow::Result<()> {
    world
        .node
        .set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", "10800000");
    world.crash().await
}

/// Waits until so many customers have completed a broadcast. Returns the recipients in the inbox.
pub(crate) async fn recipients(world: &World, name: &str, n: u64) -> anyhow::Result<Vec<String>> {
    let id = format!("broadcast/{name}");
    let is_done = async || (counts(&world.client, &id).await.ok()?.completed == n).then_some(());
    if let Err(error) = wait_until("the broadcast to be sent", is_done).await {
        return Err(error.context(format!("{:?}", counts(&world.client, &id).await)));
    }
    let emails = world
        .client
        .list_inbox_emails(Default::default())
        .await?
        .emails;
    let mut recipients: Vec<String> = emails.into_iter().map(|it| it.recipient).collect();
    recipients.sort();
    Ok(recipients)
}

/// The effect id of the customer's newest email in the inbox.
pub(crate) async fn effect_id(world: &World, customer: &str) -> anyhow::Result<String> {
    let search = format!("{customer}@");
    let request = wire::ListInboxEmailsRequest { search };
    let id = world.client.list_inbox_emails(request).await?.emails[0].id;
    let request = wire::GetInboxEmailRequest { id };
    let email = world.client.get_inbox_email(request).await?.email;
    let mut headers = email.unwrap_or_default().headers.into_iter();
    let token = headers.find(|it| it.name == "X-Journeyd-Message-Token");
    let request = wire::ResolveMessageTokenRequest {
        message_token: token.unwrap().value,
    };
    Ok(world.client.resolve_message_token(request).await?.effect_id)
}

fn send(name: &str, options: &[&str]) -> Vec<String> {
    let words = [&["broadcast", "send", name, "--yes"], options].concat();
    words.into_iter().map(str::to_owned).collect()
}

fn run(world: &World, words: &[String]) -> anyhow::Result<serde_json::Value> {
    world
        .ctl
        .json(&words.iter().map(String::as_str).collect::<Vec<_>>())
}

fn assert_rejected(world: &World, words: &[String], cause: &str) {
    let output = world
        .ctl
        .run(&words.iter().map(String::as_str).collect::<Vec<_>>());
    let output = output.unwrap();
    assert!(
        output.code != 0 && output.stderr.contains(cause),
        "{cause}: {output:?}"
    );
}

#[tokio::test]
async fn a_broadcast_reaches_each_counted_customer_once() -> anyhow::Result<()> {
    let world = subscribers().await?;
    let to_uk = ["--segment", "uk", "--content", "news"];
    let to_uk = [&to_uk[..], &["--goal", "paid", "--revenue", "total"]].concat();
    let march = send("march", &to_uk);
    let counted = run(&world, &[&march[..], &["--dry-run".to_owned()]].concat())?;
    let expected = json!({
        "matching": 4, "reachable": 1, "no_consent": 1, "no_address": 1, "suppressed": 1, "paused": 0
    });
    assert_eq!(counted["recipients"], expected);
    assert_eq!(
        world.ctl.json(&["broadcast", "list"])?["broadcasts"],
        json!([])
    );
    let past = ["--all", "--content", "news", "--at", "2020-01-01 09:00"];
    assert_rejected(&world, &send("past", &past), "is in the past");
    let no_consent = ["--all", "--content", "news", "--purpose", "other"];
    assert_rejected(&world, &send("other", &no_consent), "no policy declares");
    let topic = "policy: topics\npurposes: { other: { default: denied } }";
    publish(&world.client, topic).await?;
    assert_rejected(&world, &send("other", &no_consent), "nobody would get");

    let (ctl, words) = (
        &world.ctl,
        march.iter().map(String::as_str).collect::<Vec<_>>(),
    );
    std::thread::scope(|scope| {
        for racing in [(); 2].map(|()| scope.spawn(|| ctl.json(&words))) {
            racing.join().unwrap().unwrap();
        }
    });
    assert_eq!(recipients(&world, "march", 4).await?, ["ann@example.org"]);
    ctl.json(&["journey", "launch", "broadcast/march", "--all", "--yes"])?;
    subscribe(&world, "late", &[]).await?;
    assert_eq!(run(&world, &march)?["state"], "sent");
    let changed = ["--all", "--content", "news"];
    assert_rejected(&world, &send("march", &changed), "already exists");

    let order = event_with("ann", "4", "paid", &[("total", Value::Int(30))]);
    accept(&world.client, order).await?;
    let shown = ctl.json(&["broadcast", "show", "march"])?;
    let results =
        ["sent", "skipped", "failed", "conversions", "revenue"].map(|it| &shown["results"][it]);
    // The customer without an address is skipped, also without an `address` in a policy.
    assert_eq!(json!(results), json!([1, 3, 0, 1, 30.0]), "{shown}");
    let reasons = shown["skip_reasons"].to_string();
    let has = ["no_consent", "message_lost", "step_failed"].map(|it| reasons.contains(it));
    assert_eq!(has, [true, false, false], "{shown}");
    assert_eq!(recipients(&world, "march", 4).await?, ["ann@example.org"]);

    // A launch right after the publish would not see Ann's order yet.
    let unpaid = [
        "--where",
        "history.absent('paid', '30d')",
        "--content",
        "news",
    ];
    assert_rejected(&world, &send("unpaid", &unpaid), "publish a segment");

    // No worker takes text messages, so this one waits until it is withdrawn.
    let text = send(
        "text",
        &["--where", "customer.id == 'ann'", "--content", "text"],
    );
    assert_eq!(run(&world, &text)?["state"], "sending");
    assert_eq!(
        ctl.json(&["broadcast", "cancel", "text", "--yes"])?["state"],
        "stopped"
    );
    let is_withdrawn = async || {
        let withdrawn = counts(&world.client, "broadcast/text")
            .await
            .ok()?
            .withdrawn;
        (withdrawn.get("broadcast/text") == Some(&1)).then_some(())
    };
    wait_until("the queued message to be withdrawn", is_withdrawn).await
}

#[tokio::test]
async fn an_interrupted_broadcast_continues_and_a_scheduled_one_waits() -> anyhow::Result<()> {
    let mut world = subscribers().await?;
    // The state after a failure between the publish and the launch.
    let interrupted = Broadcast {
        audience: Audience {
            segments: vec!["uk".to_owned()],
            condition: String::new(),
        },
        ..Broadcast::new("broadcast/march", "", "default")
    };
    let message = journey_edit::document(DOCUMENTS, "content", "news")?.value;
    publish(&world.client, &interrupted.documents(&message)?).await?;
    assert_eq!(
        world.ctl.json(&["broadcast", "show", "march"])?["state"],
        "ready"
    );
    run(
        &world,
        &send("march", &["--segment", "uk", "--content", "news"]),
    )?;
    assert_eq!(recipients(&world, "march", 4).await?, ["ann@example.org"]);

    // In Tokyo, this local time has passed.
    let at = Timestamp::now() + SignedDuration::from_hours(2);
    let at = at.strftime("%Y-%m-%d %H:%M").to_string();
    let later = ["--all", "--content", "news", "--at", &at];
    let local = send(
        "local",
        &[&later[..], &["--local", "--over", "2s"]].concat(),
    );
    let output = world
        .ctl
        .run(&local.iter().map(String::as_str).collect::<Vec<_>>())?;
    assert!(
        output.stderr.contains("UTC+02:00 and further east"),
        "{output:?}"
    );
    assert_eq!(run(&world, &local)?["state"], "scheduled");
    run(&world, &send("cancelled", &later))?;
    world
        .ctl
        .json(&["broadcast", "cancel", "cancelled", "--yes"])?;
    assert_eq!(
        run(&world, &send("cancelled", &later))?["state"],
        "cancelled"
    );

    skip_three_hours(&mut world).await?;
    assert_eq!(recipients(&world, "local", 4).await?, ["ann@example.org"]);
    assert_eq!(
        counts(&world.client, "broadcast/cancelled").await?.entered,
        0
    );
    Ok(())
}

#[tokio::test]
async fn an_address_gets_one_copy_also_after_a_crash() -> anyhow::Result<()> {
    let mut world = subscribers().await?;
    subscribe(&world, "imported", &[("email", "Ann@Example.org")]).await?;
    let sent = run(
        &world,
        &send("march", &["--segment", "uk", "--content", "news"]),
    )?;
    let counts = ["reachable", "duplicates"].map(|it| &sent["recipients"][it]);
    assert_eq!(json!(counts), json!([1, 1]), "{sent}");
    assert_eq!(recipients(&world, "march", 5).await?.len(), 1);

    // The crash empties the inbox.
    world.crash().await?;
    subscribe(&world, "late", &[("email", "ANN@example.org")]).await?;
    world
        .ctl
        .json(&["journey", "launch", "broadcast/march", "--all", "--yes"])?;
    assert!(recipients(&world, "march", 6).await?.is_empty());
    let shown = world.ctl.json(&["broadcast", "show", "march"])?;
    assert!(
        shown["skip_reasons"]
            .to_string()
            .contains("duplicate_address"),
        "{shown}"
    );
    Ok(())
}

#[tokio::test]
async fn a_file_is_sent_only_in_its_own_format() -> anyhow::Result<()> {
    let world = subscribers().await?;
    let html = "<!DOCTYPE html>\n<html><body>\n\n    <p>Spring</p>\n</body></html>\n";
    let mjml = "<mj-section><mj-column><mj-text><p>Spring</p></mj-text></mj-column></mj-section>";
    for (format, text) in [("html", html), ("mjml", mjml)] {
        let (file, flag) = (world.file(format, text)?, format!("--{format}"));
        let words = |flag| {
            send(
                format,
                &["--segment", "uk", "--subject", format, flag, &file],
            )
        };
        assert_rejected(&world, &words("--markdown"), &format!("use {flag} instead"));
        run(&world, &words(&flag))?;
        let id = wait_until("the email", async || {
            let listed = world.client.list_inbox_emails(Default::default()).await;
            let mut emails = listed.ok()?.emails.into_iter();
            Some(emails.find(|it| it.subject == format)?.id)
        });
        let request = wire::GetInboxEmailRequest { id: id.await? };
        let email = world.client.get_inbox_email(request).await?.email.unwrap();
        assert!(email.html.contains("<p>Spring</p>"), "{}", email.html);
    }
    Ok(())
}

const FLAWED: &str = r#"
content: offer
variants:
  - channel: email
    subject: "Hi {{ customer.traits.first_name }}, an offer"
    markdown: "[Shop]({{ customer.traits.link | d('') }}) {% for _ in customer.traits.pad | d('') %}{{ customer.traits.pad }}{% endfor %}"
  - { channel: sms, body: "Hi {{ customer.traits.first_name }}" }
"#;

#[tokio::test]
async fn proofreading_counts_the_copies_that_a_send_skips() -> anyhow::Result<()> {
    let (world, long) = (subscribers().await?, "x".repeat(350));
    publish(&world.client, FLAWED).await?;
    let (name, link) = (("first_name", "Bo"), ("link", "https://shop.example"));
    subscribe(&world, "fine", &[name, link]).await?;
    subscribe(&world, "blank", &[("first_name", " "), link]).await?;
    subscribe(&world, "large", &[name, link, ("pad", &long)]).await?;
    let (phone, sms) = (("phone", "+15550101"), ("preferred_channel", "sms"));
    subscribe(&world, "texted", &[("first_name", &long), phone, sms]).await?;

    let run = |line: &str| world.ctl.json(&Vec::from_iter(line.split(' ')));
    let send = "broadcast send offer --content offer --where customer.id!='no_address' --yes \
                --exclude render_failed,blank_value,empty_link,sms_segments,clipped";
    let sent = run(send)?;
    let result = &sent["proofreading"];
    let groups = result["groups"].as_array().unwrap().iter();
    let groups = groups.map(|it| json!([it["problem"], it["count"], it["example_customer_id"]]));
    let expected = json!([
        ["render_failed", 1, "abroad"],
        ["blank_value", 1, "blank"],
        ["empty_link", 1, "ann"],
        ["sms_segments", 1, "texted"],
        ["clipped", 1, "large"],
    ]);
    assert_eq!(json!(Vec::from_iter(groups)), expected, "{sent}");
    assert_eq!(json!([result["copies"], result["unsent"]]), json!([6, 5]));
    assert_eq!(recipients(&world, "offer", 8).await?, ["fine@example.org"]);
    let copy = run("broadcast proofread --name offer --customer blank")?;
    assert_eq!(copy["groups"][0]["example"], "subject: “Hi , an offer”");
    assert_eq!(copy["message"]["subject"], "Hi  , an offer");
    Ok(())
}
