//! Why a document cannot be archived or deleted: references to it, or customers inside.

use std::collections::BTreeSet;

use journey_model::{Catalog, DocumentKind, Referrer};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::retirement::{self, JourneyVersion};
use journey_node::router::scope::RequestScope;
use tonic::Status;

use super::{Action, Selected};
use crate::journeys::inside::Inside;

/// References that an error names, so that it stays readable.
const REFERRERS_SHOWN_MAX: usize = 5;

/// The cluster's state, as far as it decides about a removal.
pub(super) struct Blockers<'c> {
    catalog: &'c Catalog,
    /// Earlier journey versions that nothing needs, whose references do not count.
    unused: BTreeSet<JourneyVersion>,
    inside: Inside,
}

impl<'c> Blockers<'c> {
    /// Asks the partitions. `edited` is the live catalog with the files that are published together
    /// with the removal.
    pub(super) async fn find(
        node: &Node,
        live: &Catalog,
        edited: &'c Catalog,
        selected: &[Selected<'_>],
    ) -> Result<Self, Status> {
        let has_journeys = selected.iter().any(|it| it.kind == DocumentKind::Journey);
        Ok(Self {
            catalog: edited,
            unused: retirement::unused(node, &RequestScope::default(), live).await?,
            inside: if has_journeys {
                Inside::count(node).await?
            } else {
                Inside::default()
            },
        })
    }

    /// Rejects the removal unless all of these documents can be removed together.
    pub(super) fn require_none(
        &self,
        action: Action,
        selected: &[Selected<'_>],
    ) -> Result<(), ServerError> {
        for document in selected {
            let referred = self.references(action, document, selected);
            if let Some(cause) = referred.or_else(|| self.customers(document)) {
                return Err(rejection(action, document, &cause));
            }
        }
        Ok(())
    }

    /// Describes the references to a document from outside of those that are removed with it.
    pub(super) fn references(
        &self,
        action: Action,
        document: &Selected<'_>,
        removed: &[Selected<'_>],
    ) -> Option<String> {
        let mut referrers = self.catalog.referrers(document.kind, &document.stored.id);
        referrers.retain(|by| self.counts(action, by, removed));
        let advice = if referrers.iter().all(|by| by.earlier_version.is_some()) {
            "an earlier version is in use until its customers have left, its goals have expired and no revert can return to it"
        } else {
            "remove these references first"
        };
        let name = |by: &Referrer<'_>| {
            if self.catalog.is_archived(by.kind, by.id) {
                format!("the archived {by}")
            } else {
                by.to_string()
            }
        };
        let mut names: Vec<_> = referrers
            .iter()
            .take(REFERRERS_SHOWN_MAX)
            .map(name)
            .collect();
        if referrers.len() > names.len() {
            names.push(format!("{} more", referrers.len() - names.len()));
        }
        (!names.is_empty()).then(|| format!("it is used by {}; {advice}", names.join(", ")))
    }

    fn counts(&self, action: Action, by: &Referrer<'_>, removed: &[Selected<'_>]) -> bool {
        let owner = if by.kind == DocumentKind::Control {
            DocumentKind::Journey
        } else {
            by.kind
        };
        let is_unused = self.unused.iter().any(|(journey, version)| {
            journey.as_str() == by.id && Some(*version) == by.earlier_version
        });
        // An archived journey can be restored together with the archived documents that it uses.
        let is_archived = action == Action::Archive && self.catalog.is_archived(owner, by.id);
        !is_unused && !is_archived && !removed.iter().any(|it| it.is(owner, by.id))
    }

    /// Describes the canary or the customers of a journey, if it has any.
    pub(super) fn customers(&self, document: &Selected<'_>) -> Option<String> {
        if document.kind != DocumentKind::Journey {
            return None;
        }
        let plan = self
            .catalog
            .newest_plan(&document.stored.id.parse().ok()?)?;
        let id = &plan.journey;
        if self.catalog.canary(id).is_some() {
            return Some(format!(
                "it has a running canary; end it with `journeyctl journey promote {id}` or `journeyctl op revert`"
            ));
        }
        let inside = self.inside.describe(plan, ..)?;
        Some(format!(
            "it has {inside} inside; run `journeyctl journey stop {id}` and wait for them to finish, or add `--end-running` to the stop"
        ))
    }
}

pub(super) fn rejection(action: Action, document: &Selected<'_>, cause: &str) -> ServerError {
    let verb = match action {
        Action::Delete => "deleted",
        Action::Archive | Action::Restore => "archived",
    };
    let (kind, id) = (document.kind, &document.stored.id);
    let reason = format!("{kind} `{id}` cannot be {verb}: {cause}");
    ServerError::Precondition { reason }
}
