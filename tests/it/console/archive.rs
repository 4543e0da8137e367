//! Publishing despite failed tests, and archiving, in the console.

use tests::Browser;

use super::{YAML, follow, open};
use crate::world::World;

const JOURNEY: &str = "
journey: hello
entry: [ { event: signed_up } ]
steps: { wait: { delay: 1d } }
tests: [ { name: greets, given: [ { at: 0s, event: signed_up } ], until: 1h, expect: { sent: [note] } } ]
---
content: note
variants: [ { channel: push, body: Hello } ]
";

#[tokio::test]
async fn publish_despite_a_failed_test_then_archive_and_restore() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::with_journeys(JOURNEY).await?;
    let tab = open(&browser, &world).await?;
    follow(&tab, "hello", "Funnel").await?;
    follow(&tab, "Archive · Delete", "Manage journey hello").await?;
    follow(&tab, "Archive", "The journey hello is archived").await?;
    follow(&tab, "Restore · Delete", "Publishes the journey again").await?;
    follow(&tab, "Restore", "The journey hello is restored").await?;

    tab.evaluate("location.href = '/console/write?journey=hello'")?;
    tab.wait_for_text("1 test of 1 failed").await?;
    tab.fill(YAML, &JOURNEY.replace("delay: 1d", "delay: 2d"))
        .await?;
    follow(&tab, "Review and publish", "Tests failed").await?;
    follow(&tab, "Publish", "the tests did not pass").await?;
    tab.click("Publish despite failed tests").await?;
    follow(&tab, "Publish", "Published.").await
}
