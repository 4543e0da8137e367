//! The visual editor opens every new email, and no reload, conflict or template loses a design.

use tests::{Browser, Tab, wait_until};

use super::{open, source};
use crate::world::World;

const SUBJECT: &str = "document.querySelector('[name=subject]').value";

/// Waits until a draft contains a text, and returns the draft's text.
async fn saved(world: &World, text: &str) -> anyhow::Result<String> {
    wait_until(text, async || {
        let drafts = world.client.list_drafts(Default::default()).await.ok()?;
        let mut texts = drafts.drafts.into_iter().map(|it| it.text);
        texts.find(|it| it.contains(text))
    })
    .await
}

fn url_of(tab: &Tab<'_>) -> anyhow::Result<String> {
    Ok(serde_json::from_value(tab.evaluate("location.href")?)?)
}

/// Reloads the page, and leaves it even if the browser would ask first.
async fn reload(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.evaluate("Event.prototype.preventDefault = () => {}")?;
    tab.visit(&url_of(tab)?).await
}

async fn add_text(tab: &Tab<'_>, text: &str) -> anyhow::Result<()> {
    tab.click("Add Text").await?;
    tab.type_text(text)
}

async fn wait_for_block(tab: &Tab<'_>, text: &str) -> anyhow::Result<()> {
    let canvas = "document.querySelector('.email-canvas')?.innerText";
    tab.wait_for(&format!("{canvas}.includes({text:?})")).await
}

async fn a_new_step_is_saved_while_typing(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    tab.click("Create journey").await?;
    tab.fill("Journey name", "Hello").await?;
    tab.click("Create journey").await?;
    tab.click("Add step after the trigger").await?;
    tab.within("Side panel").click("Message").await?;
    tab.click("Edit message").await?;
    wait_for_block(tab, "Write your message here.").await?;
    tab.fill("Subject", "Spring is here").await?;
    let text = saved(world, "Spring is here").await?;
    assert!(text.contains("markdown:"), "{text}");
    add_text(tab, "Tulips").await?;
    let text = saved(world, "Tulips").await?;
    assert!(!text.contains("markdown:"), "{text}");
    // The save leaves the cursor where it is.
    tab.settle().await?;
    tab.type_text(" and roses")?;
    saved(world, "Tulips and roses").await?;
    tab.settle().await?;
    tab.type_text(" and lilies")?;
    reload(tab).await?;
    wait_for_block(tab, "Tulips and roses and lilies").await?;
    assert_eq!(tab.evaluate(SUBJECT)?, "Spring is here");
    saved(world, "and lilies").await?;
    tab.settle().await
}

async fn a_replaced_design_comes_back(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    let design = source(tab)?;
    for answer in ["Keep my design", "Replace design"] {
        assert_eq!(source(tab)?, design);
        tab.click("Templates").await?;
        tab.click("Sale").await?;
        tab.check_accessibility().await?;
        tab.click(answer).await?;
    }
    let url = url_of(tab)?;
    tab.click("Canvas").await?;
    saved(world, "SAVE20").await?;
    tab.visit(&url).await?;
    tab.click("Undo edit").await?;
    assert_eq!(source(tab)?, design);
    saved(world, "Tulips").await?;

    tab.click("Markdown").await?;
    tab.click("Clear and switch").await?;
    tab.click("Restore it").await?;
    wait_for_block(tab, "Tulips").await
}

async fn a_conflict_keeps_the_design(
    tab: &Tab<'_>,
    other: &Tab<'_>,
    world: &World,
) -> anyhow::Result<()> {
    other.visit(&url_of(tab)?).await?;
    other.fill("Subject", "Summer is here").await?;
    saved(world, "Summer is here").await?;
    add_text(tab, "Daisies").await?;
    tab.wait_for_text("changed elsewhere").await?;
    tab.click("Load the latest version").await?;
    tab.wait_for_text("This input was not saved").await?;
    assert!(!source(tab)?.contains("Daisies"));
    assert!(!tab.text("body").await?.contains("<mj-"));
    for width in [390, 1280] {
        tab.set_screen(width, "light")?;
        tab.check_accessibility().await?;
    }
    tab.click("Restore my version").await?;
    wait_for_block(tab, "Daisies").await?;
    let text = saved(world, "Daisies").await?;
    assert!(text.contains("Summer is here"), "{text}");
    tab.settle().await
}

async fn a_confirmation_has_its_link(tab: &Tab<'_>, world: &World) -> anyhow::Result<()> {
    tab.click("Customers").await?;
    tab.click("Sign-up forms").await?;
    tab.fill("Name of the new form", "News").await?;
    tab.click("New form").await?;
    tab.click("Confirmation email").await?;
    wait_for_block(tab, "Confirm subscription").await?;
    let settings = tab.within("Block settings");
    for block in ["Add Text", "Add Button"] {
        tab.click(block).await?;
        tab.type_text("Yes")?;
        settings.click("Variables").await?;
        settings.select("Variable", "Confirmation link").await?;
        settings.click("Insert variable").await?;
    }
    assert_eq!(
        source(tab)?.matches(r#"href="{{ confirm_url }}""#).count(),
        3
    );
    tab.click("Add Image").await?;
    tab.fill("Image URL", "{{ brand.logo }}").await?;
    tab.press("Enter")?;
    saved(world, r#"<mj-image src="{{ brand.logo }}""#)
        .await
        .map(drop)
}

#[tokio::test]
async fn new_emails_are_designs_and_no_design_is_lost() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    a_new_step_is_saved_while_typing(&tab, &world).await?;
    a_replaced_design_comes_back(&tab, &world).await?;
    a_conflict_keeps_the_design(&tab, &open(&browser, &world).await?, &world).await?;
    a_confirmation_has_its_link(&tab, &world).await
}
