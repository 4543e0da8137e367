//! The traits of `identify` in which other tools keep an opt-out.

use journey_client::wire::contact_decision::Reason;
use serde_json::{Value, json};

use super::{Shop, token_for};
use crate::denials::{POLICY, denial};
use crate::world::publish;

/// The channels on which the customer has opted out of marketing.
async fn opted_out(shop: &Shop, customer: &str) -> anyhow::Result<String> {
    let mut channels = Vec::new();
    for channel in ["email", "push"] {
        if denial(&shop.world.client, customer, channel, "marketing").await? == Reason::NoConsent {
            channels.push(channel);
        }
    }
    Ok(channels.join(" "))
}

#[tokio::test]
async fn a_trait_opts_out_of_its_channel() -> anyhow::Result<()> {
    const TOPICS: &str = "cio_subscription_preferences";
    let shop = Shop::start(&[]).await?;
    publish(&shop.world.client, POLICY).await?;
    publish(&shop.world.client, "schema: shop\ntraits: { points: int }").await?;
    let cases = [
        (json!({ "unsubscribed": true }), "email push"),
        (json!({ "Unsubscribed": "2026-01-05" }), "email push"),
        (json!({ "unsubscribed": 1, "points": "many" }), "email push"),
        (json!({ "unsubscribed": "false" }), ""),
        (json!({ "email_subscribe": "unsubscribed" }), "email"),
        (json!({ "push_subscribe": "unsubscribed" }), "push"),
        (json!({ "email_subscribe": "opted_in" }), ""),
        (json!({ "email_subscribe": null, "push_subscribe": "" }), ""),
        (json!({ "accepts_marketing": false }), "email"),
        (json!({ TOPICS: { "topics": { "topic_1": true } } }), ""),
        (json!({ TOPICS: r#"{"topics":{"1":false}}"# }), "email push"),
        (json!({ format!("{TOPICS}.channels.push"): false }), "push"),
    ];
    for (idx, (mut traits, expected)) in cases.into_iter().enumerate() {
        let id = format!("c{idx}");
        traits["email"] = format!("{id}@example.org").into();
        traits["token"] = id.as_str().into();
        shop.accept("/v1/identify", &json!({ "userId": id, "traits": traits }))?;
        assert_eq!(opted_out(&shop, &id).await?, expected, "{traits}");
    }
    Ok(())
}

#[tokio::test]
async fn only_a_new_opt_out_from_a_backend_changes_consent() -> anyhow::Result<()> {
    let shop = Shop::start(&[]).await?;
    publish(&shop.world.client, POLICY).await?;
    let at = |day: u8| format!("2026-01-0{day}T09:00:00Z");
    let call = |day: u8, value: bool| -> Value {
        let traits = json!({ "email": "ann@example.org", "token": "t", "unsubscribed": value });
        json!({ "userId": "ann", "timestamp": at(day), "traits": traits })
    };
    let in_browser = |day, value| {
        let mut call = call(day, value);
        call["context"] = json!({ "journeyd": { "token": token_for(&shop.browser, "ann") } });
        shop.post(&shop.browser.text, "/v1/identify", &call)
    };
    assert_eq!(in_browser(1, true)?.0, 200);
    assert_eq!(opted_out(&shop, "ann").await?, "");
    assert_eq!(shop.traits("ann").await?["unsubscribed"], true);
    shop.accept("/v1/identify", &call(2, true))?;
    assert_eq!(opted_out(&shop, "ann").await?, "email push");

    let yes = json!({ "purpose": "marketing", "granted": true });
    let yes = json!({ "userId": "ann", "event": "consent", "timestamp": at(3), "properties": yes });
    shop.accept("/v1/track", &yes)?;
    for (day, value, expected) in [
        (4, true, ""),
        (5, false, ""),
        (7, true, "email push"),
        (8, false, "email push"),
    ] {
        // The browser reports the new opt-out before the backend does.
        if day == 7 {
            assert_eq!(in_browser(6, true)?.0, 200);
        }
        shop.accept("/v1/identify", &call(day, value))?;
        assert_eq!(opted_out(&shop, "ann").await?, expected, "day {day}");
    }
    Ok(())
}
