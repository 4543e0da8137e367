//! Verifies tracked links with only the local copy of the metadata, so that they also work while a
//! node starts or waits for its quorum.

use std::sync::{Arc, OnceLock};

use journey_consensus::{MetadataHandle, MetadataState};
use journey_model::{Catalog, TrackingPolicy};
use tokio::sync::watch;

use super::{LinkKeys, VerifiedLink};
use crate::catalogs;

/// Verifies opens and clicks for the public listener.
#[derive(Debug)]
pub struct TrackedLinkVerifier {
    metadata: watch::Receiver<Arc<MetadataState>>,
    /// The tracking policies for the time in which the node has no catalog.
    startup_policies: OnceLock<Vec<TrackingPolicy>>,
}

impl TrackedLinkVerifier {
    /// Follows this node's copy of the metadata.
    #[must_use]
    pub fn new(metadata: &MetadataHandle) -> Self {
        Self {
            metadata: metadata.watch(),
            startup_policies: OnceLock::new(),
        }
    }

    /// As [`LinkKeys::verify`]. Returns `None` until the node knows its cluster.
    #[must_use]
    pub fn verify(&self, path: &str) -> Option<VerifiedLink> {
        let metadata = self.current();
        LinkKeys::of(metadata.identity()?.key, &metadata).verify(path)
    }

    /// Whether any workspace tracks the domain of the URL. Without a catalog, the first call compiles
    /// the published documents.
    #[must_use]
    pub fn is_tracked_domain(&self, catalog: Option<&Catalog>, url: &str) -> bool {
        if let Some(catalog) = catalog {
            return tracking_policies(catalog).any(|policy| policy.covers_domain(url));
        }
        let policies = self.startup_policies.get_or_init(|| {
            // If the documents do not compile, the start of the node fails with that error.
            let catalog = catalogs::compile(&self.current()).unwrap_or_default();
            tracking_policies(&catalog).cloned().collect()
        });
        policies.iter().any(|policy| policy.covers_domain(url))
    }

    fn current(&self) -> Arc<MetadataState> {
        Arc::clone(&self.metadata.borrow())
    }
}

fn tracking_policies(catalog: &Catalog) -> impl Iterator<Item = &TrackingPolicy> {
    let of_workspaces = catalog.by_workspace.values().map(|own| &own.policies);
    of_workspaces
        .chain([&catalog.policies])
        .filter_map(|policies| policies.tracking.as_deref())
}
