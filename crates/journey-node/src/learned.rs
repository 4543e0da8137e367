//! Collects the learned models of all partitions.

use journey_codec::decode_counts;
use journey_customer::Learned;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_types::JourneyId;
use tonic::Status;

use crate::error::internal;
use crate::internal_client::InternalClient;
use crate::node::Node;
use crate::router::scope::RequestScope;

/// Sums the learned models of all partitions.
///
/// # Errors
/// When a leader is unavailable, or its response cannot be decoded.
pub async fn gather(node: &Node) -> Result<Learned, Status> {
    let scatter = node.scatter(&RequestScope::default()).await?;
    let mut parts: Vec<_> = scatter
        .here
        .iter()
        .flat_map(PartitionHandle::learned_sums)
        .collect();
    let call =
        |channel, request| async { InternalClient::new(node, channel).get_sums(request).await };
    for (subject, counts) in scatter
        .ask(node, &wire::GetSumsRequest {}, call)
        .await?
        .into_iter()
        .flat_map(|it| it.counts)
    {
        let subject = JourneyId::new(subject).map_err(internal)?;
        parts.extend(
            decode_counts(&counts)
                .map_err(internal)?
                .learned
                .into_iter()
                .map(|(key, sums)| (subject.clone(), key, sums)),
        );
    }
    Ok(Learned::of(parts))
}
