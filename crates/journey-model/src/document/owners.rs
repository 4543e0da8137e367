//! Scopes documents to workspaces, which are isolated tenants.
//!
//! A document with `workspace: shop` applies to customers of `shop`. One without the field applies
//! to all customers. A document can refer only to documents that apply to its own customers.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::WorkspaceId;

use crate::document::kind::DocumentKind;
use crate::reader::{Fields, Reader};
use crate::yaml::{Node, NodeValue};

/// The field that names the workspace.
pub(crate) const FIELD: &str = "workspace";

/// The workspaces of those documents that have one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Owners {
    by_kind: BTreeMap<DocumentKind, BTreeMap<String, WorkspaceId>>,
}

impl Owners {
    /// The workspace of a document; `None` if all workspaces share it.
    #[must_use]
    pub fn of(&self, kind: DocumentKind, id: &str) -> Option<&WorkspaceId> {
        self.by_kind.get(&kind)?.get(id)
    }

    /// Whether a document applies to a workspace. `None` matches only shared documents.
    #[must_use]
    pub fn serves(&self, kind: DocumentKind, id: &str, workspace: Option<&WorkspaceId>) -> bool {
        let own = self.of(kind, id);
        own.is_none() || own == workspace
    }

    /// Every workspace that has documents of its own.
    #[must_use]
    pub fn workspaces(&self) -> BTreeSet<&WorkspaceId> {
        self.by_kind.values().flat_map(BTreeMap::values).collect()
    }

    pub(crate) fn set(&mut self, kind: DocumentKind, id: &str, workspace: Option<WorkspaceId>) {
        let documents = self.by_kind.entry(kind).or_default();
        match workspace {
            Some(workspace) => documents.insert(id.to_owned(), workspace),
            None => documents.remove(id),
        };
    }
}

/// Takes a document's `workspace` field, and reports an invalid id.
pub(crate) fn check(reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>) {
    if let Some(node) = fields.take(FIELD) {
        let _: Option<WorkspaceId> = reader.id(node);
    }
}

/// The workspace that a document names.
pub(crate) fn workspace_of(root: &Node) -> Option<WorkspaceId> {
    let NodeValue::Map(fields) = &root.value else {
        return None;
    };
    let field = fields.iter().find(|entry| entry.key.text == FIELD)?;
    let NodeValue::Text(name) = &field.value.value else {
        return None;
    };
    WorkspaceId::new(name).ok()
}
