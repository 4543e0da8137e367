//! Sends the result of long work as a stream, and receives such a stream.

use std::time::Duration;

use futures::future::BoxFuture;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1::AnalyzeArchiveResponse;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

/// Interval of empty messages, well below the idle timeouts of proxies.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);
/// Size of one message, well below gRPC's default limit of 4 MiB.
const CHUNK_SIZE_BYTES: usize = 1024 * 1024;
/// Size of a result or of a part of it, which a node holds in memory. With a larger one, the client
/// runs the analysis.
const RESULT_SIZE_BYTES_MAX: usize = 64 * 1024 * 1024;

type Chunk = Result<AnalyzeArchiveResponse, Status>;
/// The stream of a result.
pub type Chunks = ReceiverStream<Chunk>;

/// Runs `work`, which returns the whole result as one message. The work is cancelled when the caller
/// leaves or the node stops.
pub(super) fn stream(node: &Node, work: BoxFuture<'static, Chunk>) -> Chunks {
    let (sender, receiver) = mpsc::channel(2);
    let stopping = node.stopping().clone();
    tokio::spawn(async move {
        let reason = "the node is shutting down".to_owned();
        let sent = tokio::select! {
            sent = send(work, &sender) => sent,
            () = sender.closed() => return,
            () = stopping.cancelled() => Err(ServerError::Unavailable { reason }.into()),
        };
        if let Err(status) = sent {
            drop(sender.send(Err(status)).await);
        }
    });
    ReceiverStream::new(receiver)
}

async fn send(
    mut work: BoxFuture<'static, Chunk>,
    sender: &mpsc::Sender<Chunk>,
) -> Result<(), Status> {
    let mut rest = loop {
        match tokio::time::timeout(HEARTBEAT_INTERVAL, &mut work).await {
            Ok(result) => break result?,
            Err(_) => drop(sender.try_send(Ok(AnalyzeArchiveResponse::default()))),
        }
    };
    if rest.chunk.len() > RESULT_SIZE_BYTES_MAX {
        return Err(Status::unimplemented(
            "the result needs too much memory on a node",
        ));
    }
    while rest.chunk.len() > CHUNK_SIZE_BYTES {
        let next = AnalyzeArchiveResponse {
            chunk: rest.chunk.split_to(CHUNK_SIZE_BYTES),
            ..Default::default()
        };
        drop(sender.send(Ok(next)).await);
    }
    rest.is_last = true;
    drop(sender.send(Ok(rest)).await);
    Ok(())
}

pub(super) async fn receive(
    mut stream: Streaming<AnalyzeArchiveResponse>,
) -> Result<Vec<u8>, Status> {
    let mut result = Vec::new();
    while let Some(message) = stream.message().await? {
        result.extend_from_slice(&message.chunk);
        if message.is_last {
            return Ok(result);
        }
    }
    let reason = "a node ended its part of the analysis early".to_owned();
    Err(ServerError::Unavailable { reason }.into())
}
