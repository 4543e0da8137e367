//! Pastes the templates of other tools into the message editor and into its blocks.

use tests::{Browser, Tab};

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
    paste_into_blocks(&tab).await?;
    tab.check_accessibility().await
}

async fn paste_into_blocks(tab: &Tab<'_>) -> anyhow::Result<()> {
    let has =
        |text: &str| format!("document.querySelector('[name=mjml]').value.includes({text:?})");
    tab.click("Blank").await?;
    tab.click("Add Text").await?;
    let paste =
        "{ const clipboardData = new DataTransfer();
           clipboardData.setData('text/plain', \"1 < 2, {{ customer.first_name | default: 'you' }}\");
           document.activeElement.dispatchEvent(new ClipboardEvent('paste', { bubbles: true, clipboardData })); }";
    tab.evaluate(paste)?;
    let report = tab.text("#pasted-mjml").await?;
    assert!(report.contains("Translated from Liquid"), "{report}");
    tab.wait_for(&has(
        r#">1 &lt; 2, {{ customer.traits.first_name | text("you") }}<"#,
    ))
    .await?;
    tab.press("Control+z")?;
    tab.wait_for(&has("{{ customer.first_name | default: 'you' }}<"))
        .await?;

    // The cursor stays behind the translation.
    tab.click("Add Text").await?;
    tab.evaluate(paste)?;
    tab.settle().await?;
    tab.type_text("!")?;
    tab.wait_for(&has(r#"text("you") }}!<"#)).await?;

    tab.click("Add HTML").await?;
    tab.fill("HTML source", "").await?;
    tab.evaluate(
        "document.activeElement.dispatchEvent(new Event('paste', { bubbles: true }));
         document.execCommand('insertText', false, '<p>*|LNAME|*</p>')",
    )?;
    tab.wait_for(&has("<p>{{ customer.traits.last_name")).await
}
