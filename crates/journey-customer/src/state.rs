//! All that is known of one customer, in parts: each topic has its own, with its type, its facts
//! and its size in its directory. Changed by [`crate::apply()`] alone.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_types::{CustomerKey, Generation, InstanceNumber, JourneyId, Sequence, Timestamp};

use crate::address::Addresses;
use crate::care::Care;
use crate::contact::{Contact, Digest};
use crate::dedupe::Dedupe;
use crate::effect::{Outbox, OutboxRow};
use crate::entry::Journeys;
use crate::history::History;
use crate::identity::Identity;
use crate::incident::Incidents;
use crate::instance::Instances;
use crate::learning::Learning;
use crate::measure::Measure as _;
use crate::part::{Part, PartSize};
use crate::paused_turn::PausedTurn;
use crate::profile::Profile;
use crate::standing::Standing;
use crate::steering::Steering;
use crate::timeline::Timeline;

/// What sharing the state takes, and the text of a customer id that is too long to lie in it.
const SHARED_TEXTS_SIZE_BYTES: usize = 80;

/// One customer.
///
/// # Invariants
/// `last_sequence` counts the facts applied; instance numbers are unique and below `next_instance`;
/// an instance that is active waits on something unless `paused_turn` names it.
#[derive(Debug, Clone, PartialEq)]
pub struct CustomerState {
    /// Its address.
    pub key: CustomerKey,
    /// Its generation; 0 before it was created.
    pub generation: Generation,
    /// How many facts were applied.
    pub last_sequence: Sequence,
    /// The stamp of the last turn.
    pub stamp: Timestamp,
    /// What is known of the person.
    pub profile: Part<Profile>,
    /// What the published journeys count.
    pub history: Part<History>,
    /// Event ids of the last 7 days.
    pub dedupe: Dedupe,
    /// Running instances (active or parked).
    pub instances: Part<Instances>,
    /// The number the next instance gets.
    pub next_instance: InstanceNumber,
    /// What is remembered of journeys.
    pub journeys: Part<Journeys>,
    /// Effects without a terminal outcome.
    pub outbox: Part<Outbox>,
    /// What may be said to them.
    pub contact: Part<Contact>,
    /// The customer's addresses, or the content of an address record.
    pub addresses: Part<Addresses>,
    /// What was set aside.
    pub incidents: Part<Incidents>,
    /// What journeys ask of every customer.
    pub standing: Part<Standing>,
    /// What operations have done to single instances.
    pub steering: Part<Steering>,
    /// Which other identifiers are the same person.
    pub identity: Part<Identity>,
    /// What the customer is going through.
    pub care: Part<Care>,
    /// Decisions that wait for their outcome, habits, questions.
    pub learning: Part<Learning>,
    /// What a turn left over when it reached its budget.
    pub paused_turn: Option<Arc<PausedTurn>>,
    /// The latest things that happened.
    pub timeline: Timeline,
}

impl CustomerState {
    /// A customer nobody has heard of.
    #[must_use]
    pub fn new(key: CustomerKey) -> Self {
        Self {
            key,
            generation: Generation::default(),
            last_sequence: Sequence::default(),
            stamp: Timestamp::EPOCH,
            profile: Part::default(),
            history: Part::default(),
            dedupe: Dedupe::default(),
            instances: Part::default(),
            next_instance: InstanceNumber::new(1),
            journeys: Part::default(),
            outbox: Part::default(),
            contact: Part::default(),
            addresses: Part::default(),
            incidents: Part::default(),
            standing: Part::default(),
            steering: Part::default(),
            identity: Part::default(),
            care: Part::default(),
            learning: Part::default(),
            paused_turn: None,
            timeline: Timeline::default(),
        }
    }

    /// What its size is made of, but for event ids, which lie in rows of their own.
    fn parts(&self) -> [&dyn PartSize; 13] {
        // Every field by name, so that a new part cannot be forgotten here.
        let Self {
            profile,
            history,
            instances,
            journeys,
            outbox,
            contact,
            addresses,
            incidents,
            standing,
            steering,
            identity,
            care,
            learning,
            key: _,
            generation: _,
            last_sequence: _,
            stamp: _,
            dedupe: _,
            next_instance: _,
            paused_turn: _,
            timeline: _,
        } = self;
        [
            profile, history, instances, journeys, outbox, contact, incidents, standing, steering,
            identity, care, learning, addresses,
        ]
    }

