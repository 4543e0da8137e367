//! Announces this node's current addresses to the metadata group.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{MetadataError, MetadataHandle, NewNode, NodeMembership, NodePlace};
use journey_node::job::{Job, JobSpec, Next};
use journey_node::member_calls;
use journey_types::NodeId;
use tokio_util::sync::CancellationToken;
use tonic::Code;

use super::ASK_INTERVAL;
use crate::directory::NodeDirectory;

/// Reports this node's current addresses until the metadata contains them.
#[derive(Clone)]
pub(super) struct Announcement {
    pub(super) metadata: MetadataHandle,
    pub(super) directory: Arc<NodeDirectory>,
    pub(super) member: NodeMembership,
    pub(super) node: NewNode,
    pub(super) seeds: Vec<String>,
}

impl Job for Announcement {
    fn spec(&self) -> JobSpec {
        JobSpec::new("address-announcement")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if self.is_known() {
            return Next::Done;
        }
        // Through the log if the leader reaches this node, and otherwise by calling the others.
        let told = tell_place(&self.metadata, self.member.node, &self.node.place).await;
        if told.is_ok() || self.ask_others().await {
            return Next::After(Duration::ZERO);
        }
        Next::After(ASK_INTERVAL)
    }
}

impl Announcement {
    fn is_known(&self) -> bool {
        let current = self.metadata.current();
        let record = current.node(self.member.node);
        record.is_none_or(|record| record.place == self.node.place)
    }

    async fn ask_others(&self) -> bool {
        let others = self.directory.others().into_iter();
        let mut addresses: BTreeSet<String> = others
            .map(|node| node.peer_address.as_str().to_owned())
            .collect();
        addresses.extend(self.seeds.iter().cloned());
        addresses.remove(&self.node.place.peer_address);
        for address in &addresses {
            let dialer = self.directory.dialer();
            let cluster = self.member.cluster_id;
            let asked = member_calls::join(&dialer, address, &self.node, cluster).await;
            match asked {
                Ok(_) => return true,
                Err(refused) if refused.code() == Code::FailedPrecondition => {
                    let reason = refused.message();
                    tracing::error!(address, reason, "node rejected by the cluster");
                }
                Err(refused) => {
                    tracing::debug!(address, %refused, "failed to announce this node's address")
                }
            }
        }
        false
    }
}

/// Updates this node's metadata record if its addresses have changed.
pub(super) async fn tell_place(
    metadata: &MetadataHandle,
    node: NodeId,
    place: &NodePlace,
) -> Result<(), MetadataError> {
    loop {
        let current = metadata.current();
        let Some(record) = current.node(node) else {
            return Ok(());
        };
        let told = metadata.set_node_place(record.id, record.version, place.clone());
        match told.await {
            Ok(_) => return Ok(()),
            // Retry, because the local copy now includes the conflicting change.
            Err(MetadataError::Conflict { .. })
                if metadata.current().node(node) != Some(record) => {}
            Err(error) => return Err(error),
        }
    }
}
