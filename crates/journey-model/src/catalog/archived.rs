//! Archived and deleted documents.
//!
//! An archived segment or content is not compiled. An archived journey keeps its plans, so that its
//! reports stay readable, but its newest version has no entry rules.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_types::{DefinitionVersion, JourneyId};

use super::{Catalog, PublishedDocument};
use crate::catalog::deletion::{ARCHIVED_HASH_PREFIX, TOMBSTONE_HASH};
use crate::document::kind::DocumentKind;
use crate::plan::Plan;

/// The catalog's record of the documents that are no longer in use.
#[derive(Debug, Clone, Default)]
pub struct RemovedDocuments {
    /// The ids of the archived documents.
    archived: BTreeMap<DocumentKind, BTreeSet<String>>,
    /// The archived journeys with their entry rules.
    pub(super) plans: BTreeMap<JourneyId, Plan>,
    /// The latest tombstone of each journey that was ever deleted.
    tombstones: BTreeMap<JourneyId, DefinitionVersion>,
    /// The share of archived and deleted segments in [`Catalog::n_sweeps`], which must never fall.
    pub(super) n_sweeps: u64,
}

impl RemovedDocuments {
    /// Records the archived and deleted documents among all versions of one document, which are
    /// ordered by version. Returns the versions after the last tombstone.
    pub(super) fn note<'v, 'd>(
        &mut self,
        versions: &'v [&'d PublishedDocument],
    ) -> &'v [&'d PublishedDocument] {
        let Some(newest) = versions.last() else {
            return versions;
        };
        let is_archived = Catalog::is_archived_hash(&newest.hash);
        if is_archived {
            let ids = self.archived.entry(newest.kind).or_default();
            ids.insert(newest.id.clone());
        }
        if newest.kind == DocumentKind::Segment && (is_archived || newest.hash == TOMBSTONE_HASH) {
            self.n_sweeps += u64::from(newest.version);
        }
        let Some(at) = versions.iter().rposition(|it| it.hash == TOMBSTONE_HASH) else {
            return versions;
        };
        if newest.kind == DocumentKind::Journey
            && let Ok(journey) = JourneyId::new(&newest.id)
        {
            let version = DefinitionVersion::new(versions[at].version);
            self.tombstones.insert(journey, version);
        }
        &versions[at + 1..]
    }

    pub(super) fn is_archived(&self, kind: DocumentKind, id: &str) -> bool {
        self.archived.get(&kind).is_some_and(|ids| ids.contains(id))
    }

    /// Every journey that was ever deleted.
    pub(super) fn deleted_journeys(&self) -> impl Iterator<Item = &JourneyId> {
        self.tombstones.keys()
    }
}

impl Catalog {
    /// The kinds of documents that can be archived and deleted.
    pub const REMOVABLE_KINDS: [DocumentKind; 5] = [
        DocumentKind::Journey,
        DocumentKind::Segment,
        DocumentKind::Content,
        DocumentKind::TouchpointMap,
        DocumentKind::Form,
    ];

    /// Returns the hash of the version that archives a document with this hash.
    #[must_use]
    pub fn archived_hash(hash: &str) -> String {
        format!("{ARCHIVED_HASH_PREFIX}{hash}")
    }

    /// Whether a stored version with this hash archives its document.
    #[must_use]
    pub fn is_archived_hash(hash: &str) -> bool {
        hash.starts_with(ARCHIVED_HASH_PREFIX)
    }

    /// Whether a document is archived.
    #[must_use]
    pub fn is_archived(&self, kind: DocumentKind, id: &str) -> bool {
        self.removed.is_archived(kind, id)
    }

    /// The catalog without its archived journeys, for lists and for checking new documents.
    #[must_use]
    pub fn without_archived(self: Arc<Self>) -> Arc<Self> {
        if self.removed.plans.is_empty() {
            return self;
        }
        let mut catalog = Arc::unwrap_or_clone(self);
        let removed = &catalog.removed;
        Arc::make_mut(&mut catalog.journeys).retain(|id, _| !removed.plans.contains_key(id));
        let by_workspace = std::mem::take(&mut catalog.by_workspace).into_iter();
        catalog.by_workspace = by_workspace
            .map(|(workspace, own)| (workspace, own.without_archived()))
            .collect();
        Arc::new(catalog)
    }

    /// The tombstone of a deleted journey, or of a journey whose only version reuses the id of a
    /// deleted one. Counts of the versions before the tombstone belong to the deleted journey.
    #[must_use]
    pub fn recent_tombstone(&self, journey: &JourneyId) -> Option<DefinitionVersion> {
        let tombstone = *self.removed.tombstones.get(journey)?;
        let newest = self.journeys.get(journey).map(|it| it.newest.get());
        newest
            .is_none_or(|newest| newest == tombstone.get() + 1)
            .then_some(tombstone)
    }
}
