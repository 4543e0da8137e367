//! Which documents a caller may see and change who has a token for some workspaces: those for the
//! customers of these, and no others.

use std::sync::Arc;

use journey_model::{Catalog, CheckReport, DocumentKind, Owners};
use journey_types::WorkspaceId;

use super::grant::Workspaces;
use crate::error::ServerError;
use crate::node::Node;

impl Workspaces {
    /// Whether a document is for customers of theirs alone.
    pub fn have(&self, owners: &Owners, kind: DocumentKind, id: &str) -> bool {
        match self {
            Self::All => true,
            Self::Only(only) => owners.of(kind, id).is_some_and(|own| only.contains(own)),
        }
    }

    /// Rejects documents that also apply to other workspaces. This check comes first, because other
    /// diagnostics could reveal those workspaces' contents.
    ///
    /// # Errors
    /// [`ServerError::Forbidden`] with what to write.
    pub fn admit_documents(&self, report: &CheckReport) -> Result<(), ServerError> {
        let Self::Only(only) = self else {
            return Ok(());
        };
        let is_theirs =
            |own: &Option<WorkspaceId>| own.as_ref().is_some_and(|own| only.contains(own));
        let mut others = report.named.iter().filter(|(_, _, own)| !is_theirs(own));
        let Some((kind, id, _)) = others.next() else {
            return Ok(());
        };
        let names = self.names();
        let reason = if *kind == DocumentKind::Context {
            format!(
                "global variables are declared for every workspace, and this token is limited to {names}"
            )
        } else {
            let example = only.first().map_or("", |first| first.as_str());
            format!(
                "{kind} `{id}` is not limited to customers of {names}, but this token is: add `workspace: {example}` to the document"
            )
        };
        Err(ServerError::Forbidden { reason })
    }
}

impl Node {
    /// The published documents that a caller for these workspaces may know of.
    pub fn catalog_for(&self, workspaces: &Workspaces) -> Arc<Catalog> {
        let catalog = self.catalog();
        match workspaces {
            Workspaces::All => catalog,
            Workspaces::Only(only) => Arc::new(catalog.of_workspaces(only)),
        }
    }
}
