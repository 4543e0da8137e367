//! Pastes a Liquid template into the message editor.

use tests::Browser;

use super::open;
use crate::broadcasts::subscribers;

const SUBJECT: &str = "document.querySelector('[name=subject]')";

#[tokio::test]
async fn a_pasted_template_is_translated() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = subscribers().await?;
    let tab = open(&browser, &world).await?;
    tab.click("Messages").await?;
    tab.fill("Name of the new message", "Moved").await?;
    tab.click("New message").await?;
    tab.fill("Subject", "Hi ").await?;

    // A headless browser has no clipboard, so this raises the two events of a paste.
    let liquid = "{{ customer.first_name | default: 'you' }} {% cycle 1, 2 %}";
    tab.wait_for(&format!(
        "({SUBJECT}.focus(), {SUBJECT}.dispatchEvent(new Event('paste', {{ bubbles: true }})), \
         document.execCommand('insertText', false, {liquid:?}))"
    ))
    .await?;
    tab.wait_for_text("Translated from Liquid").await?;
    let report = tab.text("#pasted-subject").await?;
    assert!(report.contains("Line 1: {% cycle 1, 2 %}"), "{report}");
    let start = r#"Hi {{ customer.traits.first_name | text("you") }} {% untranslated"#;
    tab.wait_for(&format!("{SUBJECT}.value.startsWith({start:?})"))
        .await?;
    tab.wait_for(
        "document.getElementById('problems-subject').innerText.includes('Not translated')",
    )
    .await?;
    tab.check_accessibility().await
}
