//! The cluster's health, its nodes and partitions, and the actions on them.

mod labels;
mod map;
mod node;
mod node_actions;
mod overview;
mod partition;
mod partitions;
mod upgrade;

use axum::Router;

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};

pub(crate) fn routes() -> Router<App> {
    let node = view(node::show).merge(change(node_actions::apply));
    let partition = view(partition::show).merge(change(partition::transfer_leader));
    let upgrade = view(upgrade::show).merge(change(upgrade::finalize));
    Router::new()
        .route(routes::CLUSTER, view(overview::show))
        .route(routes::NODE, node)
        .route(routes::PARTITION, partition)
        .route(routes::UPGRADE, upgrade)
}

#[cfg(test)]
mod tests;
