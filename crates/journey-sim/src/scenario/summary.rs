//! The activity of a run. Tests use it to check that runs exercise what they claim to.

use std::collections::BTreeMap;

use journey_customer::identity::{IdentityChange, IdentityFact};
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::{CustomerState, FactBody, RelayBody};
use journey_customer::messaging::{AddressFact, ContactFact, EffectFact, Outcome};
use journey_customer::profile::HistoryFact;
use xxhash_rust::xxh3::xxh3_64;

use crate::catalog::{DISTANT_JOURNEY, LAUNCHED_JOURNEY};
use crate::oracle::Journaled;
use crate::partition::Partition;
use crate::world::World;

/// What a run did.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Summary {
    /// Whether the run came to the point at which [`crate::SimOptions::end`] ends a session.
    pub reached_end: bool,
    /// A hash of every output of every core. Equal for two runs of one seed.
    pub trace_hash: u64,
    /// Events and enroll calls acknowledged as accepted.
    pub n_accepted: usize,
    /// Facts journaled.
    pub n_facts: usize,
    /// Effects dispatched.
    pub n_dispatches: usize,
    /// How often messages were deferred or suppressed, by reason.
    pub held_back: BTreeMap<String, u64>,
    /// How often each fault and each kind of work happened.
    pub counts: BTreeMap<&'static str, u64>,
}

impl Summary {
    pub(super) fn of(world: &World) -> Self {
        let oracle = world.oracle();
        let (mut counts, mut held_back) = (oracle.counts.clone(), BTreeMap::new());
        for journaled in &oracle.facts {
            if let Some(kind) = kind_of(journaled) {
                *counts.entry(kind).or_default() += 1;
            }
            if let Some(reason) = hold_reason(&journaled.fact.body) {
                *held_back.entry(reason).or_default() += 1;
            }
        }
        let moved = oracle.freezes.values().flat_map(|it| it.customers.values());
        for kind in moved.flat_map(|(_, state)| kinds_of_moved(state)) {
            *counts.entry(kind).or_default() += 1;
        }
        let partitions = world.partitions.iter();
        let n_panics = partitions
            .clone()
            .map(|it| it.core.counters().n_quarantined);
        counts.insert("panic", n_panics.sum());
        let hashes = partitions
            .clone()
            .flat_map(|it| it.trace_hash().to_be_bytes());
        Self {
            reached_end: partitions.clone().all(Partition::has_ended),
            trace_hash: xxh3_64(&hashes.collect::<Vec<u8>>()),
            n_accepted: oracle.accepted.len(),
            n_facts: oracle.facts.len(),
            n_dispatches: oracle.rows.len(),
            held_back,
            counts,
        }
    }
}

/// The kinds of data that a slot move carried with the customer.
fn kinds_of_moved(state: &CustomerState) -> impl Iterator<Item = &'static str> {
    let kinds = [
        ("moved customer", true),
        ("moved timer", state.next_wake_at().is_some()),
        ("moved outbox", !state.outbox.is_empty()),
        ("moved message", !state.identity.outgoing.is_empty()),
        ("moved link", state.merged_into().is_some()),
        ("moved tombstone", state.identity.erasure.is_tombstone),
        ("moved address record", state.key.is_address_record()),
        ("moved quarantine", !state.incidents.quarantined.is_empty()),
    ];
    (kinds.into_iter()).filter_map(|(kind, is_carried)| is_carried.then_some(kind))
}

fn kind_of(journaled: &Journaled) -> Option<&'static str> {
    let is_moved = journaled
        .effect
        .as_ref()
        .is_some_and(|it| it.0 != journaled.customer);
    Some(match &journaled.fact.body {
        FactBody::Instance(InstanceFact::TimerFired { instance, .. })
            if instance.journey.as_str() == DISTANT_JOURNEY =>
        {
            "distant timer fired"
        }
        FactBody::Instance(InstanceFact::TimerFired { .. }) => "timer fired",
        FactBody::Instance(InstanceFact::WaitMoved { .. }) => "wait rescheduled",
        FactBody::Instance(InstanceFact::Entered(it))
            if it.journey.as_str() == LAUNCHED_JOURNEY =>
        {
            "launched"
        }
        FactBody::History(HistoryFact::EnrollmentAccepted { .. }) => "enrolled",
        FactBody::Effect(EffectFact::Claimed { .. }) if is_moved => "moved effect claimed",
        FactBody::Effect(EffectFact::Settled {
            outcome: Outcome::Completed { .. },
            ..
        }) => "work done",
        FactBody::Address(AddressFact::SuppressionChanged { .. }) => "suppression",
        FactBody::Identity(fact) => match fact {
            IdentityFact::Changed {
                change: IdentityChange::Merged,
                ..
            } => "merge",
            IdentityFact::Pseudonymized(_) => "erasure",
            IdentityFact::Sent(message) => match message.body {
                RelayBody::Return(_) => "split",
                RelayBody::Event { .. } => "event forwarded",
                RelayBody::Settle { .. } => "outcome forwarded",
                RelayBody::Redact { .. } => "erasure after a split",
                _ => return None,
            },
            _ => return None,
        },
        _ => return None,
    })
}

/// The reason for which the arbiter held a message back, including one that it had granted.
fn hold_reason(body: &FactBody) -> Option<String> {
    match body {
        FactBody::Effect(
            EffectFact::MessageRefused { reason, .. } | EffectFact::MessageDeferred { reason, .. },
        )
        | FactBody::Contact(ContactFact::MessageBatched { reason, .. }) => Some(reason.clone()),
        FactBody::Effect(EffectFact::Held { reason, .. }) => Some(format!("{reason} once more")),
        _ => None,
    }
}
