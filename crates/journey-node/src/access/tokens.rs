//! The cluster's tokens and users. They are parsed from the metadata once for each change.

mod users;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use arc_swap::ArcSwap;
use journey_consensus::{MetadataError, MetadataHandle, MetadataState, SettingKind};
use journey_types::WorkspaceId;

use super::grant::Workspaces;
use super::token::Token;
use super::user::User;
use crate::error::ServerError;
use crate::settings::check_room;

/// The tokens and the users.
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
    users: BTreeMap<String, User>,
}

impl ReadTokens {
    fn of(metadata: &MetadataState) -> Self {
        let settings = metadata.settings();
        let records = settings.filter(|(kind, ..)| *kind == SettingKind::Token);
        let tokens = records.filter_map(|(_, id, record)| {
            let token = Token::of_record(id, &record.value)?;
            Some((id.to_owned(), token))
        });
        let records = metadata.settings().filter(|it| it.0 == SettingKind::User);
        let users = records.filter_map(|(_, email, setting)| User::of_setting(email, setting));
        Self {
            map_version: metadata.map_version(),
            users: users.map(|user| (user.email.clone(), user)).collect(),
            by_id: tokens.collect(),
        }
    }
}

impl Tokens {
    /// Follows the metadata.
    pub fn new(metadata: MetadataHandle) -> Self {
        Self {
            metadata,
            read: ArcSwap::default(),
        }
    }

    /// The token with this ID.
    pub fn find(&self, id: &str) -> Option<Token> {
        self.now().by_id.get(id).cloned()
    }

    /// The API tokens, ordered by name.
    pub fn all(&self) -> Vec<Token> {
        let mut all: Vec<Token> = self.now().by_id.values().cloned().collect();
        all.retain(|token| token.login.is_none());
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

    /// Stores a new token.
    ///
    /// # Errors
    /// When there is no room, or the metadata cannot be written.
    pub async fn add(&self, token: &Token) -> Result<(), ServerError> {
        check_room(&self.metadata.current(), SettingKind::Token, &token.id)?;
        let record = Some(token.to_record());
        let set = self
            .metadata
            .set_setting(SettingKind::Token, &token.id, 0, record);
        set.await.map_err(not_written)?;
        Ok(())
    }

    /// Removes a token, and returns it if it existed.
    ///
    /// # Errors
    /// When the metadata cannot be written.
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
    if let MetadataError::Setting { kind, reason, .. } = error {
        return ServerError::invalid(kind, reason);
    }
    error.into()
}
