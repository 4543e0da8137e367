//! Write keys in the console.

use journey_client::wire;
use tests::{Browser, http_get, http_post};

use super::{follow, open};
use crate::world::World;

#[tokio::test]
async fn create_and_revoke_a_write_key() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let tab = open(&browser, &world).await?;
    super::unfold_tools(&tab).await?;
    follow(&tab, "Keys", "No API tokens").await?;
    follow(&tab, "Write keys", "No write keys").await?;
    for (field, text) in [("Name", "web"), ("Origins", "https://shop.example")] {
        tab.focus_on(field)?;
        tab.type_text(text)?;
    }
    follow(&tab, "Create", "Write key created").await?;
    let key = tab.text("#write-key").await?;
    let secret = tab.text("#signing-secret").await?;
    let list = || world.client.list_write_keys(wire::ListWriteKeysRequest {});
    let keys = list().await?.keys;
    assert_eq!(keys[0].public_text, key);
    assert_eq!(keys[0].origins, ["https://shop.example"]);

    // Without a session, the page is read-only.
    let page = http_get(world.node.http(), "/console/write-keys")?.body;
    assert!(page.contains(&key) && !page.contains(&secret), "{page}");
    let form = "name=a&scope=server";
    let created = http_post(world.node.http(), "/console/write-keys/create", form)?;
    assert_eq!(created.code, 403);
    assert!(created.body.contains("<code>journeyctl console</code>"));

    follow(&tab, "All write keys", "New key").await?;
    follow(&tab, "Revoke web", "will drop their events").await?;
    follow(&tab, "Confirm", "Write key web is revoked").await?;
    assert_eq!(list().await?.keys, []);
    Ok(())
}
