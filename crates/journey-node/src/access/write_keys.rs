//! The cluster's write keys, which are stored in the metadata, and their rate limits on this node.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use journey_consensus::limits::{SETTING_VALUE_SIZE_BYTES_MAX, SETTINGS_MAX};
use journey_consensus::{MetadataHandle, MetadataState, SettingKind};
use journey_types::WorkspaceId;
use tokio::time::Instant;

use super::write_key::{WriteKey, id_in};
use crate::error::ServerError;
use crate::rate_limit::{RateLimiter, TokenBucket, WhenFull};
use crate::settings::check_room;

const KIND: SettingKind = SettingKind::WriteKey;

/// The write keys by ID.
#[derive(Debug)]
pub struct WriteKeys {
    metadata: MetadataHandle,
    parsed: ArcSwap<ParsedKeys>,
    limiter: RateLimiter<TokenBucket>,
}

#[derive(Debug, Default)]
struct ParsedKeys {
    /// The version of the metadata that the keys were parsed from.
    map_version: u64,
    by_id: HashMap<String, Arc<WriteKey>>,
}

impl WriteKeys {
    pub(super) fn new(metadata: MetadataHandle) -> Self {
        Self {
            metadata,
            parsed: ArcSwap::default(),
            // Each key is a setting.
            limiter: RateLimiter::new(SETTINGS_MAX, WhenFull::Reject),
        }
    }

    /// The key that has this text.
    pub fn find(&self, text: &str) -> Option<Arc<WriteKey>> {
        let key = self.current().by_id.get(id_in(text)?).cloned();
        key.filter(|key| key.has_text(text))
    }

    /// All keys, ordered by workspace and name.
    pub fn all(&self) -> Vec<Arc<WriteKey>> {
        let mut all: Vec<_> = self.current().by_id.values().cloned().collect();
        all.sort_by_cached_key(|it| (it.workspace.clone(), it.name().to_owned(), it.id.clone()));
        all
    }

    /// Counts events against the key's rate limit. The error is the delay before a retry.
    pub fn admit(&self, key: &WriteKey, n_events: usize) -> Result<(), Duration> {
        let per_second = u64::from(key.events_per_second());
        if per_second == 0 {
            return Ok(());
        }
        self.limiter
            .admit(&key.id, per_second, n_events, Instant::now())
    }

    fn current(&self) -> Arc<ParsedKeys> {
        let metadata = self.metadata.current();
        let parsed = self.parsed.load_full();
        if parsed.map_version == metadata.map_version() {
            return parsed;
        }
        let keys = stored(&metadata).map(|(key, _)| (key.id.clone(), Arc::new(key)));
        let parsed = Arc::new(ParsedKeys {
            map_version: metadata.map_version(),
            by_id: keys.collect(),
        });
        self.parsed.store(Arc::clone(&parsed));
        parsed
    }

    /// Stores a new key.
    pub async fn add(&self, key: &WriteKey) -> Result<(), ServerError> {
        check_room(&self.metadata.current(), KIND, &key.id)?;
        let record = key.to_record();
        if record.len() > SETTING_VALUE_SIZE_BYTES_MAX {
            let text = format!(
                "are {} bytes too long for one key; use a wildcard such as \
                 `https://*.shop.example`, or several keys",
                record.len() - SETTING_VALUE_SIZE_BYTES_MAX
            );
            return Err(ServerError::invalid("origins", text));
        }
        let set = self.metadata.set_setting(KIND, &key.id, 0, Some(record));
        set.await?;
        Ok(())
    }

    /// Revokes the keys that match, and returns them.
    async fn remove_all(
        &self,
        matches: impl Fn(&WriteKey) -> bool,
    ) -> Result<Vec<WriteKey>, ServerError> {
        let latest = self.metadata.latest().await?;
        let found: Vec<_> = stored(&latest).filter(|(key, _)| matches(key)).collect();
        for (key, version) in &found {
            let set = self.metadata.set_setting(KIND, &key.id, *version, None);
            set.await?;
        }
        Ok(found.into_iter().map(|(key, _)| key).collect())
    }

    /// Revokes a key and returns it, or `None` if it does not exist.
    pub async fn remove(&self, id: &str) -> Result<Option<WriteKey>, ServerError> {
        Ok(self.remove_all(|key| key.id == id).await?.pop())
    }

    /// Revokes the keys of a workspace.
    pub(crate) async fn remove_workspace(
        &self,
        workspace: &WorkspaceId,
    ) -> Result<(), ServerError> {
        let removed = self.remove_all(|key| key.workspace == *workspace).await;
        removed.map(drop)
    }
}

/// Each stored key with the version of its setting.
fn stored(metadata: &MetadataState) -> impl Iterator<Item = (WriteKey, u64)> {
    let settings = metadata.settings().filter(|it| it.0 == KIND);
    settings.filter_map(|(_, id, it)| Some((WriteKey::of_record(id, &it.value)?, it.version)))
}
