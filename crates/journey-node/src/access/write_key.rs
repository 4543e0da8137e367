//! A write key of the tracking API: its text, and the record that the cluster stores.
//!
//! A server key is `jds_<id>_<secret>`, and only the digest of its secret is stored. A browser key is
//! `jdb_<id>`. Its signing secret is stored, because nodes need it to verify customer tokens.

use std::fmt;

use journey_customer::kernel::OWN_SOURCE;
use journey_proto::v1 as wire;
use journey_types::{BROWSER_SOURCE_PREFIX, SourceName, Timestamp, WorkspaceId};
use journey_wire::timestamp_to_wire;
use serde::{Deserialize, Serialize};

use super::origin::AllowedOrigin;
use super::secret::SecretDigest;
use super::token::random_hex;
use crate::convert::workspace_id;
use crate::error::ServerError;
use crate::limits::{BROWSER_EVENTS_PER_SECOND_DEFAULT, WRITE_KEY_NAME_SIZE_BYTES_MAX};

// The prefixes let secret scanners tell the public key from the two secrets.
const SERVER_PREFIX: &str = "jds_";
const BROWSER_PREFIX: &str = "jdb_";
const SIGNING_SECRET_PREFIX: &str = "jdsign_";
/// Random bytes of an ID and of a secret.
const ID_SIZE_BYTES: usize = 8;
const SECRET_SIZE_BYTES: usize = 32;

/// The ID in a key's text; `None` if the text does not have the form of a write key.
pub fn id_in(text: &str) -> Option<&str> {
    let of_server = || Some(text.strip_prefix(SERVER_PREFIX)?.split_once('_')?.0);
    text.strip_prefix(BROWSER_PREFIX).or_else(of_server)
}

/// A write key that the cluster knows.
#[derive(Debug)]
pub struct WriteKey {
    /// The public ID, which is part of the key's text.
    pub id: String,
    /// The workspace of the key's events.
    pub workspace: WorkspaceId,
    /// The source of the key's events.
    pub source: SourceName,
    record: KeyRecord,
}

/// The stored form, in the value of a setting.
#[derive(Debug, Serialize, Deserialize)]
struct KeyRecord {
    name: String,
    workspace: String,
    scope: Scope,
    events_per_second: u32,
    created_at_ms: i64,
}

/// What a key can send, with the data that only this scope has.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Scope {
    /// A secret key, which can send any event.
    Server {
        /// The SHA-256 digest of the key's text, in hexadecimal.
        digest: String,
    },
    /// A public key.
    Browser {
        /// The HMAC key of customer tokens.
        signing_secret: String,
        /// Empty allows every origin.
        origins: Vec<AllowedOrigin>,
    },
}

impl fmt::Debug for Scope {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Server { .. } => "Server",
            Self::Browser { .. } => "Browser",
        })
    }
}

impl WriteKey {
    /// Creates a key, and returns it with its text.
    ///
    /// # Errors
    /// [`ServerError::Invalid`] for an invalid field.
    pub fn new(
        request: &wire::CreateWriteKeyRequest,
        now: Timestamp,
    ) -> Result<(Self, String), ServerError> {
        check_name(&request.name)?;
        let id = random_hex::<ID_SIZE_BYTES>();
        let secret = random_hex::<SECRET_SIZE_BYTES>();
        let (scope, text, rate_default) = match request.scope() {
            wire::WriteKeyScope::Server if request.origins.is_empty() => {
                let text = format!("{SERVER_PREFIX}{id}_{secret}");
                let digest = SecretDigest::of(&text).to_hex();
                (Scope::Server { digest }, text, 0)
            }
            wire::WriteKeyScope::Server => {
                let text = "a server key is secret and works in no browser; use a browser key";
                return Err(ServerError::invalid("origins", text));
            }
            wire::WriteKeyScope::Browser => {
                let scope = Scope::Browser {
                    signing_secret: format!("{SIGNING_SECRET_PREFIX}{secret}"),
                    origins: origins_of(&request.origins)?,
                };
                let text = format!("{BROWSER_PREFIX}{id}");
                (scope, text, BROWSER_EVENTS_PER_SECOND_DEFAULT)
            }
            wire::WriteKeyScope::Unspecified => {
                return Err(ServerError::invalid("scope", "must be server or browser"));
            }
        };
        let workspace = workspace_id(&request.workspace)
            .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
        let record = KeyRecord {
            name: request.name.clone(),
            workspace: workspace.to_string(),
            scope,
            events_per_second: request.events_per_second.unwrap_or(rate_default),
            created_at_ms: now.unix_ms(),
        };
        let key = Self::with(id, record).expect("the name and the workspace are valid");
        Ok((key, text))
    }

