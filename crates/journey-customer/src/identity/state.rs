//! The identity part of a customer's state.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use journey_types::{
    AddressId, AggregateId, CatalogRevision, CustomerEvent, CustomerId, DefinitionVersion,
    JourneyId, Sequence, Timestamp,
};

use super::merge::share::Share;
use crate::journeys::Participation;
use crate::kernel::{Empty, Measure, MeasureInMemory, RECORD_SIZE_BYTES, RelayMessage};
use crate::profile::RecentEvent;

/// The identity part of a customer's state.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Identity {
    /// The link to the identifier that this one is merged into.
    pub link: Option<Link>,
    /// The identifiers merged into this one.
    pub merges: Merges,
    /// The member whose event is being processed; `None` between turns.
    pub speaker: Option<CustomerId>,
    /// Unacknowledged relay messages, oldest first.
    pub outgoing: VecDeque<Arc<RelayMessage>>,
    /// When the unacknowledged messages are resent.
    pub resend_at: Option<Timestamp>,
    /// The number and arrival time of each sender's latest relay message, keyed by a hash that
    /// survives an erasure.
    pub received: BTreeMap<u64, (Sequence, Timestamp)>,
    /// The new owners of effects that workers know under another customer's id, oldest first.
    pub moved_effects: VecDeque<MovedEffect>,
    /// The journey versions recently transferred to another customer, with the time. They stay
    /// pinned, so that a poll for used versions cannot miss them on both sides.
    pub moved_versions: Option<(Timestamp, BTreeSet<(JourneyId, DefinitionVersion)>)>,
    /// The erasure status.
    pub erasure: Erasure,
    /// Whether only its [`TombstoneData`](super::TombstoneData) are kept, under its pseudonym.
    pub is_pseudonymized: bool,
    /// Former members, which left in a split or with all of this customer's holdings.
    pub hosted: BTreeMap<CustomerId, MergePeriod>,
    /// The pseudonyms of erased people who were once merged with this customer. Each has the time
    /// of the notification, and the period for which their data must be purged from all files.
    pub disowned: BTreeMap<CustomerId, (Timestamp, Option<MergePeriod>)>,
    /// The catalog revision when holdings last left. Later aggregates lack their events.
    pub parted_at: CatalogRevision,
    /// For each new aggregate: its revision, and the fact down to which events were forwarded to
    /// the new owner of the holdings.
    pub handed_on: BTreeMap<AggregateId, (CatalogRevision, Sequence)>,
    /// The fact down to which an upgrade has added this identifier's events to the event summaries,
    /// here or at the owner of the holdings. Since stored format 6.
    pub summarized_down_to: Option<Sequence>,
}

/// Leads from a merged identifier to a stronger one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// The stronger identifier.
    pub to: CustomerId,
    /// Distinguishes this link from earlier links of the same identifier.
    pub number: Sequence,
    /// When the link was created.
    pub since: Timestamp,
    /// The time of the latest login that confirmed the link.
    pub login_at: Timestamp,
    /// Whether a split is in progress: the identifier is a customer again and awaits its data.
    pub is_leaving: bool,
    /// Whether only a common address made the link. Since stored format 6.
    pub is_by_address: bool,
}

/// The identifiers that are merged into a person.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Merges {
    /// All members, including those merged through another member.
    pub members: BTreeMap<CustomerId, Member>,
    /// The person's own share, kept while any member has a share.
    pub own: Option<Arc<Share>>,
    /// The identifier that emitted the effects of each origin except 0.
    pub emitters: BTreeMap<u16, CustomerId>,
    /// Identifiers whose instances are in transit to this customer.
    pub awaited: BTreeMap<CustomerId, AwaitedMerge>,
    /// Customers that took the person's events until a split: an export and an erasure must reach
    /// them.
    pub split_from: BTreeSet<CustomerId>,
    /// The identifiers that members were previously merged with, and the periods. The members'
    /// messages may contain their data. Other members of the same customer appear as pseudonyms.
    pub split_off: BTreeMap<CustomerId, MergePeriod>,
    /// Events that count for the journeys of an identifier that is merged later, oldest first.
    pub recent: Vec<RecentEvent>,
    /// The stamps of splits. Two customers with a common stamp have seen each other's events up to
    /// it.
    pub splits: BTreeSet<Timestamp>,
    /// The origin of each experiment, holdout and canary assignment.
    pub assignments: Vec<Assignment>,
}

/// An identifier of a person.
#[derive(Debug, Clone, PartialEq)]
pub struct Member {
    /// The target of the member's link: the person or another member.
    pub via: CustomerId,
    /// The number of that link.
    pub link: Sequence,
    /// When the member was merged.
    pub since: Timestamp,
    /// Whether the member's earlier history belongs to this person. False if the member was linked
    /// to another person before.
    pub has_past: bool,
    /// Whether the member is now linked to another person. It is still listed for erasure.
    pub is_former: bool,
    /// The data that a split returns to the member.
    pub share: Option<Arc<Share>>,
    /// The address by which the member joined, until the person proves it. The member keeps its
    /// share meanwhile. Since stored format 6.
    pub unproved_address: Option<AddressId>,
}

/// The events buffered for instances that are in transit in a merge.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AwaitedMerge {
    /// The deadline for the merge.
    pub until: Timestamp,
    /// The person's events since the wait began.
    pub events: Vec<Arc<CustomerEvent>>,
}

