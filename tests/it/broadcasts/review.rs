//! The review of a broadcast gives the number of messages that leave, and when.

use jiff::{SignedDuration, Timestamp};
use journey_client::{broadcast, wire};
use serde_json::json;

use super::{recipients, subscribe, subscribers};
use crate::world::{World, publish};

const GREETING: &str = r#"
content: greeting
variants: [ { channel: email, subject: "Hi {{ customer.traits.first_name | d('') }}, news", markdown: Hello } ]
"#;

/// What `broadcast send` publishes for that content.
const JOURNEY: &str = "
journey: broadcast/hi
policy: { purpose: marketing }
entry: [ { api: enroll } ]
steps: { send: { message: { content: greeting, channels: [email], skip_if: [blank_value] } } }
";

fn run(world: &World, line: &str) -> anyhow::Result<serde_json::Value> {
    world.ctl.json(&Vec::from_iter(line.split(' ')))
}

#[tokio::test]
async fn the_review_the_forecast_and_the_send_have_the_same_number() -> anyhow::Result<()> {
    let world = subscribers().await?;
    publish(&world.client, GREETING).await?;
    let name = ("first_name", "Bo");
    subscribe(&world, "bo", &[name]).await?;
    subscribe(&world, "twin", &[name, ("email", "BO@example.org")]).await?;
    subscribe(&world, "typo", &[name, ("email", "bo.example.org")]).await?;
    // An excluded copy does not use up its address.
    subscribe(&world, "named", &[name, ("email", "abroad@example.org")]).await?;

    let request = wire::ForecastRequest {
        days: 1,
        files: broadcast::files(JOURNEY),
        directives: vec![broadcast::launch_directive("broadcast/hi", "")],
        ..Default::default()
    };
    let forecast = world
        .client
        .estimate_forecast(request, std::time::Duration::MAX);
    let change = forecast.await?.change.unwrap();
    let counts = [change.more_messages, change.affected_customers];
    assert_eq!(counts.map(|count| count.value), [3, 3]);

    let file = world.file("hi.yaml", JOURNEY)?;
    let proofread = world.ctl.json(&["broadcast", "proofread", &file])?;
    let expected = json!({
        "matching": 9, "reachable": 3, "no_consent": 1, "no_address": 2, "suppressed": 1,
        "paused": 0, "unsent": 1, "duplicates": 1,
    });
    assert_eq!(proofread["recipients"], expected);
    assert_eq!(
        json!([proofread["copies"], proofread["unsent"]]),
        json!([5, 2])
    );
    let sent = run(
        &world,
        "broadcast send hi --all --content greeting --exclude blank_value --yes",
    )?;
    assert_eq!(sent["recipients"], expected);
    assert_eq!(recipients(&world, "hi", 9).await?.len(), 3);
    assert_eq!(run(&world, "broadcast show hi")?["results"]["failed"], 0);

    // Nothing is left to send, also for a customer who has signed up since.
    subscribe(&world, "late", &[name]).await?;
    let after = &run(&world, "broadcast proofread --name hi")?["recipients"];
    assert_eq!(
        json!([after["reachable"], after["finished"]]),
        json!([0, 6])
    );
    Ok(())
}

#[tokio::test]
async fn the_review_names_what_delays_or_breaks_a_send() -> anyhow::Result<()> {
    let world = subscribers().await?;
    let image = format!("/m/i/{}.png", "0".repeat(32));
    let urls = ["/sale", "@shop", "htps://shop.example", &image];
    let body = format!("[a](/sale) [b](@shop) [c](htps://shop.example) ![d]({image})");
    let file = world.file("sale.md", &body)?;
    let line = format!("broadcast send sale --all --subject Sale --markdown {file} --dry-run");
    let review = |flags: &[&str]| {
        world
            .ctl
            .json(&[&Vec::from_iter(line.split(' ')), flags].concat())
    };
    let result = review(&[])?["proofreading"].take();
    let links = result["broken_links"].as_array().unwrap().iter();
    assert_eq!(
        Vec::from_iter(links.map(|link| link["url"].as_str().unwrap())),
        urls
    );
    assert_eq!(
        json!([result["ends_at"], result["notes"]]),
        json!([null, []])
    );

    let limits =
        "policy: limits\nchannels: { email: { rate: 1/m, warm_up: { from: 1, to: 100 } } }";
    publish(&world.client, limits).await?;
    let result = review(&[])?["proofreading"].take();
    let notes = result["notes"].to_string();
    assert!(
        notes.contains("warm-up") && notes.contains("rate limit"),
        "{notes}"
    );
    let end: Timestamp = result["ends_at"].as_str().unwrap().parse()?;
    assert!(end > Timestamp::now(), "{end}");

    // In Tokyo, this local time has passed.
    let at = Timestamp::now() + SignedDuration::from_hours(2);
    let journey = format!(
        "journey: local\npolicy: {{ purpose: marketing }}\n\
         entry: [ {{ schedule: '{}', zone: customer }} ]\n\
         steps: {{ send: {{ message: {{ content: news, channels: [email] }} }} }}",
        at.strftime("%Y-%m-%d %H:%M")
    );
    let file = world.file("local.yaml", &journey)?;
    let counts = &world.ctl.json(&["broadcast", "proofread", &file])?["recipients"];
    assert_eq!(
        json!([counts["reachable"], counts["time_passed"]]),
        json!([1, 1])
    );
    Ok(())
}
