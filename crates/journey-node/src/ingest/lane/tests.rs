//! The responses of a lane whose other end answers, stops, fails or freezes.

use journey_proto::v1::ingest_service_server::{IngestService, IngestServiceServer};
use journey_types::NodeId;
use tokio::net::TcpListener;
use tokio::time::Instant;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status, Streaming};

use super::*;
use crate::router::channels::ForwardChannels;
use crate::routes::Leader;

/// Answers `n_answered` batches, and ends the stream when the next one arrives.
struct FakeNode {
    n_answered: u64,
    ends_with_error: bool,
}

#[tonic::async_trait]
impl IngestService for FakeNode {
    async fn ingest(
        &self,
        _request: Request<wire::IngestRequest>,
    ) -> Result<Response<wire::IngestResponse>, Status> {
        Err(Status::unimplemented("lanes are streams"))
    }

    type IngestStreamStream =
        futures::stream::BoxStream<'static, Result<wire::IngestStreamResponse, Status>>;

    async fn ingest_stream(
        &self,
        request: Request<Streaming<wire::IngestStreamRequest>>,
    ) -> Result<Response<Self::IngestStreamStream>, Status> {
        assert!(request.metadata().contains_key("journey-hop"));
        let (n_answered, ends_with_error) = (self.n_answered, self.ends_with_error);
        let answers = request.into_inner().map_while(move |batch| {
            let batch = batch.ok()?;
            if batch.batch > n_answered {
                return ends_with_error.then(|| Err(Status::unavailable("the node failed")));
            }
            Some(Ok(wire::IngestStreamResponse {
                batch: batch.batch,
                results: batch.events.iter().map(|it| result_of(&it.id)).collect(),
            }))
        });
        Ok(Response::new(Box::pin(answers)))
    }
}

fn result_of(id: &str) -> wire::EventResult {
    wire::EventResult {
        message: id.to_owned(),
        ..Default::default()
    }
}

fn answered(id: &str) -> LaneResponse {
    LaneResponse::Results(vec![result_of(id)])
}

fn lane_at(listener: &TcpListener) -> Lane {
    let leader = Leader {
        node: NodeId::new(2),
        address: listener.local_addr().unwrap().to_string(),
    };
    let channels = ForwardChannels::new(journey_transport::Dialer::default());
    Lane::open(channels.of(&leader).unwrap())
}

async fn lane_to(n_answered: u64, ends_with_error: bool) -> Lane {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let lane = lane_at(&listener);
    let node = FakeNode {
        n_answered,
        ends_with_error,
    };
    let server = tonic::transport::Server::builder()
        .add_service(IngestServiceServer::new(node))
        .serve_with_incoming(TcpListenerStream::new(listener));
    tokio::spawn(server);
    lane
}

fn send(lane: &Lane, id: &str) -> oneshot::Receiver<LaneResponse> {
    let event = wire::CustomerEvent {
        id: id.to_owned(),
        ..Default::default()
    };
    lane.send(vec![event], IngestMode::Live)
}

#[tokio::test]
async fn each_share_gets_its_own_response_even_after_an_abandoned_share() {
    let lane = lane_to(3, true).await;
    let first = send(&lane, "1");
    drop(send(&lane, "2"));
    let third = send(&lane, "3");
    let retired = lane.retired.clone();
    drop(lane);
    assert_eq!(first.await.unwrap(), answered("1"));
    assert_eq!(third.await.unwrap(), answered("3"));
    retired.cancelled().await;
}

#[tokio::test]
async fn after_an_error_the_outcome_of_sent_shares_is_unknown() {
    let lane = lane_to(1, true).await;
    assert_eq!(send(&lane, "1").await.unwrap(), answered("1"));
    let (second, third) = (send(&lane, "2"), send(&lane, "3"));
    assert!(second.await.is_err());
    assert!(third.await.is_err());
    lane.retired.cancelled().await;
    assert_eq!(send(&lane, "4").await.unwrap(), LaneResponse::Unread);
}

#[tokio::test]
async fn after_a_graceful_end_unanswered_shares_are_unread() {
    let lane = lane_to(1, false).await;
    let shares = ["1", "2", "3"].map(|id| send(&lane, id));
    let responses = futures::future::try_join_all(shares).await.unwrap();
    assert_eq!(
        responses,
        [answered("1"), LaneResponse::Unread, LaneResponse::Unread]
    );
}

#[tokio::test]
async fn a_lane_to_a_frozen_node_ends_before_its_deadline() {
    // The kernel of a frozen process accepts connections too.
    let frozen = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (lane, begun) = (lane_at(&frozen), Instant::now());
    assert_eq!(send(&lane, "1").await.unwrap(), LaneResponse::Unread);
    let elapsed = begun.elapsed();
    assert!(elapsed < FORWARD_ANSWER_MAX, "{elapsed:?}");
}
