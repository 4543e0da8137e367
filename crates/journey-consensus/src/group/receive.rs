//! Stages a snapshot from another replica and has openraft install it.

use std::sync::Arc;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use journey_proto::internal::{
    SnapshotAnswer, SnapshotOpening, SnapshotPart, snapshot_answer, snapshot_part,
};
use openraft::Snapshot;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::time::timeout;
use tonic::Streaming;

use super::running::Running;
use crate::adapter::RaftGroup;
use crate::adapter::{SnapshotContent, meta_of};
use crate::applier::{Received, WeakApplier};
use crate::limits::SNAPSHOT_STALL_MAX;
use crate::peers::{vote_of, vote_to_wire};
use crate::raft_types::Vote;
use crate::record::Position;
use crate::state_machine::{SnapshotPiece, SnapshotSink};

impl Running {
    pub(super) fn receive_snapshot(
        &self,
        opening: SnapshotOpening,
        parts: Streaming<SnapshotPart>,
    ) -> BoxFuture<'static, Result<SnapshotAnswer, String>> {
        let Ok(turn) = Arc::clone(&self.receiving).try_acquire_owned() else {
            let reason = "another snapshot of it is being received".to_owned();
            return std::future::ready(Err(reason)).boxed();
        };
        let raft = self.raft.clone();
        let applier = self.applier.clone();
        let admission = Arc::clone(&self.admission);
        async move {
            let vote = vote_of(opening.vote)?;
            admission.follows(opening.vote)?;
            let own = own_vote(&raft);
            if own > vote {
                return Ok(answer(&own));
            }
            let position = Position::decode(opening.position)
                .map_err(|fault| format!("its position cannot be decoded: {fault}"))?;
            let received = receive(&applier, parts).await?;
            let snapshot = Snapshot {
                meta: meta_of(&position),
                snapshot: SnapshotContent::Received(received),
            };
            let installed = raft.install_full_snapshot(vote, snapshot).await;
            drop(turn);
            let response = installed.map_err(|fatal| fatal.to_string())?;
            Ok(answer(&response.vote))
        }
        .boxed()
    }
}

fn own_vote(raft: &RaftGroup) -> Vote {
    raft.server_metrics().borrow_watched().vote
}

fn answer(vote: &Vote) -> SnapshotAnswer {
    SnapshotAnswer {
        outcome: Some(snapshot_answer::Outcome::Vote(vote_to_wire(vote))),
    }
}

async fn receive(
    applier: &WeakApplier,
    mut parts: Streaming<SnapshotPart>,
) -> Result<Received, String> {
    // Do not hold the applier during the transfer, because a shutdown waits for it.
    let mut sink = applier.upgrade()?.receive_snapshot().await?;
    loop {
        let part = timeout(SNAPSHOT_STALL_MAX, parts.message())
            .await
            .map_err(|_| format!("no data arrived for {SNAPSHOT_STALL_MAX:?}"))?
            .map_err(|status| format!("its stream failed: {}", status.message()))?;
        let part = part.ok_or_else(|| "it ended before its last chunk".to_owned())?;
        let Some(snapshot_part::Body::Chunk(chunk)) = part.body else {
            return Err("it contains a message that is not a chunk".to_owned());
        };
        if crc32c::crc32c(&chunk.bytes) != chunk.crc32c {
            return Err(format!(
                "its chunk at byte {} was corrupted in transit",
                chunk.offset
            ));
        }
        let is_last = chunk.is_last;
        let piece = SnapshotPiece {
            offset: chunk.offset,
            bytes: chunk.bytes,
            is_last,
        };
        sink = blocking(sink, move |sink| sink.take(&piece)).await?;
        if is_last {
            sink = blocking(sink, |sink| sink.finish()).await?;
            return Ok(sink.into_any());
        }
    }
}

async fn blocking(
    mut sink: Box<dyn SnapshotSink>,
    call: impl FnOnce(&mut dyn SnapshotSink) -> Result<(), String> + Send + 'static,
) -> Result<Box<dyn SnapshotSink>, String> {
    let task = tokio::task::spawn_blocking(move || {
        let done = call(sink.as_mut());
        done.map(|()| sink)
    });
    task.await
        .map_err(|error| format!("the receiving task failed: {error}"))?
}
