//! Sign-ups through a form, and the rules that keep a form from being abused.

mod people;

use serde_json::Value;
use tests::{HttpAnswer, MailServer, http_get, http_post, http_request, wait_until};

use super::wait_shown;
use crate::identities::{said, tell};
use crate::world::{World, publish};

const URL: &str = "https://links.shop.example";
const FORMS: &str = "
brand: shop
public_url: https://links.shop.example
---
policy: topics
purposes: { news: { default: denied } }
---
content: confirm
variants: [ { channel: email, subject: Confirm, body: 'Hi {{ customer.traits.name | d(\"you\") }} {{ confirm_url }}' } ]
";

fn form(id: &str, more: &str) -> String {
    format!(
        "---\nform: {id}\ntitle: News\nconsent_text: I agree.\nconfirmation: confirm\n{more}\n\
         button: Join\nsuccess: Thanks\nfields: [ {{ trait: name, label: Name }}, {{ trait: city, label: City }} ]\n\
         topics: [ {{ purpose: news, label: News }} ]\n"
    )
}

struct Shop {
    world: World,
    server: MailServer,
}

impl Shop {
    async fn start() -> anyhow::Result<Self> {
        let server = MailServer::start()?;
        let world = super::world(&server.address(), "tls = \"none\"").await?;
        let double = form("double", "proof_of_work: false");
        let single = form("single", "proof_of_work: false\ndouble_opt_in: false");
        let all = [FORMS, &double, &single, &form("guarded", "")].concat();
        publish(&world.client, &all).await?;
        Ok(Self { world, server })
    }

    /// Submits a form as the proxy of a client.
    fn submit(&self, form: &str, email: &str, client: u8) -> anyhow::Result<HttpAnswer> {
        let body = format!("email={email}&field.name=Spam&field.city=Spamton");
        let (line, client) = (format!("POST /m/f/{form}"), format!("192.0.2.{client}"));
        let headers = [("X-Forwarded-For", &*client)];
        http_request(self.world.node.http(), &line, &headers, body.as_bytes())
    }

    /// The paths of the links that a customer got, once nothing is left to send.
    async fn links(&self, customer: &str, to: &str) -> anyhow::Result<Vec<String>> {
        wait_shown(&self.world, customer, "to deliver  0").await?;
        let mails = self.server.received().into_iter();
        let links = mails.filter(|it| it.recipient == to).map(|mail| {
            let text = mail.content.replace("=\n", "");
            assert!(!text.contains("Spam "), "{text}");
            let link = text.split_whitespace().find_map(|it| it.strip_prefix(URL));
            link.unwrap().to_owned()
        });
        Ok(links.collect())
    }

    fn confirms(&self, link: &str) -> anyhow::Result<bool> {
        let page = http_post(self.world.node.http(), link, "")?;
        assert_eq!(page.code, 200);
        Ok(page.body.contains("Your subscription is confirmed"))
    }

    /// The traits, and whether the customer would get news by email.
    fn profile(&self, customer: &str) -> anyhow::Result<(Value, bool)> {
        let shown = self.world.ctl.json(&["customer", "show", customer])?;
        let (shown, none) = (&shown["customer"], Vec::new());
        let consents = shown["consents"].as_array().unwrap_or(&none);
        let is_email_opt_in = |it: &Value| it["granted"] == true && it["channel"] == "email";
        let has_consent = !consents.is_empty() && consents.iter().all(is_email_opt_in);
        Ok((shown["traits"].clone(), has_consent))
    }
}

