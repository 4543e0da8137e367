//! Reads the erasure counts of many partitions with one call to each leader.
//!
//! The erasure status relies on these counts, so they are read like any other linearizable read.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::{join, join_all};
use journey_partition::PartitionHandle;
use journey_proto::internal::node_service_client::NodeServiceClient;
use journey_proto::internal::{ErasureCounts, GetErasureCountsRequest};
use journey_types::PartitionId;
use tokio::time::timeout;

use crate::node::Node;
use crate::router::scope::{RequestScope, peer_request};
use crate::routes::{Leader, Target};

/// Timeout for another node's counts, so that one node does not delay the others.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// Timeout for a partition to confirm its leadership, and again for its lock. Both fit into a
/// call, so one stuck partition does not hide the counts of the others.
const PARTITION_TIMEOUT: Duration = Duration::from_millis(750);

/// Returns the count of each of these partitions whose leader responds in time.
pub async fn poll(node: &Node, partitions: &BTreeSet<String>) -> ErasureCounts {
    let mut remote: BTreeMap<Leader, BTreeSet<PartitionId>> = BTreeMap::new();
    let mut local = Vec::new();
    for number in partitions.iter().filter_map(|it| it.parse().ok()) {
        let partition = PartitionId::new(number);
        if let Some(Target::There(leader)) = node.target(partition) {
            remote.entry(leader).or_default().insert(partition);
        } else {
            local.push(partition);
        }
    }
    let calls = remote.iter().map(|(leader, partitions)| async move {
        let call = |channel| async move {
            let partitions = partitions.iter().map(|it| it.get()).collect();
            let request = peer_request(GetErasureCountsRequest { partitions }, &[]);
            let mut service = NodeServiceClient::new(channel);
            service.get_erasure_counts(request).await
        };
        let response = Box::pin(node.try_forward(leader, partitions, &call));
        timeout(CALL_TIMEOUT, response).await.ok()?.ok()
    });
    let (mut counts, responses) = join(read_local(node, local), join_all(calls)).await;
    for response in responses.into_iter().flatten() {
        counts.erasures.extend(response.erasures);
    }
    counts
}

/// Returns the count of each of these partitions that this node leads.
pub async fn read_local(node: &Node, partitions: Vec<PartitionId>) -> ErasureCounts {
    let scope = &RequestScope::default();
    let confirmed = partitions.into_iter().map(|partition| async move {
        match timeout(PARTITION_TIMEOUT, node.reader_of(scope, partition)).await {
            Ok(Ok(Target::Here(handle))) => Some(handle),
            Ok(Ok(Target::There(_)) | Err(_)) | Err(_) => None,
        }
    });
    let handles = join_all(confirmed).await;
    let count = |it: &PartitionHandle| {
        let n_erasures = it.n_erasures_within(PARTITION_TIMEOUT)?;
        Some((it.partition().get(), n_erasures))
    };
    let read = move || handles.iter().flatten().filter_map(count).collect();
    let erasures = tokio::task::spawn_blocking(read).await.unwrap_or_default();
    ErasureCounts { erasures }
}
