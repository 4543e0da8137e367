//! Finds producers whose watermarks differ between partitions.
//!
//! The partitions of a backup are marked at slightly different times. After a restore, some of them
//! therefore lack events that are below another partition's watermark.

use std::collections::BTreeMap;

use journey_proto::v1::{Source, SourceState};
use journey_types::{PartitionId, Position};
use tokio::time::{Instant, sleep};
use tonic::Status;

use super::convert::position_from_wire;
use super::list;
use crate::limits::{READ_PAUSE, WATERMARK_LAG_MAX};
use crate::node::Node;
use crate::router::scope::RequestScope;
use crate::sources::report;

/// Positions by producer and source partition.
type Watermarks = BTreeMap<(String, u64), Position>;

/// Returns a producer whose highest watermark does not reach all partitions in time.
///
/// # Errors
/// When a leader is unavailable.
pub async fn find_lagging(node: &Node) -> Result<Option<String>, Status> {
    let mut highest = Watermarks::new();
    for partition in (0..node.n_partitions()).map(PartitionId::new) {
        let scope = RequestScope {
            only: Some([partition].into()),
            ..RequestScope::default()
        };
        for (key, next) in lowest(node, &scope).await? {
            let known = highest.entry(key).or_default();
            *known = next.max(*known);
        }
    }
    let listed = Box::pin(report::of_cluster(node, "")).await?;
    for source in &listed.sources {
        if listed.gaps.is_empty() && is_idle_directory(source) {
            highest.retain(|(producer, _), _| *producer != source.name);
        }
    }
    let deadline = Instant::now() + WATERMARK_LAG_MAX;
    loop {
        let mut current = lowest(node, &RequestScope::default()).await?.into_iter();
        let lagging = current.find(|(key, next)| Some(next) < highest.get(key));
        if lagging.is_none() || Instant::now() >= deadline {
            return Ok(lagging.map(|((producer, _), _)| producer));
        }
        sleep(READ_PAUSE).await;
    }
}

/// A directory source without unread files never sends an old position again, because each file
/// gets a new serial. The watermarks of a directory that was replaced stay unequal forever.
fn is_idle_directory(source: &Source) -> bool {
    source.state() == SourceState::Reading
        && source.lag == 0
        && source.nodes.iter().all(|on| {
            on.kind == "folder" && matches!(on.state(), SourceState::Reading | SourceState::Standby)
        })
}

async fn lowest(node: &Node, scope: &RequestScope) -> Result<Watermarks, Status> {
    let mut found = Watermarks::new();
    for producer in list(node, scope, "").await? {
        for watermark in producer.watermarks {
            let key = (producer.name.clone(), watermark.track);
            found.insert(key, position_from_wire(watermark.next));
        }
    }
    Ok(found)
}
