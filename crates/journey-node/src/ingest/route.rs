//! Where the events of one partition go now: decided here, sent to its leader, or refused.

use journey_partition::Refusal;
use journey_types::PartitionId;

use crate::error::ServerError;
use crate::node::Node;
use crate::router::scope::RequestScope;
use crate::routes::{Leader, Target};

/// Where the events of one partition go.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Route {
    Here,
    There(Leader),
    /// Nowhere: the refusal of each, with the leader's address where it is known.
    Refused(Refusal, String, String),
}

/// Where they go if nothing before them matters.
pub(super) fn current_route(node: &Node, scope: &RequestScope, partition: PartitionId) -> Route {
    match node.target_for(scope, partition) {
        Ok(Target::Here(_)) => Route::Here,
        Ok(Target::There(leader)) => Route::There(leader),
        Err(error) => refused(&error),
    }
}

fn refused(error: &ServerError) -> Route {
    let mut address = String::new();
    if let ServerError::NotLeader {
        leader: Some(leader),
        ..
    } = error
    {
        address.clone_from(&leader.address);
    }
    Route::Refused(Refusal::NotLeader, error.to_string(), address)
}
