//! The backup schedule after a wrong clock.

use std::fs;
use std::path::Path;

use journey_backup::{BackupName, Manifest};
use journey_client::wire;
use journey_consensus::SettingKind;
use journey_types::{BackupMark, TimeSpan, Timestamp};
use journey_wire::timestamp_to_wire;
use tokio::sync::mpsc;

use super::{RunningNode, start_with_backups, take_backup, wait_until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_with_a_future_date_is_ignored_and_kept() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (mut config, running) = Box::pin(start_with_backups(directory.path())).await?;
    let (place, now) = (directory.path().join("backups"), running.node.now());
    let next_year = now.plus(TimeSpan::from_days(365));
    let yesterday = now.minus(TimeSpan::from_days(1));
    let expired = change_date(&place, &take_backup(&running).await?.name, yesterday)?;
    let future = change_date(&place, &take_backup(&running).await?.name, next_year)?;
    record_last_backup(&running, next_year).await?;
    Box::pin(running.stop()).await?;

    let root = directory.path().display();
    config.backup = toml::from_str(&format!(
        "to = '{root}/backups'
        key-file = '{root}/backup.key'
        every = '1h'
        keep = 1"
    ))?;
    let running = Box::pin(RunningNode::start(&config)).await?;
    let source = running.node.backup_source();
    let backups = wait_until("the schedule to replace the expired backup", async || {
        let backups = source.list(None).await.ok()?.backups;
        let is_replaced = backups.iter().all(|it| it.name != expired);
        is_replaced.then_some(backups)
    })
    .await?;

    assert_eq!(backups.len(), 2, "{backups:?}");
    assert_eq!(backups[1].name, future);
    let began_at = Timestamp::parse(&backups[0].began_at).map(timestamp_to_wire);
    assert_eq!(source.status().last_success_at, began_at);
    let request = wire::CreateBackupRequest {
        incremental: true,
        ..Default::default()
    };
    let (progress, _) = mpsc::channel(1);
    let incremental = source.create(request, progress).await?;
    assert_eq!(incremental.base, backups[0].name);
    Box::pin(running.stop()).await?;
    Ok(())
}

/// Changes the date in a backup's name and manifest, and returns the new name.
fn change_date(place: &Path, name: &str, began_at: Timestamp) -> anyhow::Result<String> {
    let path = place.join(name).join("manifest.json");
    let mut manifest: Manifest = serde_json::from_slice(&fs::read(&path)?)?;
    manifest.name = BackupName::new(began_at, BackupMark::new(manifest.mark));
    manifest.began_at = began_at.to_string();
    fs::write(path, serde_json::to_vec(&manifest)?)?;
    fs::rename(place.join(name), place.join(manifest.name.as_str()))?;
    Ok(manifest.name.to_string())
}

async fn record_last_backup(running: &RunningNode, began_at: Timestamp) -> anyhow::Result<()> {
    let (kind, name) = (SettingKind::FeatureGate, "last-backup");
    let metadata = running.node.metadata();
    let latest = metadata.latest().await?;
    let version = latest.setting(kind, name).map_or(0, |it| it.version);
    let value = Some(began_at.unix_ms().to_string());
    metadata.set_setting(kind, name, version, value).await?;
    Ok(())
}
