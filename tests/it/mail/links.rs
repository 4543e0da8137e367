//! Unsubscribe, preferences and confirmation links, as a worker receives them and a customer uses
//! them.

mod keys;

use journey_client::{Client, wire};
use serde_json::{Value, json};
use tests::{
    ClusterProcess, Ctl, HttpAnswer, MailServer, NodeProcess, http_get, http_post, http_request,
    wait_until,
};

use crate::backup::{restore_with, with_key};
use crate::cluster_world::{client_of, ctl_of};
use crate::identities::{said, tell};
use crate::world::{World, accept, event, programs, publish};

/// A proxy would remove the prefix.
const URL: &str = "https://shop.example/mail";
const ONE_CLICK: &str = "List-Unsubscribe=One-Click";

const DOCUMENTS: &str = "
brand: shop
name: Corner <shop>
logo: https://shop.example/logo.png
---
policy: house
purposes:
  news: { default: granted, channels: [email, sms] }
  product_tips: { default: granted }
  offers: { default: denied, channels: [email] }
  analytics: { default: granted }
---
journey: news
entry: [ { event: news_due } ]
policy: { purpose: news }
steps: { send: { message: { content: plain, channels: [email] } } }
---
journey: tips
entry: [ { event: tips_due } ]
policy: { purpose: product_tips }
steps: { send: { message: { content: plain, channels: [email] } } }
---
journey: opt_in
entry: [ { event: offers_requested } ]
policy: { purpose: service, confirms: offers }
steps: { send: { message: { content: links, channels: [email] } } }
---
content: plain
variants: [ { channel: email, subject: Hello, body: Hello } ]
---
content: links
variants:
  - { channel: email, subject: Links, body: '{{ confirm_url }} {{ preferences_url }} {{ unsubscribe_url }}' }
";

/// A node whose console port serves the pages.
struct Shop {
    client: Client,
    ctl: Ctl,
    http: String,
}

impl Shop {
    async fn start() -> anyhow::Result<(World, Self)> {
        let world = World::start_in(tempfile::tempdir()?, &["--public-url", URL]).await?;
        let published = publish(&world.client, DOCUMENTS).await?;
        assert_eq!(published.diagnostics.iter().find(is_about_url), None);
        let shop = Self::of(&world.node).await?;
        Ok((world, shop))
    }

    async fn of(node: &NodeProcess) -> anyhow::Result<Self> {
        Ok(Self {
            client: Client::connect(node.address()).await?,
            ctl: Ctl::new(&programs(), node.address()),
            http: node.http().to_owned(),
        })
    }

    async fn identify(&self, customer: &str, traits: Value) -> anyhow::Result<()> {
        let traits = traits.to_string();
        tell(&self.client, customer, "identify", &traits)
            .await
            .map(drop)
    }

    fn next_message(&self) -> anyhow::Result<Value> {
        self.ctl.json(&["worker", "--limit", "1", "--wait", "100s"])
    }

    /// Triggers a message, and returns the path of its unsubscribe link.
    async fn send(&self, customer: &str, trigger: &str) -> anyhow::Result<String> {
        tell(&self.client, customer, trigger, "").await?;
        let message = self.next_message()?;
        assert_eq!(message["customerId"], customer);
        let url = message["unsubscribeUrl"].as_str().unwrap();
        let body = message["rendered"]["body"].as_str().unwrap();
        assert!(body.starts_with("Hello") && body.contains(url), "{message}");
        Ok(url.strip_prefix(URL).unwrap().to_owned())
    }

    /// The paths of the confirmation, preferences and unsubscribe links of a service message.
    async fn send_links(&self, customer: &str) -> anyhow::Result<[String; 3]> {
        tell(&self.client, customer, "offers_requested", "").await?;
        let message = self.next_message()?;
        assert_eq!(message["unsubscribeUrl"].as_str().unwrap_or_default(), "");
        let urls = message["rendered"]["body"]
            .as_str()
            .unwrap()
            .split_whitespace();
        let paths: Vec<_> = urls
            .map(|it| it.strip_prefix(URL).unwrap().to_owned())
            .collect();
        Ok(paths.try_into().unwrap())
    }

    fn get(&self, path: &str) -> anyhow::Result<String> {
        Ok(ok(http_get(&self.http, path)?))
    }

