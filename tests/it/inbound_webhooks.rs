//! Inbound webhooks: signatures, mapping, durability and the samples.

mod opt_outs;
mod signatures;

use std::fmt::Write as _;

use anyhow::Context as _;
use journey_client::wire;
use serde_json::{Value, json};
use tests::{free_address, http_get, http_request, wait_until};

use crate::identities::tell;
use crate::world::{World, counts, publish, write_file};

/// The two secrets of every endpoint. Every scheme accepts their form.
const SECRETS: [&str; 2] = [
    "whsec_Zmlyc3Qtc2VjcmV0LW9mLXRoZS10ZXN0",
    "whsec_c2Vjb25kLXNlY3JldC1vZi10aGUtdGVzdA",
];
const SECRET_URL: &str = "verify = 'secret-url'";

const SEEN: &str = r#"
inbound_webhook: seen
events:
  - { where: body.type == 'seen', name: "'seen'", customer_id: body.user, id: body.id }
"#;

/// A node with a public listener and inbound webhooks.
struct Receiver {
    world: World,
    public: String,
}

impl Receiver {
    /// `endpoints` has the name and the configuration keys of each.
    async fn start(endpoints: &[(&str, &str)]) -> anyhow::Result<Self> {
        let (directory, public) = (tempfile::tempdir()?, free_address()?);
        let secrets = write_file(directory.path(), "secrets", &SECRETS.join("\n"))?;
        let mut config = "[log]\nlevel = 'info,journey_http=trace'\n".to_owned();
        for (name, keys) in endpoints {
            writeln!(
                config,
                "[inbound-webhooks.{name}]\nsecret-file = '{secrets}'\n{keys}"
            )?;
        }
        let config = write_file(directory.path(), "node.toml", &config)?;
        let arguments = ["--public-listen", &public, "--config", &config];
        let world = World::start_in(directory, &arguments).await?;
        Ok(Self { world, public })
    }

    /// Returns the status with the counts or the reason code, such as `200 1+0` or `404 not_found`.
    fn post(&self, path: &str, headers: &[(&str, &str)], body: &str) -> anyhow::Result<String> {
        let line = format!("POST /v1/webhooks/{path}");
        let response = http_request(&self.public, &line, headers, body.as_bytes())?;
        let json: Value = serde_json::from_str(&response.body).context(response.body)?;
        Ok(match json["code"].as_str() {
            Some(code) => format!("{} {code}", response.code),
            None => format!(
                "{} {}+{}",
                response.code, json["accepted"], json["duplicates"]
            ),
        })
    }

    /// Posts to the secret URL of an endpoint.
    fn send(&self, name: &str, headers: &[(&str, &str)], body: &Value) -> anyhow::Result<String> {
        self.post(
            &format!("{name}/{}", SECRETS[0]),
            headers,
            &body.to_string(),
        )
    }

    /// The archived event with this name, once there is one.
    async fn event(&self, name: &str) -> anyhow::Result<Value> {
        wait_until("the event to be archived", || async {
            let exported = self.world.ctl.run(&["event", "export"]).ok()?.stdout;
            let mut events = exported.lines().flat_map(serde_json::from_str::<Value>);
            events.find(|it| it["name"] == name)
        })
        .await
    }
}

fn sample(name: &str) -> anyhow::Result<String> {
    let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/../cluster/journeys");
    Ok(std::fs::read_to_string(format!("{directory}/{name}.yaml"))?)
}

