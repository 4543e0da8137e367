//! A user account, as the cluster stores it.

use std::collections::BTreeSet;

use journey_consensus::Setting;
use journey_proto::v1 as wire;
use journey_proto::v1::Role;
use serde::{Deserialize, Serialize};

use super::grant::{Grant, Workspaces};
use super::token::random_hex;

/// A member of the team.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct User {
    /// In lower case. It is the name of the setting.
    #[serde(skip)]
    pub email: String,
    /// The version of the setting, or 0 for a new user.
    #[serde(skip)]
    pub(super) version: u64,
    /// The name in pages and in the audit log.
    pub name: String,
    /// Numbers of [`Role`].
    pub roles: Vec<i32>,
    /// The scheme and host of password links. It never comes from an unauthenticated request.
    pub console_origin: String,
    /// Whether the user has ever set a password. A reset keeps this, so it does not open the console.
    pub is_active: bool,
    /// An Argon2 hash in the PHC format.
    pub password_hash: Option<String>,
    /// In Base32.
    pub totp_secret: Option<String>,
    /// The time step of the last accepted code. Each code works once.
    pub totp_step: u64,
    /// A random value that all valid sessions and links carry.
    pub(super) epoch: String,
}

impl std::fmt::Debug for User {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("User").finish_non_exhaustive()
    }
}

impl User {
    /// A user who has no name, role or password yet.
    #[must_use]
    pub fn new(email: String) -> Self {
        Self {
            email,
            ..Self::default()
        }
    }

    pub(super) fn of_setting(email: &str, setting: &Setting) -> Option<Self> {
        Some(Self {
            email: email.to_owned(),
            version: setting.version,
            ..serde_json::from_str(&setting.value).ok()?
        })
    }

    /// Invalidates all sessions and password links, once the user is stored.
    pub fn end_sessions(&mut self) {
        self.epoch = random_hex::<8>();
    }

    /// Whether the user has the role `admin`.
    #[must_use]
    pub fn is_admin(&self) -> bool {
        self.roles.contains(&Role::Admin.into())
    }

    /// The permissions of the user's sessions.
    #[must_use]
    pub fn grant(&self) -> Grant {
        let roles = self.roles.iter().map(|role| Role::try_from(*role));
        Grant {
            id: self.email.clone(),
            name: self.name.clone(),
            roles: BTreeSet::from_iter(roles.flatten()),
            workspaces: Workspaces::All,
            user: Some(self.email.clone()),
        }
    }

    /// Describes the user for the API, without secrets.
    #[must_use]
    pub fn to_wire(&self) -> wire::User {
        wire::User {
            email: self.email.clone(),
            name: self.name.clone(),
            roles: self.roles.clone(),
            has_password: self.password_hash.is_some(),
            has_totp: self.totp_secret.is_some(),
            device_token: String::new(),
        }
    }
}
