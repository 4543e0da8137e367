//! A lane: the stream to another node that carries the shares of one client's stream, in order.

use std::collections::VecDeque;

use journey_customer::profile::IngestMode;
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;

use super::forward::{ingest_service, mode_to_wire};
use crate::limits::{FORWARD_ANSWER_MAX, LANE_BATCHES_MAX};
use crate::router::scope::last_hop_request;

/// The response to a share. A share without a response has an unknown outcome.
#[derive(Debug, PartialEq)]
pub(super) enum LaneResponse {
    Results(Vec<wire::EventResult>),
    /// The other node has not read the share, so it is safe to resend.
    Unread,
}

struct LaneShare {
    events: Vec<wire::CustomerEvent>,
    mode: IngestMode,
    response: oneshot::Sender<LaneResponse>,
}

/// The sending end of a lane. The lane ends when this is dropped and all shares are answered.
pub(super) struct Lane {
    shares: mpsc::Sender<LaneShare>,
    /// Cancelled when the lane must be replaced as soon as its shares are answered.
    pub(super) retired: CancellationToken,
    /// Cancel to drop the connection without waiting for responses.
    pub(super) aborted: CancellationToken,
}

impl Lane {
    pub(super) fn open(channel: CallChannel) -> Self {
        let (shares, queue) = mpsc::channel(LANE_BATCHES_MAX);
        let aborted = CancellationToken::new();
        let retired = aborted.child_token();
        let (guard, abort) = (retired.clone().drop_guard(), aborted.clone());
        tokio::spawn(async move {
            let _retires = guard;
            abort.run_until_cancelled(run(channel, queue)).await;
        });
        Self {
            shares,
            retired,
            aborted,
        }
    }

    pub(super) fn send(
        &self,
        events: Vec<wire::CustomerEvent>,
        mode: IngestMode,
    ) -> oneshot::Receiver<LaneResponse> {
        let (response, receiver) = oneshot::channel();
        let share = LaneShare {
            events,
            mode,
            response,
        };
        if let Err(unsent) = self.shares.try_send(share) {
            // No later share may use the lane, because it would overtake this one.
            self.aborted.cancel();
            drop(unsent.into_inner().response.send(LaneResponse::Unread));
        }
        receiver
    }
}

async fn run(channel: CallChannel, mut shares: mpsc::Receiver<LaneShare>) {
    let mut unread = exchange(channel, &mut shares).await;
    shares.close();
    while let Some(share) = shares.recv().await {
        unread.push_back(share.response);
    }
    for response in unread {
        drop(response.send(LaneResponse::Unread));
    }
}

/// Sends shares and passes their results on until either side ends the stream. Returns the shares
/// that were sent but not read: a node answers all that it has read before it ends a stream.
async fn exchange(
    channel: CallChannel,
    shares: &mut mpsc::Receiver<LaneShare>,
) -> VecDeque<oneshot::Sender<LaneResponse>> {
    let (requests, queue) = mpsc::channel(LANE_BATCHES_MAX);
    let mut service = ingest_service(channel);
    let opened = service.ingest_stream(last_hop_request(ReceiverStream::new(queue)));
    let mut unanswered = VecDeque::new();
    let Ok(Ok(opened)) = timeout(FORWARD_ANSWER_MAX, opened).await else {
        return unanswered;
    };
    let mut responses = opened.into_inner();
    let (mut n_sent, mut n_answered) = (0_u64, 0_u64);
    let mut is_sending = true;
    while is_sending || !unanswered.is_empty() {
        tokio::select! {
            biased;
            response = responses.message() => match response {
                Ok(None) => break,
                Ok(Some(response)) if response.batch == n_answered + 1 => {
                    n_answered += 1;
                    let results = LaneResponse::Results(response.results);
                    drop(unanswered.pop_front().map(|share| share.send(results)));
                }
                Ok(Some(_)) | Err(_) => return VecDeque::new(),
            },
            share = shares.recv(), if is_sending => match share {
                None => is_sending = false,
                Some(share) => {
                    n_sent += 1;
                    let request = wire::IngestStreamRequest {
                        batch: n_sent,
                        events: share.events,
                        mode: mode_to_wire(share.mode).into(),
                    };
                    unanswered.push_back(share.response);
                    is_sending = requests.send(request).await.is_ok();
                }
            },
        }
    }
    unanswered
}

#[cfg(test)]
mod tests;
