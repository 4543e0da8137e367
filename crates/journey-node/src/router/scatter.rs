//! Scatter-gather: splits a request for all partitions by leader.

use std::collections::BTreeMap;
use std::future::Future;

use futures::future::{BoxFuture, join_all, try_join_all};
use journey_partition::PartitionHandle;
use journey_transport::CallChannel;
use journey_types::PartitionId;
use tonic::{Request, Response, Status};

use super::scope::{RequestScope, peer_request};
use crate::access::grant::Workspaces;
use crate::error::ServerError;
use crate::node::Node;
use crate::routes::{Leader, Target};

/// The partitions that are meant, by where they are led.
#[derive(Debug, Default)]
pub struct Scatter {
    /// The partitions that this node leads.
    pub here: Vec<PartitionHandle>,
    /// The other partitions, by leader.
    pub there: BTreeMap<Leader, Vec<PartitionId>>,
    /// What the caller may touch; others are asked for no more.
    pub workspaces: Workspaces,
}

impl Node {
    /// Groups the partitions of a request by leader, for a sum. First waits for the end of a slot
    /// move, so that the sum counts its customers once.
    ///
    /// # Errors
    /// [`ServerError::NotLeader`] for a partition that cannot be asked now.
    pub fn scatter<'a>(
        &'a self,
        scope: &'a RequestScope,
    ) -> BoxFuture<'a, Result<Scatter, ServerError>> {
        Box::pin(async move {
            if !scope.is_forwarded {
                self.await_move_end().await;
            }
            self.scatter_now(scope).await
        })
    }

    /// Like [`Self::scatter`], but does not wait for a slot move.
    pub(crate) async fn scatter_now(&self, scope: &RequestScope) -> Result<Scatter, ServerError> {
        let mut scatter = Scatter {
            workspaces: scope.workspaces.clone(),
            ..Scatter::default()
        };
        let readers = self
            .partitions_in(scope)
            .map(|partition| async move { (partition, self.reader_of(scope, partition).await) });
        for (partition, reader) in join_all(readers).await {
            match reader? {
                Target::Here(handle) => scatter.here.push(handle),
                Target::There(leader) => scatter.there.entry(leader).or_default().push(partition),
            }
        }
        Ok(scatter)
    }
}

impl Scatter {
    /// Calls all other leaders concurrently, each for its own partitions.
    ///
    /// # Errors
    /// Returns the first failure.
    pub async fn ask<M, R, F>(
        &self,
        node: &Node,
        message: &M,
        call: impl Fn(CallChannel, Request<M>) -> F,
    ) -> Result<Vec<R>, Status>
    where
        M: Clone,
        F: Future<Output = Result<Response<R>, Status>>,
    {
        let asked = self.there.iter().map(|(leader, partitions)| {
            let call = &call;
            async move {
                let distinct = partitions.iter().copied().collect();
                let request = || {
                    let mut request = peer_request(message.clone(), partitions);
                    self.workspaces.mark(&mut request);
                    request
                };
                node.try_forward(leader, &distinct, &|channel| call(channel, request()))
                    .await
                    .inspect_err(|status| node.learn_leader(status))
            }
        });
        try_join_all(asked).await
    }
}
