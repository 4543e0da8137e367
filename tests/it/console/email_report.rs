//! The rates of an email, its clicks per link, and the customers behind the numbers.

use journey_client::wire;
use journey_types::Value;
use tests::{Browser, Tab, http_get, wait_until};

use super::open;
use crate::broadcasts::effect_id;
use crate::world::{World, accept, counts, event, event_with, publish};

const DOCUMENTS: &str = r#"
policy: house
purposes: { news: { default: granted }, tracking: { default: granted } }
tracking: { consent: tracking, domains: [shop.example], clicks: true, opens: false }
---
journey: offer
entry: [ { event: visited } ]
policy: { purpose: news }
goals: [ { id: order, event: ordered, value: event.properties.total, within: 7d } ]
steps:
  hold: { wait_until: [ { event: ready, next: test }, { after: 1d, next: test } ] }
  test: { experiment: { arms: { a: { weight: 1, next: mail }, b: { weight: 1, next: mail } } } }
  mail: { message: { content: deal, channels: [email], await: sent } }
---
content: deal
variants:
  - channel: email
    subject: Deal
    markdown: "[Sale](https://shop.example/men's?a=1&b=2) [Cart](https://shop.example/cart/{{ customer.id }})"
"#;
const SALE: &str = "https://shop.example/men's?a=1&b=2";

/// Sends the email to four customers. Ann orders before it, and Bob after it.
async fn send_offer() -> anyhow::Result<World> {
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    publish(&world.client, DOCUMENTS).await?;
    let order = |id, total| event_with(id, "order", "ordered", &[("total", Value::text(total))]);
    for id in ["ann", "bob", "cy", "dan"] {
        let email = [("email", Value::Text(format!("{id}@example.org")))];
        accept(&world.client, event_with(id, "1", "identify", &email)).await?;
        accept(&world.client, event(id, "2", "visited")).await?;
        if id == "ann" {
            accept(&world.client, order(id, "7")).await?;
        }
        accept(&world.client, event(id, "3", "ready")).await?;
    }
    let is_sent =
        async || (counts(&world.client, "offer").await.ok()?.completed == 4).then_some(());
    wait_until("the emails", is_sent).await?;
    accept(&world.client, order("bob", "30")).await?;
    let reactions = [
        ("ann", "message_clicked", SALE),
        ("ann", "message_clicked", &format!("{SALE}&utm_source=news")),
        ("ann", "message_clicked", "https://shop.example/cart/ann"),
        ("bob", "message_clicked", SALE),
        ("cy", "message_clicked", "https://shop.example/private/cy"),
        ("dan", "message_complained", ""),
        ("dan", "message_complained", ""),
    ];
    for (idx, (id, name, url)) in reactions.into_iter().enumerate() {
        let named = [
            ("effect_id", Value::Text(effect_id(&world, id).await?)),
            ("url", Value::text(url)),
        ];
        let reaction = event_with(id, &format!("r{idx}"), name, &named);
        accept(&world.client, reaction).await?;
    }
    Ok(world)
}

async fn words(tab: &Tab<'_>, selector: &str) -> anyhow::Result<String> {
    Ok(Vec::from_iter(tab.text(selector).await?.split_whitespace()).join(" "))
}

/// Follows a link to a list of customers, and expects them in its export and in its segment.
async fn expect_customers(
    world: &World,
    tab: &Tab<'_>,
    page: &str,
    link: &str,
    name: &str,
    expected: &[&str],
) -> anyhow::Result<()> {
    let url = format!("http://{}/console/journeys/{page}", world.node.http());
    tab.visit(&url).await?;
    let href = tab.evaluate(&format!("document.querySelector('{link}').href"))?;
    tab.visit(href.as_str().unwrap()).await?;
    let export = tab.evaluate("document.querySelector('a[download]').getAttribute('href')")?;
    let csv = http_get(world.node.http(), export.as_str().unwrap())?.body;
    let rows = csv.lines().skip(1).filter_map(|it| it.split(',').next());
    let mut exported = Vec::from_iter(rows.map(|it| it.trim_matches('"')));
    exported.sort_unstable();
    assert_eq!(exported, expected, "{csv}");

    tab.fill("Segment name", name).await?;
    tab.click("Save as segment").await?;
    tab.click("Review and publish").await?;
    tab.click("Publish").await?;
    let request = wire::ListCustomersRequest {
        segment: name.to_owned(),
        ..Default::default()
    };
    wait_until("the members of the segment", async || {
        let members = world.client.list_customers(request.clone()).await.ok()?;
        let mut ids = Vec::from_iter(members.customers.into_iter().map(|it| it.customer_id));
        ids.sort();
        (ids == expected).then_some(())
    })
    .await
}

#[tokio::test]
async fn each_number_leads_to_its_customers() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = send_offer().await?;
    let tab = open(&browser, &world).await?;
    tab.click("offer").await?;
    tab.wait_for_text("Message rates").await?;
    let of_box = words(&tab, ".graph .rates").await?;
    assert!(of_box.ends_with("75 % opened 75 % clicked"), "{of_box}");
    tab.click("Report").await?;
    let results = words(&tab, "#results").await?;
    for part in [
        "Opened 75 % 3 of 4 sent",
        "Clicked 75 % 3 of 4 sent",
        "Complained 25 % 1 of 4 sent",
    ] {
        assert!(results.contains(part), "{part} is missing in {results}");
    }
    let links = format!("{SALE} 2 50 % Other links 1 25 % https://shop.example/cart/… 1 25 %");
    assert_eq!(words(&tab, "#links tbody").await?, links);
    let totals = words(&tab, ".cards").await?;
    for part in [
        "Attributed revenue 30.00",
        "Goal value 37.00 7.00 before the first message",
    ] {
        assert!(totals.contains(part), "{part} is missing in {totals}");
    }
    assert!(!words(&tab, ".funnel").await?.contains("Conversion"));
    tab.check_accessibility().await?;

    expect_customers(
        &world,
        &tab,
        "offer/report",
        "#links a",
        "sale",
        &["ann", "bob"],
    )
    .await?;
    let complained = ".experiment a[href*=complained]";
    expect_customers(&world, &tab, "offer", complained, "spam", &["dan"]).await
}
