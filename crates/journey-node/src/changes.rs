//! The latest results of change detection on this node.

use std::collections::BTreeMap;

use journey_discovery::{Alerts, ChangeKind};
use journey_proto::v1 as wire;
use journey_types::Timestamp;

/// What a node has found at its last look.
#[derive(Debug, Default)]
pub struct Watching {
    pub is_off: bool,
    pub own: wire::GetEvidenceResponse,
    pub looked_at: Option<Timestamp>,
    pub n_partitions_seen: usize,
    pub workspaces: BTreeMap<String, Watched>,
}

#[derive(Debug, Default)]
pub struct Watched {
    pub alerts: Alerts,
    pub usual_since: Option<Timestamp>,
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
