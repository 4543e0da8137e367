//! Named consumers of the stream. Each is one setting in the metadata group.

use data_encoding::HEXLOWER;
use journey_consensus::limits::STREAM_CONSUMERS_MAX;
use journey_consensus::{MetadataError, MetadataState, SettingKind};
use journey_proto::v1 as wire;
use journey_types::{WorkspaceId, percent_encode};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tonic::Status;

use super::cursor::Cursor;
use super::limits::{CHANGE_ATTEMPTS_MAX, CONSUMER_NAME_SIZE_BYTES_MAX};
use super::read::{check_partitions, seek};
use crate::archive::moved::n_founded_partitions;
use crate::error::{ServerError, internal};
use crate::node::Node;
use crate::settings::check_room;

const KIND: SettingKind = SettingKind::StreamConsumer;

/// Identifies a consumer.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ConsumerKey {
    pub(super) workspace: String,
    pub(super) name: String,
}

impl ConsumerKey {
    /// The key of any consumer.
    #[must_use]
    pub fn new(workspace: &WorkspaceId, name: &str) -> Self {
        Self {
            workspace: workspace.to_string(),
            name: name.to_owned(),
        }
    }

    /// The key of a consumer that clients may create, read and commit.
    ///
    /// # Errors
    /// When the name is invalid, which includes the names of webhook consumers.
    pub fn of_client(workspace: &WorkspaceId, name: &str) -> Result<Self, ServerError> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if (1..=CONSUMER_NAME_SIZE_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed)
        {
            return Ok(Self::new(workspace, name));
        }
        let rule = format!(
            "must have 1 to {CONSUMER_NAME_SIZE_BYTES_MAX} ASCII letters, digits, dots, hyphens or \
             underscores; the consumer of a webhook can only be reset or deleted"
        );
        Err(ServerError::invalid("consumer", rule))
    }

    /// The key of a webhook connector's consumer.
    #[must_use]
    pub fn of_webhook(workspace: &WorkspaceId, connector: &str) -> Self {
        Self::new(workspace, &format!("webhook:{connector}"))
    }

    /// A digest, because a workspace alone can be as long as a setting's name.
    fn setting_name(&self) -> String {
        let text = format!("{}/{}", percent_encode(&self.workspace), self.name);
        HEXLOWER.encode(&Sha256::digest(text))
    }

    fn not_found(&self) -> ServerError {
        ServerError::NotFound {
            kind: "stream consumer",
            name: self.name.clone(),
            hint: "check the workspace, or create it with `journeyctl stream consumer create`",
        }
    }
}

/// The stored form of a consumer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consumer {
    pub(super) key: ConsumerKey,
    cursor: String,
    pub(super) committed_at_ms: i64,
    /// The class of a webhook's last failure. The response may contain personal data.
    pub(super) failure: String,
}

impl Consumer {
    /// All consumers of the cluster.
    pub(super) fn all(metadata: &MetadataState) -> Vec<Self> {
        let settings = metadata.settings().filter(|it| it.0 == KIND);
        let parsed = settings.filter_map(|(_, _, it)| serde_json::from_str(&it.value).ok());
        let mut all: Vec<Self> = parsed.collect();
        all.sort_by(|left, right| left.key.cmp(&right.key));
        all
    }

    /// The consumer with this key.
    #[must_use]
    pub fn find(metadata: &MetadataState, key: &ConsumerKey) -> Option<Self> {
        serde_json::from_str(&metadata.setting(KIND, &key.setting_name())?.value).ok()
    }

    /// The committed cursor.
    ///
    /// # Errors
    /// When a later release has stored it in another form.
    pub fn cursor(&self, node: &Node) -> Result<Cursor, ServerError> {
        let cursor = Cursor::parse(&self.cursor, n_founded_partitions(node));
        cursor.ok_or_else(|| internal("a stream consumer's cursor cannot be parsed; reset it"))
    }

    /// The class of a webhook's last failure, or an empty string.
    #[must_use]
    pub fn failure(&self) -> &str {
        &self.failure
    }

    fn at(node: &Node, key: &ConsumerKey, cursor: &Cursor) -> Self {
        Self {
            key: key.clone(),
            cursor: cursor.to_string(),
            committed_at_ms: node.now().unix_ms(),
            failure: String::new(),
        }
    }
}

/// Returns a consumer's committed cursor.
///
/// # Errors
/// When the consumer does not exist, or the metadata cannot be read.
pub async fn committed(node: &Node, key: &ConsumerKey) -> Result<Cursor, ServerError> {
    let metadata = node.metadata().latest().await?;
    let consumer = Consumer::find(&metadata, key).ok_or_else(|| key.not_found())?;
    consumer.cursor(node)
}

