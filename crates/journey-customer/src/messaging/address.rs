//! Addresses: the lookup from an address to its customers, and the restrictions that belong to it.
//!
//! Each address has a record, which is stored and replicated like a customer under a keyed hash of
//! the address. A customer registers every address with its record and caches the answer, because
//! `decide` cannot read another partition. The record pushes later changes to its holders.
//!
//! ```text
//!   customer                              address record
//!      ──── Register, Suppress, … ────►   holders, suppressions, opt-outs
//!      ◄─── AddressStatus (reply) ─────   messages to the address wait until here
//!      ◄─── AddressStatus (push) ──────   another customer or an operator changed a restriction
//! ```
//!
//! The record also decides which of its customers sends a broadcast (see `delegation`), and which
//! of them are one person (see `owner`).

mod book;
mod delegation;
pub(crate) mod fact;
mod normalize;
pub(crate) mod owner;
pub(crate) mod proof;
pub(crate) mod record;
mod request;

use std::collections::BTreeMap;

use journey_types::{
    ADDRESS_ID_SIZE_BYTES, AddressId, Channel, ClusterKey, CustomerId, CustomerKey, Fingerprint,
    ResolvedChannel, Sequence, Timestamp, WorkspaceId,
};

pub use self::normalize::Address;
pub use self::request::{AddressChange, AddressRequest, AddressStatus, FileChunk};
use super::contact::ConsentScope;
use crate::kernel::limits::{ADDRESS_CLAIMS_MAX, ADDRESS_OPT_OUTS_MAX};
use crate::kernel::{Empty, Measure, MeasureInMemory, RECORD_SIZE_BYTES};

/// The state part for addresses. A customer uses `book`; an address record uses the other fields.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Addresses {
    /// The addresses of a customer.
    pub book: AddressBook,
    /// The address that a record represents.
    pub record: Option<Box<AddressRecord>>,
    /// The customers who have or had that address.
    pub holders: BTreeMap<CustomerId, Holder>,
}

/// The addresses of one identifier. A merge does not move them: the surviving customer registers
/// its own.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AddressBook {
    /// The addresses in use, each with the newest answer of its record.
    pub current: BTreeMap<AddressId, AddressLookup>,
    /// Other records that know this customer, oldest first. An erasure must reach them.
    pub former: Vec<AddressId>,
    /// The current addresses that the customer has changed to. Such an address can be a typo, or
    /// belong to another person. Empty before stored format 5.
    pub replacements: Vec<AddressId>,
    /// The records that transactional messages need: their other recipients and their attachments.
    pub watched: BTreeMap<AddressId, AddressLookup>,
    /// The records that were watched, oldest first. Reports about them count, and an erasure must
    /// reach them.
    pub unwatched: Vec<AddressId>,
    /// The email address that only a browser key has set. It joins no profile. Since stored
    /// format 6, like the next two fields.
    pub from_browser: Option<AddressId>,
    /// The email address that the customer has last proved to own.
    pub proved: Option<AddressId>,
    /// Whether the last split only followed a change of address. After any other split, the
    /// identifier does not join the same customer by an address again.
    pub may_rejoin: bool,
}

impl AddressBook {
    /// All records that know this customer. One can appear twice.
    pub(crate) fn records(&self) -> impl Iterator<Item = &AddressId> {
        let own = self.current.keys().chain(&self.former);
        own.chain(self.watched.keys()).chain(&self.unwatched)
    }

    /// Whether the record knows this customer.
    pub(super) fn knows(&self, id: &AddressId) -> bool {
        self.records().any(|it| it == id)
    }

    /// The cached record of an own or a watched address.
    pub(super) fn lookup(&self, id: AddressId) -> Option<&AddressLookup> {
        self.current.get(&id).or_else(|| self.watched.get(&id))
    }
}

/// A customer's cached copy of an address record.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AddressLookup {
    /// The record's last fact when it answered; an older answer is ignored.
    pub version: Sequence,
    /// Whether the record had no room for this customer and pushes no changes. The customer then
    /// repeats the lookup for each message.
    pub is_untracked: bool,
    /// The normalized address, while it is suppressed.
    pub address: Option<String>,
    /// The restrictions on the address.
    pub restrictions: Restrictions,
    /// The result of the request, if the record answered a claim.
    pub claim: Option<SendClaim>,
    /// Whether the customer decides the claims of the address. Since stored format 6.
    pub is_delegated: bool,
    /// The winning claims while the customer decides them, oldest first.
    pub own_claims: Vec<SendClaim>,
}

/// The right to send one broadcast or scheduled newsletter to an address. The first claim wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SendClaim {
    /// A hash of the journey, the step and the run.
    pub send: u64,
    /// The keyed hash of the identifier whose message goes to the address.
    pub sender: u64,
}

