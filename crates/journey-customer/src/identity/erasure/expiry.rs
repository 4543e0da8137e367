//! Determines whether a customer is inactive, and which data must outlast an expiry.

use std::collections::BTreeMap;

use journey_model::{Catalog, RetentionRule};
use journey_types::Timestamp;

use crate::kernel::CustomerState;
use crate::messaging::{Contact, Incidents, Suppression};

/// The result of [`crate::kernel::Command::Expire`] for a customer who matches a retention rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expiry {
    /// The name of the first matching rule.
    pub rule: String,
    /// Why the customer is kept for now; `None` if the customer has expired.
    pub postponed_by: Option<UnfinishedWork>,
}

/// Work that an expiry would lose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnfinishedWork {
    /// An instance, a queued entry, or a goal or decision that awaits its result.
    Journey,
    /// An undelivered effect, a digest, a dead letter or a quarantined command.
    Delivery,
    /// A merge, a split or another cross-partition message.
    Relay,
}

impl CustomerState {
    /// The retention rules that cover this customer at an instant, apart from their conditions.
    pub fn due_retention_rules<'c>(
        &self,
        catalog: &'c Catalog,
        now: Timestamp,
    ) -> impl Iterator<Item = (&'c String, &'c RetentionRule)> {
        let rules = catalog.policies.retention.iter();
        rules.filter(move |(_, rule)| {
            self.is_person() && rule.covers(&self.key.customer, now.since(self.last_active_at()))
        })
    }

    /// The time of the last event, enroll call, merge, import or sent message. The last turn is
    /// only a fallback, because publishes and timers also cause turns.
    fn last_active_at(&self) -> Timestamp {
        let accepted = self.dedupe.open.last().map(|(_, at)| *at);
        let received = self.identity.received.values().map(|(_, at)| *at);
        let messages = &self.contact.messages;
        let sent = messages.values().filter(|it| it.is_activity());
        // Before stored format 4, a sent message left no trace except for its turn.
        let may_be_untracked = messages.is_empty() && !self.journeys.memories.is_empty();
        // A schedule timer causes a turn at each run, and all activity since it was armed is
        // tracked.
        let armed = self.journeys.timers.values().map(|it| it.cursor.since);
        let last_turn = armed.fold(self.stamp, Timestamp::min);
        let base = accepted.filter(|_| !may_be_untracked).unwrap_or(last_turn);
        received
            .chain(accepted)
            .chain(sent.map(|it| it.since))
            .chain(self.contact.reservations.iter().map(|it| it.since))
            .fold(base, Timestamp::max)
    }

    pub(super) fn unfinished_work(&self, now: Timestamp) -> Option<UnfinishedWork> {
        let (journeys, identity) = (&self.journeys, &self.identity);
        let mut memories = journeys.memories.values();
        if !self.instances.is_empty()
            || memories.any(|it| it.queue.values().any(|queue| !queue.is_empty()))
            || journeys.watched_goals.iter().any(|it| it.until > now)
            || !self.learning.open.is_empty()
        {
            Some(UnfinishedWork::Journey)
        } else if !self.outbox.is_empty()
            || !self.contact.digests.is_empty()
            || self.contact.open_reservations().next().is_some()
            || *self.incidents != Incidents::default()
        {
            Some(UnfinishedWork::Delivery)
        } else if !identity.outgoing.is_empty()
            || identity.link.is_some()
            || identity.merges.awaited.values().any(|it| it.until > now)
        {
            Some(UnfinishedWork::Relay)
        } else {
            None
        }
    }
}

impl Contact {
    /// The opt-outs and the channel suppressions, without addresses; `None` if there are none.
    pub(super) fn opt_outs(&self) -> Option<Box<Self>> {
        let mut consents = self.consents.clone();
        consents.retain(|_, answer| !answer.is_granted);
        let suppressed = self.suppressed.iter().map(|(channel, suppression)| {
            let suppression = Suppression {
                address: None,
                ..suppression.clone()
            };
            (channel.clone(), suppression)
        });
        let suppressed: BTreeMap<_, _> = suppressed.collect();
        (!consents.is_empty() || !suppressed.is_empty()).then(|| {
            Box::new(Self {
                consents,
                suppressed,
                ..Self::default()
            })
        })
    }
}
