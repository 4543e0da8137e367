//! Cluster membership: joining, finding peers, placing replicas, transferring leadership and the
//! cluster clock.
//!
//! This crate never reads or changes a customer.
//!
//! ```text
//!   join ──► metadata group ──► controller (plans placement) ──► reconciler (moves replicas)
//! ```
//!
//! Entry points: [`membership::ClusterJoin`] and [`spawn_all`].

mod bulk_transfer;
pub mod cluster_clock;
mod coordinator_api;
pub mod damage;
pub mod directory;
mod discovery;
mod identify;
mod leadership_drain;
mod leadership_transfer;
pub mod local_member;
pub mod members;
pub mod membership;
mod membership_controller;
pub mod partition_leadership;
pub mod parts;
pub mod reconciler;
mod report;
mod routes;
mod status_source;
#[cfg(test)]
mod test_node;
pub mod transfer_before_stop;

use std::sync::Arc;

use journey_node::routes::RouteTable;
use journey_node::supervisor::Supervisor;
use tokio::sync::watch;

use cluster_clock::Clocks;
use leadership_drain::LeadershipDrain;
use membership_controller::MembershipController;
use parts::MembershipParts;
use reconciler::Reconciler;
use routes::RouteUpdates;

/// Starts the jobs that maintain the cluster, and returns the route table that they update.
pub fn spawn_all(
    supervisor: &Supervisor,
    parts: &MembershipParts,
) -> watch::Receiver<Arc<RouteTable>> {
    let updates = RouteUpdates::new(parts);
    let routes = updates.subscribe();
    parts.partitions.set_routes(routes.clone());
    supervisor.spawn(updates);
    supervisor.spawn(Reconciler::new(parts));
    supervisor.spawn(LeadershipDrain::new(parts));
    supervisor.spawn(MembershipController::new(parts));
    supervisor.spawn(Clocks::new(parts));
    routes
}