#[tokio::test]
async fn only_the_owner_of_an_address_changes_a_customer() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let (client, ctl) = (&shop.world.client, &shop.world.ctl);
    let opt_out = r#"{"purpose": "news", "channel": "email"}"#;
    let traits = r#"{"email": "ann@mail.example", "name": "Own"}"#;
    tell(client, "ann", "identify", traits).await?;
    let find = ["customer", "find", "ann@mail.example"];
    let is_found = async || ctl.run(&find).ok()?.stdout.contains("ann").then_some(());
    wait_until("the address record", is_found).await?;
    tell(client, "ann", "unsubscribed", opt_out).await?;
    said(ctl, &["suppression", "add", "bo@mail.example"]).await?;
    let erased = "email:cy@mail.example";
    tell(client, erased, "seen", "").await?;
    said(ctl, &["customer", "erase", erased, "--yes"]).await?;
    let before = shop.profile("ann")?;
    for (client, form) in [(1, "single"), (2, "double")] {
        let first = shop.submit(form, "new@mail.example", client)?;
        for name in ["ann", "bo", "cy", "new"] {
            let page = shop.submit(form, &format!("{name}@mail.example"), client)?;
            assert_eq!((page.code, &page.body), (200, &first.body), "{name}");
        }
    }
    let (traits, has_consent) = shop.profile("email:new@mail.example")?;
    assert!(has_consent && traits["consent_proof_news"]["confirmed_at"].is_null());
    let bo = "email:bo@mail.example";
    assert!(shop.links(bo, "bo@mail.example").await?.is_empty() && !shop.profile(bo)?.1);

    // A mail scanner opens the link, and the form is edited before the customer confirms.
    let links = shop.links("ann", "ann@mail.example").await?;
    assert_eq!(http_get(shop.world.node.http(), &links[0])?.code, 200);
    assert_eq!(shop.profile("ann")?, before);
    let edits = [form("single", ""), form("double", "")].concat();
    publish(client, &edits.replace("I agree.", "Other text")).await?;
    assert!(shop.confirms(&links[0])?);
    let (traits, has_consent) = shop.profile("ann")?;
    assert!(has_consent && traits["name"] == "Own" && traits["city"] == "Spamton");
    let proof = &traits["consent_proof_news"];
    assert_eq!(proof["text"], "I agree.");
    assert!(proof["submitted_at"].is_string() && proof["confirmed_at"].is_string());

    tell(client, "ann", "unsubscribed", opt_out).await?;
    assert!(!shop.confirms(&links[0])? && !shop.confirms(&links[1])?);
    assert!(!shop.profile("ann")?.1);
    Ok(())
}

const WELCOME: &str = "
policy: topics
purposes:
  news: { default: denied, label: { en: Weekly news, de: Wochenpost } }
  churn_risk: { default: denied, hidden: true }
---
content: confirm
variants:
  - { channel: email, subject: Confirm, body: '{{ confirm_url }}' }
  - { channel: email, locale: de, subject: Fast geschafft, body: 'Hallo {{ customer.traits.name }} {{ confirm_url }}' }
---
journey: welcome
policy: { purpose: news }
entry: [ { event: form_subscribed, where: customer.consent.news } ]
steps: { greet: { message: { content: welcome, channels: [email] } } }
---
content: welcome
variants: [ { channel: email, subject: 'Welcome {{ customer.locale }}', body: '{{ preferences_url }}' } ]
";

#[tokio::test]
async fn a_subscriber_is_welcomed_once_in_the_language_of_the_browser() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let (customer, address) = ("email:ann@mail.example", "ann@mail.example");
    let http = shop.world.node.http();
    publish(&shop.world.client, WELCOME).await?;
    let sign_up = async || {
        let body = format!("email={address}&field.name=Ann&timezone=Europe/Vienna");
        let headers = [("Accept-Language", "de-AT,de;q=0.9")];
        http_request(http, "POST /m/f/double", &headers, body.as_bytes())?;
        anyhow::Ok(shop.links(customer, address).await?.pop().unwrap())
    };
    let subjects = async || {
        shop.links(customer, address).await?;
        let mails = shop.server.received();
        anyhow::Ok(Vec::from_iter(
            mails.iter().map(|mail| mail.header("Subject").to_owned()),
        ))
    };
    let (first, second) = (sign_up().await?, sign_up().await?);
    assert!(shop.confirms(&second)? && shop.confirms(&first)?);
    let preferences = shop.links(customer, address).await?.pop().unwrap();
    assert!(shop.confirms(&sign_up().await?)?);
    let (confirmation, welcome) = ("Fast geschafft", "Welcome de-AT");
    assert_eq!(
        subjects().await?,
        [confirmation, confirmation, welcome, confirmation]
    );
    let (traits, has_consent) = shop.profile(customer)?;
    assert!(
        has_consent && traits["timezone"] == "Europe/Vienna",
        "{traits}"
    );
    let page = http_get(http, &preferences)?.body;
    assert!(
        page.contains("Wochenpost") && !page.contains("Churn"),
        "{page}"
    );

    // After an opt-out, the customer is a new subscriber again.
    http_post(http, &preferences, "unsubscribe_all=1")?;
    assert!(shop.confirms(&sign_up().await?)?);
    assert_eq!(subjects().await?[4..], [confirmation, welcome]);
    Ok(())
}

