//! Which node reads what. Of the nodes that have a source, answer and do not fail at it, the first
//! by a hash of both names does; a directory is read by whoever has its lock.
//!
//! No agreement is needed: two that read at once only send the same positions twice.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_node::node::Node;
use journey_node::sources::hosted::HostedSource;
use journey_node::sources::report;
use journey_node::sources::report::own_id;
use journey_node::sources::sink::ClusterSink;
use journey_proto::v1 as wire;
use journey_proto::v1::SourceState;
use journey_sources::{State, run};
use sha2::{Digest as _, Sha256};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::limits::SOURCE_LOOK_INTERVAL;

/// A source that is read here.
struct Running {
    stop: CancellationToken,
    task: JoinHandle<()>,
}

/// Reads this node's share of its sources until it is told to stop.
///
/// # Cancel safety
/// Not safe: sources are read on until `stop` is cancelled.
pub async fn read_sources(node: Arc<Node>, stop: CancellationToken) {
    let sources = node.sources().all();
    let is_shared = |source: &HostedSource| !source.options.kind.is_local();
    let mut running: BTreeMap<usize, Running> = BTreeMap::new();
    while !sources.is_empty() && !stop.is_cancelled() {
        let mut others = Vec::new();
        if sources.iter().any(is_shared) {
            let asked = stop.run_until_cancelled(report::of_others(&node, ""));
            let Some((found, _)) = asked.await else { break };
            others = found;
        }
        // One that has panicked begins again.
        running.retain(|_, it| !it.task.is_finished());
        for (source_idx, source) in sources.iter().enumerate() {
            let name = source.options.name.as_str();
            if !is_shared(source) || !is_left_to_others((name, own_id(&node)), &others) {
                let begin = || begin(&node, source, stop.child_token());
                running.entry(source_idx).or_insert_with(begin);
                continue;
            }
            if let Some(running) = running.remove(&source_idx) {
                tracing::info!(source = name, "source released to another node");
                running.end().await;
            }
            source.progress.lock().stand_by();
        }
        let pause = tokio::time::sleep(SOURCE_LOOK_INTERVAL);
        stop.run_until_cancelled(pause).await;
    }
    for running in running.into_values() {
        running.end().await;
    }
}

fn is_left_to_others((name, own): (&str, u64), others: &[wire::Source]) -> bool {
    let rank = |node: u64| Sha256::digest(format!("{name} {node}"));
    let others = others.iter().filter(|other| other.name == name);
    others.flat_map(|other| &other.nodes).any(|on| {
        let is_in_trouble = matches!(on.state(), SourceState::Failing | SourceState::Waiting);
        !is_in_trouble && rank(on.node) < rank(own)
    })
}

fn begin(node: &Arc<Node>, source: &HostedSource, stop: CancellationToken) -> Running {
    source.progress.lock().state = State::Starting;
    let (node, options) = (Arc::clone(node), Arc::clone(&source.options));
    let (progress, until) = (Arc::clone(&source.progress), stop.clone());
    let task = tokio::spawn(async move {
        let sink = ClusterSink::new(&node, &options);
        run(&options, &sink, &progress, &until).await;
    });
    Running { stop, task }
}

impl Running {
    async fn end(self) {
        self.stop.cancel();
        // A panic has told of itself.
        drop(self.task.await);
    }
}
