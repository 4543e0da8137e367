//! The backups page, from the first backup to the release of a restored cluster.

use journey_client::{Client, wire};
use tests::{Browser, NodeProcess, Tab};

use crate::backup::{restore, with_key};
use crate::cluster_world::HELLO;
use crate::world::{accept, event, publish};

async fn open_backups<'b>(browser: &'b Browser, client: &Client) -> anyhow::Result<Tab<'b>> {
    let url = client.open_console(wire::OpenConsoleRequest {}).await?.url;
    let tab = browser.tab(&url).await?;
    super::unfold_tools(&tab).await?;
    tab.click("Backups").await?;
    Ok(tab)
}

#[tokio::test]
async fn back_up_and_release_a_restored_cluster() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let data = directory.path().join("original");
    let mut node = NodeProcess::start(&programs, &data, &["--partitions", "2"])?;
    let client = Client::connect(node.address()).await?;
    publish(&client, HELLO).await?;
    accept(&client, event("ann", "1", "signed_up")).await?;
    let tab = open_backups(&browser, &client).await?;
    tab.wait_for_text("No backup exists yet").await?;
    tab.click("Back up now").await?;
    tab.wait_for_text("Just now").await?;
    tab.check_accessibility().await?;
    let backups = client.list_backups(Default::default()).await?.backups;
    assert_eq!(Vec::from_iter(backups.iter().map(|it| it.customers)), [1]);
    node.kill()?;

    let data = directory.path().join("restored");
    let restored = restore(&place, &key, &data)?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let client = Client::connect(node.address()).await?;
    let tab = open_backups(&browser, &client).await?;
    tab.click("Review the restore").await?;
    tab.wait_for_text("1 due, 1 possible duplicate").await?;
    tab.check_accessibility().await?;
    tab.click("Skip possible duplicates").await?;
    tab.click("Release now").await?;
    tab.wait_for_text("Skipped 1 possible duplicate").await?;
    let status = client.get_backup_status(wire::GetBackupStatusRequest {});
    assert_eq!(status.await?.hold, None);
    Ok(())
}