    /// About how many bytes it takes when encoded, with what it knows of remembered event ids.
    /// Walks over the whole state.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        self.bounded_size_bytes() + self.dedupe.n_ids_max() * size_of::<u16>()
    }

    /// What the bound on a customer's size counts: all but event ids.
    pub(crate) fn bounded_size_bytes(&self) -> usize {
        let parts = self.parts().into_iter().map(PartSize::size_bytes);
        parts.sum::<usize>() + self.paused_turn.size_bytes() + self.timeline.size_bytes()
    }

    /// About how many bytes it takes in memory. Walks over the whole state.
    #[must_use]
    pub fn memory_size_bytes(&self) -> usize {
        let parts = self.parts().into_iter().map(PartSize::memory_size_bytes);
        let paused = self.paused_turn.as_ref();
        let paused = paused.map_or(0, |it| it.size_bytes() + it.memory_extra_size_bytes());
        size_of::<Self>()
            + SHARED_TEXTS_SIZE_BYTES
            + self.timeline.memory_size_bytes()
            + self.dedupe.memory_size_bytes()
            + parts.sum::<usize>()
            + paused
    }

    /// The earliest instant at which a timer of this customer is due; it fires in a turn stamped
    /// later.
    #[must_use]
    pub fn next_due_at(&self) -> Option<Timestamp> {
        let instances = self.instances.values();
        let timers = instances.filter_map(|i| i.next_due_at());
        let digests = self.contact.digests.values().map(|digest| digest.due_at);
        timers
            .chain(digests.filter(|due_at| *due_at != Digest::PAUSED))
            .chain(self.learning.open.iter().map(|it| it.closes_at))
            .chain(self.care.struggles.look_at)
            .chain(self.contact.open_reservations().map(|it| it.expires_at))
            .chain(self.standing.next_look_at())
            .chain(self.journeys.timers.values().filter_map(|it| it.due_at))
            .min()
    }

    /// After which instant this customer has something to do by itself: its earliest timer, a
    /// paused turn that goes on, or something set aside that expires. Whoever hosts it finds it by
    /// this. A parked one does nothing by itself.
    #[must_use]
    pub fn next_wake_at(&self) -> Option<Timestamp> {
        if self.incidents.parked.is_some() {
            return None;
        }
        let paused = self.paused_turn.as_ref().map(|paused| paused.stamp);
        let wakes = [
            paused,
            self.next_due_at(),
            self.incidents.next_expiry_at(),
            self.contact.next_log_expiry_at(),
            self.next_send_expiry_at(),
            self.contact.inbox.values().map(|it| it.expires_at).min(),
            self.identity.resend_at,
        ];
        wakes.into_iter().flatten().min()
    }

    /// Effects in order of emission with the instant from which each may be claimed: of every
    /// channel only the oldest is offered, so that a customer gets messages of a channel in order;
    /// calls and tasks all are. Of a parked customer none is, nor any that is paused: what
    /// comes behind it goes first, and so it does where a message is held until a later hour. A
    /// message that waits for the lookup of its address, or for a split, holds up its channel.
    pub fn offerable_effects(
        &self,
        is_paused: impl Fn(&JourneyId) -> bool,
    ) -> impl Iterator<Item = (Timestamp, &OutboxRow)> {
        let mut channels = BTreeSet::new();
        let is_parked = self.incidents.parked.is_some();
        let rows = self.outbox.values().map(Arc::as_ref);
        let is_held_back = move |row: &OutboxRow| {
            is_paused(&row.journey)
                || self.steering.pauses.contains_key(&row.position.instance)
                || (row.message().is_some() && self.contact.has_paused_purpose(&row.purpose))
        };
        rows.filter(move |row| !is_parked && (row.is_digest() || !is_held_back(row)))
            .filter(move |row| {
                let channel = row.destination.channel();
                // A transactional message overtakes the customer's other messages.
                let queue = (row.is_held(), row.is_transactional());
                channel.is_none_or(|channel| channels.insert((channel, queue)))
            })
            .filter(|row| {
                row.message().is_none_or(|message| {
                    let awaits_lookup = message.address_id.is_some_and(|id| self.awaits_lookup(id));
                    !awaits_lookup
                        && !self.awaits_split()
                        && !self.awaits_device_lookup(row.destination.channel())
                })
            })
            .map(|row| (row.claimable_from(), row))
    }
}