/// Appends a claim unless its send has a winner, and evicts the oldest one beyond the limit.
fn add_claim(claims: &mut Vec<SendClaim>, claim: SendClaim) {
    if claims.iter().all(|winner| winner.send != claim.send) {
        claims.push(claim);
        claims.drain(..claims.len().saturating_sub(ADDRESS_CLAIMS_MAX));
    }
}

/// The address of a record and its restrictions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressRecord {
    /// The workspace of the address.
    pub workspace: WorkspaceId,
    /// The normalized address. `None` after an erasure, and while the address is neither in use nor
    /// suppressed.
    pub address: Option<String>,
    /// The restrictions on the address.
    pub restrictions: Restrictions,
    /// The last inbound messages with a keyword, oldest first.
    pub keywords: Vec<Fingerprint>,
    /// The winning claims of the last sends, oldest first.
    pub claims: Vec<SendClaim>,
    /// The bytes of a record that stores a chunk of a file instead of an address.
    pub chunk: Option<FileChunk>,
    /// Whether the record introduces its holders to each other. The first registration in stored
    /// format 6 sets it, so that older pairs wait for an operator.
    pub joins_holders: bool,
    /// When the last owner of the address was erased. Since stored format 6.
    pub erased_at: Option<Timestamp>,
}

impl AddressRecord {
    /// The winning claim of a send.
    fn claim_of(&self, send: u64) -> Option<SendClaim> {
        self.claims.iter().find(|it| it.send == send).copied()
    }
}

/// A customer in an address record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Holder {
    /// When the customer stopped using the address; `None` while the customer has it. Former
    /// holders are kept so that the tokens of their messages resolve.
    pub released_at: Option<Timestamp>,
    /// Set while the customer decides the claims: [`Timestamp::MAX`], or else the end of the wait
    /// for their return. Since stored format 6.
    pub delegated_until: Option<Timestamp>,
}

impl Holder {
    /// A customer who does not have the address, but whose message needs the record. It is a former
    /// holder that still receives changes, and the last one to be evicted.
    const WATCHER: Self = Self {
        released_at: Some(Timestamp::MAX),
        delegated_until: None,
    };
}

impl Addresses {
    /// The file chunk in a record.
    #[must_use]
    pub fn chunk(&self) -> Option<&FileChunk> {
        self.record.as_ref()?.chunk.as_ref()
    }

    /// The customers who have the record's address now.
    pub fn current_holders(&self) -> impl Iterator<Item = &CustomerId> {
        let holders = self.holders.iter();
        holders.filter_map(|(id, holder)| holder.released_at.is_none().then_some(id))
    }

    /// The key of a customer in the record's workspace.
    #[must_use]
    pub fn key_of(&self, holder: &CustomerId) -> Option<CustomerKey> {
        self.record.as_ref().map(|record| CustomerKey {
            workspace: record.workspace.clone(),
            customer: holder.clone(),
        })
    }

    /// Removes erased customers from a backup's copy of a record, and returns their ids.
    pub(crate) fn erase(&mut self, key: &ClusterKey, pseudonyms: &[CustomerId]) -> Vec<CustomerId> {
        let holders = self.holders.keys().filter_map(|id| self.key_of(id));
        let erased = holders.filter(|it| pseudonyms.contains(&it.pseudonym(key).customer));
        let erased: Vec<CustomerId> = erased.map(|it| it.customer).collect();
        self.holders.retain(|id, _| !erased.contains(id));
        let is_in_use = self.current_holders().next().is_some();
        if let Some(record) = self.record.as_mut().filter(|_| !is_in_use) {
            (record.address, record.chunk) = (None, None);
        }
        erased
    }
}

impl Empty for Addresses {
    const EMPTY: &'static Self = &Self {
        book: AddressBook {
            current: BTreeMap::new(),
            former: Vec::new(),
            replacements: Vec::new(),
            watched: BTreeMap::new(),
            unwatched: Vec::new(),
            from_browser: None,
            proved: None,
            may_rejoin: false,
        },
        record: None,
        holders: BTreeMap::new(),
    };
}

impl Measure for AddressBook {
    fn size_bytes(&self) -> usize {
        let current = self.current.values().chain(self.watched.values());
        let current = current.map(|it| {
            it.address.size_bytes()
                + it.restrictions.size_bytes()
                + size_of_val(it.own_claims.as_slice())
        });
        let n_ids = 2 * (self.current.len() + self.watched.len())
            + self.former.len()
            + self.unwatched.len()
            + self.replacements.len()
            + self.from_browser.iter().chain(&self.proved).count();
        current.sum::<usize>() + n_ids * ADDRESS_ID_SIZE_BYTES
    }
}

impl Measure for AddressRecord {
    fn size_bytes(&self) -> usize {
        let lists = size_of_val(self.keywords.as_slice()) + size_of_val(self.claims.as_slice());
        RECORD_SIZE_BYTES
            + lists
            + self.chunk.size_bytes()
            + self.address.size_bytes()
            + self.restrictions.size_bytes()
    }
}

