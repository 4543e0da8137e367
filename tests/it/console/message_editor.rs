//! Writes a message with a variable, a translation and an SMS, and sends a test.

use journey_client::wire;
use tests::Browser;

use super::open;
use crate::broadcasts::subscribers;

const BODY: &str = "document.querySelector('[name=markdown]')";

#[tokio::test]
async fn write_a_message_and_send_a_test() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = subscribers().await?;
    let tab = open(&browser, &world).await?;
    tab.click("Messages").await?;
    tab.fill("Name of the new message", "Thank you").await?;
    tab.click("New message").await?;
    tab.click("Markdown").await?;

    tab.fill("Subject", "Thanks, {{ custmer.id }}").await?;
    tab.wait_for("document.getElementById('problems-subject').innerText.includes('custmer')")
        .await?;
    tab.check_accessibility().await?;
    tab.fill("Subject", "Thanks, ").await?;
    tab.select("Variable", "first_name").await?;
    tab.fill("Fallback", "friend").await?;
    tab.click("Insert variable").await?;
    tab.wait_for_text("Thanks, friend").await?;
    assert_eq!(tab.text("#problems-subject").await?, "");
    tab.fill("Body", "Good to have you").await?;
    tab.press("Control+a")?;
    tab.click("Bold").await?;
    tab.fill("Preview as", "ann@example.org").await?;
    tab.wait_for_text("Thanks, Ann").await?;

    tab.fill("Test recipient", "me@example.org").await?;
    tab.click("Send test").await?;
    tab.wait_for_text("Test message sent").await?;
    let request = wire::GetInboxEmailRequest { id: 1 };
    let email = world.client.get_inbox_email(request).await?.email.unwrap();
    assert_eq!(
        (&*email.recipient, &*email.subject),
        ("me@example.org", "[Test] Thanks, Ann")
    );
    assert!(
        email.html.contains("<strong>Good to have you</strong>"),
        "{}",
        email.html
    );

    tab.click("Languages and channels").await?;
    tab.fill("Language", "de").await?;
    tab.click("Copy to language").await?;
    tab.wait_for_text("Email · de").await?;
    tab.fill("Body", "Schön, dass du da bist").await?;
    // Following a link saves the input.
    tab.click("Email").await?;
    tab.wait_for(&format!("{BODY}?.value === '**Good to have you**'"))
        .await?;
    tab.click("Languages and channels").await?;
    tab.select("Channel", "SMS").await?;
    tab.click("Add empty variant").await?;
    tab.fill("Body", &"x".repeat(161)).await?;
    tab.wait_for_text("161 characters, 2 SMS segments").await?;
    tab.click("Languages and channels").await?;
    tab.click("Remove this variant").await?;
    tab.click("Email · de").await?;
    tab.wait_for(&format!("{BODY}?.value === 'Schön, dass du da bist'"))
        .await?;

    let drafts = world.client.list_drafts(Default::default()).await?.drafts;
    let content = journey_edit::document(&drafts[0].text, "content", "thank_you")?.value;
    assert_eq!(
        content.get("variants").unwrap().items().len(),
        2,
        "{content:?}"
    );
    Ok(())
}