#[tokio::test]
async fn sign_ups_are_limited_for_each_mailbox_and_each_client() -> anyhow::Result<()> {
    let mut shop = Shop::start().await?;
    let (customer, address) = ("email:ann@mail.example", "ann@mail.example");
    assert_eq!(shop.submit("guarded", address, 5)?.code, 400);
    let codes = (0..11).map(|_| shop.submit("double", address, 1).unwrap().code);
    assert_eq!(Vec::from_iter(codes), [&[200; 10][..], &[429]].concat());
    assert_eq!(shop.links(customer, address).await?.len(), 3);

    // The limit of a mailbox is replicated state, and covers its aliases and all forms.
    shop.world.crash().await?;
    assert_eq!(shop.submit("single", "A.nn%2B1@mail.example", 2)?.code, 200);
    let alias = ["customer", "show", "email:a.nn+1@mail.example"];
    assert_eq!(shop.world.ctl.run(&alias)?.stdout, "");
    assert_eq!(shop.submit("double", address, 3)?.code, 200);
    let links = shop.links(customer, address).await?;
    assert_eq!(links.len(), 3);

    said(&shop.world.ctl, &["document", "archive", "form", "double"]).await?;
    assert_eq!(shop.submit("double", address, 4)?.code, 404);
    assert!(!shop.confirms(&links[0])?);
    Ok(())
}

#[tokio::test]
async fn confirmations_that_were_not_sent_do_not_block_an_address() -> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let (customer, address) = ("email:ann@mail.example", "ann@mail.example");
    let failing = FORMS.replace(" | d(\"you\")", ".first");
    publish(&shop.world.client, &failing).await?;
    // Only a customer with a nested name gets this email, which the response must not reveal.
    assert_eq!(shop.submit("double", address, 1)?.code, 200);

    let without_email = "content: confirm\nvariants: [ { channel: push, body: Hi } ]";
    publish(&shop.world.client, without_email).await?;
    let page = shop.submit("double", address, 1)?;
    assert_eq!(page.code, 503);
    assert!(page.body.contains(address) && !page.body.contains("Thanks"));

    publish(&shop.world.client, FORMS).await?;
    shop.server.answer("RCPT", Some("552 5.2.2 Mailbox full"));
    for _ in 0..3 {
        assert_eq!(shop.submit("double", address, 1)?.code, 200);
    }
    assert!(shop.links(customer, address).await?.is_empty());
    shop.server.answer("RCPT", Some("250 ok"));
    assert_eq!(shop.submit("double", address, 1)?.code, 200);
    assert!(shop.confirms(&shop.links(customer, address).await?[0])?);
    Ok(())
}

#[tokio::test]
async fn invalid_and_oversized_posts_get_a_small_page_and_count_for_the_client()
-> anyhow::Result<()> {
    let shop = Shop::start().await?;
    let oversized = shop.submit("double", &"a".repeat(600_000), 1)?;
    assert_eq!(oversized.code, 413);
    assert!(oversized.body.contains("512 KiB"), "{}", oversized.body);
    for _ in 0..9 {
        let invalid = shop.submit("double", &"\"".repeat(500_000), 1)?;
        assert_eq!(invalid.code, 400);
        assert_eq!(invalid.body.matches("aria-invalid=").count(), 1);
        assert!(invalid.body.len() < 20_000, "{}", invalid.body.len());
    }
    assert_eq!(shop.submit("double", "ann@mail.example", 1)?.code, 429);
    Ok(())
}
