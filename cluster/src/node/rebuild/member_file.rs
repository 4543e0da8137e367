//! The file `MEMBER`: what a node needs to rejoin its cluster when its databases cannot be read.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::MetadataState;
use journey_node::job::{Job, JobSpec, Next, next_change};
use journey_node::layout::CurrentLayout;
use journey_storage::RebuildFiles;
use journey_types::NodeId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// With fewer peers, no quorum exists without this node, so it cannot be rebuilt.
const PEERS_MIN: usize = 2;
/// Pause after a failed write. The usual cause is a full disk, which lasts a while.
const RETRY_PAUSE: Duration = Duration::from_secs(10);

/// The content of the file.
#[derive(Debug, Clone)]
pub(super) struct Member {
    pub(super) cluster: u64,
    pub(super) node: NodeId,
    pub(super) n_partitions: u32,
    /// The peer addresses of the other members.
    pub(super) peers: Vec<String>,
}

impl Member {
    /// Parses one line each for the cluster, the node, the partitions and every peer.
    pub(super) fn parse(text: Option<String>) -> Option<Self> {
        let text = text?;
        let mut lines = text.lines();
        let mut field = |name: &str| lines.next()?.strip_prefix(name);
        Some(Self {
            cluster: u64::from_str_radix(field("cluster ")?, 16).ok()?,
            node: NodeId::new(field("node ")?.parse().ok()?),
            n_partitions: field("partitions ")?.parse().ok()?,
            peers: std::iter::from_fn(|| field("peer ").map(str::to_owned)).collect(),
        })
    }

    fn text(&self) -> String {
        format!(
            "cluster {:016x}\nnode {}\npartitions {}\npeer {}\n",
            self.cluster,
            self.node,
            self.n_partitions,
            self.peers.join("\npeer ")
        )
    }
}

/// Stores the node's peers in the file `MEMBER` when the members of the cluster or its partitions
/// change.
#[derive(Clone)]
pub(super) struct MemberFile {
    pub(super) files: RebuildFiles,
    pub(super) own: NodeId,
    pub(super) cluster: u64,
    pub(super) layout: CurrentLayout,
    pub(super) changes: watch::Receiver<Arc<MetadataState>>,
}

impl Job for MemberFile {
    fn spec(&self) -> JobSpec {
        JobSpec::new("member-file")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let metadata = Arc::clone(&self.changes.borrow_and_update());
        let others = metadata
            .nodes()
            .filter(|it| it.is_member() && it.id != self.own);
        let peers = others.map(|it| it.place.peer_address.clone());
        let member = Member {
            cluster: self.cluster,
            node: self.own,
            n_partitions: self.layout.get().n_partitions_in_use(),
            peers: peers.filter(|address| !address.is_empty()).collect(),
        };
        let text = (member.peers.len() >= PEERS_MIN).then(|| member.text());
        let files = self.files.clone();
        let written = tokio::task::spawn_blocking(move || {
            if files.member() == text {
                return Ok(());
            }
            files.set_member(text.as_deref())
        });
        if let Ok(Err(error)) = written.await {
            tracing::warn!(%error, "failed to store the members of the cluster; retrying");
            return Next::After(RETRY_PAUSE);
        }
        Next::OnChange
    }

    async fn changed(&mut self) {
        next_change(&mut self.changes).await;
    }
}
