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

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};

pub(crate) fn routes() -> Router<App> {
    let node = view(node::show).merge(change(node_change::carry_out));
    let partition = view(partition::show).merge(change(leadership::transfer));
    let upgrade = view(upgrade::show).merge(change(upgrade::finalize));
    Router::new()
        .route(routes::CLUSTER, view(overview::show))
        .route(routes::NODE, node)
        .route(routes::PARTITION, partition)
        .route(routes::UPGRADE, upgrade)
}

fn node_address(node: u64) -> String {
    routes::node(&node.to_string())
}

fn partition_address(partition: u32) -> String {
    routes::partition(&partition.to_string())
}

#[cfg(test)]
mod tests;