    /// With `Referrer-Policy: no-referrer`, a browser sends this origin.
    fn post(&self, path: &str, form: &str) -> anyhow::Result<String> {
        let (line, headers) = (format!("POST {path}"), [("Origin", "null")]);
        Ok(ok(http_request(
            &self.http,
            &line,
            &headers,
            form.as_bytes(),
        )?))
    }

    /// The customer's answers, such as `-news/email +offers/`.
    async fn consents(&self, customer: &str) -> anyhow::Result<String> {
        let request = wire::GetCustomerRequest {
            customer_id: customer.to_owned(),
            ..Default::default()
        };
        let found = self.client.get_customer(request).await?.customer.unwrap();
        let answers = found.consents.iter().map(|it| {
            let sign = if it.granted { '+' } else { '-' };
            format!("{sign}{}/{}", it.purpose, it.channel)
        });
        Ok(answers.collect::<Vec<_>>().join(" "))
    }

    fn n_events(&self, customer: &str, name: &str) -> anyhow::Result<usize> {
        let timeline = self.ctl.run(&["customer", "timeline", customer])?.stdout;
        Ok(timeline.matches(&format!("event {name}")).count())
    }
}

fn ok(answer: HttpAnswer) -> String {
    assert_eq!(answer.code, 200, "{answer:?}");
    answer.body
}

fn is_about_url(diagnostic: &&wire::Diagnostic) -> bool {
    diagnostic.message.contains("no public URL")
}

/// The checkboxes of a preference center: the label with its purpose, the field, and the state.
fn checkboxes(page: &str) -> Vec<(String, String, bool)> {
    let between = |text: &str, start: &str, end: &str| {
        let rest = text.split_once(start).unwrap().1;
        rest.split_once(end).unwrap().0.to_owned()
    };
    let mut found = Vec::new();
    for topic in page.split("<fieldset>").skip(1) {
        for label in topic.split("<label>").skip(1) {
            let title = [between(topic, "<legend>", "<"), between(label, ">", "<")].join(" ");
            let field = [
                between(label, "name=\"", "\""),
                between(label, "value=\"", "\""),
            ];
            found.push((
                title,
                field.join("="),
                between(label, "<", ">").ends_with("checked"),
            ));
        }
    }
    found
}

fn checked(page: &str) -> Vec<String> {
    let boxes = checkboxes(page).into_iter();
    boxes.filter(|it| it.2).map(|it| it.0).collect()
}

/// The form that a browser sends after the customer has toggled these checkboxes.
fn form(page: &str, toggled: &[&str]) -> String {
    let mut fields = Vec::new();
    for (title, field, is_checked) in checkboxes(page) {
        fields.push(format!("shown={}", field.split_once('=').unwrap().0));
        fields.extend((is_checked != toggled.contains(&title.as_str())).then_some(field));
    }
    fields.join("&")
}

#[tokio::test]
async fn a_browser_link_shows_the_email_until_an_erasure() -> anyhow::Result<()> {
    let (_world, shop) = Shop::start().await?;
    let mut paths = Vec::new();
    // The first email is rendered again, and the second one is stored.
    for (value, expected) in [
        ("customer.traits.name", "&lt;Ann&gt;"),
        ("entry.name", "news_due"),
    ] {
        let html = format!("<p>Hi {{{{ {value} }}}}</p>");
        let variant =
            format!("{{ channel: email, subject: '{{{{ browser_url }}}}', html: '{html}' }}");
        publish(
            &shop.client,
            &format!("content: plain\nvariants: [ {variant} ]"),
        )
        .await?;
        shop.identify("ann", json!({ "name": "<Ann>" })).await?;
        tell(&shop.client, "ann", "news_due", "").await?;
        let message = shop.next_message()?;
        let url = message["rendered"]["subject"].as_str().unwrap();
        let path = url.strip_prefix(URL).unwrap().to_owned();
        let page = http_get(&shop.http, &path)?;
        assert!(page.head.contains("sandbox"), "{page:?}");
        assert_eq!(page.body, message["rendered"]["html"]);
        assert!(page.body.contains(expected), "{page:?}");
        assert_eq!(
            http_get(&shop.http, &path.replace("/m/b/", "/m/u/"))?.code,
            404
        );
        paths.push(path);
    }
    assert!(
        shop.get(&paths[0])?.contains("Hi &lt;Ann&gt;"),
        "its version was replaced"
    );
    said(&shop.ctl, &["customer", "erase", "ann", "--yes"]).await?;
    for path in paths {
        assert!(shop.get(&path)?.contains("no longer active"));
    }
    Ok(())
}

