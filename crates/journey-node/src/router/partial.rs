//! Partial results: reads the available partitions, and names the others.
//!
//! ```text
//!   read the scope ──────────────────────────────────────► result
//!      └─ still running? probe each leader ─► some stay unavailable ─► read the rest instead
//! ```

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use journey_proto::v1 as wire;
use journey_proto::v1::workspace_service_client::WorkspaceServiceClient;
use journey_types::PartitionId;
use tokio::time::{Instant, sleep, timeout};
use tonic::Status;

use super::outages::PROBE_TIMEOUT;
use super::scope::{RequestScope, peer_request};
use crate::node::Node;
use crate::routes::Target;

/// Delay before each round of probes. Most reads finish sooner, and then nothing is probed.
const PROBE_DELAY: Duration = Duration::from_millis(250);

impl Node {
    /// Like [`Self::read`]. With `allow_partial`, omits unavailable partitions from the scope of
    /// `attempt`, and returns their numbers. Never use it for an automatic decision.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub async fn read_partial<T, F>(
        &self,
        scope: &RequestScope,
        allow_partial: bool,
        attempt: impl Fn(RequestScope) -> F,
    ) -> Result<(T, Vec<u32>), Status>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let may_omit = allow_partial && !scope.is_forwarded && !self.routes().is_alone();
        let mut missing = BTreeSet::new();
        if may_omit {
            missing = self.outages.missing(self.n_partitions());
        }
        loop {
            let mut rest = scope.clone();
            if !missing.is_empty() {
                let others = self.partition_ids().filter(|it| !missing.contains(it));
                rest.only = Some(others.collect());
            }
            let read = Box::pin(self.read(scope, || attempt(rest.clone())));
            missing = tokio::select! {
                biased;
                result = read => {
                    let result = result?;
                    self.outages.note_responses(|it| rest.means(it));
                    return Ok((result, missing.iter().map(|it| it.get()).collect()));
                }
                more = self.until_more_missing(&missing), if may_omit => more,
            };
        }
    }

    /// Probes until a further partition may be omitted, and returns all that are omitted then.
    fn until_more_missing<'a>(
        &'a self,
        known: &'a BTreeSet<PartitionId>,
    ) -> BoxFuture<'a, BTreeSet<PartitionId>> {
        Box::pin(async move {
            loop {
                sleep(PROBE_DELAY).await;
                self.probe_if_due().await;
                let mut missing = self.outages.missing(self.n_partitions());
                missing.extend(known);
                if missing.len() > known.len() && missing.len() < self.n_partitions() as usize {
                    return missing;
                }
            }
        })
    }

    /// Records the partitions that serve no reads. Concurrent reads share one round, because a round
    /// makes one call for each partition. They do not queue for it, which is slow on a busy node.
    async fn probe_if_due(&self) {
        let Ok(mut due_at) = self.outages.next_round_at.try_lock() else {
            return;
        };
        if due_at.is_some_and(|at| Instant::now() < at) {
            return;
        }
        let probed_at = Instant::now();
        let probes: Vec<_> = self.partition_ids().map(|it| self.probe(it)).collect();
        let failed: Vec<_> = join_all(probes).await.into_iter().flatten().collect();
        // Recorded last, so that an early failure does not expire while another probe times out.
        for partition in &failed {
            self.outages.note_failure(*partition, probed_at);
        }
        // Without a failure, the reads are only slow.
        let pause = if failed.is_empty() {
            PROBE_TIMEOUT
        } else {
            PROBE_DELAY
        };
        *due_at = Some(Instant::now() + pause);
    }

    /// Returns the partition if its leader serves no reads.
    async fn probe(&self, partition: PartitionId) -> Option<PartitionId> {
        if timeout(PROBE_TIMEOUT, self.serves_reads(partition)).await != Ok(true) {
            return Some(partition);
        }
        self.outages.note_responses(|it| it == partition);
        None
    }

    async fn serves_reads(&self, partition: PartitionId) -> bool {
        // Every release serves this call, from memory.
        let call = |channel| async move {
            let request = wire::ListWorkspacesRequest {
                page_size: 1,
                ..Default::default()
            };
            let request = peer_request(request, &[partition]);
            let mut service = WorkspaceServiceClient::new(channel);
            service.list_workspaces(request).await
        };
        match self.reader_of(&RequestScope::default(), partition).await {
            Ok(Target::Here(_)) => true,
            Ok(Target::There(leader)) => self.forward(partition, leader, call).await.is_ok(),
            Err(_) => false,
        }
    }
}
