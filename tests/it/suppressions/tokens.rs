//! Message tokens: a bounce that contains nothing else still finds its customer and its address.

use journey_client::wire;
use journey_customer::kernel::stored_constants::FINISHED_MESSAGES_MAX;
use journey_types::EffectId;
use serde_json::{Value, json};
use tests::{ClusterProcess, Ctl, MailServer, ReceivedMail, wait_until};

use super::{NEWS, identify, list, send_news};
use crate::cluster_world::{accept_in_time, client_of, customers_of};
use crate::identities::said;
use crate::world::{World, event, programs, publish};

const WORKSPACE: &str = "corner_shop_europe";
/// Too long for a return path.
const CUSTOMER: &str = "auth0|65f1c2a9e4b07d3a9c8e1f42-with-a-long-suffix";

/// A node that sends e-mail to a test server, with its customers in a named workspace.
struct Shop {
    world: World,
    server: MailServer,
}

impl Shop {
    async fn start() -> anyhow::Result<Self> {
        let server = MailServer::start()?;
        let config = format!(
            "[connectors.mail]\nkind = \"smtp\"\nserver = \"{}\"\ntls = \"none\"\n\
             workspace = \"{WORKSPACE}\"\n\
             from = \"hello@shop.example\"\nreturn-path = \"bounces+{{effect}}@shop.example\"\n",
            server.address()
        );
        let world = World::start_with(&config).await?;
        publish(&world.client, NEWS).await?;
        Ok(Self { world, server })
    }

    async fn ingest(&self, customer: &str, name: &str, properties: Value) -> anyhow::Result<()> {
        let event = wire::CustomerEvent {
            workspace: WORKSPACE.to_owned(),
            properties_json: properties.to_string(),
            ..event(customer, &rand::random::<u64>().to_string(), name)
        };
        accept_in_time(&self.world.client, event).await.map(drop)
    }

    fn ctl(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        let arguments = [arguments, &["--workspace", WORKSPACE]].concat();
        self.world.ctl.json(&arguments)
    }

    async fn send_mail(&self, customer: &str, address: &str) -> anyhow::Result<ReceivedMail> {
        let traits = json!({ "email": address });
        self.ingest(customer, "identify", traits).await?;
        self.ingest(customer, "news_due", json!({})).await?;
        let find = || async {
            self.server
                .received()
                .into_iter()
                .find(|it| it.recipient == address)
        };
        wait_until("the mail", find).await
    }

    /// Reports a bounce whose provider has replaced the `Message-ID`, the return path and the
    /// recipient.
    fn bounce(&self, mail: &ReceivedMail) -> anyhow::Result<Value> {
        let token = mail.header("X-Journeyd-Message-Token");
        let report = format!(
            "From: postmaster@mx.example\nTo: bounces@shop.example\nSubject: Returned\n\
             Content-Type: multipart/report; boundary=b\n\n--b\n\nNot delivered.\n\
             --b\nContent-Type: message/delivery-status\n\nReporting-MTA: dns; mx.example\n\n\
             Final-Recipient: rfc822; redacted@mail.example\nAction: failed\nStatus: 5.1.1\n\n\
             --b\nContent-Type: text/rfc822-headers\n\nMessage-ID: <1@provider.example>\n\
             X-Journeyd-Message-Token: {token}\n\n--b--\n"
        );
        self.ctl(&["mail", "bounce", &self.world.file("bounce.eml", &report)?])
    }

    /// Waits for a suppression, which must be the only one.
    async fn only_suppression(&self) -> anyhow::Result<Value> {
        let listed = wait_until("a suppression", || async {
            let listed = list(&self.world.ctl, &["--workspace", WORKSPACE]).ok()?;
            (!listed.is_empty()).then_some(listed)
        });
        let mut listed = listed.await?;
        assert_eq!(listed.len(), 1, "{listed:?}");
        Ok(listed.remove(0))
    }

    async fn expect_only_suppressed(&self, address: &str) -> anyhow::Result<()> {
        let entry = self.only_suppression().await?;
        let found = list(&self.world.ctl, &[address, "--workspace", WORKSPACE])?;
        let id = found.first().map(|it| &it["addressId"]);
        assert_eq!(id, Some(&entry["addressId"]), "{entry}");
        self.world.expect_no_warnings();
        Ok(())
    }
}

#[tokio::test]
async fn a_bounce_with_only_a_token_finds_its_message_once() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let mail = shop.send_mail(CUSTOMER, "ann@mail.example").await?;
    let bounced = shop.bounce(&mail)?;
    assert_eq!(bounced["result"], "accepted");
    assert_eq!(bounced["workspace"], WORKSPACE);
    assert_eq!(bounced["customer_id"], CUSTOMER);
    let effect: EffectId = bounced["effect_id"].as_str().unwrap().parse()?;
    assert_eq!(effect.customer.customer.as_str(), CUSTOMER);
    assert!(!format!("{mail:?}").contains("auth0"), "{mail:?}");
    assert_eq!(shop.bounce(&mail)?["result"], "duplicate");
    shop.expect_only_suppressed("ann@mail.example").await
}

#[tokio::test]
async fn a_late_bounce_suppresses_the_former_address() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let mail = shop.send_mail(CUSTOMER, "old@mail.example").await?;
    shop.send_mail(CUSTOMER, "new@mail.example").await?;
    assert_eq!(shop.bounce(&mail)?["result"], "accepted");
    shop.expect_only_suppressed("old@mail.example").await
}

