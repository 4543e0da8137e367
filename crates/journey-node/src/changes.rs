//! The latest results of change detection on this node.

use std::collections::BTreeMap;

use journey_discovery::{Alerts, ChangeKind};
use journey_proto::internal::GetEvidenceResponse;
use journey_types::Timestamp;

/// The results of this node's latest change detection run.
#[derive(Debug, Default)]
pub struct Watching {
    /// Whether change detection is disabled.
    pub is_off: bool,
    /// The evidence from this node's partitions.
    pub own: GetEvidenceResponse,
    /// The time of the latest run.
    pub looked_at: Option<Timestamp>,
    /// The number of partitions that the run covered.
    pub n_partitions_seen: usize,
    /// The results by workspace.
    pub workspaces: BTreeMap<String, Watched>,
}

/// The change detection state of one workspace.
#[derive(Debug, Default)]
pub struct Watched {
    /// The detected changes.
    pub alerts: Alerts,
    /// The start of the baseline period.
    pub usual_since: Option<Timestamp>,
    /// Whether the baseline is long enough to detect changes.
    pub has_learned: bool,
}

impl Watching {
    /// The number of ongoing changes of each kind, in all workspaces.
    #[must_use]
    pub fn n_changes(&self) -> [(&'static str, u64); ChangeKind::ALL.len()] {
        ChangeKind::ALL.map(|kind| {
            let all = self.workspaces.values().flat_map(|it| it.alerts.all());
            let lasting = all.filter(|it| !it.is_over && it.change.kind == kind);
            (kind.word(), lasting.count() as u64)
        })
    }
}
