//! A newsletter from its name to its results, without YAML or a command.

use jiff::tz::TimeZoneDatabase;
use jiff::{SignedDuration, Timestamp};
use tests::{Browser, Tab};

use super::open;
use crate::broadcasts::{recipients, skip_three_hours, subscribers};

/// Fills in the time in Berlin that is so many hours from now.
async fn choose_time(tab: &Tab<'_>, hours: i64) -> anyhow::Result<()> {
    let zone = TimeZoneDatabase::bundled().get("Europe/Berlin")?;
    let at = (Timestamp::now() + SignedDuration::from_hours(hours)).to_zoned_datetime(zone);
    tab.fill("Date", &at.strftime("%Y-%m-%d").to_string())
        .await?;
    tab.fill("Time", &at.strftime("%H:%M").to_string()).await?;
    tab.click("Continue").await
}

async fn write_newsletter(tab: &Tab<'_>) -> anyhow::Result<()> {
    tab.click("Broadcasts").await?;
    tab.click("New broadcast").await?;
    tab.fill("Name", "March news").await?;
    tab.click("Create broadcast").await?;
    tab.wait_for_text("2 recipients").await?;
    tab.click("uk").await?;
    tab.wait_for("document.querySelector('.recipients b').innerText === '1 recipient'")
        .await?;
    tab.check_accessibility().await?;
    tab.click("Continue").await?;

    tab.click("Review").await?;
    tab.wait_for_text("The email message has no subject.")
        .await?;
    tab.click("Edit message").await?;
    tab.fill("Subject", "Spring is here").await?;
    tab.click("Markdown").await?;
    tab.fill("Body", "Our **spring range** has arrived.")
        .await?;
    tab.click("Continue").await?;

    tab.click("Later").await?;
    tab.select("Time zone", "Europe/Berlin").await?;
    choose_time(tab, -2).await?;
    tab.wait_for_text("is in the past in Europe/Berlin").await?;
    tab.check_accessibility().await?;
    choose_time(tab, 2).await?;
    tab.fill("Conversion event", "paid").await?;
    tab.click("Continue").await
}

#[tokio::test]
async fn schedule_a_newsletter() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let mut world = subscribers().await?;
    let tab = open(&browser, &world).await?;
    write_newsletter(&tab).await?;
    tab.wait_for_text("Spring is here").await?;
    let counted = tab.text(".recipients").await?;
    let counted = counted.split_whitespace().collect::<Vec<_>>().join(" ");
    let expected = "In the audience 4 No consent 1 No address 1 Address suppressed 1";
    assert!(
        counted.starts_with("1 recipient ") && counted.contains(expected),
        "{counted}"
    );
    tab.check_accessibility().await?;

    // A second tab confirms the same review.
    let review = tab.evaluate("location.href")?;
    let second = browser.tab(review.as_str().unwrap()).await?;
    tab.click("Schedule broadcast").await?;
    tab.wait_for_text("Scheduled for").await?;
    second.click("Schedule broadcast").await?;
    second.wait_for_text("already confirmed").await?;

    tab.click("Edit message").await?;
    tab.fill("Subject", "Spring has come").await?;
    tab.click("Continue").await?;
    tab.click("Broadcasts").await?;
    tab.wait_for_text("Unpublished changes").await?;
    tab.click("March news").await?;
    tab.click("Review and publish").await?;
    tab.wait_for_text("1 recipient").await?;
    tab.click("Publish changes").await?;
    tab.wait_for_text("The changes are published").await?;

    tab.click("Duplicate").await?;
    tab.click("Review").await?;
    tab.click("Schedule broadcast").await?;
    tab.click("Cancel").await?;
    tab.click("Cancel broadcast").await?;
    tab.wait_for_text("Nothing was sent.").await?;
    tab.click("All broadcasts").await?;
    let list = tab.text("tbody").await?;
    assert!(
        list.contains("Scheduled") && list.contains("Cancelled"),
        "{list}"
    );
    assert!(!list.contains("Draft"), "{list}");
    assert!(recipients(&world, "march_news", 0).await?.is_empty());

    skip_three_hours(&mut world).await?;
    assert_eq!(
        recipients(&world, "march_news", 4).await?,
        ["ann@example.org"]
    );
    tab.click("March news").await?;
    tab.wait_for("document.querySelector('#results b')?.innerText === '1'")
        .await?;
    tab.wait_for_text("has no consent for this purpose").await?;
    let inbox = world.client.list_inbox_emails(Default::default()).await?;
    assert_eq!(inbox.emails[0].subject, "Spring has come");
    tab.check_accessibility().await
}

#[tokio::test]
async fn the_review_proofreads_every_copy() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = subscribers().await?;
    let tab = open(&browser, &world).await?;
    tab.click("Broadcasts").await?;
    tab.click("New broadcast").await?;
    tab.fill("Name", "a").await?;
    tab.click("Create broadcast").await?;
    tab.click("Continue").await?;
    let subject = "Hi {{ customer.traits.first_name | default('') }}, see *|ARCHIVE|*";
    tab.fill("Subject", subject).await?;
    tab.click("Markdown").await?;
    tab.fill("Body", "News").await?;
    tab.click("Review").await?;
    for text in ["2 of 2 copies", "merge tag", "no postal", "Tracking is off"] {
        tab.wait_for_text(text).await?;
    }
    tab.check_accessibility().await?;
    tab.click("Show example: Blank value").await?;
    tab.wait_for_text("Copy for abroad").await?;
    tab.check_accessibility().await?;
    tab.click("Back to review").await?;
    tab.click("Exclude: Blank value").await?;
    tab.wait_for_text("1 of 2 copies").await?;
    assert_eq!(tab.text(".recipients b").await?, "1 recipient");
    tab.click("Send now").await?;
    assert_eq!(recipients(&world, "a", 5).await?, ["ann@example.org"]);
    Ok(())
}
