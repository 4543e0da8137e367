//! The tokens that the cluster knows: in its metadata, and read from there once for each change.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use arc_swap::ArcSwap;
use journey_consensus::{MetadataError, MetadataHandle, MetadataState, SettingKind};
use journey_types::WorkspaceId;

use super::grant::Workspaces;
use super::token::Token;
use crate::error::ServerError;
use crate::settings::check_room;

/// The tokens by id.
#[derive(Debug)]
pub struct Tokens {
    metadata: MetadataHandle,
    read: ArcSwap<ReadTokens>,
}

#[derive(Debug, Default)]
struct ReadTokens {
    /// The map that they were read from.
    map_version: u64,
    by_id: HashMap<String, Token>,
}

impl ReadTokens {
    fn of(metadata: &MetadataState) -> Self {
        let settings = metadata.settings();
        let records = settings.filter(|(kind, ..)| *kind == SettingKind::Token);
        let tokens = records.filter_map(|(_, id, record)| {
            let token = Token::of_record(id, &record.value)?;
            Some((id.to_owned(), token))
        });
        Self {
            map_version: metadata.map_version(),
            by_id: tokens.collect(),
        }
    }
}

impl Tokens {
    pub fn new(metadata: MetadataHandle) -> Self {
        Self {
            metadata,
            read: ArcSwap::default(),
        }
    }

    pub fn find(&self, id: &str) -> Option<Token> {
        self.now().by_id.get(id).cloned()
    }

    /// All of them, by name.
    pub fn all(&self) -> Vec<Token> {
        let mut all: Vec<Token> = self.now().by_id.values().cloned().collect();
        all.sort_by(|a, b| (&a.grant().name, &a.id).cmp(&(&b.grant().name, &b.id)));
        all
    }

    fn now(&self) -> Arc<ReadTokens> {
        let metadata = self.metadata.current();
        let read = self.read.load_full();
        if read.map_version == metadata.map_version() {
            return read;
        }
        let read = Arc::new(ReadTokens::of(&metadata));
        self.read.store(Arc::clone(&read));
        read
    }

    pub async fn add(&self, token: &Token) -> Result<(), ServerError> {
        check_room(&self.metadata.current(), SettingKind::Token, &token.id)?;
        let record = Some(token.to_record());
        let set = self
            .metadata
            .set_setting(SettingKind::Token, &token.id, 0, record);
        set.await.map_err(not_written)?;
        Ok(())
    }

    /// Takes one out and answers it; `None` where there is none.
    pub async fn remove(&self, id: &str) -> Result<Option<Token>, ServerError> {
        let Some(token) = self.find(id) else {
            return Ok(None);
        };
        let current = self.metadata.current();
        let version = current.setting(SettingKind::Token, id);
        let version = version.map_or(0, |setting| setting.version);
        let set = self
            .metadata
            .set_setting(SettingKind::Token, id, version, None);
        set.await.map_err(not_written)?;
        Ok(Some(token))
    }

    /// Removes a workspace from the tokens that name it, and revokes those that name no other.
    pub(crate) async fn remove_workspace(
        &self,
        workspace: &WorkspaceId,
    ) -> Result<(), ServerError> {
        let latest = self.metadata.latest().await?;
        let settings = latest.settings();
        let records: Vec<_> = settings.filter(|it| it.0 == SettingKind::Token).collect();
        for (kind, id, setting) in records {
            let Some(token) = Token::of_record(id, &setting.value) else {
                continue;
            };
            let Workspaces::Only(only) = token.grant().workspaces.clone() else {
                continue;
            };
            let mut others = BTreeSet::clone(&only);
            if others.remove(workspace) {
                let record = (!others.is_empty()).then(|| token.limited_to(others).to_record());
                let set = self.metadata.set_setting(kind, id, setting.version, record);
                set.await?;
            }
        }
        Ok(())
    }
}

fn not_written(error: MetadataError) -> ServerError {
    if let MetadataError::Setting { reason, .. } = error {
        return ServerError::invalid("token", reason);
    }
    error.into()
}
