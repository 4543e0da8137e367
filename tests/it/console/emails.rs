//! Email previews, test messages and the development inbox.

use journey_client::{WorkerMessage, wire};
use journey_types::Value;
use tests::{Browser, Tab, http_get, wait_until};

use super::{follow, open};
use crate::world::{World, accept, counts, event, event_with, publish};

/// `CONSOLE` stands for the node's HTTP address.
const DOCUMENTS: &str = r#"
policy: house
purposes: { news: { default: granted } }
tracking: { consent: news, domains: [127.0.0.1], scanner_window: 0s }
---
journey: hello
policy: { purpose: news }
entry: [ { event: signed_up } ]
steps:
  greet: { message: { content: greeting, channels: [email] }, next: wait }
  wait: { delay: 2d }
---
content: greeting
variants:
  - channel: email
    subject: "Welcome, {{ customer.traits.name | default('friend') }}"
    markdown: |
      # Hello {{ customer.traits.name | default('friend') }}

      [Visit us](http://CONSOLE/livez "button")
---
content: scripted
variants:
  - channel: email
    subject: Scripted
    html: <p style="color:red">Sale</p><script>document.body.innerText = "taken"</script>
---
content: code
variants: [ { channel: sms, body: Your code is 1234 } ]
"#;
const NAME: &str = "Ann <b>";

async fn world() -> anyhow::Result<World> {
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    let documents = DOCUMENTS.replace("CONSOLE", world.node.http());
    publish(&world.client, &documents).await?;
    for (customer, name) in [("ann", NAME), ("ben", "Ben")] {
        let address = Value::text(format!("{customer}@example.org"));
        let traits = [("name", Value::text(name)), ("email", address)];
        let identify = event_with(customer, "1", "identify", &traits);
        accept(&world.client, identify).await?;
    }
    Ok(world)
}

async fn inbox(world: &World, search: &str) -> Vec<wire::InboxEmail> {
    let search = search.to_owned();
    let request = wire::ListInboxEmailsRequest { search };
    let listed = world.client.list_inbox_emails(request).await;
    listed.unwrap().emails
}

/// The only email to an address.
async fn email_to(world: &World, address: &str) -> anyhow::Result<wire::InboxEmail> {
    let listed = inbox(world, address).await;
    assert_eq!(listed.len(), 1, "{listed:?}");
    let request = wire::GetInboxEmailRequest { id: listed[0].id };
    Ok(world.client.get_inbox_email(request).await?.email.unwrap())
}

fn frame_url(tab: &Tab<'_>) -> anyhow::Result<String> {
    let url = tab.evaluate("document.querySelector('iframe').src")?;
    Ok(url.as_str().unwrap().to_owned())
}

fn fill(tab: &Tab<'_>, field: &str, text: &str) -> anyhow::Result<()> {
    tab.focus_on(field)?;
    tab.type_text(text)
}

#[tokio::test]
async fn an_email_is_previewed_and_sent_as_a_test() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = world().await?;
    let tab = open(&browser, &world).await?;
    follow(&tab, "Messages", "scripted").await?;
    follow(&tab, "Welcome, [name]", "Welcome, friend").await?;
    tab.focus_on("All messages")?;
    fill(&tab, "Customer id", "ann")?;
    follow(&tab, "Preview", "Welcome, Ann <b>").await?;
    let frame = browser.tab(&frame_url(&tab)?).await?;
    assert_eq!(frame.text("h1").await?, "Hello Ann <b>");
    frame.wait_for_text("Unsubscribe").await?;

    fill(&tab, "Test recipient", "page@example.org")?;
    tab.focus_on("Desktop")?;
    let width = "document.querySelector('iframe').clientWidth";
    tab.press("ArrowDown")?;
    tab.wait_for(&format!("{width} === 375")).await?;
    tab.press("ArrowDown")?;
    tab.wait_for_text("Hello Ann <b>").await?;
    follow(&tab, "Send test", "Test message sent").await?;
    let email = email_to(&world, "page@example.org").await?;
    assert_eq!(email.subject, "[Test] Welcome, Ann <b>");

    // The YAML editor sends a draft.
    follow(&tab, "YAML", "Message previews").await?;
    let draft = "const { text } = document.forms.write; \
                 text.value = text.value.replace('Welcome', 'Draft'); true";
    tab.evaluate(draft)?;
    fill(&tab, "Test recipient", "editor@example.org")?;
    follow(&tab, "Send test", "Test message sent").await?;
    let email = email_to(&world, "editor@example.org").await?;
    assert_eq!(email.subject, "[Test] Draft, friend");

    // An SMS has a segment count and a test button too.
    let tab = open(&browser, &world).await?;
    follow(&tab, "Messages", "scripted").await?;
    follow(&tab, "Your code is 1234", "1 SMS segment").await?;
    fill(&tab, "Test recipient", "+14155550100")?;
    follow(&tab, "Send test", "no connector").await?;

    // An email has its styles and no scripts, even outside the frame.
    let page = format!("http://{}/console/messages/scripted", world.node.http());
    let frame = browser.tab(&frame_url(&browser.tab(&page).await?)?).await?;
    let found = "[origin, document.querySelector('p').computedStyleMap().get('color')].join()";
    assert_eq!(frame.evaluate(found)?, "null,rgb(255, 0, 0)");
    let read_only = http_get(world.node.http(), "/console/messages/greeting")?.body;
    assert!(!read_only.contains("Send test"), "{read_only}");
    Ok(())
}

