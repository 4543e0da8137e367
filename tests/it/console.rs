//! The console in a real browser, used by keyboard alone: ten tasks of those who run journeys, and
//! what must hold around them.

mod accessibility;
mod archive;
mod audiences;
mod backups;
mod broadcasts;
mod canvas;
mod conditions;
mod customers;
mod delivery;
mod demo;
mod double_click;
mod email_report;
mod emails;
mod events;
mod first_email;
mod help;
mod home;
mod images;
mod insights;
mod keys;
mod message_editor;
mod operations;
mod paste;
mod providers;
mod queues;
mod review;
mod roles;
mod settings_forms;
mod signup_forms;
mod single_sign_on;
mod standing;
mod tasks;
mod team;
mod visual_editor;
mod write_keys;

use journey_client::wire;
use tests::{Browser, Tab};

use crate::world::World;

/// The name of the text that journeys are written in.
const YAML: &str = "YAML documents";

/// Opens the console by an address that lets its reader change things.
async fn open<'b>(browser: &'b Browser, world: &World) -> anyhow::Result<Tab<'b>> {
    let opened = world.client.open_console(wire::OpenConsoleRequest {});
    let tab = browser.tab(&opened.await?.url).await?;
    tab.wait_for_text("Needs attention").await?;
    tab.click("Journeys").await?;
    Ok(tab)
}

/// Goes to a link or button and presses it, and waits for what the page shows then.
async fn follow(tab: &Tab<'_>, name: &str, then: &str) -> anyhow::Result<()> {
    tab.focus_on(name)?;
    tab.press("Enter")?;
    tab.wait_for_text(then).await
}

/// Unfolds the operator's pages in the sidebar.
async fn unfold_tools(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.settle().await?;
    if tab.evaluate("!!document.querySelector('#sections [open]')")? == true {
        return Ok(());
    }
    tab.click("Operator tools").await
}

/// Finds a customer from anywhere.
async fn find(tab: &Tab<'_>, customer: &str) -> anyhow::Result<()> {
    tab.focus_on("Search customers")?;
    tab.type_text(customer)?;
    tab.press("Enter")?;
    tab.wait_for_text("Active journeys").await
}
