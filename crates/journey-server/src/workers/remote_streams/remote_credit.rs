//! Tracks the credit that one worker has lent to other nodes, and the effects dispatched with it.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use journey_node::routes::{Leader, RouteTable};
use journey_node::workers::unsent::Unsent;
use journey_proto::v1 as wire;
use journey_proto::v1::work_request::Request as WorkMessage;
use journey_types::{NodeId, Timestamp};
use journey_wire::timestamp_from_wire;

use super::forwarded_stream::{
    AttemptName, ForwardedMessage, ForwardedStream, ReceivedMessage, RemoteAttempt,
};
use crate::limits::CREDIT_ROTATION_ROUNDS;
use crate::workers::credit::Ledger;

/// The result of handling a message from another node.
pub(in crate::workers) enum RemoteEvent {
    /// Nothing for the worker.
    Nothing,
    /// An effect for the worker.
    Effect(Box<wire::Effect>, Unsent),
    /// Results for the worker, and outcomes that must be rerouted.
    Results(Vec<wire::OutcomeResult>, Vec<wire::Outcome>),
}

/// The open streams, and the pending attempts of broken streams.
#[derive(Default)]
pub(super) struct RemoteCredit {
    streams: BTreeMap<NodeId, ForwardedStream>,
    /// Attempts from streams that broke; each holds one credit.
    orphans: BTreeMap<AttemptName, RemoteAttempt>,
    n_looks: u64,
}

impl RemoteCredit {
    pub(super) const fn streams(&self) -> &BTreeMap<NodeId, ForwardedStream> {
        &self.streams
    }

    pub(super) fn is_empty(&self) -> bool {
        self.streams.is_empty() && self.orphans.is_empty()
    }

    pub(super) fn opened(&mut self, node: NodeId, mut stream: ForwardedStream) {
        stream.lent_at_look = self.n_looks;
        self.streams.insert(node, stream);
    }

    /// Credit that is lent to other nodes or held by orphaned attempts.
    pub(super) fn n_credit(&self) -> u32 {
        let lent: u32 = self.streams.values().map(|stream| stream.lent).sum();
        lent.saturating_add(u32::try_from(self.orphans.len()).unwrap_or(u32::MAX))
    }

    /// Handles a message from another node.
    pub(super) fn take(&mut self, received: ReceivedMessage, ledger: &mut Ledger) -> RemoteEvent {
        let ReceivedMessage {
            node,
            generation,
            incoming,
        } = received;
        let Some(stream) = self.streams.get_mut(&node) else {
            return RemoteEvent::Nothing;
        };
        if stream.generation != generation {
            return RemoteEvent::Nothing;
        }
        match incoming {
            ForwardedMessage::Effect(effect, unsent) => {
                stream.is_active = true;
                let until = effect.until.as_ref().map(timestamp_from_wire);
                let held = RemoteAttempt {
                    until: until.unwrap_or(Timestamp::EPOCH),
                    outcome: None,
                };
                let name = (effect.effect_id.clone(), effect.attempt);
                stream.held.insert(name, held);
                RemoteEvent::Effect(effect, unsent)
            }
            ForwardedMessage::Results(results) => {
                let (mut answered, mut other_ways) = (Vec::new(), Vec::new());
                for result in results {
                    let name = (result.effect_id.clone(), result.attempt);
                    let is_elsewhere = result.retry && result.reason.starts_with("NOT_LEADER");
                    let outcome = stream
                        .held
                        .get_mut(&name)
                        .and_then(|held| held.outcome.take());
                    match outcome {
                        // The leader has changed, so reroute through the route table.
                        Some(outcome) if is_elsewhere => other_ways.push(outcome),
                        Some(_) | None => {
                            if !result.retry {
                                stream.held.remove(&name);
                            }
                            answered.push(result);
                        }
                    }
                }
                RemoteEvent::Results(answered, other_ways)
            }
            ForwardedMessage::Recalled(n_credit) => {
                stream.is_recalling = false;
                let n_credit = n_credit.min(stream.lent);
                stream.lent -= n_credit;
                ledger.grant(n_credit);
                RemoteEvent::Nothing
            }
            ForwardedMessage::Ended => RemoteEvent::Results(Vec::new(), self.end(node, ledger)),
        }
    }

    /// Removes a stream and reclaims its unused credit. The worker keeps the dispatched effects.
    /// Returns the outcomes that must be rerouted.
    fn end(&mut self, node: NodeId, ledger: &mut Ledger) -> Vec<wire::Outcome> {
        let Some(stream) = self.streams.remove(&node) else {
            return Vec::new();
        };
        tracing::debug!(to = node.get(), "worker stream to another node ended");
        ledger.grant(stream.n_unused());
        let mut other_ways = Vec::new();
        for (name, mut held) in stream.held {
            other_ways.extend(held.outcome.take());
            self.orphans.insert(name, held);
        }
        other_ways
    }

    /// Sends outcomes to the remote nodes that dispatched their effects, and returns the rest.
    pub(super) fn send_back(&mut self, outcomes: Vec<wire::Outcome>) -> Vec<wire::Outcome> {
        let mut others = Vec::new();
        let mut by_node: BTreeMap<NodeId, Vec<wire::Outcome>> = BTreeMap::new();
        for outcome in outcomes {
            let name = (outcome.effect_id.clone(), outcome.attempt);
            let mut streams = self.streams.iter_mut();
            let found =
                streams.find_map(|(node, stream)| Some((*node, stream.held.get_mut(&name)?)));
            match found {
                Some((node, held)) => {
                    held.outcome = Some(outcome.clone());
                    by_node.entry(node).or_default().push(outcome);
                }
                None => others.push(outcome),
            }
        }
        for (node, outcomes) in by_node {
            let Some(stream) = self.streams.get(&node) else {
                continue;
            };
            let request = WorkMessage::Outcomes(wire::Outcomes {
                outcomes: outcomes.clone(),
            });
            if !stream.send(request) {
                others.extend(outcomes);
            }
        }
        others
    }