#[tokio::test]
async fn a_test_message_counts_nowhere() -> anyhow::Result<()> {
    let world = world().await?;
    let observed = async || {
        let timeline = world.ctl.json(&["customer", "timeline", "ann"])?;
        anyhow::Ok((timeline, counts(&world.client, "hello").await?))
    };
    let test = |content: &str, to: &str, more: &[&str]| {
        let arguments = [&["message", "test", content, "--to", to], more].concat();
        world.ctl.run(&arguments)
    };
    let before = observed().await?;
    let sent = test("greeting", "me@example.org", &["--customer", "ann"])?;
    assert_eq!(sent.code, 0, "{sent:?}");
    assert_eq!(observed().await?, before);
    let email = email_to(&world, "me@example.org").await?;
    assert!(email.html.contains("Hello Ann &lt;b&gt;"), "{email:?}");
    let whole = format!("{email:?}");
    for absent in ["/m/", "List-Unsubscribe", "Message-Token", "ann@"] {
        assert!(!whole.contains(absent), "{absent}: {whole}");
    }
    let audit = world.ctl.json(&["audit", "list"])?.to_string();
    assert!(audit.contains("content greeting on email"), "{audit}");
    assert!(!audit.contains("example.org"), "{audit}");

    let draft = "content: draft\nvariants:\n\
        - { channel: email, subject: '{{ input.order }}', body: Thanks }\n\
        - { channel: sms, body: Thanks }\n";
    let file = world.file("draft.yaml", draft)?;
    let with_input = ["--file", &file, "--input", r#"{"order":7}"#];
    test("draft", "draft@example.org", &with_input)?;
    let email = email_to(&world, "draft@example.org").await?;
    assert_eq!(email.subject, "[Test] 7");
    let by_sms = ["--file", &file, "--channel", "sms"];
    for (failed, cause) in [
        (test("draft", "a@example.org", &[])?, "no content `draft`"),
        (test("draft", "a@example.org", &with_input[..2])?, "supply"),
        (test("draft", "+15550100", &by_sms)?, "connector"),
        (test("greeting", "nobody", &[])?, "address"),
    ] {
        let is_explained = failed.code == 1 && failed.stderr.contains(cause);
        assert!(is_explained, "{cause}: {failed:?}");
    }
    assert_eq!(inbox(&world, "").await.len(), 2);
    Ok(())
}

#[tokio::test]
async fn a_test_message_respects_the_suppression_list_and_a_rate_limit() -> anyhow::Result<()> {
    let world = world().await?;
    let client = &world.client;
    world
        .ctl
        .json(&["suppression", "add", "gone@example.org"])?;
    let message = |address: &str| wire::SendTestMessageRequest {
        channel: "email".to_owned(),
        address: address.to_owned(),
        content: "offer".to_owned(),
        rendered: [("body".to_owned(), "Buy".to_owned())].into(),
        ..Default::default()
    };
    let errors_for = async |address: &str| {
        let test = wire::TestConnectorRequest {
            name: "dev_inbox".to_owned(),
            to: address.to_owned(),
            node: 0,
        };
        let of_message = client
            .send_test_message(message(address))
            .await
            .unwrap_err();
        let of_connector = client.test_connector(test).await.unwrap_err();
        [of_message.to_string(), of_connector.to_string()]
    };
    for error in errors_for("Gone <GONE@example.org>").await {
        assert!(error.contains("suppression list"), "{error}");
    }
    for n in 2..60 {
        client
            .send_test_message(message(&format!("p{n}@example.org")))
            .await?;
    }
    let email = email_to(&world, "p59@example.org").await?;
    assert_eq!(email.subject.trim(), "[Test]");

    let audit = || anyhow::Ok(world.ctl.json(&["audit", "list"])?.to_string());
    let before = audit()?;
    assert_eq!(before.matches(", to recipient ").count(), 60, "{before}");
    assert!(!before.contains("example.org"), "{before}");
    for error in errors_for("late@example.org").await {
        assert!(error.contains("60 test messages per hour"), "{error}");
    }
    assert_eq!(audit()?, before);
    Ok(())
}

#[tokio::test]
async fn the_inbox_yields_to_a_subscribed_worker() -> anyhow::Result<()> {
    let world = world().await?;
    let mut worker = world.client.work(wire::Subscribe::default()).await?;
    for number in 0..8 {
        let address = [("email", Value::text(format!("{number}@example.org")))];
        let customer = format!("customer-{number}");
        let identify = event_with(&customer, "1", "identify", &address);
        accept(&world.client, identify).await?;
        accept(&world.client, event(&customer, "2", "signed_up")).await?;
        assert!(matches!(worker.next().await?, WorkerMessage::Effect(_)));
    }
    assert_eq!(inbox(&world, "").await, []);
    drop(worker);
    accept(&world.client, event("ann", "2", "signed_up")).await?;
    let is_caught = async || inbox(&world, "").await.pop();
    wait_until("the inbox to take over", is_caught).await?;
    Ok(())
}

#[tokio::test]
async fn the_inbox_shows_emails_with_working_links_until_an_erasure() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = world().await?;
    let tab = open(&browser, &world).await?;
    follow(&tab, "Messages", "scripted").await?;
    follow(&tab, "Development inbox", "0 emails").await?;
    for customer in ["ann", "ben"] {
        accept(&world.client, event(customer, "2", "signed_up")).await?;
    }
    tab.wait_for_text("2 emails").await?;
    follow(&tab, "Welcome, Ann <b>", "Back to inbox").await?;
    tab.wait_for("document.readyState === 'complete'").await?;
    follow(&tab, "Headers", "List-Unsubscribe").await?;

    // The first link in the frame is the button.
    tab.focus_on("Email")?;
    tab.press("Enter")?;
    let is_clicked = async || {
        let timeline = world.ctl.run(&["customer", "timeline", "ann"]).ok()?.stdout;
        // The new tab has the user agent of a headless browser.
        timeline.contains("message_machine_clicked").then_some(())
    };
    wait_until("the click to be recorded", is_clicked).await?;

    let erased = world.ctl.run(&["customer", "erase", "ann", "--yes"])?;
    assert_eq!(erased.code, 0, "{erased:?}");
    let is_removed = async || inbox(&world, "ann@").await.is_empty().then_some(());
    wait_until("the erased customer's email to be removed", is_removed).await?;
    assert_eq!(inbox(&world, "ben@").await.len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_second_email_channel_is_email() -> anyhow::Result<()> {
    let world = world().await?;
    let documents = "
policy: relays
channels: { relay: { kind: email } }
---
journey: tips
policy: { purpose: news }
entry: [ { event: tip_due } ]
steps: { send: { message: { content: tip, channels: [relay] } } }
---
content: tip
variants: [ { channel: relay, subject: A tip, markdown: Try the **reports**. } ]
";
    publish(&world.client, documents).await?;
    accept(&world.client, event("ann", "2", "tip_due")).await?;
    let has_arrived = async || inbox(&world, "ann@").await.pop();
    wait_until("the email to arrive", has_arrived).await?;
    let email = email_to(&world, "ann@").await?;
    assert!(email.html.contains("<strong>reports</strong>"), "{email:?}");
    assert!(email.text.contains("Try the reports."), "{email:?}");
    assert!(
        email.html.contains("/m/") && email.text.contains("/m/"),
        "{email:?}"
    );
    Ok(())
}
