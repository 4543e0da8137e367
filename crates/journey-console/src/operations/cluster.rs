//! The cluster: how it is as a whole, its nodes and partitions, and what can be changed of them.

mod leadership;
mod map;
mod node;
mod node_change;
mod nodes;
mod overview;
mod partition;
mod partitions;
mod upgrade;
mod words;

use axum::Router;

use crate::shell::address::path;
use crate::shell::app::App;
use crate::shell::live::{change, view};

const CLUSTER: &str = "/console/cluster";
const UPGRADE: &str = "/console/cluster/upgrade";

pub(crate) fn routes() -> Router<App> {
    let node = view(node::show).merge(change(node_change::carry_out));
    let partition = view(partition::show).merge(change(leadership::transfer));
    let upgrade = view(upgrade::show).merge(change(upgrade::finalize));
    Router::new()
        .route(CLUSTER, view(overview::show))
        .route("/console/cluster/nodes/{node}", node)
        .route("/console/cluster/partitions/{partition}", partition)
        .route(UPGRADE, upgrade)
}

fn node_address(node: u64) -> String {
    path(&["console", "cluster", "nodes", &node.to_string()])
}

fn partition_address(partition: u32) -> String {
    path(&["console", "cluster", "partitions", &partition.to_string()])
}

#[cfg(test)]
mod tests;
