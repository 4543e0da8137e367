//! The options of each RPC, generated from the `.proto` files. `options.proto` describes them.

use std::marker::PhantomData;

use crate::v1::Role;

include!(concat!(env!("OUT_DIR"), "/methods.rs"));

/// An RPC.
#[derive(Debug)]
pub struct Method {
    /// The HTTP path, such as `/journey.v1.IngestService/Ingest`.
    pub path: &'static str,
    /// The full name of the service, such as `journey.v1.IngestService`.
    pub service: &'static str,
    /// The name of the method, such as `Ingest`.
    pub name: &'static str,
    /// `None` if the RPC is anonymous or internal.
    pub permission: Option<Permission>,
    /// `None` if the RPC is not audited.
    pub audit: Option<AuditRule>,
    /// Selects the size limit of a request.
    pub request_size: RequestSize,
}

impl Method {
    /// Returns the RPC with this path.
    pub fn find(path: &str) -> Option<&'static Self> {
        let idx = METHODS.binary_search_by(|it| it.path.cmp(path)).ok()?;
        METHODS.get(idx)
    }

    /// Whether the RPC is part of the public API.
    pub fn is_public(&self) -> bool {
        !self.service.starts_with("journey.internal.")
    }
}

/// The tokens that can call an RPC.
#[derive(Debug, Clone, Copy)]
pub struct Permission {
    /// Service and method, such as `IngestService/Ingest`.
    pub name: &'static str,
    /// The allowed roles. An admin is always allowed.
    pub roles: &'static [Role],
    /// The call's workspace scope.
    pub reach: Reach,
    /// Whether an open response ends when its token becomes invalid.
    pub is_revocable: bool,
}

/// Whether a call concerns single workspaces.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// The call names its workspaces. A token for other workspaces is rejected.
    Workspaces,
    /// The call affects all workspaces and requires a token for all.
    Everything,
}

/// When a call is recorded in the audit log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AuditRule {
    /// The route's [`super::Auditor`] records the call.
    BeforeHandler,
    /// The handler records the call after validation.
    InHandler,
}

/// The size class of a request. The server defines the limit of each class.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestSize {
    /// A request from a caller without a token.
    Small,
    /// The default.
    Normal,
    /// A page of data from another node.
    Large,
}

/// How a request is forwarded to the leader of its partition.
#[derive(Debug, Clone, Copy)]
pub struct LeaderRoute {
    /// The path of the RPC.
    pub path: &'static str,
    /// Whether the metadata names the partition.
    pub with_partition: bool,
    /// Whether the metadata carries the caller's workspaces.
    pub with_workspaces: bool,
    /// Whether the response can exceed the default size limit.
    pub has_large_response: bool,
}

/// An RPC with the option `to_leader`, its request type `M` and its response type `R`. The module
/// of the service's client has a constant for each.
#[derive(Debug)]
pub struct LeaderRpc<M, R> {
    /// The routing options.
    pub route: LeaderRoute,
    messages: PhantomData<fn(M) -> R>,
}

impl<M, R> LeaderRpc<M, R> {
    pub(crate) const fn new(route: LeaderRoute) -> Self {
        let messages = PhantomData;
        Self { route, messages }
    }
}
