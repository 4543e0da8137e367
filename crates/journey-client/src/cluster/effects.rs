//! A worker that fails over to other nodes and retries outcomes until they have a final result.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_proto::v1 as wire;
use journey_types::Backoff;
use tokio::time::{Instant, sleep};

use super::effect_limit::EffectLimit;
use super::nodes::{Nodes, within};
use super::settle::settle_aside;
use crate::error::ClientError;
use crate::limits::{ATTEMPT_MAX, OUTCOMES_PER_MESSAGE_MAX, RETRY_BACKOFF, RETRY_PAUSE_MAX};
use crate::worker::{WorkerMessage, WorkerSession, returned};

/// One attempt of one effect.
type AttemptName = (String, u32);

/// A worker stream through any reachable node. It receives the effects of all partitions and
/// survives the failure of the connected node: effects in flight are redelivered, with the same
/// effect id and a later attempt.
#[derive(Debug)]
pub struct ClusterWorker {
    nodes: Arc<Nodes>,
    subscribe: wire::Subscribe,
    limit: Option<EffectLimit>,
    session: Option<(String, WorkerSession)>,
    /// Outcomes without a final result, retained for retries.
    unsettled: BTreeMap<AttemptName, wire::Outcome>,
    /// Results of outcomes that were sent in unary calls.
    aside: Vec<wire::OutcomeResult>,
    /// When to retry the outcomes that had a transient failure.
    settle_again_at: Option<Instant>,
    backoff: Backoff,
    n_too_late: u64,
    n_sessions: u64,
}

impl ClusterWorker {
    pub(super) const fn new(nodes: Arc<Nodes>, subscribe: wire::Subscribe) -> Self {
        Self {
            nodes,
            subscribe,
            limit: None,
            session: None,
            unsettled: BTreeMap::new(),
            aside: Vec::new(),
            settle_again_at: None,
            backoff: RETRY_BACKOFF,
            n_too_late: 0,
            n_sessions: 0,
        }
    }

    /// Limits the total number of effects to receive. Further effects are returned immediately, so
    /// that other workers do not wait for them. Call [`ClusterWorker::close`] after the last one.
    #[must_use]
    pub const fn taking_at_most(mut self, n_effects: u64) -> Self {
        self.limit = Some(EffectLimit::of(n_effects));
        self
    }

    /// Subscribes unless already subscribed, reconnecting as needed; [`ClusterWorker::next`] does
    /// this automatically. Returns the partitions that had no leader at that time. They deliver no
    /// effects until they have one.
    ///
    /// # Errors
    /// As [`ClusterWorker::next`].
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn subscribed(&mut self) -> Result<&[u32], ClientError> {
        while self.session.is_none() {
            self.open().await?;
        }
        let session = self.session.as_ref();
        Ok(session.map_or(&[], |(_, session)| session.partitions_without_leader()))
    }