impl Measure for Addresses {
    fn size_bytes(&self) -> usize {
        let holders = self
            .holders
            .keys()
            .map(|id| id.as_str().len() + size_of::<Holder>());
        self.book.size_bytes() + self.record.size_bytes() + holders.sum::<usize>()
    }
}

impl MeasureInMemory for Addresses {
    fn memory_size_bytes(&self) -> usize {
        // A node of an ordered map has room for eleven entries, however few it holds.
        let book = usize::from(!self.book.current.is_empty()) * 11 * size_of::<AddressLookup>();
        let holders = self.holders.len().div_ceil(6) * 11 * size_of::<(CustomerId, Holder)>();
        self.size_bytes() + book + holders
    }
}

/// The restrictions that apply to every customer who has an address.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Restrictions {
    /// At most one suppression and one opt-out by keyword for each channel, and for all channels.
    pub suppressions: Vec<AddressSuppression>,
    /// The time of the newest opt-out for each scope. A customer's later explicit yes overrides it
    /// for that customer.
    pub opt_outs: BTreeMap<ConsentScope, Timestamp>,
    /// For a push device, the time of its newest registration. A customer with an older
    /// registration loses the device.
    pub registered_at: Option<Timestamp>,
}

/// A block on all messages to an address, whatever their purpose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressSuppression {
    /// The channel; `None` means all channels.
    pub channel: Option<Channel>,
    /// The cause.
    pub reason: SuppressionReason,
    /// When the address was suppressed.
    pub since: Timestamp,
}

/// The cause of a suppression, weakest first. A weaker cause never replaces a stronger one, so that
/// removing all bounces leaves complaints in place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SuppressionReason {
    /// The address does not exist.
    Bounced,
    /// An operator added the address.
    Manual,
    /// The recipient reported a message as spam.
    Complained,
    /// The recipient sent a keyword such as STOP. It is stored beside the other causes, so that
    /// START lifts nothing else.
    OptedOut,
}

impl AddressSuppression {
    /// Whether an address can have only one of the two.
    fn competes_with(&self, other: &Self) -> bool {
        self.channel == other.channel && self.is_opt_out() == other.is_opt_out()
    }

    fn is_opt_out(&self) -> bool {
        self.reason == SuppressionReason::OptedOut
    }
}

impl SuppressionReason {
    /// The lower-case name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Bounced => "bounced",
            Self::Manual => "manual",
            Self::Complained => "complained",
            Self::OptedOut => "opted_out",
        }
    }

    /// The reason with that name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        let all = [
            Self::Bounced,
            Self::Manual,
            Self::Complained,
            Self::OptedOut,
        ];
        all.into_iter().find(|it| it.as_str() == name)
    }
}

impl Restrictions {
    /// Whether the address is suppressed on the channel.
    #[must_use]
    pub fn suppresses(&self, channel: ResolvedChannel<'_>) -> bool {
        let mut channels = self.suppressions.iter().map(|it| it.channel.as_ref());
        channels.any(|own| own.is_none_or(|own| channel.is_covered_by(own)))
    }

    /// The time of the newest opt-out that covers the purpose on the channel.
    pub(super) fn opted_out_at(
        &self,
        purpose: &str,
        channel: ResolvedChannel<'_>,
    ) -> Option<Timestamp> {
        let covering = self
            .opt_outs
            .iter()
            .filter(|(it, _)| it.covers(purpose, channel));
        covering.map(|(_, at)| *at).max()
    }

    pub(crate) fn suppress(&mut self, new: &AddressSuppression) {
        match self
            .suppressions
            .iter_mut()
            .find(|it| it.competes_with(new))
        {
            Some(known) if known.reason < new.reason => *known = new.clone(),
            Some(_) => {}
            None => self.suppressions.push(new.clone()),
        }
    }

    /// Removes the suppressions that match. `None` matches every channel, or every reason except
    /// an opt-out.
    fn lift(&mut self, channel: Option<&Channel>, reason: Option<SuppressionReason>) {
        self.suppressions.retain(|it| {
            channel.is_some_and(|channel| it.channel.as_ref() != Some(channel))
                || reason.map_or_else(|| it.is_opt_out(), |reason| it.reason != reason)
        });
    }

    /// At the limit, an opt-out with a new scope is stored with the widest scope.
    fn opt_out(&mut self, scope: &ConsentScope, at: Timestamp) {
        let mut scope = scope.clone();
        if self.opt_outs.len() >= ADDRESS_OPT_OUTS_MAX && !self.opt_outs.contains_key(&scope) {
            (scope.purpose, scope.channel) = (None, None);
        }
        let known = self.opt_outs.entry(scope).or_insert(at);
        *known = at.max(*known);
    }
}

impl Measure for Restrictions {
    fn size_bytes(&self) -> usize {
        (self.suppressions.len() + self.opt_outs.len()) * RECORD_SIZE_BYTES
    }
}