    /// Frees the credit of orphaned attempts whose outcomes were recorded through the route table.
    pub(super) fn answered(&mut self, results: &[wire::OutcomeResult], ledger: &mut Ledger) {
        for result in results.iter().filter(|result| !result.retry) {
            let name = (result.effect_id.clone(), result.attempt);
            if self.orphans.remove(&name).is_some() {
                ledger.grant(1);
            }
            // The dispatching node frees its credit when the claim ends.
            for stream in self.streams.values_mut() {
                stream.held.remove(&name);
            }
        }
    }

    /// Closes the streams to nodes that left or changed address, and releases expired claims.
    pub(super) fn forget_gone(&mut self, table: &RouteTable, now: Timestamp, ledger: &mut Ledger) {
        self.n_looks += 1;
        let gone: Vec<NodeId> = self
            .streams
            .iter()
            .filter(|(node, stream)| table.addresses.get(node) != Some(&stream.address))
            .map(|(node, _)| *node)
            .collect();
        for node in gone {
            // In-flight outcomes are lost with the stream, and their claims expire.
            drop(self.end(node, ledger));
        }
        let n_orphans = self.orphans.len();
        self.orphans.retain(|_, held| held.until > now);
        let n_free = n_orphans - self.orphans.len();
        ledger.grant(u32::try_from(n_free).unwrap_or(u32::MAX));
        for stream in self.streams.values_mut() {
            stream.held.retain(|_, held| held.until > now);
        }
    }

    /// Lends idle local credit to nodes that have none, and recalls idle remote credit. Returns the
    /// nodes that need a new stream, with the credit for each.
    pub(super) fn even_out(
        &mut self,
        missing: Vec<Leader>,
        ledger: &mut Ledger,
    ) -> Vec<(Leader, u32)> {
        let to_open = self.even_out_between(missing, ledger);
        for stream in self.streams.values_mut() {
            stream.is_active = false;
        }
        to_open
    }

    fn even_out_between(
        &mut self,
        missing: Vec<Leader>,
        ledger: &mut Ledger,
    ) -> Vec<(Leader, u32)> {
        let mut to_open = Vec::new();
        let mut poor: Vec<(bool, u64, NodeId)> = self
            .streams
            .iter()
            .filter(|(_, stream)| stream.n_unused() == 0)
            .map(|(node, stream)| (stream.lent > 0, stream.lent_at_look, *node))
            .collect();
        poor.sort_unstable();
        let n_poor = u32::try_from(poor.len() + missing.len()).unwrap_or(u32::MAX);
        let mut left = ledger.take_reserved();
        if !ledger.has_credit() {
            self.recall(missing.len(), ledger);
        } else if n_poor > 0 {
            left += ledger.withdraw();
        }
        let share = (left / (n_poor + 1)).max(1);
        for leader in missing {
            if left == 0 {
                break;
            }
            let lent = share.min(left);
            left -= lent;
            to_open.push((leader, lent));
        }
        for (_, _, node) in poor {
            let Some(stream) = self.streams.get_mut(&node).filter(|_| left > 0) else {
                break;
            };
            let lent = share.min(left);
            if stream.send(WorkMessage::Credit(wire::Credit { more: lent })) {
                left -= lent;
                stream.lent += lent;
                stream.lent_at_look = self.n_looks;
            }
        }
        ledger.grant(left);
        to_open
    }

    /// Recalls credit from one node for each node that has none, and from at least one idle node.
    /// Busy nodes, including this one, give up credit only in a rotation round.
    fn recall(&mut self, n_missing: usize, ledger: &mut Ledger) {
        let n_remote = n_missing + self.streams.values().filter(|it| it.lent == 0).count();
        let n_starved = n_remote + usize::from(ledger.is_starved());
        let rotates = n_starved > 0 && (self.n_looks + 1).is_multiple_of(CREDIT_ROTATION_ROUNDS);
        if rotates && !ledger.is_starved() {
            ledger.reserve(u32::try_from(n_remote).unwrap_or(u32::MAX));
        }
        // A local backlog keeps all recalled credit. Other busy nodes therefore give up credit only
        // if this node has too little to share.
        let rotates = rotates && ledger.n_credit() <= n_remote;
        let is_busy = |it: &ForwardedStream| it.is_active || it.n_unused() == 0;
        // A busy node that has just received credit keeps it until the next rotation.
        let next_round = self.n_looks + 1;
        let is_due = |it: &ForwardedStream| {
            rotates && it.lent_at_look + CREDIT_ROTATION_ROUNDS <= next_round
        };
        let mut holders: Vec<&mut ForwardedStream> = self.streams.values_mut().collect();
        holders.retain(|it| it.lent > 0 && !it.is_recalling && (is_due(it) || !is_busy(it)));
        holders.sort_by_key(|it| (is_busy(it), Reverse(it.n_unused()), it.lent_at_look));
        for stream in holders.into_iter().take(n_starved.max(1)) {
            stream.is_recalling = stream.send(WorkMessage::Recall(wire::Recall {}));
        }
    }
}

#[cfg(test)]
mod tests;
