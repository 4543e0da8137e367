//! Connections to other nodes: one for each, made when it is first needed, dropped
//! when the node is gone.

use std::collections::BTreeMap;

use journey_transport::{CallChannel, Dialer};
use parking_lot::Mutex;
use tonic::transport::Endpoint;

use crate::error::ServerError;
use crate::limits::{
    FORWARD_CHANNELS_MAX, FORWARD_CONNECT_MAX, FORWARD_KEEPALIVE_ANSWER_MAX,
    FORWARD_KEEPALIVE_INTERVAL,
};
use crate::routes::Leader;

/// The pool.
#[derive(Debug)]
pub struct ForwardChannels {
    dialer: Dialer,
    cluster_id: Option<u64>,
    by_address: Mutex<BTreeMap<String, CallChannel>>,
}

impl ForwardChannels {
    pub fn new(dialer: Dialer) -> Self {
        Self {
            dialer,
            cluster_id: None,
            by_address: Mutex::default(),
        }
    }

    /// Makes the API of any other cluster reject the calls.
    pub(crate) const fn in_cluster(mut self, cluster_id: Option<u64>) -> Self {
        self.cluster_id = cluster_id;
        self
    }

    /// The connection to a node; requests share it.
    pub fn of(&self, leader: &Leader) -> Result<CallChannel, ServerError> {
        let mut by_address = self.by_address.lock();
        if let Some(channel) = by_address.get(&leader.address) {
            return Ok(channel.clone());
        }
        if by_address.len() >= FORWARD_CHANNELS_MAX {
            // Nodes that left, mostly: whoever is still needed is connected again.
            by_address.clear();
        }
        let address = format!("http://{}", leader.address);
        let endpoint =
            Endpoint::from_shared(address).map_err(|error| ServerError::Unavailable {
                reason: format!(
                    "the address `{}` of node {} is invalid: {error}",
                    leader.address, leader.node
                ),
            })?;
        let endpoint = endpoint
            .connect_timeout(FORWARD_CONNECT_MAX)
            .tcp_nodelay(true)
            // A node that is frozen or cut off does not close its connections. Only connections
            // with open calls are pinged, or every node would ping every other node.
            .http2_keep_alive_interval(FORWARD_KEEPALIVE_INTERVAL)
            .keep_alive_timeout(FORWARD_KEEPALIVE_ANSWER_MAX)
            .initial_stream_window_size(1 << 20)
            .initial_connection_window_size(4 << 20);
        let channel = self
            .dialer
            .connect_lazy(&endpoint)
            .in_cluster(self.cluster_id);
        by_address.insert(leader.address.clone(), channel.clone());
        Ok(channel)
    }
}
