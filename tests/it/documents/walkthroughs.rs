//! Follows the quickstart, the tutorial and the how-to guides as a reader would, each against an
//! empty node: saves each block that has a `title`, and runs each `console` block.
//!
//! Output must match the page, except for column widths, times and rates. On the page, `…` at the
//! end of a line matches the rest of that line, and a line of only `…` matches any number of lines.
//!
//! With `UPDATE_DOCS=1`, output that does not match is written to the page instead.

use std::path::Path;
use std::process::Command;

use journey_client::wire::{self, MessageStatus};
use tests::{http_request, wait_until};

use super::{Block, blocks, page, root};
use crate::world::{World, counts, programs};

const ELLIPSIS: &str = "…";
/// The default HTTP address, which a command of a page uses in place of the test node's.
const HTTP_ADDRESS: &str = "127.0.0.1:7702";

/// A command of a `console` block and the output that the page shows for it.
#[derive(Default)]
struct Exchange {
    command: String,
    output: String,
}

fn exchanges(block: &str) -> Vec<Exchange> {
    let mut exchanges: Vec<Exchange> = Vec::new();
    for line in block.split_inclusive('\n') {
        let command = line.strip_prefix("$ ");
        if command.is_some() {
            exchanges.push(Exchange::default());
        }
        let last = exchanges.last_mut().expect("a block starts with `$ `");
        if command.is_some() || last.command.ends_with("\\\n") {
            last.command.push_str(command.unwrap_or(line));
        } else {
            last.output.push_str(line);
        }
    }
    exchanges
}

/// Whether a word is a date or a time of day.
fn is_time(word: &str) -> bool {
    let shape = word.replace(|c: char| c.is_ascii_digit(), "0");
    shape.starts_with("0000-00-00") || shape.starts_with("00:00")
}

/// The non-empty lines of an output, without the parts that differ between runs.
fn normalized(output: &str) -> Vec<String> {
    let normalize = |line: &str| {
        let words: Vec<&str> = line.split_whitespace().collect();
        let stable = words.iter().enumerate().map(|(idx, word)| {
            let is_rate = words.get(idx + 1) == Some(&"events/s");
            if is_rate || is_time(word) { "*" } else { word }
        });
        stable.collect::<Vec<&str>>().join(" ")
    };
    let lines = output.lines().map(normalize);
    lines.filter(|line| !line.is_empty()).collect()
}

fn matches(expected: &[String], actual: &[String]) -> bool {
    let Some((first, rest)) = expected.split_first() else {
        return actual.is_empty();
    };
    if first == ELLIPSIS {
        return (0..=actual.len()).any(|n_skipped| matches(rest, &actual[n_skipped..]));
    }
    actual.split_first().is_some_and(|(line, later)| {
        let prefix = first.strip_suffix(ELLIPSIS);
        prefix.map_or(line == first, |prefix| line.starts_with(prefix)) && matches(rest, later)
    })
}

/// Runs a command in a shell, and returns its standard output and standard error as one text.
fn run(command: &str, directory: &Path, address: &str) -> anyhow::Result<String> {
    let program = programs().command("journeyctl");
    let program = Path::new(program.get_program()).display();
    let output = Command::new("timeout")
        .args(["60", "sh", "-c"])
        .arg(format!(
            "exec 2>&1\njourneyctl() {{ '{program}' journeyctl \"$@\"; }}\n{command}"
        ))
        .env("JOURNEYCTL_ADDRESS", address)
        .current_dir(directory)
        .output()?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    anyhow::ensure!(
        output.status.success(),
        "$ {command}{text}{}",
        output.status
    );
    Ok(text)
}

/// Runs a `console` block. Returns its text, with the actual output wherever the page differs.
fn replay(block: &Block, world: &World) -> anyhow::Result<String> {
    let mut text = String::new();
    for Exchange { command, output } in exchanges(&block.text) {
        let local = command.replace(HTTP_ADDRESS, world.node.http());
        let actual = run(&local, world.directory.path(), world.node.address())?;
        let is_current = matches(&normalized(&output), &normalized(&actual));
        text.push_str("$ ");
        text.push_str(&command);
        text.push_str(if is_current { &output } else { &actual });
    }
    Ok(text)
}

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

async fn follow(name: &str) -> anyhow::Result<()> {
    follow_in(name, &World::start().await?, false).await
}

async fn follow_in(name: &str, world: &World, has_inbox: bool) -> anyhow::Result<()> {
    let mut n_commands = 0;
    for block in blocks(name, &page(name)?) {
        if let Some(file) = &block.file {
            world.file(file, &block.text)?;
        }
        if block.words != "console" {
            continue;
        }
        n_commands += exchanges(&block.text).len();
        let actual = replay(&block, world)?;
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
    let agree = |page, output| matches(&normalized(page), &normalized(output));
    assert!(agree("at 09:30  20 events/s", "at 23:59 1700 events/s\n\n"));
    assert!(agree("…\nkey …\nend", "one\ntwo\nkey 9f\nend"));
    assert!(agree("…\nend", "end"));
    assert!(!agree("1 accepted, 0 rejected", "0 accepted, 1 rejected"));
    assert!(!agree("key …", "key 9f\nwarning"));
    assert!(!agree("…\nend", "one\ntwo"));
}

#[tokio::test]
async fn readme_quickstart() -> anyhow::Result<()> {
    let world = follow_to_click("README.md", "/console/journeys/hello").await?;
    let is_reached = async || {
        let goals = counts(&world.client, "hello").await.ok()?.goals;
        (goals.get("clicked") == Some(&1)).then_some(())
    };
    wait_until("the click to reach the goal", is_reached).await
}

#[tokio::test]
async fn tutorial() -> anyhow::Result<()> {
    let world = follow_to_click("docs/tutorial.md", "/console/customers/default/ann").await?;
    let is_recorded = async || {
        let timeline = world.ctl.run(&["customer", "timeline", "ann"]).ok()?;
        timeline.stdout.contains("message_clicked").then_some(())
    };
    wait_until("the click to be in the timeline", is_recorded).await
}

#[tokio::test]
async fn abandoned_cart_guide() -> anyhow::Result<()> {
    follow("docs/guides/abandoned-cart.md").await
}

#[tokio::test]
async fn reports_guide() -> anyhow::Result<()> {
    follow("docs/guides/reports.md").await
}

#[tokio::test]
async fn newsletter_guide() -> anyhow::Result<()> {
    follow("docs/guides/newsletter.md").await
}

#[tokio::test]
async fn ab_test_guide() -> anyhow::Result<()> {
    follow("docs/guides/ab-test.md").await
}

#[tokio::test]
async fn transactional_messages_guide() -> anyhow::Result<()> {
    follow("docs/guides/transactional-messages.md").await
}

#[tokio::test]
async fn gdpr_requests_guide() -> anyhow::Result<()> {
    follow("docs/guides/gdpr-requests.md").await
}

#[tokio::test]
async fn http_tracking_guide() -> anyhow::Result<()> {
    follow("docs/guides/http-tracking.md").await
}
