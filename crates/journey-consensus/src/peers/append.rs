//! Pipelines appends to one replica: requests are sent while earlier responses are pending.
//!
//! ```text
//!   openraft's requests ─► enqueued at once, in order ─► responses, in order ─► openraft
//!   only a new commit index ─► waits briefly to be piggybacked on entries
//! ```

use std::collections::VecDeque;
use std::pin::Pin;

use futures::future::BoxFuture;
use futures::{FutureExt as _, Stream, StreamExt as _};
use openraft::OptionalSend;
use openraft::base::BoxStream;
use openraft::errors::RPCError;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, StreamAppendResult};
use tokio::time::Instant;

use super::Lane;
use super::connection::Connection;
use super::link::until;
use crate::holdings::Holding;
use crate::limits::{PEER_APPENDS_IN_FLIGHT_MAX, PEER_COMMIT_PAUSE};
use crate::raft_types::{LeaderId, LogId, Types};

/// The response stream that openraft expects for a stream of appends.
pub(super) type AppendAnswers<'s> =
    BoxStream<'s, Result<StreamAppendResult<Types>, RPCError<Types>>>;

type Request = AppendEntriesRequest<Types>;
type Response = Result<AppendEntriesResponse<Types>, RPCError<Types>>;

/// Heartbeats use the control lane, so that they never queue behind entries.
pub(super) fn lane_of(request: &Request) -> Lane {
    if request.entries.is_empty() {
        Lane::Control
    } else {
        Lane::Data
    }
}

/// Which entries a request is about.
#[derive(Debug, Clone, Copy)]
struct Range {
    leader: LeaderId,
    previous: Option<LogId>,
    last: Option<LogId>,
}

impl Range {
    fn of(request: &Request) -> Self {
        let last = request.entries.last().map(|entry| entry.log_id);
        Self {
            leader: request.vote.leader_id,
            previous: request.prev_log_id,
            last: last.or(request.prev_log_id),
        }
    }
}

/// A request whose answer is awaited.
struct PendingAppend<'s> {
    range: Range,
    sent_at: Instant,
    /// Empty requests that are piggybacked on this one and share its response.
    taken_along: Vec<Range>,
    response: BoxFuture<'s, Response>,
}

/// A request that carries nothing but a commit index.
struct DeferredCommit {
    request: Request,
    until: Instant,
}

/// The state of one stream of appends.
struct Pipeline<'s, S> {
    connection: &'s Connection,
    requests: S,
    /// Whether openraft has more.
    is_open: bool,
    n_begun: u64,
    held: Option<DeferredCommit>,
    taken_along: Vec<Range>,
    sent: VecDeque<PendingAppend<'s>>,
    ready: VecDeque<Result<StreamAppendResult<Types>, RPCError<Types>>>,
}

/// Sends requests as they arrive, with at most [`PEER_APPENDS_IN_FLIGHT_MAX`] in flight. Responses
/// keep their order and end with the first failure.
pub(super) fn pipelined<'s, S>(connection: &'s Connection, requests: S) -> AppendAnswers<'s>
where
    S: Stream<Item = Request> + OptionalSend + Unpin + 'static,
{
    let pipeline = Pipeline {
        connection,
        requests,
        is_open: true,
        n_begun: 0,
        held: None,
        taken_along: Vec::new(),
        sent: VecDeque::new(),
        ready: VecDeque::new(),
    };
    futures::stream::unfold(Some(pipeline), |pipeline| async move {
        let mut pipeline = pipeline?;
        let answer = pipeline.next().await?;
        let goes_on = matches!(answer, Ok(Ok(_)));
        Some((answer, goes_on.then_some(pipeline)))
    })
    .boxed()
}

impl<S> Pipeline<'_, S>
where
    S: Stream<Item = Request> + OptionalSend + Unpin + 'static,
{
    async fn next(&mut self) -> Option<Result<StreamAppendResult<Types>, RPCError<Types>>> {
        loop {
            if let Some(answer) = self.ready.pop_front() {
                return Some(answer);
            }
            if !self.is_open && self.held.is_some() {
                self.send_held();
            }
            if !self.is_open && self.sent.is_empty() {
                return None;
            }
            let has_room = self.sent.len() < PEER_APPENDS_IN_FLIGHT_MAX;
            let held_until = self.held.as_ref().map(|held| held.until);
            tokio::select! {
                biased;
                response = first(&mut self.sent) => self.take(response),
                request = self.requests.next(), if self.is_open && has_room => match request {
                    Some(request) => self.begin(request),
                    None => self.is_open = false,
                },
                () = until(held_until) => self.send_held(),
            }
        }
    }

    /// The first request of a stream is sent immediately: it is a heartbeat, or a probe.
    fn begin(&mut self, request: Request) {
        let is_first = self.n_begun == 0;
        self.n_begun += 1;
        let held = self.held.take();
        if let Some(held) = &held {
            self.taken_along.push(Range::of(&held.request));
        }
        if request.entries.is_empty() && !is_first {
            let until = held.map_or_else(|| Instant::now() + PEER_COMMIT_PAUSE, |held| held.until);
            self.held = Some(DeferredCommit { request, until });
            return;
        }
        let lane = lane_of(&request);
        self.send(&request, lane);
    }

    fn send_held(&mut self) {
        if let Some(held) = self.held.take() {
            // Use the data lane, so that the request cannot overtake the entries that it refers to.
            self.send(&held.request, Lane::Data);
        }
    }

    fn send(&mut self, request: &Request, lane: Lane) {
        let sent_at = Instant::now();
        let asked = self.connection.begin_append(request, lane);
        let response = self.connection.append_response(asked, lane).boxed();
        self.sent.push_back(PendingAppend {
            range: Range::of(request),
            sent_at,
            taken_along: std::mem::take(&mut self.taken_along),
            response,
        });
    }

    /// Completes the oldest request and the requests piggybacked on it.
    fn take(&mut self, response: Response) {
        let Some(sent) = self.sent.pop_front() else {
            return;
        };
        let response = match response {
            Ok(response) => response,
            Err(error) => return self.ready.push_back(Err(error)),
        };
        let is_whole = matches!(&response, AppendEntriesResponse::Success)
            || matches!(&response, AppendEntriesResponse::PartialSuccess(through) if *through == sent.range.last);
        if is_whole {
            let along = sent.taken_along.iter();
            self.ready.extend(along.map(|range| Ok(Ok(range.last))));
        } else if matches!(&response, AppendEntriesResponse::PartialSuccess(_)) {
            // Later requests no longer match the follower's log. openraft starts a new stream.
            self.is_open = false;
            self.held = None;
            self.sent.clear();
        }
        let Range {
            leader,
            previous,
            last,
        } = sent.range;
        if !matches!(response, AppendEntriesResponse::HigherVote(_)) {
            let (replica, acknowledgments) =
                (self.connection.replica, &self.connection.acknowledgments);
            acknowledgments.record(replica.get(), leader, sent.sent_at);
        }
        let result = response.into_stream_result(previous, last);
        if let Ok(last) = result {
            self.connection.acknowledged(Holding { leader, last });
        }
        self.ready.push_back(Ok(result));
    }
}

async fn first(sent: &mut VecDeque<PendingAppend<'_>>) -> Response {
    match sent.front_mut() {
        Some(sent) => Pin::new(&mut sent.response).await,
        None => std::future::pending().await,
    }
}
