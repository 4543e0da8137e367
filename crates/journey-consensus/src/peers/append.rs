//! Pipelines appends to one replica: requests are sent while earlier responses are pending.
//!
//! ```text
//!   openraft's requests ─► enqueued at once, in order ─► responses, in order ─► openraft
//!   only a new commit index ─► waits briefly to be piggybacked on entries
//! ```

use std::collections::VecDeque;
use std::pin::Pin;

use futures::future::BoxFuture;
use futures::{Stream, StreamExt as _};
use openraft::OptionalSend;
use openraft::base::BoxStream;
use openraft::errors::RPCError;
use openraft::raft::{AppendEntriesRequest, AppendResult};
use tokio::time::Instant;

use super::Lane;
use super::connection::Connection;
use super::link::until;
use crate::holdings::Holding;
use crate::limits::{PEER_APPENDS_IN_FLIGHT_MAX, PEER_COMMIT_PAUSE};
use crate::raft_types::{LeaderId, LogId, Types};

/// The response stream that openraft expects for a stream of appends.
pub(super) type AppendAnswers<'s> = BoxStream<'s, Response>;

type Request = AppendEntriesRequest<Types>;
type Response = Result<AppendResult<Types>, RPCError<Types>>;

/// Heartbeats use the control lane, so that they never queue behind entries.
pub(super) fn lane_of(request: &Request) -> Lane {
    if request.entries.is_empty() {
        Lane::Control
    } else {
        Lane::Data
    }
}

/// A request whose answer is awaited.
struct PendingAppend<'s> {
    leader: LeaderId,
    /// The log positions of the empty requests that are piggybacked on this one.
    taken_along: Vec<Option<LogId>>,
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
    taken_along: Vec<Option<LogId>>,
    sent: VecDeque<PendingAppend<'s>>,
    ready: VecDeque<Response>,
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
    async fn next(&mut self) -> Option<Response> {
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
            self.taken_along.push(held.request.prev_log_id);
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
        let response = self.connection.append(request, lane);
        self.sent.push_back(PendingAppend {
            leader: request.vote.leader_id,
            taken_along: std::mem::take(&mut self.taken_along),
            response,
        });
    }

    /// Completes the oldest request and the requests piggybacked on it.
    fn take(&mut self, response: Response) {
        let Some(sent) = self.sent.pop_front() else {
            return;
        };
        if let Ok(Ok(last)) = response {
            let leader = sent.leader;
            self.connection.acknowledged(Holding { leader, last });
            let along = sent.taken_along.into_iter();
            self.ready.extend(along.map(|last| Ok(Ok(last))));
        }
        self.ready.push_back(response);
    }
}

async fn first(sent: &mut VecDeque<PendingAppend<'_>>) -> Response {
    match sent.front_mut() {
        Some(sent) => Pin::new(&mut sent.response).await,
        None => std::future::pending().await,
    }
}
