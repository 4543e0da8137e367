//! Rebuilds a node whose databases are corrupt from the other nodes.
//!
//! ```text
//!   damage ─► request ─► restart ─► the others have every quorum ─► data moved aside
//!          ─► joins as a new node ─► replicas rebuilt ─► former node removed, its data deleted
//! ```
//!
//! The node joins under a new ID, because a replica that has lost its votes must never vote again.

mod former_node;
mod member_file;

use std::path::Path;
use std::time::Duration;

use journey_membership::damage::{have_all_quorums, reports_of};
use journey_node::clock::monotonic_now;
use journey_node::health::Health;
use journey_node::node_error::NodeError;
use journey_node::supervisor::Supervisor;
use journey_storage::RebuildFiles;
use journey_transport::Dialer;

use self::former_node::FormerNode;
use self::member_file::{Member, MemberFile};
use super::context::NodeContext;
use crate::config::Config;

/// How long the other nodes may take to elect leaders without this one.
const QUORUM_WAIT_MAX: Duration = Duration::from_secs(10);
/// Interval between polls of the other nodes during that time.
const QUORUM_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Asks the next start for a rebuild. Returns `false` if the node has too few peers, or if the
/// previous rebuild has not finished, which indicates a failing disk.
pub(crate) fn request(data_dir: &Path) -> bool {
    let files = RebuildFiles::of(data_dir);
    files.member().is_some() && !files.holds_damaged() && files.set_requested(true).is_ok()
}

/// Moves the data aside if a rebuild is requested and safe. Returns the configuration to start
/// with: during a rebuild, the former peers are the first seeds, so that no new cluster is created.
pub(super) async fn prepare(
    config: &Config,
    dialer: &Dialer,
    health: &Health,
) -> Result<Config, NodeError> {
    let files = RebuildFiles::of(&config.data_dir);
    if files.is_half_moved() {
        files.move_aside()?;
    } else if files.is_requested() {
        health.awaits("checking that the other nodes can replace its damaged data".to_owned());
        let has_peer_port = config.cluster.peer_listen.address().is_some();
        if let Some(member) = Member::parse(files.member()).filter(|_| has_peer_port)
            && is_dispensable(&member, dialer).await
        {
            files.move_aside()?;
            tracing::warn!("damaged data moved to damaged/; rejoining the cluster as a new node");
        } else {
            files.set_requested(false)?;
            tracing::error!("damaged data kept, because the other nodes lack a quorum without it");
        }
    }
    let mut config = config.clone();
    if let Some(former) = Member::parse(files.former_member()) {
        config
            .cluster
            .join
            .retain(|seed| !former.peers.contains(seed));
        config.cluster.join.splice(..0, former.peers);
    }
    Ok(config)
}

async fn is_dispensable(member: &Member, dialer: &Dialer) -> bool {
    let deadline = monotonic_now() + QUORUM_WAIT_MAX;
    while monotonic_now() < deadline {
        let reports = reports_of(dialer, member.cluster, &member.peers).await;
        if have_all_quorums(&reports, member.n_partitions) {
            return true;
        }
        tokio::time::sleep(QUORUM_POLL_INTERVAL).await;
    }
    false
}

/// Starts the job that keeps a rebuild possible, and the one that finishes a rebuild.
pub(super) fn spawn_jobs(jobs: &Supervisor, config: &Config, context: &NodeContext) {
    let files = RebuildFiles::of(&config.data_dir);
    let is_of_cluster = |it: &Member| it.cluster == context.identity.origin.cluster_id;
    if let Some(former) = Member::parse(files.former_member()).filter(is_of_cluster) {
        jobs.spawn(FormerNode {
            former,
            files: files.clone(),
            metadata: context.metadata.clone(),
            dialer: context.local_member.directory.dialer(),
        });
    }
    jobs.spawn(MemberFile {
        files,
        own: context.node,
        cluster: context.identity.origin.cluster_id,
        layout: context.layout.clone(),
        changes: context.metadata.watch(),
    });
}
