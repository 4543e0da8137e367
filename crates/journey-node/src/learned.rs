//! Collects the learned models of all partitions.

use std::collections::BTreeMap;

use journey_codec::{decode_counts, encode_counts};
use journey_customer::insight::{Learned, ModelKey, Sums};
use journey_customer::reporting::JourneyCounts;
use journey_partition::PartitionHandle;
use journey_proto::internal::node_service_client::NodeServiceClient;
use journey_proto::internal::{GetSumsRequest, GetSumsResponse};
use journey_types::JourneyId;
use tonic::Status;

use crate::error::{ServerError, internal};
use crate::limits::LEARNED_SIZE_BYTES_MAX;
use crate::node::Node;
use crate::router::scope::RequestScope;

/// The sums of one model in one or more partitions.
type Part = (JourneyId, ModelKey, Sums);

/// Adds up the sums of the partitions in `scope`, for all workspaces.
///
/// # Errors
/// When a leader is unavailable, or its response cannot be decoded.
pub async fn gather(node: &Node, scope: &RequestScope) -> Result<GetSumsResponse, Status> {
    let scope = RequestScope {
        only: scope.only.clone(),
        ..RequestScope::default()
    };
    let scatter = node.scatter(&scope).await?;
    let mut parts = parts_here(&scatter.here);
    let call = |channel, request| async {
        NodeServiceClient::new(channel)
            .max_decoding_message_size(LEARNED_SIZE_BYTES_MAX)
            .get_sums(request)
            .await
    };
    for there in scatter.ask(node, &GetSumsRequest {}, call).await? {
        parts.extend(decode(there)?);
    }
    Ok(encode(parts))
}

/// Adds up the sums of these partitions.
#[must_use]
pub fn sums_here(partitions: &[PartitionHandle]) -> GetSumsResponse {
    encode(parts_here(partitions))
}

/// Solves the models.
///
/// # Errors
/// When the sums cannot be decoded.
pub fn models(sums: GetSumsResponse) -> Result<Learned, ServerError> {
    decode(sums).map(Learned::of)
}

fn parts_here(partitions: &[PartitionHandle]) -> Vec<Part> {
    let partitions = partitions.iter();
    partitions.flat_map(PartitionHandle::learned_sums).collect()
}

fn encode(parts: Vec<Part>) -> GetSumsResponse {
    let mut all: BTreeMap<JourneyId, JourneyCounts> = BTreeMap::new();
    for (subject, key, sums) in parts {
        let learned = &mut all.entry(subject).or_default().learned;
        learned.entry(key).or_default().add(&sums);
    }
    let counts = all.iter();
    let counts = counts.map(|(subject, it)| (subject.to_string(), encode_counts(it)));
    GetSumsResponse {
        counts: counts.collect(),
    }
}

fn decode(sums: GetSumsResponse) -> Result<Vec<Part>, ServerError> {
    let mut parts = Vec::new();
    for (subject, counts) in sums.counts {
        let subject = JourneyId::new(subject).map_err(internal)?;
        for (key, sums) in decode_counts(&counts).map_err(internal)?.learned {
            parts.push((subject.clone(), key, sums));
        }
    }
    Ok(parts)
}