    /// Waits for the next message, reconnecting as needed. A result with `retry` is not returned:
    /// its outcome is sent again.
    ///
    /// # Errors
    /// An error that failover cannot fix, such as a rejected subscription.
    /// [`ClientError::StreamEnded`] when the effect limit is reached and every effect has its
    /// result.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn next(&mut self) -> Result<WorkerMessage, ClientError> {
        loop {
            if !self.aside.is_empty() {
                return Ok(WorkerMessage::Results(std::mem::take(&mut self.aside)));
            }
            let Some((address, session)) = &mut self.session else {
                self.open().await?;
                continue;
            };
            let again_at = self.settle_again_at;
            let message = tokio::select! {
                biased;
                message = session.next() => message,
                () = tokio::time::sleep_until(again_at.unwrap_or_else(Instant::now)), if again_at.is_some() => {
                    self.settle_again().await;
                    continue;
                }
            };
            match message {
                Ok(WorkerMessage::Effect(effect)) => {
                    self.backoff.reset();
                    if self.limit.as_mut().is_none_or(EffectLimit::take) {
                        return Ok(WorkerMessage::Effect(effect));
                    }
                    settle_aside(&self.nodes, vec![returned(&effect)]).await;
                }
                Ok(WorkerMessage::Results(results)) => {
                    let final_ones = self.settled(results);
                    if !final_ones.is_empty() {
                        return Ok(WorkerMessage::Results(final_ones));
                    }
                }
                Err(error) if error.is_retryable() => {
                    let address = address.clone();
                    self.leave(&address);
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Sends outcomes, at most 1,000 at a time. [`ClusterWorker::next`] returns their final
    /// results. Until then, the outcomes are retried through any node.
    ///
    /// # Cancel safety
    /// Not safe: the outcomes may or may not have been sent.
    pub async fn settle(&mut self, mut outcomes: Vec<wire::Outcome>) {
        if let Some(limit) = &mut self.limit {
            let aside = outcomes.split_off(limit.refill(outcomes.len()));
            let results = settle_aside(&self.nodes, aside).await;
            self.aside.extend(results);
        }
        for outcome in &outcomes {
            let name = (outcome.effect_id.clone(), outcome.attempt);
            self.unsettled.insert(name, outcome.clone());
        }
        if !outcomes.is_empty()
            && let Some((address, session)) = &self.session
            && session.settle(outcomes).await.is_err()
        {
            let address = address.clone();
            self.leave(&address);
        }
    }

    /// Closes the stream gracefully and returns the effects that were dispatched in the meantime.
    /// Without this call, they wait until their claims expire.
    ///
    /// # Cancel safety
    /// Effects that were not yet returned wait until their claims expire.
    pub async fn close(mut self) {
        let Some((_, session)) = self.session.take() else {
            return;
        };
        let left = session.close().await;
        for part in left.chunks(OUTCOMES_PER_MESSAGE_MAX) {
            let outcomes = part.iter().map(returned).collect();
            settle_aside(&self.nodes, outcomes).await;
        }
    }

    /// Checks whether a dispatch is still valid, for a worker that must be sure before it acts.
    ///
    /// # Errors
    /// The error from the last node.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn confirm(
        &self,
        effect: &wire::Effect,
    ) -> Result<wire::ConfirmResponse, ClientError> {
        let request = wire::ConfirmRequest {
            effect_id: effect.effect_id.clone(),
            attempt: effect.attempt,
        };
        let asked = self.nodes.any()?;
        within(ATTEMPT_MAX, asked.client.confirm(request)).await
    }

    /// The address of the connected node.
    #[must_use]
    pub fn address(&self) -> Option<&str> {
        self.session.as_ref().map(|(address, _)| address.as_str())
    }

    /// The number of connections opened so far.
    #[must_use]
    pub const fn n_sessions(&self) -> u64 {
        self.n_sessions
    }

    /// The number of effects that arrived too late to be handled and were returned.
    #[must_use]
    pub fn n_too_late(&self) -> u64 {
        let now = self
            .session
            .as_ref()
            .map_or(0, |(_, session)| session.n_too_late());
        self.n_too_late + now
    }

    async fn open(&mut self) -> Result<(), ClientError> {
        if self.limit.is_some_and(EffectLimit::is_reached) {
            return self.settle_rest().await;
        }
        self.nodes.follow_table();
        let asked = self.nodes.any()?;
        let mut subscribe = self.subscribe.clone();
        if let Some(limit) = &mut self.limit {
            subscribe.credit = limit.begin_stream(subscribe.credit);
        }
        let opened = within(ATTEMPT_MAX, asked.client.work(subscribe)).await;
        match opened {
            Ok(session) => {
                self.n_sessions += 1;
                self.session = Some((asked.address, session));
                self.settle_again().await;
                Ok(())
            }
            Err(error) if error.is_retryable() => {
                self.nodes.suspect(&asked.address);
                sleep(self.backoff.next_delay()).await;
                // Refresh the routing table to discover new nodes.
                if self.nodes.is_stale([]) {
                    self.nodes.read_table().await;
                }
                Ok(())
            }
            Err(error) => Err(error),
        }
    }

    /// Sends the unsettled outcomes in unary calls. A worker at its limit needs no stream.
    async fn settle_rest(&mut self) -> Result<(), ClientError> {
        let rest: Vec<wire::Outcome> = std::mem::take(&mut self.unsettled).into_values().collect();
        if rest.is_empty() {
            return Err(ClientError::StreamEnded);
        }
        for part in rest.chunks(OUTCOMES_PER_MESSAGE_MAX) {
            let results = settle_aside(&self.nodes, part.to_vec()).await;
            self.aside.extend(results);
        }
        Ok(())
    }

    fn leave(&mut self, address: &str) {
        self.nodes.suspect(address);
        if let Some((_, session)) = self.session.take() {
            self.n_too_late += session.n_too_late();
        }
    }

    /// Resends all outcomes that have no final result.
    async fn settle_again(&mut self) {
        self.settle_again_at = None;
        let all: Vec<wire::Outcome> = self.unsettled.values().cloned().collect();
        for part in all.chunks(OUTCOMES_PER_MESSAGE_MAX) {
            let Some((address, session)) = &self.session else {
                return;
            };
            if session.settle(part.to_vec()).await.is_err() {
                let address = address.clone();
                self.leave(&address);
            }
        }
    }

    /// Schedules a retry for transient failures, and returns the final results.
    fn settled(&mut self, results: Vec<wire::OutcomeResult>) -> Vec<wire::OutcomeResult> {
        let (again, stand): (Vec<_>, Vec<_>) = results.into_iter().partition(|result| result.retry);
        if !again.is_empty() && self.settle_again_at.is_none() {
            self.settle_again_at = Some(Instant::now() + RETRY_PAUSE_MAX);
        }
        for result in &stand {
            let name = (result.effect_id.clone(), result.attempt);
            self.unsettled.remove(&name);
        }
        stand
    }
}
