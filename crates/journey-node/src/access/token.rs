//! An API token: its secret text, and the record that the cluster stores.

use std::collections::BTreeSet;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_proto::v1 as wire;
use journey_proto::v1::Role;
use journey_types::{Timestamp, WorkspaceId};
use journey_wire::timestamp_to_wire;
use serde::{Deserialize, Serialize};

use super::grant::Grant;
use super::secret::SecretDigest;

/// What a token begins with, so that whoever looks for secrets in texts finds it.
const PREFIX: &str = "jd_";
/// Random bytes of its id and of its secret.
const ID_SIZE_BYTES: usize = 6;
const SECRET_SIZE_BYTES: usize = 32;

/// Takes `jd_<id>_<secret>` apart.
pub fn split(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix(PREFIX)?.split_once('_')
}

/// A token that the cluster knows.
#[derive(Debug, Clone)]
pub struct Token {
    /// The public ID, which is part of the token's text.
    pub id: String,
    digest: SecretDigest,
    created_at: Timestamp,
    pub(super) expires_at: Option<Timestamp>,
    grant: Arc<Grant>,
    /// Set for a user's session or password link, which has no roles of its own.
    pub(super) login: Option<Login>,
}

/// Ties a token to a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Login {
    pub(super) email: String,
    /// The token is valid while the user has this epoch.
    pub(super) epoch: String,
    pub(super) purpose: Purpose,
}

/// The use of a user's token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// Makes calls with the user's roles.
    Session,
    /// Sets the user's password.
    PasswordLink,
}

/// Its durable form, in the value of a setting.
#[derive(Debug, Serialize, Deserialize)]
struct TokenRecord {
    name: String,
    digest: String,
    roles: Vec<i32>,
    workspaces: Vec<String>,
    created_at_ms: i64,
    expires_at_ms: Option<i64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    created_by: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    login: Option<Login>,
}

/// Random text of so many bytes.
pub(super) fn random_hex<const N: usize>() -> String {
    let mut bytes = [0_u8; N];
    rand::fill(&mut bytes);
    HEXLOWER.encode(&bytes)
}

impl Token {
    /// A new one, with its text.
    pub fn new(
        mut grant: Grant,
        created_at: Timestamp,
        expires_at: Option<Timestamp>,
    ) -> (Self, String) {
        let id = random_hex::<ID_SIZE_BYTES>();
        let secret = random_hex::<SECRET_SIZE_BYTES>();
        grant.id.clone_from(&id);
        let text = format!("{PREFIX}{id}_{secret}");
        let token = Self {
            id,
            digest: SecretDigest::of(&secret),
            created_at,
            expires_at,
            grant: Arc::new(grant),
            login: None,
        };
        (token, text)
    }

    pub(super) fn has_secret(&self, secret: &str) -> bool {
        self.digest.is_of(secret)
    }

    pub(super) fn has_expired(&self, now: Timestamp) -> bool {
        self.expires_at.is_some_and(|at| now >= at)
    }

    /// The permissions of the token's owner.
    pub fn grant(&self) -> Arc<Grant> {
        Arc::clone(&self.grant)
    }

    /// The same token for other workspaces.
    pub(super) fn limited_to(&self, workspaces: BTreeSet<WorkspaceId>) -> Self {
        let grant = Grant {
            workspaces: workspaces.into(),
            ..Grant::clone(&self.grant)
        };
        Self {
            grant: Arc::new(grant),
            ..self.clone()
        }
    }

    pub(super) fn to_record(&self) -> String {
        let record = TokenRecord {
            name: self.grant.name.clone(),
            digest: self.digest.to_hex(),
            roles: self.grant.roles.iter().map(|role| *role as i32).collect(),
            workspaces: self.grant.workspaces.list(),
            created_at_ms: self.created_at.unix_ms(),
            expires_at_ms: self.expires_at.map(Timestamp::unix_ms),
            created_by: self.grant.user.clone(),
            login: self.login.clone(),
        };
        serde_json::to_string(&record).expect("texts and numbers are JSON")
    }

    /// `None` for what no release has written.
    pub(super) fn of_record(id: &str, record: &str) -> Option<Self> {
        let record: TokenRecord = serde_json::from_str(record).ok()?;
        let workspaces: Result<BTreeSet<WorkspaceId>, _> =
            record.workspaces.iter().map(WorkspaceId::new).collect();
        let workspaces = workspaces.ok()?;
        let grant = Grant {
            id: id.to_owned(),
            name: record.name,
            // A role of a later release is none here: it gives nothing.
            roles: record
                .roles
                .into_iter()
                .filter_map(|role| Role::try_from(role).ok())
                .collect(),
            workspaces: workspaces.into(),
            user: record.created_by,
        };
        Some(Self {
            id: id.to_owned(),
            digest: SecretDigest::from_hex(&record.digest)?,
            created_at: Timestamp::from_unix_ms(record.created_at_ms),
            expires_at: record.expires_at_ms.map(Timestamp::from_unix_ms),
            grant: Arc::new(grant),
            login: record.login,
        })
    }

    /// Describes the token for the API, without its secret.
    pub fn to_wire(&self) -> wire::Token {
        wire::Token {
            id: self.id.clone(),
            name: self.grant.name.clone(),
            roles: self.grant.roles.iter().map(|role| *role as i32).collect(),
            workspaces: self.grant.workspaces.list(),
            created_at: Some(timestamp_to_wire(self.created_at)),
            expires_at: self.expires_at.map(timestamp_to_wire),
        }
    }
}
