//! Reapplies the changes that the restore log has and the backup lacks.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use journey_backup::{
    BackupError, ClusterState, LoggedOptOuts, Manifest, NamedSetting, RestoreLog, TokenLog,
};
use journey_consensus::SettingKind;
use journey_jobs::backups::replay;
use journey_node::link_keys::stored as link_key;
use journey_types::{Timestamp, with_sources};

use crate::config::{Config, Listen};
use crate::logging;
use crate::node::RunningNode;

/// Attempts to apply the log to a partition. One can fail while the node is still electing leaders.
const ATTEMPTS_MAX: u32 = 30;

/// The changes after a backup.
#[derive(Debug)]
pub(super) struct LaterChanges {
    logged: LoggedOptOuts,
    n_revoked: usize,
    /// The restore includes all logged kinds of change before this time.
    up_to: Timestamp,
}

impl LaterChanges {
    /// Reads the log, and removes the revoked tokens from `cluster`. A missing or damaged file does
    /// not prevent a restore, but lowers the reported time to that of the backup.
    pub(super) async fn read(
        log: &RestoreLog,
        manifest: &Manifest,
        cluster: &mut ClusterState,
    ) -> Self {
        let time = |text: &str| Timestamp::parse(text).unwrap_or(Timestamp::EPOCH).unix_ms();
        // An earlier list may lack tokens that were created shortly before the backup.
        let tokens = log.tokens().await.inspect_err(warn_of).ok().flatten();
        let tokens = tokens.filter(|it| it.up_to_ms >= time(&manifest.finished_at));
        let n_revoked = tokens
            .as_ref()
            .map_or(0, |it| apply_credentials(it, cluster));
        let logged = log.opt_outs_after(manifest).await;
        logged.errors.iter().for_each(warn_of);
        let up_to_ms = tokens.map_or(0, |it| it.up_to_ms).min(logged.up_to_ms);
        Self {
            logged,
            n_revoked,
            up_to: Timestamp::from_unix_ms(up_to_ms.max(time(&manifest.began_at))),
        }
    }

    /// Applies the changes through a temporary node on the restored directory. The node has no
    /// connectors, sources or backups, and its events trigger no journeys.
    pub(super) async fn apply(&self, data_dir: &Path) -> anyhow::Result<()> {
        if self.logged.opt_outs.is_empty() && self.logged.changes.is_empty() {
            return Ok(());
        }
        let config = Config {
            data_dir: data_dir.to_owned(),
            listen: SocketAddr::from((Ipv4Addr::LOCALHOST, 0)),
            http_listen: Listen::off(),
            ..Config::default()
        };
        let running = RunningNode::start(&config).await?;
        let node = running.node();
        for partition in node.partitions().values() {
            let mut n_attempts = 1;
            while let Err(status) = replay(node, partition, &self.logged).await {
                anyhow::ensure!(n_attempts < ATTEMPTS_MAX, "{}", status.message());
                n_attempts += 1;
                tokio::time::sleep(std::time::Duration::from_secs(1)).await;
            }
        }
        Ok(running.stop().await?)
    }

    /// One line for the operator.
    pub(super) fn summary(&self) -> String {
        format!(
            "erasures, opt-outs, suppressions, merges and token revocations are included up to {} \
             (from the restore log: opt-outs {}, other changes {}, revoked tokens {})",
            self.up_to,
            self.logged.opt_outs.len(),
            self.logged.changes.len(),
            self.n_revoked
        )
    }
}

/// Removes the revoked credentials, and returns their number. The users become those of the log,
/// also newer ones, because a console without users has no login.
fn apply_credentials(log: &TokenLog, cluster: &mut ClusterState) -> usize {
    let (kinds, user) = (
        SettingKind::CREDENTIALS.map(SettingKind::word),
        SettingKind::User.word(),
    );
    let settings = &mut cluster.settings;
    let n_before = settings.len();
    settings.retain(|it| !kinds.contains(&it.kind.as_str()) || log.valid.contains(&it.name));
    let n_revoked = n_before - settings.len();
    remove_rotated_link_key(log, settings);
    settings.retain(|it| it.kind != user);
    settings.extend(log.users.iter().map(|(email, record)| NamedSetting {
        kind: user.to_owned(),
        name: email.clone(),
        value: record.clone(),
    }));
    n_revoked
}

/// A key may have been rotated because it leaked, so the restored cluster gets a new one.
fn remove_rotated_link_key(log: &TokenLog, settings: &mut Vec<NamedSetting>) {
    settings.retain(|setting| {
        !is_link_key(setting) || log.valid.contains(&link_key::credential_id(&setting.value))
    });
}

/// Whether the setting of a backup is the link key.
pub(super) fn is_link_key(setting: &NamedSetting) -> bool {
    setting.kind == link_key::KIND.word() && setting.name == link_key::NAME
}

fn warn_of(error: &BackupError) {
    let reason = with_sources(error);
    logging::say(&format!(
        "warning: a file of the restore log is ignored: {reason}"
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_key_that_was_rotated_after_the_backup_is_removed() {
        let (kind, name, value) = link_key::new_setting();
        let mut log = TokenLog {
            up_to_ms: 0,
            valid: vec![link_key::credential_id(&value)],
            users: Default::default(),
        };
        let kind = kind.word().to_owned();
        let mut settings = vec![NamedSetting { kind, name, value }];
        remove_rotated_link_key(&log, &mut settings);
        assert_eq!(settings.len(), 1);
        log.valid = vec![link_key::credential_id("a later key")];
        remove_rotated_link_key(&log, &mut settings);
        assert!(settings.is_empty());
    }
}
