//! Follows the quickstart, the tutorial and the how-to guides as a reader would, each against an
//! empty node: saves each block that has a `title`, and runs each `console` block.
//!
//! Output must match the page, except for column widths, times and rates. On the page, `…`
//! matches any text within a line, and a line of only `…` matches any number of lines.
//!
//! With `UPDATE_DOCS=1`, output that does not match is written to the page instead.

use journey_client::wire::{self, MessageStatus};
use tests::{Comparison, HTTP_ADDRESS, Shell, has_gnu_shell, has_tool, http_request, wait_until};

use super::{blocks, page, root};
use crate::world::{World, counts, programs};

/// Waits until the inbox has taken every message, as it has long before a reader types a command.
async fn wait_for_inbox(world: &World) -> anyhow::Result<()> {
    let listed = world.client.list_journeys(Default::default()).await?;
    for journey in listed.journeys {
        let is_idle = async || {
            let counts = counts(&world.client, &journey.id).await.ok()?;
            let mut open = counts.message_statuses.iter().filter(|it| it.count > 0);
            let pending = [MessageStatus::Queued, MessageStatus::Dispatched];
            (!open.any(|it| pending.contains(&it.status()))).then_some(())
        };
        wait_until("the emails to be sent", is_idle).await?;
    }
    Ok(())
}

/// Follows a page that ends with a click on the first link of an email, which leads to `target`.
async fn follow_to_click(name: &str, target: &str) -> anyhow::Result<World> {
    assert!(page(name)?.contains(" --dev-inbox\n"));
    let world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    follow_in(name, &world, true).await?;
    let request = wire::GetInboxEmailRequest { id: 1 };
    let email = world.client.get_inbox_email(request).await?.email.unwrap();
    let http = world.node.http();
    let link = email.html.split(&format!("href=\"http://{http}")).nth(1);
    let path = link.and_then(|it| it.split('"').next()).unwrap();
    let browser = [(
        "User-Agent",
        "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0",
    )];
    let head = http_request(http, &format!("GET {path}"), &browser, &[])?.head;
    let location = format!("location: http://{HTTP_ADDRESS}{target}");
    assert!(head.lines().any(|it| it == location), "{head}");
    Ok(world)
}

fn has_tools() -> bool {
    has_gnu_shell() && has_tool("curl", "curl", &["--version"])
}

async fn follow(name: &str) -> anyhow::Result<()> {
    if !has_tools() {
        return Ok(());
    }
    follow_in(name, &World::start().await?, false).await
}

async fn follow_in(name: &str, world: &World, has_inbox: bool) -> anyhow::Result<()> {
    let mut n_commands = 0;
    let mut shell = Shell::for_manual(&programs(), world.directory.path(), &world.node)?;
    for block in blocks(name, &page(name)?) {
        let actual = shell.replay(&block).await?;
        if block.words != "console" {
            continue;
        }
        n_commands += actual.lines().filter(|it| it.starts_with("$ ")).count();
        if has_inbox {
            wait_for_inbox(world).await?;
        }
        if actual == block.text {
            continue;
        }
        anyhow::ensure!(
            std::env::var_os("UPDATE_DOCS").is_some(),
            "{} shows:\n{}\nThe commands printed:\n{actual}\nUPDATE_DOCS=1 updates the page.",
            block.place,
            block.text
        );
        let updated = page(name)?.replacen(&block.text, &actual, 1);
        std::fs::write(root().join(name), updated)?;
    }
    assert!(n_commands > 3, "{name} has only {n_commands} commands");
    Ok(())
}

#[test]
fn only_times_rates_and_elisions_may_differ() {
    let agree = |page, output| Comparison::Loose.matches(page, output);
    assert!(agree("at 09:30  20 events/s", "at 23:59 1700 events/s\n\n"));
    assert!(agree("…\nkey …\nend", "one\ntwo\nkey 9f\nend"));
    assert!(agree("…\nend", "end"));
    assert!(!agree("1 accepted, 0 rejected", "0 accepted, 1 rejected"));
    assert!(!agree("key …", "key 9f\nwarning"));
    assert!(!agree("…\nend", "one\ntwo"));
}

#[tokio::test]
async fn readme_quickstart() -> anyhow::Result<()> {
    if !has_tools() {
        return Ok(());
    }
    let world = follow_to_click("README.md", "/console/journeys/hello").await?;
    let is_reached = async || {
        let goals = counts(&world.client, "hello").await.ok()?.goals;
        (goals.get("clicked") == Some(&1)).then_some(())
    };
    wait_until("the click to reach the goal", is_reached).await
}

#[tokio::test]
async fn tutorial() -> anyhow::Result<()> {
    if !has_tools() {
        return Ok(());
    }
    let world = follow_to_click("docs/tutorial.md", "/console/customers/default/ann").await?;
    let is_recorded = async || {
        let timeline = world.ctl.run(&["customer", "timeline", "ann"]).ok()?;
        timeline.stdout.contains("message_clicked").then_some(())
    };
    wait_until("the click to be in the timeline", is_recorded).await
}

#[tokio::test]
async fn abandoned_cart_guide() -> anyhow::Result<()> {
    follow("docs/journeys/recipes.md").await
}

#[tokio::test]
async fn reports_guide() -> anyhow::Result<()> {
    follow("docs/journeys/reports.md").await
}

#[tokio::test]
async fn newsletter_guide() -> anyhow::Result<()> {
    follow("docs/journeys/broadcasts.md").await
}

#[tokio::test]
async fn ab_test_guide() -> anyhow::Result<()> {
    follow("docs/journeys/experiments.md").await
}

#[tokio::test]
async fn transactional_messages_guide() -> anyhow::Result<()> {
    follow("docs/channels/transactional.md").await
}

#[tokio::test]
async fn gdpr_requests_guide() -> anyhow::Result<()> {
    follow("docs/data/privacy.md").await
}

#[tokio::test]
async fn http_tracking_guide() -> anyhow::Result<()> {
    follow("docs/data/events.md").await
}
