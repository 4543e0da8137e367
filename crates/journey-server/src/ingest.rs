//! The ingest service: submits batches and streams of events, and returns a result for each event.

use std::sync::Arc;

use journey_node::access::grant::Grant;
use journey_node::api_metrics::INGEST_STREAM_BATCH;
use journey_node::ingest::batch::{Batch, Routing};
use journey_node::ingest::forward::IN_ORDER;
use journey_node::ingest::lanes::StreamLanes;
use journey_node::ingest::results::failed_as;
use journey_node::ingest::{ingest, mode_of, partitions_of};
use journey_node::limits::STREAM_BATCHES_IN_FLIGHT_MAX;
use journey_node::node::Node;
use journey_node::received::Sample;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::ingest_service_server::IngestService;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Request, Response, Status, Streaming};

use crate::access::caller_of;
use crate::archive::history_gaps::record_import;
use crate::audit::outcome::{Rejected, append};
use crate::audit::{audit_with, caller_name, consent};
use crate::limits::STREAM_QUIET_SPAN;
use crate::received::tail::sender_of;
use crate::status::readable;

/// Implements `IngestService`.
#[derive(Debug, Clone)]
pub(crate) struct IngestApi {
    node: Arc<Node>,
}

impl IngestApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl IngestService for IngestApi {
    async fn ingest(
        &self,
        request: Request<wire::IngestRequest>,
    ) -> Result<Response<wire::IngestResponse>, Status> {
        let scope = RequestScope::of_ingest(request.metadata(), &self.node.layout())?;
        let in_order = request.metadata().contains_key(IN_ORDER);
        let (sender, caller) = (sender_of(&self.node, &request), caller_of(&request));
        let subject = consent::subject(&self.node, &caller, &request.get_ref().events);
        let is_audited = sender.is_some() && subject.is_some();
        if is_audited {
            consent::wait_for(audit_with(&self.node, &request, subject)).await;
        }
        let request = request.into_inner();
        record_import(&self.node, request.mode, &request.events).await;
        let sample = sender.and_then(|it| Sample::take(&self.node, &it, request.events.iter()));
        let results = ingest(&self.node, &scope, request, in_order).await?;
        if let Some(sample) = sample {
            sample.finish(&self.node, &results);
        }
        let rejected = results
            .iter()
            .find(|it| is_audited && it.status() == wire::event_result::Status::Rejected)
            .map(|it| Rejected(it.reason.clone()));
        let mut response = Response::new(wire::IngestResponse { results });
        if let Some(rejected) = rejected {
            response.extensions_mut().insert(rejected);
        }
        Ok(response)
    }

    type IngestStreamStream = ReceiverStream<Result<wire::IngestStreamResponse, Status>>;

    async fn ingest_stream(
        &self,
        request: Request<Streaming<wire::IngestStreamRequest>>,
    ) -> Result<Response<Self::IngestStreamStream>, Status> {
        let (answers, stream) = mpsc::channel(STREAM_BATCHES_IN_FLIGHT_MAX);
        let (submitted, queue) = mpsc::channel(STREAM_BATCHES_IN_FLIGHT_MAX);
        let lanes = StreamLanes::new(
            Arc::clone(&self.node),
            RequestScope::of(request.metadata())?,
        );
        let node = Arc::clone(&self.node);
        let sender = sender_of(&node, &request).map(|it| (it, caller_of(&request)));
        let requests = request.into_inner();
        tokio::spawn(submit_batches(node, lanes, sender, requests, submitted));
        let node = Arc::clone(&self.node);
        tokio::spawn(answer_batches(node, queue, answers));
        Ok(Response::new(ReceiverStream::new(stream)))
    }
}

/// An in-flight batch, or the error that ends the stream.
type InFlight = Result<(u64, Batch, Option<Sample>), Status>;

/// Reads batches and submits them in order; waits when too many are unanswered, which is the
/// stream's flow control.
async fn submit_batches(
    node: Arc<Node>,
    mut lanes: StreamLanes,
    sender: Option<(wire::Sender, Arc<Grant>)>,
    mut requests: Streaming<wire::IngestStreamRequest>,
    submitted: mpsc::Sender<InFlight>,
) {
    while let Some(request) = next_request(&node, &mut requests, lanes.is_forwarded()).await {
        let batch = match request {
            Ok(request) => submit_in_order(&node, &mut lanes, sender.as_ref(), request).await,
            Err(status) => Err(readable(status)),
        };
        let ends = batch.is_err();
        if submitted.send(batch).await.is_err() || ends {
            return;
        }
    }
}

/// The next request, unless the API is shutting down. A forwarded stream is read until it is idle,
/// by which time its sender knows the new leader.
async fn next_request(
    node: &Node,
    requests: &mut Streaming<wire::IngestStreamRequest>,
    is_forwarded: bool,
) -> Option<Result<wire::IngestStreamRequest, Status>> {
    if !is_forwarded && node.stopping().is_cancelled() {
        return None;
    }
    tokio::select! {
        biased;
        request = requests.next() => request,
        () = node.stopping().cancelled() => {
            if !is_forwarded {
                return None;
            }
            timeout(STREAM_QUIET_SPAN, requests.next()).await.ok().flatten()
        }
    }
}

async fn submit_in_order(
    node: &Arc<Node>,
    lanes: &mut StreamLanes,
    sender: Option<&(wire::Sender, Arc<Grant>)>,
    request: wire::IngestStreamRequest,
) -> InFlight {
    let mode = mode_of(request.mode)?;
    record_import(node, request.mode, &request.events).await;
    if let Some((_, caller)) = sender
        && let Some(subject) = consent::subject(node, caller, &request.events)
    {
        let name = caller_name(node, caller);
        consent::wait_for(append(node, &name, "Ingest", subject, 0)).await;
    }
    let sample = sender.and_then(|(it, _)| Sample::take(node, it, request.events.iter()));
    let pass = loop {
        lanes.follow_leaders().await;
        let pass = node.pass(|| partitions_of(node, &request.events)).await;
        // Waiting for a pass implies a leader change, and the old leader may have pending
        // responses.
        if lanes.has_followed_leaders() {
            break pass;
        }
    };
    let routing = Routing::Stream(lanes);
    let batch = Batch::submit(node, request.events.into(), mode, routing)?;
    drop(pass);
    Ok((request.batch, batch, sample))
}

/// Waits for the batches in order and answers each.
async fn answer_batches(
    node: Arc<Node>,
    mut queue: mpsc::Receiver<InFlight>,
    answers: mpsc::Sender<Result<wire::IngestStreamResponse, Status>>,
) {
    while let Some(in_flight) = queue.recv().await {
        let begun = in_flight.as_ref().ok().map(|(_, batch, _)| batch.begun());
        let answer = match in_flight {
            Ok((batch, in_flight, sample)) => {
                let n_events = in_flight.n_events();
                let results = in_flight.finish(&node).await;
                // A batch rejected by another node does not end the stream.
                let results = results.unwrap_or_else(|status| vec![failed_as(&status); n_events]);
                if let Some(sample) = sample {
                    sample.finish(&node, &results);
                }
                Ok(wire::IngestStreamResponse { batch, results })
            }
            Err(status) => Err(status),
        };
        if let Some(begun) = begun {
            node.metrics()
                .answered(INGEST_STREAM_BATCH, Code::Ok, begun.elapsed());
        }
        if answers.send(answer).await.is_err() {
            return;
        }
    }
}
