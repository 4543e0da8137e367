//! From a new form through the confirmation email to a welcome journey.

use tests::{Browser, MailServer, Tab, wait_until};

use super::open;
use super::providers::check;
use crate::world::{World, publish};

const WELCOME: &str = "
journey: welcome
policy: { purpose: marketing }
entry: [ { event: form_subscribed, where: event.properties.form == 'tea_news' } ]
steps: { greet: { message: { content: welcome, channels: [email] } } }
---
content: welcome
variants: [ { channel: email, subject: 'Hi {{ customer.traits.first_name }}', body: Welcome } ]
---
brand: shop
";

async fn click(tab: &Tab<'_>, names: &[&str], then: &str) -> anyhow::Result<()> {
    for name in names {
        tab.click(name).await?;
    }
    tab.wait_for_text(then).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_confirmed_sign_up_starts_a_welcome_journey() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let (server, world) = (MailServer::start()?, World::start().await?);
    let tab = open(&browser, &world).await?;
    click(&tab, &["Customers", "Sign-up forms"], "No forms yet").await?;
    tab.fill("Name of the new form", "Tea <news>").await?;
    click(&tab, &["New form"], "there is no public URL").await?;
    let provider = "SMTP server Any mail server or email provider.";
    let provider = ["Add an email provider and sender", provider];
    click(&tab, &provider, "From address").await?;
    tab.fill("Server", &server.address()).await?;
    tab.fill("From address", "hello@shop.example").await?;
    tab.select("Encryption", "None (private network only)")
        .await?;
    click(&tab, &["Save"], "Provider smtp is saved").await?;
    let url = format!("http://{}", world.node.http());
    publish(&world.client, &format!("{WELCOME}public_url: {url}")).await?;

    let editor = ["Customers", "Sign-up forms", "Tea <news>", "Add topic"];
    click(&tab, &editor, "Topic 2").await?;
    tab.click("Review and publish").await?;
    tab.wait_for(
        "document.querySelector('input:user-invalid:focus')?.name === 'f.topics.1.purpose'",
    )
    .await?;
    tab.within("Topic 2").fill("Topic name", "Recipes").await?;
    tab.fill("Consent text", "Send me <b>tea</b> news.").await?;
    click(&tab, &["Review and publish", "Publish"], "Embed code").await?;
    check(&tab).await?;
    let link = format!("{url}/m/f/tea_news");
    let code = tab.evaluate("document.querySelector('textarea[readonly]').value")?;
    let frame = format!("<iframe src=\"{link}\" title=\"Tea &lt;news&gt;\"");
    assert!(code.as_str().unwrap().starts_with(&frame), "{code}");

    tab.visit(&link).await?;
    check(&tab).await?;
    tab.fill("Email", "Bo@mail.example").await?;
    tab.fill("First name", "Bo").await?;
    click(&tab, &["Subscribe"], "Please check your entries").await?;
    let marked = tab.text("fieldset:has([aria-invalid])").await?;
    assert!(
        marked.contains("at least one topic") && marked.contains("Recipes"),
        "{marked}"
    );
    check(&tab).await?;
    tab.wait_for("document.forms[0].elements.timezone.value != ''")
        .await?;
    click(&tab, &["News and offers", "Subscribe"], "open the link").await?;
    let mail = wait_until("the confirmation", async || server.received().pop()).await?;
    let text = mail.content.replace("=\n", "");
    let mut words = text.split(['"', '(', ')', '<', '>', ' ', '\n']);
    tab.visit(words.find(|it| it.contains("/m/s/")).unwrap())
        .await?;
    tab.wait_for_text("Send me <b>tea</b> news.").await?;
    click(&tab, &["Confirm"], "Your subscription is confirmed").await?;
    let mail = wait_until("the welcome", async || server.received().get(1).cloned()).await?;
    let expected = ("bo@mail.example", "Hi Bo");
    assert_eq!((&*mail.recipient, mail.header("Subject")), expected);

    tab.visit(&format!("{url}/console/forms/edit?id=tea_news"))
        .await?;
    click(&tab, &["Double opt-in"], "Double opt-in is off").await?;
    click(&tab, &["Review and publish", "Publish"], "Published.").await?;
    tab.visit(&link).await?;
    tab.fill("Email", "cy@mail.example").await?;
    click(&tab, &["Recipes", "Subscribe"], "Thank you for subscribing").await
}
