//! One person behind many identifiers, without a directory.
//!
//! Every identifier is a customer. One that is merged sends all its [`Holdings`] to a stronger one and
//! keeps a [`Link`], along which it forwards whatever names it later. Customers speak by
//! [`RelayMessage`]s: each lies with its sender until the receiver has journaled it, and counts
//! once.
//!
//! ```text
//!   anonymous:7                      ann
//!       ◄─────────── Join ───────────  a verified `login`; from now on she keeps her events for its journeys
//!       ──────────── Merge ─────────►  united in one turn; what it brought is noted as its `Share`
//!       ──────────── Event … ───────►  adds to that share
//!       ──────────── Leave ─────────►  a split: she is what the other shares make
//!       ◄─────────── Return ─────────  its share, and its journeys as they stand now
//! ```

mod assignments;
pub(crate) mod attribution;
mod disown;
pub(crate) mod expiry;
pub(crate) mod fact;
mod holdings;
mod lane;
mod queries;
mod recent;
mod relay_message;
pub(crate) mod remains;
mod rename;
mod renumber;
mod share;
mod stretch;
mod unite;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use journey_types::{
    AggregateId, CatalogRevision, CustomerEvent, CustomerId, DefinitionVersion, JourneyId,
    Sequence, Timestamp,
};

pub use self::assignments::Assignment;
pub use self::holdings::Holdings;
pub use self::lane::RelayLane;
pub use self::recent::RecentEvent;
pub(crate) use self::recent::evicted;
pub use self::relay_message::{Join, RelayBody, RelayMessage, Transfer};
pub use self::share::Share;
pub use self::stretch::Stretch;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::part::{Empty, MeasureInMemory};

/// The source of what a customer says in her privacy page.
pub const OWN_SOURCE: &str = "customer";

/// The part of a customer's state.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Identity {
    /// Into whom it is merged.
    pub link: Option<Link>,
    /// Who is merged into it.
    pub merges: Merges,
    /// The member whose event is being taken in; `None` between turns.
    pub speaker: Option<CustomerId>,
    /// Relay messages that are not known to have arrived, the oldest first.
    pub outgoing: VecDeque<Arc<RelayMessage>>,
    /// When they are sent again.
    pub resend_at: Option<Timestamp>,
    /// The newest relay message of each sender and when it came, by a hash that outlasts an
    /// erasure.
    pub received: BTreeMap<u64, (Sequence, Timestamp)>,
    /// Where effects went that workers know by another customer's name, the oldest first.
    pub moved_effects: VecDeque<MovedEffect>,
    /// Versions that went to another customer lately, and when: nobody may miss them on both sides.
    pub moved_versions: Option<(Timestamp, BTreeSet<(JourneyId, DefinitionVersion)>)>,
    /// What an erasure has left.
    pub erasure: Erasure,
    /// Whether only its [`Remains`](remains::Remains) are kept, under its pseudonym.
    pub is_pseudonymized: bool,
    /// Identifiers that were its members and have left, by a split or with all its holdings.
    pub hosted: BTreeMap<CustomerId, Stretch>,
    /// The pseudonyms of erased people that it had been one with: when it heard of that, and the stretch of
    /// which no file may keep what was theirs.
    pub disowned: BTreeMap<CustomerId, (Timestamp, Option<Stretch>)>,
    /// What was published when holdings last left: they have counted for no later aggregate.
    pub parted_at: CatalogRevision,
    /// Down to which fact its events have followed them, for each new aggregate of that revision.
    pub handed_on: BTreeMap<AggregateId, (CatalogRevision, Sequence)>,
}

/// Leads from a merged identifier to a stronger one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// Which.
    pub to: CustomerId,
    /// Tells it from earlier links of the same identifier.
    pub number: Sequence,
    /// Since when.
    pub since: Timestamp,
    /// When the latest login occurred that said so.
    pub login_at: Timestamp,
    /// Whether it is being split: it is a customer again, and waits for what is its own.
    pub is_leaving: bool,
}

/// The identifiers that are merged into a person.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Merges {
    /// All of them, also those that were merged into one of them before.
    pub members: BTreeMap<CustomerId, Member>,
    /// What is the person's own, while some member has a share.
    pub own: Option<Arc<Share>>,
    /// Who emitted the effects of each origin but 0.
    pub emitters: BTreeMap<u16, CustomerId>,
    /// Identifiers whose journeys are on their way here.
    pub awaited: BTreeMap<CustomerId, AwaitedMerge>,
    /// Customers that took the person's events until a split: an export and an erasure must reach them.
    pub split_from: BTreeSet<CustomerId>,
    /// Whom members had been one with before they came here, and when: their messages may quote them.
    pub split_off: BTreeMap<CustomerId, Stretch>,
    /// Events that count for the journeys of an identifier that is merged later, oldest first.
    pub recent: Vec<RecentEvent>,
    /// The stamps of splits. Two customers with a common stamp have seen each other's events up to it.
    pub splits: BTreeSet<Timestamp>,
    /// The origin of each experiment, holdout and canary assignment.
    pub assignments: Vec<Assignment>,
}

/// An identifier of a person.
#[derive(Debug, Clone, PartialEq)]
pub struct Member {
    /// Where its link leads: to the person, or to another member.
    pub via: CustomerId,
    /// The number of that link.
    pub link: Sequence,
    /// Since when.
    pub since: Timestamp,
    /// Whether what happened under it before is this person's: not so where it had followed another.
    pub has_past: bool,
    /// Whether it follows somebody else now. It is remembered for an erasure.
    pub is_former: bool,
    /// What a split gives back.
    pub share: Option<Arc<Share>>,
}

/// What journeys miss while they are on their way.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AwaitedMerge {
    /// Until when they are waited for.
    pub until: Timestamp,
    /// Events of the person meanwhile.
    pub events: Vec<Arc<CustomerEvent>>,
}

/// An effect that another customer has now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MovedEffect {
    /// Who emitted it.
    pub emitter: CustomerId,
    /// By which fact.
    pub sequence: Sequence,
    /// Where it went.
    pub to: CustomerId,
}

/// What is known of erasures of a customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Erasure {
    /// Whether it takes nothing in.
    pub is_tombstone: bool,
    /// When it was last erased: what occurred before is refused for ever.
    pub erased_at: Option<Timestamp>,
    /// Its past is forgotten once the relay messages up to this one have arrived, which tell of the
    /// person.
    pub forgets_after: Option<Sequence>,
    /// Up to which fact and stamp no file may keep anything of it.
    pub forgotten: Option<(Sequence, Timestamp)>,
    /// Whether a retention rule caused the last removal of its past.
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
        members.chain(awaited).chain(split_from).sum::<usize>()
            + self.own.size_bytes()
            + self.recent.size_bytes()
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
        // Nearly all of it lies in ordered maps with few entries, each with room for eleven.
        4 * self.size_bytes()
    }
}