#[tokio::test]
async fn a_bounce_after_a_merge_suppresses_the_address_of_its_mail() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let mail = shop
        .send_mail("anonymous:7", "visitor@mail.example")
        .await?;
    shop.ingest(CUSTOMER, "seen", json!({})).await?;
    shop.ctl(&["customer", "merge", "anonymous:7", CUSTOMER])?;
    // Later messages evict the first from the customer's recent messages.
    for n in 0..=FINISHED_MESSAGES_MAX + 1 {
        let address = format!("ann{n}@mail.example");
        shop.send_mail(CUSTOMER, &address).await?;
    }
    assert_eq!(shop.bounce(&mail)?["result"], "accepted");
    assert_eq!(shop.bounce(&mail)?["result"], "duplicate");
    shop.expect_only_suppressed("visitor@mail.example").await
}

#[tokio::test]
async fn a_rejected_recipient_is_suppressed() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    shop.server.answer("RCPT", Some("550 5.1.1 no such user"));
    let traits = json!({ "email": "Ann@Bücher.example" });
    shop.ingest(CUSTOMER, "identify", traits).await?;
    shop.ingest(CUSTOMER, "news_due", json!({})).await?;
    let entry = shop.only_suppression().await?;
    assert_eq!(entry["address"], "ann@xn--bcher-kva.example");
    let events = ["event", "export", "--name", "message_bounced"];
    let bounce = wait_until("the archived event", || async { shop.ctl(&events).ok() }).await?;
    assert_eq!(bounce["properties"]["address_id"], entry["addressId"]);
    Ok(())
}

#[tokio::test]
async fn a_token_resolves_until_its_customer_is_erased() -> anyhow::Result<()> {
    let world = World::with_journeys(NEWS).await?;
    let (client, ctl) = (&world.client, &world.ctl);
    let resolve = |token: &str| {
        let message_token = token.to_owned();
        client.resolve_message_token(wire::ResolveMessageTokenRequest { message_token })
    };
    // The first message moves with a merge before a worker receives it.
    identify(client, "anonymous:7", "home@mail.example").await?;
    identify(client, "ann", "home@mail.example").await?;
    identify(client, "ben", "home@mail.example").await?;
    accept_in_time(client, event("anonymous:7", "1", "news_due")).await?;
    said(ctl, &["customer", "merge", "anonymous:7", "ann"]).await?;
    let moved = ctl.json(&["worker", "--limit", "1", "--wait", "100s"])?;
    let own = send_news(client, ctl, "ben").await?;
    let address_id = list(ctl, &["home@mail.example"])?[0]["addressId"].clone();
    for (effect, customer) in [(&moved, "ann"), (&own, "ben")] {
        let token = effect["messageToken"].as_str().unwrap();
        let resolved = resolve(&token.to_uppercase()).await?;
        assert_eq!(resolved.customer_id, customer);
        assert_eq!(effect["effectId"], resolved.effect_id);
        assert_eq!(address_id, resolved.address_id);
    }

    let token = moved["messageToken"].as_str().unwrap();
    let digit = if token.ends_with('a') { 'b' } else { 'a' };
    for forged in [format!("{}{digit}", &token[..47]), String::new()] {
        assert!(resolve(&forged).await.unwrap_err().is_not_found());
    }
    said(ctl, &["customer", "erase", "ann", "--yes"]).await?;
    assert!(resolve(token).await.unwrap_err().is_not_found());
    resolve(own["messageToken"].as_str().unwrap()).await?;
    Ok(())
}

/// No policy defines an address for the channel.
const PUSH: &str = "
journey: news
entry: [ { event: news_due } ]
policy: { purpose: service }
steps: { send: { message: { content: news, channels: [push] } } }
---
content: news
variants: [ { channel: push, body: This week } ]
";

fn token_of(effect: &Value) -> wire::ResolveMessageTokenRequest {
    let message_token = effect["messageToken"].as_str().unwrap().to_owned();
    wire::ResolveMessageTokenRequest { message_token }
}

#[tokio::test]
async fn a_token_without_an_address_survives_a_merge_but_not_an_erasure() -> anyhow::Result<()> {
    let mut world = World::with_journeys(PUSH).await?;
    let effect = send_news(&world.client, &world.ctl, "anonymous:7").await?;
    let resolved = world
        .client
        .resolve_message_token(token_of(&effect))
        .await?;
    assert_eq!(resolved.customer_id, "anonymous:7");
    assert_eq!(effect["effectId"], resolved.effect_id);
    assert_eq!(resolved.address_id, "");

    let own = send_news(&world.client, &world.ctl, "ann").await?;
    said(&world.ctl, &["customer", "merge", "anonymous:7", "ann"]).await?;
    world.crash().await?;
    let (client, ctl) = (&world.client, &world.ctl);
    let merged = wait_until("the token to resolve", || async {
        client.resolve_message_token(token_of(&effect)).await.ok()
    });
    assert_eq!(merged.await?, resolved);

    said(ctl, &["customer", "erase", "ann", "--yes"]).await?;
    said(ctl, &["customer", "readmit", "ann"]).await?;
    for erased in [&effect, &own] {
        let answer = client.resolve_message_token(token_of(erased)).await;
        assert!(answer.unwrap_err().is_not_found());
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_resolves_a_token_without_an_address() -> anyhow::Result<()> {
    const PARTITIONS: u32 = 4;
    let cluster = ClusterProcess::start(&programs(), 3, PARTITIONS).await?;
    let client = client_of(&cluster, 0).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    publish(&client, PUSH).await?;
    for customer in customers_of(&client, PARTITIONS).await?.values() {
        let effect = send_news(&client, &ctl, customer).await?;
        for node in 0..3 {
            let client = client_of(&cluster, node).await?;
            let resolved = client.resolve_message_token(token_of(&effect)).await?;
            assert_eq!(resolved.customer_id, *customer);
            assert_eq!(effect["effectId"], resolved.effect_id);
        }
    }
    Ok(())
}
