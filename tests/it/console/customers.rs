//! A marketer filters the customer list, reads a profile and edits it, and sees no id or expression.

mod privacy;

use journey_types::Value;
use tests::{Browser, Tab};

use super::open;
use crate::world::{World, accept, event, event_with};

const ANN: &str = "email:ann@example.org";

const DOCUMENTS: &str = "\
policy: house
purposes: { product_news: { default: denied } }
---
journey: spring_copy
title: Spring offer
entry: [ { event: signed_up } ]
policy: { purpose: product_news }
steps:
  say_it: { message: { content: spring_text, channels: [email] }, next: rest_now }
  rest_now: { wait_until: [ { when: 'isTrue(customer.traits.seats > 100)', next: end }, { after: 9d, next: end } ] }
---
journey: upgrade_offer
title: Upgrade offer
entry: [ { api: enroll, where: 'isTrue(string(customer.traits.plan) == \"pro\")' } ]
steps: { rest_now: { delay: 1d } }
---
content: spring_text
variants: [ { channel: email, subject: Spring is here, body: Hello } ]
";

async fn check_page(tab: &Tab<'_>) -> anyhow::Result<()> {
    let text = tab.text("main").await?;
    for hidden in ["email:", "customer.traits", "spring_", "rest_now", "say_it"] {
        assert!(!text.contains(hidden), "`{hidden}` in {text}");
    }
    for width in [390, 1_440] {
        tab.set_screen(width, "light")?;
        tab.check_accessibility().await?;
    }
    Ok(())
}

#[tokio::test]
async fn filter_read_and_edit_a_profile() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(DOCUMENTS).await?;
    for (id, name, plan) in [
        (ANN, "Ann Lee", "pro"),
        ("7002", "Ben Ray", "free"),
        ("7003", "Cem Kaya", "pro"),
    ] {
        let traits = [
            ("name", Value::text(name)),
            ("plan", Value::text(plan)),
            ("seats", Value::Int(3)),
            ("tags", Value::List(["Gift", "VIP"].map(Value::text).into())),
        ];
        accept(&world.client, event_with(id, "1", "identify", &traits)).await?;
    }
    accept(&world.client, event(ANN, "2", "signed_up")).await?;
    let tab = open(&browser, &world).await?;
    tab.click("Customers").await?;
    tab.wait_for_text("Ben Ray").await?;
    tab.click("Filter").await?;
    tab.fill("Condition field", "plan").await?;
    tab.fill("Condition value", "pro").await?;
    tab.click("Apply filter").await?;
    let results = tab.text("#results").await?;
    assert!(
        results.contains("Ann Lee") && !results.contains("Ben Ray"),
        "{results}"
    );
    check_page(&tab).await?;
    let filtered: String = serde_json::from_value(tab.evaluate("location.href")?)?;

    tab.click("Ann Lee").await?;
    tab.wait_for_text("Message “Spring is here” skipped")
        .await?;
    tab.wait_for_text("Not subscribed").await?;
    let profile = tab.text("main").await?;
    assert!(profile.contains("Gift, VIP"), "{profile}");
    assert!(
        !profile.contains("[\"") && !profile.contains("suppressed"),
        "{profile}"
    );
    tab.select("Check journey", "Upgrade offer").await?;
    tab.click("Explain").await?;
    tab.wait_for_text("Enters by a launch or the API if plan is “pro”.")
        .await?;
    check_page(&tab).await?;
    tab.click("Subscribe: Product news (Email)").await?;
    tab.wait_for_text("The customer opted in.").await?;
    edit_profile(&tab, &world).await?;

    tab.visit(&filtered).await?;
    tab.fill("Name, email or phone", "LEE ann@").await?;
    tab.click("Apply filter").await?;
    tab.wait_for_text("The segment gets the search text")
        .await?;
    tab.fill("Segment name", "Pro plan").await?;
    tab.click("Save as segment").await?;
    tab.wait_for("document.querySelector('#estimate .size')?.innerText === '1 customer'")
        .await?;
    tab.click("Review and publish").await?;
    tab.click("Publish").await?;
    super::audiences::wait_for_members(&world, "pro_plan", 1).await?;
    erased_customer_has_no_link(&tab, &world).await
}

async fn erased_customer_has_no_link(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    world.ctl.json(&["customer", "erase", ANN, "--yes"])?;
    super::unfold_tools(tab).await?;
    tab.click("Policies").await?;
    tab.wait_for_text("(erased)").await?;
    let has_link = tab.evaluate("!!document.querySelector('main a[href*=erased]')")?;
    assert_eq!(has_link, false);
    Ok(())
}

async fn edit_profile(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    tab.click("Edit profile").await?;
    check_page(tab).await?;
    // The form does not overwrite a change that arrives while it is open.
    let name = [("name", Value::text("Ann Lee-Ray"))];
    accept(&world.client, event_with(ANN, "3", "identify", &name)).await?;
    tab.fill("Trait name", "zip").await?;
    tab.fill("Value", "01067").await?;
    tab.fill("Seats", "many").await?;
    tab.click("Save profile").await?;
    tab.wait_for_text("Seats cannot be “many”").await?;
    tab.fill("Seats", "12.5").await?;
    tab.fill("Tags", "VIP, New").await?;
    tab.click("Save profile").await?;
    tab.wait_for_text("Zip was set to “01067”.").await?;
    let shown = world.ctl.json(&["customer", "show", ANN])?;
    let expected = serde_json::json!({ "name": "Ann Lee-Ray", "plan": "pro", "seats": 12.5, "tags": ["VIP", "New"], "zip": "01067" });
    assert_eq!(shown["customer"]["traits"], expected);
    Ok(())
}