    fn with(id: String, record: KeyRecord) -> Option<Self> {
        let prefix = match record.scope {
            Scope::Server { .. } => "",
            Scope::Browser { .. } => BROWSER_SOURCE_PREFIX,
        };
        Some(Self {
            id,
            workspace: WorkspaceId::new(&record.workspace).ok()?,
            source: SourceName::new(format!("{prefix}{}", record.name)).ok()?,
            record,
        })
    }

    /// Returns `None` for a record of a later release, so that such a key grants nothing.
    pub(super) fn of_record(id: &str, record: &str) -> Option<Self> {
        Self::with(id.to_owned(), serde_json::from_str(record).ok()?)
    }

    pub(super) fn to_record(&self) -> String {
        serde_json::to_string(&self.record).expect("texts and numbers are JSON")
    }

    /// Whether `text` is the whole text of this key.
    pub(super) fn has_text(&self, text: &str) -> bool {
        match &self.record.scope {
            Scope::Server { digest } => {
                SecretDigest::from_hex(digest).is_some_and(|it| it.is_of(text))
            }
            Scope::Browser { .. } => text.strip_prefix(BROWSER_PREFIX) == Some(self.id.as_str()),
        }
    }

    /// The name that the key was created with.
    pub fn name(&self) -> &str {
        &self.record.name
    }

    /// What the key can send.
    pub const fn scope(&self) -> &Scope {
        &self.record.scope
    }

    /// The secret of customer tokens, if this is a browser key.
    pub fn signing_secret(&self) -> Option<&str> {
        match &self.record.scope {
            Scope::Server { .. } => None,
            Scope::Browser { signing_secret, .. } => Some(signing_secret),
        }
    }

    /// The rate limit on each node, or 0 for none.
    pub const fn events_per_second(&self) -> u32 {
        self.record.events_per_second
    }

    /// Describes the key for the API, without its secrets.
    pub fn to_wire(&self) -> wire::WriteKey {
        let (scope, origins, public_text) = match &self.record.scope {
            Scope::Server { .. } => (wire::WriteKeyScope::Server, Vec::new(), String::new()),
            Scope::Browser { origins, .. } => (
                wire::WriteKeyScope::Browser,
                origins.iter().map(|it| it.as_str().to_owned()).collect(),
                format!("{BROWSER_PREFIX}{}", self.id),
            ),
        };
        let created_at = Timestamp::from_unix_ms(self.record.created_at_ms);
        wire::WriteKey {
            id: self.id.clone(),
            name: self.record.name.clone(),
            scope: scope.into(),
            workspace: self.workspace.to_string(),
            source: self.source.to_string(),
            origins,
            events_per_second: self.record.events_per_second,
            created_at: Some(timestamp_to_wire(created_at)),
            public_text,
        }
    }
}

fn check_name(name: &str) -> Result<(), ServerError> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
    let size_bytes_max = WRITE_KEY_NAME_SIZE_BYTES_MAX;
    if !(1..=size_bytes_max).contains(&name.len()) || !name.chars().all(is_allowed) {
        let text = format!(
            "must have 1 to {size_bytes_max} letters, digits, `-`, `_` or `.`, such as `shop-backend`"
        );
        return Err(ServerError::invalid("name", text));
    }
    if name == OWN_SOURCE || name == "journey" || name.starts_with("journeyd.") {
        let text = format!("`{name}` is the source of built-in events; choose another name");
        return Err(ServerError::invalid("name", text));
    }
    Ok(())
}

fn origins_of(texts: &[String]) -> Result<Vec<AllowedOrigin>, ServerError> {
    let parse = |text: &String| {
        AllowedOrigin::parse(text).ok_or_else(|| {
            let text: String = text.chars().take(80).collect();
            let cause = format!(
                "`{text}` is not an origin; write a scheme and a host without a path, such as \
                 `https://shop.example` or `https://*.shop.example`"
            );
            ServerError::invalid("origins", cause)
        })
    };
    texts.iter().map(parse).collect()
}
