//! The link key with a forgery from the routing salt, an upgrade, a rotation and a restore.

use anyhow::Context as _;
use journey_client::wire;
use journey_types::{ClusterKey, Link};
use serde_json::json;
use tests::{NodeProcess, wait_until};

use super::{DOCUMENTS, ONE_CLICK, Shop, URL, checked, form};
use crate::backup::{restore_with, with_key};
use crate::identities::said;
use crate::world::{programs, publish};

const INACTIVE: &str = "no longer active";
const UNSUBSCRIBED: &str = "You are unsubscribed";

/// Signs a link again with only the salt, which every token can read.
async fn signed_with_salt(shop: &Shop, path: &str) -> anyhow::Result<String> {
    let table = shop.client.get_table(wire::GetTableRequest::default());
    let rule = table.await?.slots.context("the table has no slot rule")?;
    let salt = ClusterKey::new(rule.salt.as_ref().try_into()?);
    let link = Link::from_path(&salt, path).context("the link is invalid")?;
    Ok(link.path(&salt))
}

async fn shop_with_ann(node: &NodeProcess) -> anyhow::Result<Shop> {
    let shop = Shop::of(node).await?;
    publish(&shop.client, DOCUMENTS).await?;
    let traits = json!({ "email": "ann@mail.example" });
    shop.identify("ann", traits).await?;
    Ok(shop)
}

#[tokio::test]
async fn a_link_that_is_signed_with_the_salt_only_unsubscribes() -> anyhow::Result<()> {
    let (world, shop) = Shop::start().await?;
    let traits = json!({ "email": "ann@mail.example" });
    shop.identify("ann", traits).await?;
    let [confirm, preferences, unsubscribe] = shop.send_links("ann").await?;
    let opt_in = form(&shop.get(&preferences)?, &["Offers Email"]);

    let forged = signed_with_salt(&shop, &confirm).await?;
    assert!(shop.post(&forged, "")?.contains(INACTIVE));
    let forged = signed_with_salt(&shop, &preferences).await?;
    let question = shop.get(&forged)?;
    assert!(!question.contains("<fieldset>"), "{question}");
    assert_eq!(shop.post(&forged, &opt_in)?, question);
    assert_eq!(shop.consents("ann").await?, "");

    let forged_unsubscribe = signed_with_salt(&shop, &unsubscribe).await?;
    let done = shop.post(&forged_unsubscribe, ONE_CLICK)?;
    assert!(
        done.contains(UNSUBSCRIBED) && !done.contains("/m/p/"),
        "{done}"
    );
    let remaining = checked(&shop.get(&preferences)?);
    assert_eq!(remaining, ["Analytics Allow", "News SMS"]);
    // The page shows neither the consent nor the locale.
    shop.identify("ann", json!({ "locale": "de" })).await?;
    assert_eq!(shop.get(&forged)?, question);

    shop.post(&forged, &format!("{opt_in}&unsubscribe_all=1"))?;
    assert!(checked(&shop.get(&preferences)?).is_empty());
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn finalizing_creates_the_key_and_restricts_earlier_links() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let programs = programs().with_environment("JOURNEY__PUBLIC__URL", URL);
    let programs = programs.with_environment("JOURNEY_TEST_FORMAT", "5");
    let mut node = NodeProcess::start(&programs, directory.path(), &[])?;
    let shop = shop_with_ann(&node).await?;
    let [confirm, _, unsubscribe] = shop.send_links("ann").await?;
    assert_eq!(signed_with_salt(&shop, &confirm).await?, confirm);
    assert!(shop.get(&confirm)?.contains("Confirm your subscription"));
    let rejected = shop.ctl.run(&["link-key", "rotate", "--yes"])?;
    assert!(rejected.stderr.contains("upgrade finalize"), "{rejected:?}");

    drop(shop);
    tokio::task::block_in_place(|| {
        node.terminate()?;
        node.set_environment("JOURNEY_TEST_FORMAT", "6");
        node.restart()
    })?;
    let shop = Shop::of(&node).await?;
    wait_until("format 6", || async {
        let upgrade = shop.ctl.json(&["upgrade", "finalize"]).ok()?;
        (upgrade["format"] == 6).then_some(())
    })
    .await?;
    assert!(shop.post(&confirm, "")?.contains(INACTIVE));
    assert!(shop.post(&unsubscribe, ONE_CLICK)?.contains(UNSUBSCRIBED));
    let [confirm, _, _] = shop.send_links("ann").await?;
    assert!(shop.post(&confirm, "")?.contains("is confirmed"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rotation_restricts_earlier_links_and_a_backup_keeps_the_key() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let programs = programs.with_environment("JOURNEY__PUBLIC__URL", URL);
    let mut node = NodeProcess::start(&programs, &directory.path().join("first"), &[])?;
    let shop = shop_with_ann(&node).await?;
    let [retired, _, _] = shop.send_links("ann").await?;
    said(&shop.ctl, &["link-key", "rotate", "--yes"]).await?;
    assert!(shop.post(&retired, "")?.contains(INACTIVE));
    let audit = said(&shop.ctl, &["audit", "list"]).await?;
    assert!(audit.contains("RotateLinkKey"), "{audit}");

    let [current, _, _] = shop.send_links("ann").await?;
    let place = directory.path().join("backups").display().to_string();
    said(&shop.ctl, &["backup", "create", "--to", &place]).await?;
    // The backup does not contain the key of this link.
    said(&shop.ctl, &["link-key", "rotate", "--yes"]).await?;
    let [_, _, unsubscribe] = shop.send_links("ann").await?;
    node.kill()?;

    let data = directory.path().join("restored");
    let restored = restore_with(&place, &key, &data, &[])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let shop = Shop::of(&node).await?;
    assert!(shop.post(&unsubscribe, ONE_CLICK)?.contains(UNSUBSCRIBED));
    assert!(shop.post(&retired, "")?.contains(INACTIVE));
    assert!(shop.post(&current, "")?.contains("is confirmed"));
    Ok(())
}
