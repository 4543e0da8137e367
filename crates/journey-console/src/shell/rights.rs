//! The routes that a user may request. The guard, the menu and the controls all follow them.

mod controls;

use std::sync::Arc;

use axum::http::Method;
use journey_client::wire::{Caller, Role};
use journey_proto::rpc::{Permission, Reach};

use crate::routes::{self, Need};
use crate::shell::fault::Fault;

/// A user's roles, as the node has reported them for this request. The default allows nothing.
#[derive(Debug, Clone, Default)]
pub(crate) struct Rights {
    roles: Arc<[Role]>,
    has_all_workspaces: bool,
    has_session: bool,
}

impl Rights {
    /// The rights on a node that needs no sign-in. A visitor without a session can only read.
    pub(crate) fn without_sign_in(has_session: bool) -> Self {
        Self {
            roles: Arc::new([Role::Admin]),
            has_all_workspaces: true,
            has_session,
        }
    }

    pub(crate) fn of(caller: &Caller) -> Self {
        Self {
            roles: caller.roles().collect(),
            has_all_workspaces: caller.workspaces.is_empty(),
            has_session: true,
        }
    }

    /// Whether the user can change nothing at all.
    pub(crate) fn is_read_only(&self) -> bool {
        !self.has_session || *self.roles == [Role::Viewer]
    }

    /// Whether every route is allowed.
    pub(crate) fn is_unlimited(&self) -> bool {
        self.has_session && self.has_all_workspaces && self.roles.contains(&Role::Admin)
    }

    /// Whether the user may make a request. A URL outside the console is always allowed.
    pub(crate) fn allows(&self, method: &Method, url: &str) -> bool {
        routes::need_of(method, url).is_none_or(|need| self.check(need).is_ok())
    }

    pub(crate) fn check(&self, need: Need) -> Result<(), Fault> {
        match need {
            Need::Public => Ok(()),
            Need::Change(_) if !self.has_session => Err(Fault::not_allowed()),
            Need::Read(permission) | Need::Change(permission) => self.check_permission(permission),
        }
    }

    fn check_permission(&self, permission: Permission) -> Result<(), Fault> {
        let mut allowed = permission.roles.iter().chain([&Role::Admin]);
        if !allowed.any(|role| self.roles.contains(role)) {
            return Err(Fault::access_denied(role_advice(permission)));
        }
        if permission.reach == Reach::Everything && !self.has_all_workspaces {
            let text = "This needs access to all workspaces. Ask an admin for it.";
            return Err(Fault::access_denied(text));
        }
        Ok(())
    }
}

/// Names the roles that a person would ask for. `ingest` and `worker` are the roles of programs.
fn role_advice(permission: Permission) -> String {
    let roles = permission.roles.iter().chain([&Role::Admin]);
    let roles = roles.filter(|role| ![Role::Ingest, Role::Worker].contains(role));
    let names = roles.map(|role| {
        let name = role.as_str_name().trim_start_matches("ROLE_");
        format!("`{}`", name.to_lowercase())
    });
    let names = Vec::from_iter(names).join(" or ");
    format!("This needs the role {names}. Ask an admin for it.")
}