#[tokio::test]
async fn only_a_post_to_a_signed_link_unsubscribes() -> anyhow::Result<()> {
    let (world, shop) = Shop::start().await?;
    let traits = json!({ "email": "zelda@mail.example", "locale": "de-CH" });
    shop.identify("zelda", traits).await?;
    let path = shop.send("zelda", "news_due").await?;

    let page = http_get(&shop.http, &path)?;
    for header in [
        "default-src 'none'",
        "referrer-policy: no-referrer",
        "no-store",
    ] {
        assert!(page.head.contains(header), "{page:?}");
    }
    for text in [
        "<html lang=\"de\">",
        "Abbestellen",
        "Corner &lt;shop&gt;",
        "logo.png",
    ] {
        assert!(page.body.contains(text), "{text}: {page:?}");
    }
    assert!(!format!("{page:?}{path}").contains("zelda"), "{page:?}");
    ok(http_request(&shop.http, &format!("HEAD {path}"), &[], b"")?);
    let (signed, mac) = path.rsplit_once('.').unwrap();
    let (token, _) = signed.rsplit_once('.').unwrap();
    let other_kind = path.replace("/m/u/", "/m/y/");
    for changed in [
        token,
        signed,
        &other_kind,
        &format!("{token}.ZW1haWw.{mac}"),
    ] {
        assert_eq!(
            http_post(&shop.http, changed, ONE_CLICK)?.code,
            404,
            "{changed}"
        );
    }
    assert_eq!(shop.consents("zelda").await?, "");

    let multipart = [("Content-Type", "multipart/form-data; boundary=b")];
    let body = "--b\r\nContent-Disposition: form-data; name=\"List-Unsubscribe\"\r\n\r\n\
                One-Click\r\n--b--\r\n";
    let done = http_request(
        &shop.http,
        &format!("POST {path}"),
        &multipart,
        body.as_bytes(),
    )?;
    assert!(!done.head.contains("set-cookie"), "{done:?}");
    assert!(ok(done).contains("Sie sind abgemeldet"));
    assert_eq!(shop.consents("zelda").await?, "-news/email");
    shop.post(&path, ONE_CLICK)?;
    assert_eq!(shop.n_events("zelda", "unsubscribed")?, 1);

    // The same link works after each new opt-in.
    for _ in 0..2 {
        let grant = r#"{"purpose":"news","channel":"email","granted":true}"#;
        tell(&shop.client, "zelda", "consent", grant).await?;
        assert_eq!(shop.consents("zelda").await?, "+news/email");
        shop.post(&path, ONE_CLICK)?;
        assert_eq!(shop.consents("zelda").await?, "-news/email");
    }

    said(&shop.ctl, &["customer", "erase", "zelda", "--yes"]).await?;
    for page in [shop.get(&path)?, shop.post(&path, ONE_CLICK)?] {
        assert!(page.contains("This link is no longer active"), "{page}");
    }
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn a_customer_confirms_and_chooses_by_purpose_and_channel() -> anyhow::Result<()> {
    let (world, shop) = Shop::start().await?;
    let foreign = "policy: other\nworkspace: other\npurposes: { secret: { default: granted } }";
    publish(&shop.client, foreign).await?;
    shop.identify("ann", json!({ "email": "ann@mail.example" }))
        .await?;
    let [confirm, preferences, unsubscribe] = shop.send_links("ann").await?;
    let mut all = vec![
        "Analytics Allow",
        "News Email",
        "News SMS",
        "Product tips Email",
    ];
    assert_eq!(checked(&shop.get(&preferences)?), all);

    assert!(shop.get(&confirm)?.contains("Confirm your subscription"));
    assert_eq!(shop.consents("ann").await?, "");
    for _ in 0..2 {
        assert!(shop.post(&confirm, "")?.contains("is confirmed"));
    }
    assert_eq!(shop.consents("ann").await?, "+offers/email");
    assert_eq!(shop.n_events("ann", "consent")?, 1);

    let stale = shop.get(&preferences)?;
    all.insert(3, "Offers Email");
    assert_eq!(checked(&stale), all);
    let toggled = ["Analytics Allow", "News SMS", "Offers Email"];
    let page = shop.post(&preferences, &form(&stale, &toggled))?;
    assert_eq!(checked(&page), ["News Email", "Product tips Email"]);
    assert_eq!(
        shop.consents("ann").await?,
        "-analytics/ -news/sms -offers/ +offers/email"
    );
    // A page that was open before these opt-outs does not undo them.
    let unchanged = shop.post(&preferences, &form(&stale, &[]))?;
    assert_eq!(checked(&unchanged), checked(&page));
    assert_eq!(
        checked(&shop.post(&preferences, &form(&page, &toggled))?),
        all
    );

    // The link in a service message covers all other purposes on its channel.
    shop.post(&unsubscribe, ONE_CLICK)?;
    assert_eq!(
        checked(&shop.get(&preferences)?),
        ["Analytics Allow", "News SMS"]
    );
    let page = shop.post(&preferences, "unsubscribe_all=1")?;
    assert!(checked(&page).is_empty(), "{page}");
    shop.post(&confirm, "")?;
    assert_eq!(checked(&shop.get(&preferences)?), ["Offers Email"]);
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn the_links_of_a_second_email_channel_are_about_all_email() -> anyhow::Result<()> {
    let (world, shop) = Shop::start().await?;
    let bulk = "
journey: bulk
entry: [ { event: bulk_due } ]
policy: { purpose: news }
steps: { send: { message: { content: bulk, channels: [bulk_email] } } }
---
content: bulk
variants: [ { channel: bulk_email, subject: Hello, body: Hello } ]
";
    publish(&shop.client, bulk).await?;
    shop.identify("ann", json!({ "email": "ann@mail.example" }))
        .await?;
    let [_, preferences, _] = shop.send_links("ann").await?;
    let unsubscribe = shop.send("ann", "bulk_due").await?;
    let subscribed = shop.get(&preferences)?;
    assert!(!subscribed.contains("Bulk") && !shop.get(&unsubscribe)?.contains("Bulk"));
    shop.post(&unsubscribe, ONE_CLICK)?;
    assert_eq!(shop.consents("ann").await?, "-news/email");

    // The checkbox also undoes an opt-out that names the second channel.
    let own = r#"{ "purpose": "news", "channel": "bulk_email" }"#;
    tell(&shop.client, "ann", "unsubscribed", own).await?;
    let page = shop.get(&preferences)?;
    let page = shop.post(&preferences, &form(&page, &["News Email"]))?;
    assert_eq!(checked(&page), checked(&subscribed));
    shop.send("ann", "bulk_due").await?;
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn a_link_follows_merges_and_addresses_and_covers_a_whole_digest() -> anyhow::Result<()> {
    let (world, shop) = Shop::start().await?;
    let address = |name: &str| json!({ "email": format!("{name}@mail.example") });
    shop.identify("anonymous:7", address("visitor")).await?;
    let path = shop.send("anonymous:7", "news_due").await?;
    let of_visitor = shop.send_links("anonymous:7").await?;
    shop.identify("ann", address("ann")).await?;
    said(&shop.ctl, &["customer", "merge", "anonymous:7", "ann"]).await?;
    assert!(
        shop.post(&path, ONE_CLICK)?
            .contains("You are unsubscribed")
    );
    assert_eq!(shop.consents("ann").await?, "-news/email");

    // The opt-out reaches the address that got the message, which now belongs to somebody else.
    shop.identify("ben", address("home")).await?;
    let path = shop.send("ben", "news_due").await?;
    let of_former_address = shop.send_links("ben").await?;
    shop.identify("ben", address("work")).await?;
    shop.identify("cem", address("home")).await?;
    let [_, preferences, _] = shop.send_links("cem").await?;
    shop.post(&path, ONE_CLICK)?;
    assert_eq!(shop.consents("ben").await?, "-news/email");
    let page = wait_until("the opt-out to reach the other customer", || async {
        let page = shop.get(&preferences).ok()?;
        (!checked(&page).iter().any(|it| it == "News Email")).then_some(page)
    });
    shop.post(&preferences, &form(&page.await?, &["News Email"]))?;
    shop.send("cem", "news_due").await?;

    // A link that went to a former address can opt out, but not in.
    for (customer, [confirm, preferences, _]) in [("ann", of_visitor), ("ben", of_former_address)] {
        assert!(shop.post(&confirm, "")?.contains("no longer active"));
        let toggled = ["Offers Email", "News Email", "Analytics Allow"];
        shop.post(&preferences, &form(&shop.get(&preferences)?, &toggled))?;
        assert_eq!(shop.consents(customer).await?, "-analytics/ -news/email");
    }

    let cap = "policy: digest\ncaps: { one: { max: 1, per: 3s, then: digest, content: plain } }";
    publish(&shop.client, cap).await?;
    shop.identify("dee", address("dee")).await?;
    let triggers = [("1", "news_due"), ("2", "tips_due"), ("3", "news_due")];
    let events = triggers.map(|(id, name)| event("dee", id, name)).into();
    shop.client
        .ingest(wire::IngestRequest { events, mode: 0 })
        .await?;
    shop.next_message()?;
    let digest = shop.next_message()?;
    let url = digest["unsubscribeUrl"].as_str().unwrap();
    shop.post(url.strip_prefix(URL).unwrap(), ONE_CLICK)?;
    assert_eq!(
        shop.consents("dee").await?,
        "-news/email -product_tips/email"
    );
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn without_a_public_url_publishing_warns_and_no_broken_link_is_sent() -> anyhow::Result<()> {
    let server = MailServer::start()?;
    let world = super::world(&server.address(), "tls = \"none\"").await?;
    let published = publish(&world.client, DOCUMENTS).await?;
    let warnings = published.diagnostics.iter().filter(is_about_url);
    let mut subjects: Vec<_> = warnings
        .flat_map(|it| it.message.split('`').nth(1))
        .collect();
    subjects.sort_unstable();
    assert_eq!(subjects, ["links", "news", "tips"]);

    let shop = Shop::of(&world.node).await?;
    shop.identify("ann", json!({ "email": "ann@mail.example" }))
        .await?;
    accept(&world.client, event("ann", "1", "offers_requested")).await?;
    wait_until("the dead letter", || async {
        let listed = world.ctl.json(&["deadletter", "list"]).ok()?.to_string();
        listed.contains("set --public-url").then_some(())
    })
    .await?;
    assert_eq!(server.received(), []);

    // A worker gets no such message either, and keeps its credit.
    let world = World::with_journeys(DOCUMENTS).await?;
    accept(&world.client, event("ann", "1", "offers_requested")).await?;
    accept(&world.client, event("ben", "1", "news_due")).await?;
    let worker = ["worker", "--limit", "1", "--wait", "100s"];
    assert_eq!(world.ctl.json(&worker)?["customerId"], "ben");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_survives_a_failover_and_a_restore_but_needs_a_quorum() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let programs = programs.with_environment("JOURNEY__PUBLIC__URL", URL);
    let mut cluster = ClusterProcess::start(&programs, 3, 2).await?;
    let victim = cluster.busiest()?;
    let (survivor, third) = ((victim + 1) % 3, (victim + 2) % 3);
    publish(&client_of(&cluster, survivor).await?, DOCUMENTS).await?;
    let shop = Shop::of(&cluster.nodes()[survivor]).await?;
    shop.identify("ann", json!({ "email": "ann@mail.example" }))
        .await?;
    let news = shop.send("ann", "news_due").await?;
    let tips = shop.send("ann", "tips_due").await?;
    let place = directory.path().join("backups").display().to_string();
    said(&ctl_of(&cluster), &["backup", "create", "--to", &place]).await?;

    cluster.node(victim).kill()?;
    wait_until("the unsubscribe to succeed", || async {
        let answer = http_post(&shop.http, &news, ONE_CLICK).ok()?;
        assert!([200, 503].contains(&answer.code), "{answer:?}");
        (answer.code == 200).then_some(())
    })
    .await?;
    assert_eq!(shop.consents("ann").await?, "-news/email");
    cluster.node(third).kill()?;
    let answer = http_post(&shop.http, &tips, ONE_CLICK)?;
    assert_eq!(answer.code, 503, "{answer:?}");
    assert!(answer.head.contains("retry-after") && answer.body.contains("try again"));
    cluster.node(survivor).kill()?;

    // The new data directory has a new encryption key.
    let data = directory.path().join("restored");
    let restored = restore_with(&place, &key, &data, &[])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let shop = Shop::of(&node).await?;
    assert!(
        shop.post(&tips, ONE_CLICK)?
            .contains("You are unsubscribed")
    );
    assert!(shop.consents("ann").await?.contains("-product_tips/email"));
    Ok(())
}
