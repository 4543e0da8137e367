//! Distinguishes a former leader that is slow from one that is frozen or cut off.

use std::collections::BTreeMap;

use journey_transport::Dialer;
use journey_types::NodeId;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use crate::limits::FORWARD_REPLACED_GRACE;
use crate::member_calls;

/// Probes other nodes. Concurrent requests share one probe.
#[derive(Debug)]
pub(crate) struct Liveness {
    dialer: Dialer,
    /// When the last probe of each node ended, and whether the node responded.
    probes: Mutex<BTreeMap<NodeId, (Instant, bool)>>,
}

impl Liveness {
    pub(crate) fn new(dialer: Dialer) -> Self {
        Self {
            dialer,
            probes: Mutex::default(),
        }
    }

    /// Whether the node responds on its peer port, which stays open while its API drains.
    pub(crate) async fn responds(&self, node: NodeId, peer_address: &str) -> bool {
        let mut probes = self.probes.lock().await;
        probes.retain(|_, (at, _)| at.elapsed() < FORWARD_REPLACED_GRACE);
        if let Some((_, has_responded)) = probes.get(&node) {
            return *has_responded;
        }
        let report = member_calls::report(&self.dialer, peer_address, false);
        let has_responded = matches!(timeout(FORWARD_REPLACED_GRACE, report).await, Ok(Ok(_)));
        probes.insert(node, (Instant::now(), has_responded));
        has_responded
    }
}
