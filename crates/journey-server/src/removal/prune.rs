//! Finds the documents that a publish with `--prune` archives.
//!
//! A document belongs to a directory if it was published from a file in it, and if the new files
//! have a document of the same workspace and, for a journey, of the same `owner`.

use journey_consensus::MetadataState;
use journey_model::{Catalog, CheckReport, CheckedDocument, DocumentKind};
use journey_node::error::ServerError;
use journey_node::node::Node;
use tonic::Status;

use super::blockers::{Blockers, rejection};
use super::{Action, Selected, markers};

/// A publish of files that replace the contents of directories.
pub(crate) struct Prune<'p> {
    pub(crate) directories: &'p [String],
    pub(crate) metadata: &'p MetadataState,
    pub(crate) live: &'p Catalog,
    /// The live catalog with the files.
    pub(crate) edited: &'p Catalog,
    pub(crate) files: &'p CheckReport,
}

impl<'p> Prune<'p> {
    /// Returns the versions that archive documents, and a note for each document that stays and
    /// each paused journey.
    pub(crate) async fn plan(
        &self,
        node: &Node,
    ) -> Result<(Vec<CheckedDocument>, Vec<String>), Status> {
        let mut missing = self.missing()?;
        let mut notes = Vec::new();
        if missing.is_empty() {
            return Ok((Vec::new(), notes));
        }
        let blockers = Blockers::find(node, self.live, self.edited, &missing).await?;
        // A document that stays also keeps the documents that it refers to.
        while let Some((at, cause)) = self.first_kept(&blockers, &missing) {
            let Selected { kind, stored } = missing.remove(at);
            notes.push(format!("{kind} {} is not pruned: {cause}", stored.id));
        }
        // Left running, a renamed journey would send every message twice.
        for document in &missing {
            if let Some(cause) = blockers.customers(document) {
                return Err(rejection(Action::Archive, document, &cause).into());
            }
        }
        notes.extend(missing.iter().filter_map(|it| self.pause_note(it)));
        let markers = markers(self.live, Action::Archive, &missing);
        Ok((markers.documents, notes))
    }

    /// Warns of the pending entries of a journey that is paused for all or some customers.
    fn pause_note(&self, document: &Selected<'_>) -> Option<String> {
        let id = document.stored.id.as_str();
        let control = self.live.controls.get(id)?;
        let is_paused = control.paused.is_some() || !control.filters.is_empty();
        (document.kind == DocumentKind::Journey && is_paused).then(|| {
            format!(
                "journey {id} is not fully running; any pending entries wait until you restore and resume it"
            )
        })
    }

    /// The position of the first document that stays published, with the cause.
    fn first_kept(
        &self,
        blockers: &Blockers<'_>,
        missing: &[Selected<'_>],
    ) -> Option<(usize, String)> {
        missing.iter().enumerate().find_map(|(at, document)| {
            let id = document.stored.id.as_str();
            let control = self.live.controls.get(id);
            let is_draining = control.is_some_and(|it| it.stopped.is_some())
                && blockers.customers(document).is_some();
            let cause = if !self.has_owner_of(document) {
                Some("no journey in these files has its `owner`".to_owned())
            } else if is_draining {
                Some("it is stopped, and customers are still inside".to_owned())
            } else {
                blockers.references(Action::Archive, document, missing)
            };
            Some((at, cause?))
        })
    }

    fn has_owner_of(&self, document: &Selected<'_>) -> bool {
        let owner_of = |id: &str| self.edited.newest_plan(&id.parse().ok()?)?.owner.as_ref();
        let journeys = self.files.documents.iter();
        let journeys = journeys.filter(|it| it.kind == DocumentKind::Journey);
        let owners: Vec<_> = journeys.map(|it| owner_of(&it.id)).collect();
        let owner = owner_of(&document.stored.id);
        document.kind != DocumentKind::Journey
            || owners.contains(&owner)
            || (owners.is_empty() && owner.is_none())
    }

    /// The documents that were published from the directories and are not in the files.
    fn missing(&self) -> Result<Vec<Selected<'p>>, ServerError> {
        let written = &self.files.documents;
        let mut missing: Vec<Selected<'p>> = Vec::new();
        for directory in self.directories {
            if !written.iter().any(|it| is_in(directory, &it.source_name)) {
                let reason = format!(
                    "directory `{directory}` contains no documents, so it cannot be pruned; check the path"
                );
                return Err(ServerError::Precondition { reason });
            }
            let n_before = missing.len();
            for document in Selected::all(self.metadata) {
                let (kind, id) = (document.kind, document.stored.id.as_str());
                let workspace = self.live.owners.of(kind, id);
                if is_in(directory, &document.stored.source_name)
                    && !document.is_archived()
                    && written.iter().any(|it| it.workspace.as_ref() == workspace)
                    && !written.iter().any(|it| document.is(it.kind, &it.id))
                    && !missing.iter().any(|it| it.is(kind, id))
                {
                    missing.push(document);
                }
            }
            let is_known = written.iter().any(|it| {
                let newest = self.metadata.versions(it.kind.word(), &it.id).last();
                newest.is_some_and(|newest| is_in(directory, &newest.source_name))
            });
            if missing.len() > n_before && !is_known {
                let reason = format!(
                    "none of these documents was published from `{directory}` before, so it may be another directory with the same path; publish without `--prune`, or archive the old documents by name"
                );
                return Err(ServerError::Precondition { reason });
            }
        }
        Ok(missing)
    }
}

/// Whether a file name is below a directory. Both are compared as written, except for a leading `./`.
fn is_in(directory: &str, file: &str) -> bool {
    let separators = ['/', '\\'];
    let rest = match directory.trim_end_matches(separators) {
        "." => file.strip_prefix('.'),
        named => file
            .trim_start_matches("./")
            .strip_prefix(named.trim_start_matches("./")),
    };
    !directory.is_empty() && rest.is_some_and(|rest| rest.starts_with(separators))
}

#[cfg(test)]
mod tests {
    use super::is_in;

    #[test]
    fn a_directory_contains_only_the_files_below_it() {
        assert!(is_in("journeys", "journeys/a.yaml"));
        assert!(is_in("journeys/", "journeys/shop/a.yaml"));
        assert!(is_in(".", "./a.yaml"));
        assert!(is_in("./journeys", "journeys/a.yaml"));
        assert!(is_in("journeys", "./journeys/a.yaml"));
        assert!(!is_in("journeys", "journeys-old/a.yaml"));
        assert!(!is_in(".", "../a.yaml"));
        assert!(!is_in(".", "console"));
        assert!(!is_in("", "/srv/a.yaml"));
    }
}
