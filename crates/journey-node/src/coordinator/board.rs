//! The cluster-wide values that this node has, and the requests of other nodes for them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use journey_proto::internal::{AwaitValueRequest, AwaitValueResponse, Topic};
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

/// The state of every topic on this node.
#[derive(Debug, Default)]
pub struct Board(Mutex<BTreeMap<Topic, Arc<TopicState>>>);

#[derive(Debug, Default)]
pub(super) struct TopicState {
    latest: watch::Sender<Latest>,
    /// For each subject, when it was last requested and for how long the request is valid.
    requested: Mutex<BTreeMap<String, (Instant, Duration)>>,
    new_request: Notify,
}

#[derive(Debug, Default, Clone)]
struct Latest {
    version: u64,
    value: Option<(Bytes, Instant)>,
}

impl Board {
    pub(super) fn topic(&self, topic: Topic) -> Arc<TopicState> {
        Arc::clone(self.0.lock().entry(topic).or_default())
    }

    /// Returns a value that the caller does not have yet. Waits for one until the current value
    /// is too old.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn await_value(&self, request: AwaitValueRequest) -> AwaitValueResponse {
        let (state, arrived_at) = (self.topic(request.topic()), Instant::now());
        let age_max = Duration::from_millis(request.age_max_ms);
        // The request may be held for `age_max`, and the next one can follow an interval later.
        state.note_request(request.subjects, age_max * 2);
        let mut changes = state.latest.subscribe();
        loop {
            let Latest { version, value } = changes.borrow_and_update().clone();
            let aged = value.map(|(value, at)| (value, at.elapsed()));
            let Some((value, age)) = aged.filter(|(_, age)| *age < age_max) else {
                return AwaitValueResponse::default();
            };
            if version != request.known_version {
                return AwaitValueResponse {
                    value: Some(value),
                    version,
                    age_ms: millis(age),
                    held_ms: millis(arrived_at.elapsed()),
                };
            }
            drop(timeout(age_max.saturating_sub(age), changes.changed()).await);
        }
    }
}

impl TopicState {
    pub(super) fn publish(&self, value: Bytes) {
        self.latest.send_modify(|latest| {
            latest.version += 1;
            latest.value = Some((value, Instant::now()));
        });
    }

    /// The latest value, regardless of its age.
    pub(super) fn last(&self) -> Option<Bytes> {
        self.latest.borrow().value.clone().map(|(value, _)| value)
    }

    pub(super) fn clear(&self) {
        self.latest.send_modify(|latest| latest.value = None);
    }

    pub(super) fn requested(&self) -> BTreeSet<String> {
        let mut requested = self.requested.lock();
        requested.retain(|_, (at, validity)| at.elapsed() < *validity);
        requested.keys().cloned().collect()
    }

    pub(super) async fn newly_requested(&self) {
        self.new_request.notified().await;
    }

    fn note_request(&self, subjects: Vec<String>, validity: Duration) {
        let (mut requested, now) = (self.requested.lock(), Instant::now());
        for subject in subjects {
            if requested.insert(subject, (now, validity)).is_none() {
                self.new_request.notify_one();
            }
        }
    }
}

pub(super) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