/// An effect that was transferred to another customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MovedEffect {
    /// The identifier that emitted the effect.
    pub emitter: CustomerId,
    /// The fact that emitted the effect.
    pub sequence: Sequence,
    /// The new owner.
    pub to: CustomerId,
}

/// The erasure status of a customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Erasure {
    /// Whether the customer is a tombstone.
    pub is_tombstone: bool,
    /// The time of the last erasure. Events that occurred earlier are always rejected.
    pub erased_at: Option<Timestamp>,
    /// The history is purged once the relay messages up to this one, which contain personal data,
    /// are delivered.
    pub forgets_after: Option<Sequence>,
    /// The fact and stamp up to which the customer's data must be purged from all files.
    pub forgotten: Option<(Sequence, Timestamp)>,
    /// Whether a retention rule caused the last purge.
    pub is_expiry: bool,
}

impl Empty for Identity {
    const EMPTY: &'static Self = &Self {
        link: None,
        merges: Merges {
            members: BTreeMap::new(),
            own: None,
            emitters: BTreeMap::new(),
            awaited: BTreeMap::new(),
            split_from: BTreeSet::new(),
            split_off: BTreeMap::new(),
            recent: Vec::new(),
            splits: BTreeSet::new(),
            assignments: Vec::new(),
        },
        speaker: None,
        outgoing: VecDeque::new(),
        resend_at: None,
        received: BTreeMap::new(),
        moved_effects: VecDeque::new(),
        moved_versions: None,
        erasure: Erasure {
            is_tombstone: false,
            erased_at: None,
            forgets_after: None,
            forgotten: None,
            is_expiry: false,
        },
        is_pseudonymized: false,
        hosted: BTreeMap::new(),
        disowned: BTreeMap::new(),
        parted_at: CatalogRevision::new(0),
        handed_on: BTreeMap::new(),
        summarized_down_to: None,
    };
}

impl Measure for Merges {
    fn size_bytes(&self) -> usize {
        let members = self.members.iter().map(|(id, member)| {
            RECORD_SIZE_BYTES
                + id.as_str().len()
                + member.via.as_str().len()
                + member.share.size_bytes()
        });
        let awaited = self
            .awaited
            .values()
            .map(|it| RECORD_SIZE_BYTES + it.events.size_bytes());
        let split_from = self.split_from.iter().chain(self.split_off.keys());
        let split_from = split_from.map(|id| id.as_str().len());
        let n_goals = self.recent.iter().map(|recent| recent.goals.len());
        members.chain(awaited).chain(split_from).sum::<usize>()
            + self.own.size_bytes()
            + self.recent.size_bytes()
            + n_goals.sum::<usize>() * RECORD_SIZE_BYTES
            + self.splits.len() * size_of::<Timestamp>()
            + self.assignments.size_bytes()
    }
}

impl Measure for Identity {
    fn size_bytes(&self) -> usize {
        let n_records = 1
            + self.received.len()
            + self.moved_effects.len()
            + self.handed_on.len()
            + 2 * (self.hosted.len() + self.disowned.len());
        n_records * RECORD_SIZE_BYTES + self.merges.size_bytes() + self.outgoing.size_bytes()
    }
}

impl MeasureInMemory for Identity {
    fn memory_size_bytes(&self) -> usize {
        // Most of the data is in small B-tree maps, whose nodes allocate room for eleven entries.
        4 * self.size_bytes()
    }
}

/// The origin of a [`Participation`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Assignment {
    /// The journey.
    pub journey: JourneyId,
    /// The key of the participation in that journey.
    pub experiment: String,
    /// When the arm was drawn; the epoch if that was not recorded.
    pub drawn_at: Timestamp,
    /// The member that takes the assignment along in a split; `None` for the person's own.
    pub member: Option<CustomerId>,
    /// The participation, while an assignment of another identifier is in effect instead.
    pub superseded: Option<Participation>,
}

impl Assignment {
    pub(super) fn is_for(&self, journey: &JourneyId, experiment: &str) -> bool {
        self.journey == *journey && self.experiment == experiment
    }

    pub(super) fn is_active_for(&self, journey: &JourneyId, experiment: &str) -> bool {
        self.superseded.is_none() && self.is_for(journey, experiment)
    }
}

impl Measure for Assignment {
    fn size_bytes(&self) -> usize {
        let member = self.member.as_ref().map_or(0, |it| it.as_str().len());
        let texts = self.journey.as_str().len() + self.experiment.len() + member;
        RECORD_SIZE_BYTES + texts + self.superseded.size_bytes()
    }
}

/// A period in which a customer received the events of another identifier.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MergePeriod {
    /// The stamp of the merge.
    pub since: Timestamp,
    /// The stamp of the period's last fact.
    pub until: Timestamp,
    /// The sequence number of that fact.
    pub through: Sequence,
}

impl MergePeriod {
    /// Whether the period contains a fact.
    #[must_use]
    pub fn holds(&self, sequence: Sequence, stamp: Timestamp) -> bool {
        self.since <= stamp && sequence <= self.through
    }

    /// The smallest period that covers both.
    #[must_use]
    pub(super) fn with(self, other: Self) -> Self {
        Self {
            since: self.since.min(other.since),
            until: self.until.max(other.until),
            through: self.through.max(other.through),
        }
    }

    /// Whether the two periods have an instant in common.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.since <= other.until && other.since <= self.until
    }

    pub(super) fn spans(&self, stamp: Timestamp) -> bool {
        (self.since..=self.until).contains(&stamp)
    }
}