/// Creates a consumer unless it exists. Returns whether it is new.
///
/// # Errors
/// When the stream is unavailable, or the cluster has too many consumers.
pub async fn create(
    node: &Node,
    key: &ConsumerKey,
    start: wire::StreamStart,
) -> Result<bool, Status> {
    let new = starting_at(node, key, start).await?;
    let before = change(node, key, |old| Ok(old.or_else(|| Some(new.clone()))));
    Ok(before.await?.is_none())
}

/// Moves a consumer to a position. Cursors that were read before can no longer be committed.
///
/// # Errors
/// When the stream is unavailable, or the consumer does not exist.
pub async fn reset(node: &Node, key: &ConsumerKey, start: wire::StreamStart) -> Result<(), Status> {
    let new = starting_at(node, key, start).await?;
    let replace = |old: Option<Consumer>| match old {
        Some(_) => Ok(Some(new.clone())),
        None => Err(key.not_found()),
    };
    change(node, key, replace).await?;
    Ok(())
}

/// Stores a consumer's cursor, and the class of its last failure or an empty string.
///
/// # Errors
/// When the consumer does not exist or was reset, or the metadata cannot be written.
pub async fn commit(
    node: &Node,
    key: &ConsumerKey,
    cursor: &Cursor,
    failure: &str,
) -> Result<(), ServerError> {
    check_partitions(node, cursor).await?;
    let advance = |old: Option<Consumer>| {
        let mut consumer = old.ok_or_else(|| key.not_found())?;
        let committed = consumer.cursor(node)?;
        if committed.epoch != cursor.epoch {
            let reason = format!(
                "the stream consumer `{}` was reset, or the cursor is not its own; read from the \
                 consumer again",
                key.name
            );
            return Err(ServerError::Precondition { reason });
        }
        if committed != *cursor {
            consumer = Consumer::at(node, key, cursor);
        }
        failure.clone_into(&mut consumer.failure);
        Ok(Some(consumer))
    };
    change(node, key, advance).await.map(drop)
}

/// Deletes a consumer.
///
/// # Errors
/// When the consumer does not exist, or the metadata cannot be written.
pub async fn delete(node: &Node, key: &ConsumerKey) -> Result<(), ServerError> {
    let before = change(node, key, |_| Ok(None)).await?;
    before.map(drop).ok_or_else(|| key.not_found())
}

/// Deletes all consumers of a workspace.
///
/// # Errors
/// When the metadata cannot be written.
pub async fn remove_workspace(node: &Node, workspace: &WorkspaceId) -> Result<(), ServerError> {
    let consumers = Consumer::all(&node.metadata().current());
    for consumer in consumers {
        if consumer.key.workspace == workspace.as_str() {
            change(node, &consumer.key, |_| Ok(None)).await?;
        }
    }
    Ok(())
}

async fn starting_at(
    node: &Node,
    key: &ConsumerKey,
    start: wire::StreamStart,
) -> Result<Consumer, Status> {
    let mut cursor = seek(node, start).await?;
    cursor.epoch = rand::random::<u64>().max(1);
    Ok(Consumer::at(node, key, &cursor))
}

/// Replaces a consumer by compare-and-set, and returns the previous value.
async fn change(
    node: &Node,
    key: &ConsumerKey,
    replace: impl Fn(Option<Consumer>) -> Result<Option<Consumer>, ServerError>,
) -> Result<Option<Consumer>, ServerError> {
    let name = key.setting_name();
    for _ in 0..CHANGE_ATTEMPTS_MAX {
        let metadata = node.metadata().latest().await?;
        let old = Consumer::find(&metadata, key);
        let new = replace(old.clone())?;
        if new == old {
            return Ok(old);
        }
        if old.is_none() {
            check_count(&metadata)?;
            check_room(&metadata, KIND, &name)?;
        }
        let version = metadata.setting(KIND, &name).map_or(0, |it| it.version);
        let value = new.map(|it| serde_json::json!(it).to_string());
        match node
            .metadata()
            .set_setting(KIND, &name, version, value)
            .await
        {
            Ok(_) => return Ok(old),
            Err(MetadataError::Conflict { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let reason = format!(
        "other callers are changing the stream consumer `{}`",
        key.name
    );
    Err(ServerError::Conflict { reason })
}

fn check_count(metadata: &MetadataState) -> Result<(), ServerError> {
    if Consumer::all(metadata).len() < STREAM_CONSUMERS_MAX {
        return Ok(());
    }
    let reason = format!(
        "the cluster has the maximum of {STREAM_CONSUMERS_MAX} stream consumers; delete one with \
         `journeyctl stream consumer delete`"
    );
    Err(ServerError::Precondition { reason })
}
