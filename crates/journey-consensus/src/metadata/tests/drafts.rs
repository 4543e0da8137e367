//! Drafts: compare-and-set, limits, checkpoints, and their separation from the other metadata.

use super::{Node, checkpoint};
use crate::MetadataError;
use crate::limits::{DRAFT_SIZE_BYTES_MAX, DRAFTS_MAX, DRAFTS_SIZE_BYTES_MAX};
use crate::metadata::SettingKind::{Draft, Image};
use crate::metadata::large_settings::{DRAFTS, LargeSettings};

#[tokio::test]
async fn drafts_survive_checkpoints_and_wake_no_watcher() {
    let node = Node::new();
    let (consensus, metadata) = node.found().await;
    let map_version = metadata.current().map_version();
    let mut watch = metadata.watch();
    watch.mark_unchanged();

    let set = |id, version, value: Option<&str>| {
        metadata.set_setting(Draft, id, version, value.map(str::to_owned))
    };
    let large = "é".repeat(DRAFT_SIZE_BYTES_MAX / 2);
    set("kept", 0, Some(&large)).await.unwrap();
    let changed = set("changed", 0, Some("old")).await.unwrap();
    let image = metadata.set_setting(Image, "kept", 0, Some("image".to_owned()));
    image.await.unwrap();
    let removed = set("removed", 0, Some("old")).await.unwrap();
    checkpoint(metadata.group()).await;
    set("changed", changed, Some("new")).await.unwrap();
    let stale = set("changed", changed, Some("stale")).await;
    assert!(matches!(stale, Err(MetadataError::Conflict { .. })));
    set("removed", removed, None).await.unwrap();
    checkpoint(metadata.group()).await;

    let before = metadata.current();
    assert!(!watch.has_changed().unwrap());
    assert_eq!(before.map_version(), map_version);
    assert_eq!(before.settings().count(), 0);
    consensus.shutdown().await;
    let (consensus, metadata) = node.start().await;
    let after = metadata.current();
    let values = after.drafts().map(|(id, it)| (id, it.value.as_str()));
    assert!(values.eq([("changed", "new"), ("kept", large.as_str())]));
    assert!(after.drafts().eq(before.drafts()));
    let images = after.images().map(|(id, it)| (id, it.value.as_str()));
    assert!(images.eq([("kept", "image")]));
    consensus.shutdown().await;
}

#[test]
fn a_full_store_rejects_growth_but_accepts_removals() {
    let mut drafts = LargeSettings::default();
    for index in 1..=DRAFTS_MAX as u64 {
        assert!(drafts.change(DRAFTS, &index.to_string(), 0, index, Some("")));
    }
    assert!(!drafts.change(DRAFTS, "one more", 0, 2_000, Some("")));
    let everything = "x".repeat(DRAFTS_SIZE_BYTES_MAX);
    assert!(drafts.change(DRAFTS, "1", 1, 2_001, Some(&everything)));
    assert!(!drafts.change(DRAFTS, "2", 2, 2_002, Some("x")));
    assert!(drafts.change(DRAFTS, "1", 2_001, 2_003, None));
    assert!(drafts.change(DRAFTS, "one more", 0, 2_004, Some("x")));
}