#[tokio::test]
async fn a_large_shopify_order_is_durable_and_applied_once() -> anyhow::Result<()> {
    let mut receiver = Receiver::start(&[("shopify", SECRET_URL)]).await?;
    publish(&receiver.world.client, &sample("shopify_webhook")?).await?;
    let item = json!({ "sku": "mug", "quantity": 2, "title": "x".repeat(1_500) });
    let order = json!({
        "id": 820_982_911_946_154_508_i64,
        "created_at": jiff::Timestamp::now().to_string(),
        "total_price": "59.90",
        "currency": "USD",
        "customer": { "id": 7_001, "email": "ann@example.org" },
        "line_items": vec![item; 250],
    });
    let topic = |topic| [("X-Shopify-Topic", topic)];
    assert_eq!(
        receiver.send("shopify", &topic("orders/create"), &order)?,
        "200 2+0"
    );
    receiver.world.crash().await?;
    assert_eq!(
        receiver.send("shopify", &topic("orders/create"), &order)?,
        "200 0+2"
    );
    assert_eq!(
        receiver.send("shopify", &topic("carts/create"), &order)?,
        "200 0+0"
    );

    let event = receiver.event("order_placed").await?;
    assert_eq!(event["source"], "webhook:shopify");
    assert_eq!(event["customer_id"], "7001");
    assert_eq!(event["id"], "order/820982911946154508");
    assert_eq!(event["properties"]["total"], 59.9);
    assert_eq!(
        event["properties"]["items"][249],
        json!({ "sku": "mug", "quantity": 2 })
    );
    let too_large = json!({ "note": "x".repeat(600 * 1024) });
    assert_eq!(
        receiver.send("shopify", &[], &too_large)?,
        "413 request_too_large"
    );
    let metrics = http_get(receiver.world.node.http(), "/metrics")?.body;
    assert!(metrics.contains(r#"op="HttpWebhook""#), "{metrics}");
    Ok(())
}

#[tokio::test]
async fn a_stripe_invoice_reaches_the_linked_customer() -> anyhow::Result<()> {
    let receiver = Receiver::start(&[("stripe", SECRET_URL)]).await?;
    let client = &receiver.world.client;
    for name in ["stripe_webhook", "dunning"] {
        publish(client, &sample(name)?).await?;
    }
    publish(client, "identity: house\nverified: [default]").await?;
    let alias = br#"{"userId":"ann","previousId":"cus_1"}"#;
    let linked = http_request(receiver.world.node.http(), "POST /v1/alias", &[], alias)?;
    assert_eq!(linked.code, 200, "{linked:?}");
    // An event that overtakes the merge stays in the timeline of the anonymous id.
    wait_until("the ids to be merged", || async {
        let request = wire::GetCustomerRequest {
            customer_id: "anonymous:cus_1".to_owned(),
            ..Default::default()
        };
        let customer = client.get_customer(request).await.ok()?.customer?;
        (customer.customer_id == "ann").then_some(())
    })
    .await?;
    let invoice = json!({ "id": "in_1", "customer": "cus_1", "amount_due": 5, "currency": "eur" });
    let send = |kind: &str| {
        let (id, created) = (
            rand::random::<u64>().to_string(),
            jiff::Timestamp::now().as_second(),
        );
        let body =
            json!({ "id": id, "type": kind, "created": created, "data": { "object": invoice } });
        receiver.send("stripe", &[], &body)
    };
    assert_eq!(send("invoice.payment_failed")?, "200 1+0");
    wait_until("the linked customer to be in the journey", || async {
        let request = wire::ListInstancesRequest {
            customer_id: "ann".to_owned(),
            ..Default::default()
        };
        let instances = client.list_instances(request).await.ok()?.instances;
        (instances.len() == 1).then_some(())
    })
    .await?;
    assert_eq!(send("invoice.paid")?, "200 1+0");
    wait_until("the payment to end the journey", || async {
        let counts = counts(client, "dunning").await.ok()?;
        (counts.entered == 1 && counts.active == 0).then_some(())
    })
    .await?;
    // Stripe does not keep the order of its events.
    assert_eq!(send("invoice.payment_failed")?, "200 1+0");
    wait_until("the late event", || async {
        let timeline = receiver
            .world
            .ctl
            .run(&["customer", "timeline", "ann"])
            .ok()?;
        (timeline.stdout.matches("event invoice_due").count() == 2).then_some(())
    })
    .await?;
    assert_eq!(counts(client, "dunning").await?.entered, 1);
    Ok(())
}

#[tokio::test]
async fn a_request_for_an_erased_customer_is_acknowledged_and_dropped() -> anyhow::Result<()> {
    let receiver = Receiver::start(&[("seen", SECRET_URL)]).await?;
    publish(&receiver.world.client, SEEN).await?;
    let send = |id| {
        receiver.send(
            "seen",
            &[],
            &json!({ "type": "seen", "user": "ann", "id": id }),
        )
    };
    assert_eq!(send("1")?, "200 1+0");
    receiver
        .world
        .ctl
        .json(&["customer", "erase", "ann", "--yes"])?;
    assert_eq!(send("2")?, "200 0+0");
    Ok(())
}

/// The schema declares only some of the properties that receipts have.
const WELCOME: &str = "
schema: shop
events:
  message_delivered: { channel: text }
  message_bounced: { channel: text, permanent: bool }
  message_complained: { channel: text }
---
policy: house
channels:
  email: { address: customer.traits.email, suppress_on: [bounced, complained] }
---
journey: welcome
entry: [ { event: signed_up } ]
policy: { purpose: service }
steps: { send: { message: { content: welcome, channels: [email] } } }
---
content: welcome
variants: [ { channel: email, subject: Welcome, body: Hello } ]
";

#[tokio::test]
async fn a_schema_does_not_reject_email_receipts() -> anyhow::Result<()> {
    let receiver = Receiver::start(&[("postmark", "verify = 'postmark'")]).await?;
    let (client, ctl) = (&receiver.world.client, &receiver.world.ctl);
    publish(client, WELCOME).await?;
    tell(client, "ann", "identify", r#"{"email":"ann@mail.example"}"#).await?;
    tell(client, "ann", "signed_up", "").await?;
    let effect = ctl.json(&["worker", "--limit", "1", "--wait", "100s"])?;
    let metadata = json!({ "journeyd-token": effect["messageToken"] });
    for kind in ["Delivery", "Bounce", "SpamComplaint"] {
        let body = json!({ "RecordType": kind, "Type": "HardBounce", "Metadata": metadata });
        assert_eq!(receiver.send("postmark", &[], &body)?, "200 1+0", "{kind}");
    }
    wait_until("the address to be suppressed", || async {
        let listed = ctl.json(&["suppression", "list"]).ok()?;
        (listed["entries"][0]["address"] == "ann@mail.example").then_some(())
    })
    .await
}

#[tokio::test]
async fn a_failed_request_is_recorded_and_its_retry_can_succeed() -> anyhow::Result<()> {
    let receiver = Receiver::start(&[("seen", SECRET_URL)]).await?;
    let client = &receiver.world.client;
    let body = json!({ "type": "seen", "user": "ann", "key": "1" });
    let send = || receiver.send("seen", &[], &body);
    assert_eq!(send()?, "503 document_missing");
    publish(client, &format!("{SEEN}workspace: other")).await?;
    assert_eq!(send()?, "503 document_missing");
    publish(client, SEEN).await?;
    assert_eq!(send()?, "422 mapping_failed");
    let fixed = SEEN.replace("body.id", "body.key, properties: { n: body.user }");
    publish(
        client,
        &format!("{fixed}---\nschema: s\nevents: {{ seen: {{ n: int }} }}"),
    )
    .await?;
    assert_eq!(send()?, "422 schema_refused");
    publish(client, &SEEN.replace("body.id", "body.key")).await?;
    assert_eq!(send()?, "200 1+0");
    let path = format!("seen/{}", SECRETS[0]);
    assert_eq!(receiver.post(&path, &[], "a=1")?, "400 not_json");
    assert_eq!(
        receiver.post("seen/wrong", &[], "{}")?,
        "401 signature_invalid"
    );

    let rejected = wait_until("the failures to be stored", || async {
        let listed = client.list_rejected_events(wire::ListRejectedEventsRequest::default());
        let events = listed.await.ok()?.events;
        events
            .iter()
            .any(|it| it.reason == "not_json")
            .then_some(events)
    })
    .await?;
    let mut reasons: Vec<&str> = rejected.iter().map(|it| it.reason.as_str()).collect();
    reasons.sort_unstable();
    reasons.dedup();
    assert_eq!(
        reasons,
        [
            "document_missing",
            "mapping_failed",
            "not_json",
            "schema_refused"
        ]
    );
    let failed = rejected
        .iter()
        .find(|it| it.reason == "mapping_failed")
        .unwrap();
    assert_eq!(failed.message, "events[0]: `id`: no field `id` in `body`");
    assert_eq!(failed.event.as_ref().unwrap().customer_id, "ann");
    let sender = failed.sender.as_ref().unwrap();
    assert_eq!(
        (sender.kind(), sender.name.as_str()),
        (wire::SenderKind::Webhook, "seen")
    );
    Ok(())
}

#[tokio::test]
async fn a_secret_url_reaches_neither_the_document_nor_the_log() -> anyhow::Result<()> {
    let receiver = Receiver::start(&[("seen", SECRET_URL)]).await?;
    let copying = SEEN.replace("body.id", "body.id, properties: { headers: headers }");
    publish(&receiver.world.client, &copying).await?;
    let body = |id: &str| json!({ "type": "seen", "user": "ann", "id": id }).to_string();
    for (path, expected) in [
        ("seen".to_owned(), "401 signature_invalid"),
        (format!("seen/{}x", SECRETS[0]), "401 signature_invalid"),
        (
            format!("seen/{}", &SECRETS[0][..32]),
            "401 signature_invalid",
        ),
        (format!("other/{}", SECRETS[0]), "404 not_found"),
        (format!("seen/{}/?from=test", SECRETS[0]), "200 0+0"),
    ] {
        assert_eq!(receiver.post(&path, &[], "{}")?, expected, "{path}");
    }
    let path = format!("seen/{}", SECRETS[1]);
    let headers = [
        ("X-Original-URI", path.as_str()),
        ("Authorization", "Bearer whsec_token"),
        ("X-Tag", "a"),
        ("X-Tag", "b"),
    ];
    assert_eq!(receiver.post(&path, &headers, &body("1"))?, "200 1+0");
    let event = receiver.event("seen").await?;
    assert_eq!(event["properties"]["headers"]["x-tag"], "a, b");
    let log = receiver.world.node.log_lines().join("\n");
    assert!(log.contains("signature_invalid"), "{log}");
    for text in [event.to_string(), log] {
        assert!(!text.contains("whsec_"), "{text}");
    }
    Ok(())
}
