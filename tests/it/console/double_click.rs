//! A double click on a form's button acts once.

use journey_client::wire;
use tests::Browser;

use super::open;
use crate::world::World;

/// A double click, and a third click while the response is pending.
const CLICKS: &str =
    "for (const detail of [1, 2, 1]) document.querySelector('main form button.first')
    .dispatchEvent(new MouseEvent('click', { bubbles: true, cancelable: true, detail }))";

#[tokio::test]
async fn a_double_click_creates_one_draft() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    for (n_drafts, is_enhanced) in [(1, true), (2, false)] {
        let url = format!("http://{}/console/new", world.node.http());
        tab.visit(&url).await?;
        tab.fill("Journey name", &format!("Welcome {n_drafts}"))
            .await?;
        tab.evaluate(&format!(
            "document.querySelector('main form').toggleAttribute('data-enhance', {is_enhanced})"
        ))?;
        tab.evaluate(CLICKS)?;
        tab.wait_for_text("Review and publish").await?;
        tab.settle().await?;
        let listed = world.client.list_drafts(wire::ListDraftsRequest::default());
        assert_eq!(listed.await?.drafts.len(), n_drafts);
    }
    Ok(())
}
