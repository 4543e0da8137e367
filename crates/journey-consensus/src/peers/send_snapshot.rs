//! Sends a snapshot over a dedicated, rate-limited connection.

use std::time::Duration;

use bytes::Bytes;
use journey_proto::internal::peer_client::PeerClient;
use journey_proto::internal::{
    SnapshotAnswer, SnapshotChunk, SnapshotOpening, SnapshotPart, snapshot_answer, snapshot_part,
};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Endpoint;

use super::{Peers, Recipient, convert};
use crate::limits::{
    PEER_CONNECT_WAIT_MAX, PEER_WINDOW_SIZE_BYTES, SNAPSHOT_BYTES_PER_SECOND_MAX,
    SNAPSHOT_INSTALL_WAIT_MAX, SNAPSHOT_PIECES_BUFFERED_MAX, SNAPSHOT_STALL_MAX,
};
use crate::raft_types::Vote;
use crate::state_machine::{SnapshotPiece, SnapshotSource};

impl Peers {
    /// Sends a snapshot, waits for its installation and returns the receiver's vote. The source is
    /// held until then, which retains the log after the snapshot.
    pub(super) async fn send_snapshot(
        &self,
        to: Recipient,
        vote: &Vote,
        position: Bytes,
        source: Box<dyn SnapshotSource>,
    ) -> Result<Vote, String> {
        let Recipient { group, replica } = to;
        let address = self.address(group, replica);
        let address = address.map_err(|fault| fault.to_string())?;
        let Ok(_turn) = self.inner.snapshots.try_acquire() else {
            return Err("too many snapshots are being sent; it will be retried".to_owned());
        };
        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|error| error.to_string())?
            .connect_timeout(PEER_CONNECT_WAIT_MAX)
            .tcp_nodelay(true)
            .initial_stream_window_size(PEER_WINDOW_SIZE_BYTES)
            .initial_connection_window_size(PEER_WINDOW_SIZE_BYTES);
        let dialer = self.inner.directory.dialer();
        let channel = dialer.connect(&endpoint).await;
        let channel = channel.map_err(|error| format!("{address}: {error}"))?;
        let opening = SnapshotOpening {
            cluster: self.inner.directory.cluster().unwrap_or(0),
            group: group.get(),
            replica: replica.get(),
            vote: Some(convert::vote_to_wire(vote)),
            position,
        };
        tracing::info!(group_id = %group, replica_id = %replica, peer = %address, "sending a snapshot");
        let (outgoing, parts) = mpsc::channel(SNAPSHOT_PIECES_BUFFERED_MAX);
        let mut client = PeerClient::new(channel);
        let answered = client.send_snapshot(ReceiverStream::new(parts));
        let sending = pump(opening, source, outgoing);
        tokio::pin!(answered, sending);
        // The receiver may reject the snapshot before it is fully sent.
        let (sent, early) = tokio::select! {
            sent = &mut sending => (sent, None),
            answer = &mut answered => (Ok(None), Some(answer)),
        };
        // Hold the source until the response, to retain the entries after the snapshot.
        let _source = sent?;
        let answer = match early {
            Some(answer) => answer,
            None => timeout(SNAPSHOT_INSTALL_WAIT_MAX, answered)
                .await
                .map_err(|_| {
                    format!("{address}: not installed in {SNAPSHOT_INSTALL_WAIT_MAX:?}")
                })?,
        };
        let answer = answer.map_err(|status| format!("{address}: {}", status.message()))?;
        outcome_of(answer.into_inner())
    }
}

fn outcome_of(answer: SnapshotAnswer) -> Result<Vote, String> {
    match answer.outcome {
        Some(snapshot_answer::Outcome::Vote(vote)) => convert::vote_of(Some(vote)),
        Some(snapshot_answer::Outcome::Refused(reason)) => Err(reason),
        None => Err("this release does not support the response to the snapshot".to_owned()),
    }
}

/// Streams the pieces within the rate limit, then returns the source.
async fn pump(
    opening: SnapshotOpening,
    mut source: Box<dyn SnapshotSource>,
    outgoing: mpsc::Sender<SnapshotPart>,
) -> Result<Option<Box<dyn SnapshotSource>>, String> {
    send(&outgoing, snapshot_part::Body::Opening(opening)).await?;
    let mut due = Instant::now();
    loop {
        let (back, piece) = tokio::task::spawn_blocking(move || {
            let piece = source.next_piece();
            (source, piece)
        })
        .await
        .map_err(|error| format!("reading the snapshot failed: {error}"))?;
        source = back;
        let Some(piece) = piece? else {
            return Ok(Some(source));
        };
        due = due.max(Instant::now()) + pace_of(piece.bytes.len());
        send(&outgoing, snapshot_part::Body::Chunk(chunk_of(piece))).await?;
        sleep_until(due).await;
    }
}

fn pace_of(size_bytes: usize) -> Duration {
    let size_bytes = u32::try_from(size_bytes).unwrap_or(u32::MAX);
    Duration::from_secs_f64(f64::from(size_bytes) / f64::from(SNAPSHOT_BYTES_PER_SECOND_MAX))
}

fn chunk_of(piece: SnapshotPiece) -> SnapshotChunk {
    SnapshotChunk {
        offset: piece.offset,
        crc32c: crc32c::crc32c(&piece.bytes),
        bytes: piece.bytes,
        is_last: piece.is_last,
    }
}

async fn send(
    outgoing: &mpsc::Sender<SnapshotPart>,
    body: snapshot_part::Body,
) -> Result<(), String> {
    let part = SnapshotPart { body: Some(body) };
    match timeout(SNAPSHOT_STALL_MAX, outgoing.send(part)).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(_)) => Err("the receiver closed the stream".to_owned()),
        Err(_) => Err(format!(
            "the receiver accepted no data for {SNAPSHOT_STALL_MAX:?}"
        )),
    }
}
