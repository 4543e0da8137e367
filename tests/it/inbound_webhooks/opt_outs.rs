//! The sample webhooks that import opt-outs and addresses from other tools.

use std::fmt::Write as _;

use journey_client::wire::contact_decision::Reason;
use ring::hmac;
use serde_json::json;
use tests::{http_get, http_request, wait_until};

use super::{Receiver, SECRET_URL, SECRETS, sample};
use crate::denials::{POLICY, denial};
use crate::identities::tell;
use crate::world::publish;

const FORM: [(&str, &str); 1] = [("Content-Type", "application/x-www-form-urlencoded")];

#[tokio::test]
async fn an_opt_out_in_the_old_tool_reaches_a_customer_with_another_id() -> anyhow::Result<()> {
    let receiver =
        Receiver::start(&[("mailchimp", SECRET_URL), ("customer_io", SECRET_URL)]).await?;
    let client = &receiver.world.client;
    publish(client, POLICY).await?;
    for name in ["mailchimp_webhook", "customer_io_webhook"] {
        publish(client, &sample(name)?).await?;
    }
    for id in ["ann", "bob", "cy"] {
        let call = json!({ "userId": id, "traits": { "email": format!("{id}+1@example.org") } });
        let (address, call) = (receiver.world.node.http(), call.to_string());
        http_request(address, "POST /v1/identify", &[], call.as_bytes())?;
        assert_eq!(
            denial(client, id, "email", "marketing").await?,
            Reason::Unspecified
        );
    }

    let path = format!("mailchimp/{}", SECRETS[0]);
    for (path, status) in [(path.as_str(), 200), ("mailchimp/wrong", 401)] {
        let probe = http_get(&receiver.public, &format!("/v1/webhooks/{path}"))?;
        assert_eq!(probe.code, status);
        assert!(
            receiver
                .post(path, &FORM, "")?
                .starts_with(&status.to_string())
        );
    }
    let post = |kind: &str, id: &str| {
        let data = format!("data%5Bemail%5D={id}%2B1%40example.org&data[reason]=hard&name=Zo%EB");
        let body = format!("type={kind}&fired_at=2026-01-05+09%3A00%3A00&{data}");
        receiver.post(&path, &FORM, &body)
    };
    assert_eq!(post("unsubscribe", "Ann")?, "200 1+0");
    assert_eq!(post("cleaned", "bob")?, "200 2+0");
    let data = json!({ "customer_id": "42", "email_address": "cy+1@example.org" });
    let body = json!({ "event_id": "=", "timestamp": 1_767_258_000, "metric": "unsubscribed", "data": data });
    // JSON that is labeled as a form is still JSON.
    assert_eq!(receiver.send("customer_io", &FORM, &body)?, "200 2+0");

    for (id, purpose, expected) in [
        ("ann", "marketing", Reason::NoConsent),
        ("bob", "service", Reason::Suppressed),
        ("cy", "marketing", Reason::NoConsent),
    ] {
        wait_until(&format!("the denial for {id}"), || async {
            (denial(client, id, "email", purpose).await.ok()? == expected).then_some(())
        })
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_rejected_report_does_not_block_the_queue_of_customer_io() -> anyhow::Result<()> {
    let receiver = Receiver::start(&[("customer_io", "verify = 'customer-io'")]).await?;
    let client = &receiver.world.client;
    publish(client, &sample("customer_io_webhook")?).await?;
    let schema = "schema: strict\nevents: { external_message_sent: { campaign: bool } }";
    publish(client, schema).await?;
    let now = jiff::Timestamp::now().as_second();
    let data = json!({ "customer_id": "42", "campaign_id": 7 });
    for (id, expected) in [
        (json!("1"), "200 schema_refused"),
        (json!(null), "200 missing_field"),
    ] {
        let body = json!({ "event_id": id, "timestamp": now, "metric": "sent", "data": data });
        let (body, key) = (body.to_string(), SECRETS[0].as_bytes());
        let key = hmac::Key::new(hmac::HMAC_SHA256, key);
        let mut signature = String::new();
        for byte in hmac::sign(&key, format!("v0:{now}:{body}").as_bytes()).as_ref() {
            write!(signature, "{byte:02x}")?;
        }
        let time = now.to_string();
        let headers = [
            ("X-CIO-Timestamp", &*time),
            ("X-CIO-Signature", &*signature),
        ];
        assert_eq!(receiver.post("customer_io", &headers, &body)?, expected);
    }
    wait_until("both rejections to be stored", || async {
        let listed = client.list_rejected_events(Default::default()).await.ok()?;
        (listed.events.len() == 2).then_some(())
    })
    .await
}

#[tokio::test]
async fn a_shop_address_never_replaces_the_login_address() -> anyhow::Result<()> {
    let receiver = Receiver::start(&[("shopify", SECRET_URL)]).await?;
    let (client, ctl) = (&receiver.world.client, &receiver.world.ctl);
    publish(client, POLICY).await?;
    publish(client, &sample("shopify_webhook")?).await?;
    tell(client, "1", "identify", r#"{"email":"login@example.org"}"#).await?;
    for (order_id, id, address, expected) in [
        (1, "1", "orders@example.org", "login@example.org"),
        (2, "2", "old@example.org", "old@example.org"),
        (3, "2", "new@example.org", "new@example.org"),
    ] {
        let order = json!({
            "id": order_id,
            "created_at": jiff::Timestamp::now().to_string(),
            "total_price": "5.00",
            "currency": "USD",
            "customer": { "id": id, "email": address },
            "line_items": [],
        });
        let topic = [("X-Shopify-Topic", "orders/create")];
        assert_eq!(receiver.send("shopify", &topic, &order)?, "200 2+0");
        let shown = ctl.run(&["customer", "show", id])?.stdout;
        assert!(shown.contains(expected), "{shown}");
    }
    let choice = json!({ "state": "unsubscribed", "consent_updated_at": null });
    let update = json!({ "customer_id": 2, "email_marketing_consent": choice });
    assert_eq!(receiver.send("shopify", &[], &update)?, "200 1+0");
    assert_eq!(
        denial(client, "2", "email", "marketing").await?,
        Reason::NoConsent
    );
    Ok(())
}
