//! Cross-partition messages between customers, and API requests about an identifier.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_types::{
    AddressId, CatalogRevision, ConditionId, CustomerEvent, CustomerId, CustomerKey, Fingerprint,
    Sequence, TimeSpan, Timestamp,
};

use crate::identity::{Holdings, Share};
use crate::journeys::Enrollment;
use crate::kernel::measure::{Measure, RECORD_SIZE_BYTES};
use crate::messaging::{AddressRequest, AddressStatus, Contact, Outcome};
use crate::profile::{EarlierEvent, Feed, IngestMode};

/// A message between two customers of one workspace, delivered at least once and in order.
#[derive(Debug, Clone, PartialEq)]
pub struct RelayMessage {
    /// The sender.
    pub from: CustomerId,
    /// The receiver.
    pub to: CustomerId,
    /// The fact that sent it; 0 for a request, which no customer sent.
    pub number: Sequence,
    /// The message that must arrive before this one; 0 if it is known to have arrived.
    pub after: Sequence,
    /// The sender's catalog revision, which the receiver's partition must have adopted too.
    pub revision: CatalogRevision,
    /// The payload.
    pub body: RelayBody,
}

/// The payload of a relay message.
#[derive(Debug, Clone, PartialEq)]
pub enum RelayBody {
    /// The receiver is the same person as another identifier.
    Join(Join),
    /// A join was declined.
    Declined {
        /// The identifier that the join was first sent to.
        named: CustomerId,
        /// The human-readable reason.
        reason: String,
    },
    /// Merges an identifier into the receiver.
    Merge {
        /// The merged identifier.
        member: CustomerId,
        /// The target of the member's link.
        via: CustomerId,
        /// The number of that link.
        link: Sequence,
        /// The member's data; `None` if it stays with the person that the member was linked to.
        transfer: Option<Box<Transfer>>,
        /// The age of the event that caused the merge, if it was old. Since stored format 6.
        old_age: Option<TimeSpan>,
        /// The address that alone connects the two. Since stored format 6.
        address: Option<AddressId>,
    },
    /// An event that names a member.
    Event {
        /// The event, with the identifier that it named.
        event: Arc<CustomerEvent>,
        /// Live or history.
        mode: IngestMode,
        /// The length of the chain of events that caused this one.
        depth: u8,
    },
    /// An enroll call that names a member.
    Enroll {
        /// The member.
        member: CustomerId,
        /// The call.
        enrollment: Arc<Enrollment>,
    },
    /// The outcome of an effect that was transferred.
    Settle {
        /// The identifier that emitted the effect.
        emitter: CustomerId,
        /// The fact that emitted the effect.
        sequence: Sequence,
        /// The attempt number.
        attempt: u32,
        /// The outcome that the worker reported.
        outcome: Outcome,
    },
    /// A member is now linked to another person.
    Unlink {
        /// The member.
        member: CustomerId,
        /// The link that has ended.
        link: Sequence,
    },
    /// A request: the receiver's merge is undone.
    Split,
    /// Undoes a join by an address that was never proved, however old. Since stored format 6.
    Detach {
        /// The number of the receiver's link.
        link: Sequence,
        /// Whether the two join again when they have the same address again.
        may_rejoin: bool,
    },
    /// A request: an `email:` profile asks the record of its address for the owner. Since stored
    /// format 6.
    FindOwner,
    /// This member is being split off and requests its data.
    Leave(CustomerId),
    /// The reply to [`Self::Leave`].
    Return(Box<Transfer>),
    /// A request: the person behind the receiver is erased.
    Erase,
    /// The person that the receiver is or was merged into was erased.
    Forget {
        /// The number of the receiver's link, unless the link has ended.
        link: Option<Sequence>,
    },
    /// The person that the receiver is merged into has expired.
    Expire {
        /// The number of the receiver's link to that person.
        link: Sequence,
        /// The person's opt-outs.
        opt_outs: Option<Box<Contact>>,
    },
    /// Backfills new aggregates or the event summaries from archived events.
    Earlier {
        /// The identifier that they were sent for.
        member: CustomerId,
        /// Whether the events apply only to the person who owns that identifier's earlier history.
        is_historical: bool,
        /// Each event's time and aggregate updates.
        counted: Vec<(Timestamp, Vec<Feed>)>,
        /// The events that the summaries lack. Since stored format 6.
        summarized: Vec<EarlierEvent>,
    },
    /// A person who was merged with the receiver until a split was erased.
    Redact {
        /// The pseudonyms of that person's identifiers.
        identifiers: Vec<CustomerId>,
    },
    /// A request: an erased identifier accepts events again.
    Readmit,
    /// A request: imports the person's data from another cluster.
    Import {
        /// Names that cluster and its customer.
        origin: String,
        /// The imported data.
        share: Arc<Share>,
    },
    /// A request: relay messages of the receiver have arrived.
    Delivered {
        /// The message numbers.
        numbers: Vec<Sequence>,
    },
    /// A request to an address record.
    ToAddress(Box<AddressRequest>),
    /// The state of an address record.
    FromAddress(Box<AddressStatus>),
}

/// The body of [`RelayBody::Join`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Join {
    /// The first receiver of the join, which is then forwarded along links.
    pub named: CustomerId,
    /// The other identifier.
    pub with: CustomerId,
    /// The time of the event that named both; `None` if one was found by following links.
    pub login_at: Option<Timestamp>,
    /// Whether the API requested the merge. Only then can two customer ids be merged.
    pub is_asked: bool,
    /// The state size of the other identifier, if known.
    pub size_bytes: u64,
    /// The age of the event that caused the join, if it was old. Since stored format 6.
    pub old_age: Option<TimeSpan>,
    /// The address that caused the join, which both must still have. Since stored format 6.
    pub address: Option<AddressId>,
}

/// Holdings in transit.
#[derive(Debug, Clone, PartialEq)]
pub struct Transfer {
    /// The holdings.
    pub holdings: Holdings,
    /// The standing conditions that the sender already met, which must not trigger again.
    pub met: BTreeSet<ConditionId>,
    /// The last operation applied to the instances.
    pub operation: u32,
    /// Event ids of the sender.
    pub ids: Vec<Fingerprint>,
    /// The sender's rows before this segment hold more event ids, which its replica adds.
    pub id_segments_end: u64,
}

impl RelayMessage {
    /// The key of the receiver. Only address records are in another workspace than their peers.
    #[must_use]
    pub fn receiver(&self, sender: &CustomerKey) -> CustomerKey {
        if let RelayBody::ToAddress(request) = &self.body {
            return request.id.record_key();
        }
        let mut receiver = sender.beside(&self.to);
        if let RelayBody::FromAddress(status) = &self.body {
            receiver.workspace = status.workspace.clone();
        }
        receiver
    }

    /// Creates an idempotent request from the API or a relay to a customer.
    #[must_use]
    pub fn request(to: &CustomerId, body: RelayBody) -> Self {
        let (number, after, revision) = Default::default();
        Self {
            from: to.clone(),
            to: to.clone(),
            number,
            after,
            revision,
            body,
        }
    }
}

impl RelayBody {
    /// The request to merge two identifiers, for the one that is `named`.
    #[must_use]
    pub fn merge(named: &CustomerId, with: &CustomerId) -> Self {
        Self::Join(Join {
            named: named.clone(),
            with: with.clone(),
            login_at: None,
            is_asked: true,
            size_bytes: 0,
            old_age: None,
            address: None,
        })
    }

    /// The holdings that it carries.
    #[must_use]
    pub fn holdings(&self) -> Option<&Holdings> {
        let (Self::Merge {
            transfer: Some(transfer),
            ..
        }
        | Self::Return(transfer)) = self
        else {
            return None;
        };
        Some(&transfer.holdings)
    }

    /// The age of the old event that caused a join or a merge.
    pub(in crate::kernel) const fn old_age(&self) -> Option<TimeSpan> {
        if let Self::Join(Join { old_age, .. }) | Self::Merge { old_age, .. } = self {
            *old_age
        } else {
            None
        }
    }

    /// Whether the message is forwarded along links until it reaches a person. Such a message comes
    /// from a weaker identifier or from the API.
    pub(in crate::kernel) const fn is_for_person(&self) -> bool {
        matches!(
            self,
            Self::Merge { .. }
                | Self::Event { .. }
                | Self::Enroll { .. }
                | Self::Earlier { .. }
                | Self::Unlink { .. }
                | Self::Leave(_)
                | Self::Erase
                | Self::Import { .. }
        )
    }

    pub(crate) const fn word(&self) -> &'static str {
        match self {
            Self::Join(_) => "join",
            Self::Declined { .. } => "declined",
            Self::Merge { .. } => "merge",
            Self::Event { .. } => "event",
            Self::Enroll { .. } => "enroll",
            Self::Settle { .. } => "settle",
            Self::Unlink { .. } => "unlink",
            Self::Split => "split",
            Self::Detach { .. } => "detach",
            Self::FindOwner => "find owner",
            Self::Leave(_) => "leave",
            Self::Return(_) => "return",
            Self::Erase => "erase",
            Self::Forget { .. } => "forget",
            Self::Expire { .. } => "expire",
            Self::Earlier { .. } => "earlier",
            Self::Redact { .. } => "disown",
            Self::Readmit => "readmit",
            Self::Import { .. } => "import",
            Self::Delivered { .. } => "delivered",
            Self::ToAddress(_) => "address request",
            Self::FromAddress(_) => "address status",
        }
    }
}

impl Measure for RelayMessage {
    fn size_bytes(&self) -> usize {
        use RelayBody as Body;
        let body = match &self.body {
            Body::Merge {
                transfer: Some(it), ..
            }
            | Body::Return(it) => it.holdings.size_bytes() + it.ids.size_bytes(),
            Body::ToAddress(request) => request.size_bytes(),
            Body::FromAddress(status) => status.size_bytes(),
            Body::Event { event, .. } => event.size_bytes(),
            Body::Enroll { enrollment, .. } => enrollment.size_bytes(),
            Body::Settle { outcome, .. } => outcome.size_bytes(),
            Body::Import { share, .. } => share.size_bytes(),
            Body::Earlier {
                counted,
                summarized,
                ..
            } => {
                let feeds = counted.iter().map(|(_, feeds)| feeds.size_bytes());
                feeds.sum::<usize>() + summarized.size_bytes()
            }
            Body::Redact { identifiers } => identifiers.iter().map(|id| id.as_str().len()).sum(),
            Body::Expire { opt_outs, .. } => opt_outs.as_ref().map_or(0, |it| it.size_bytes()),
            Body::Join(_)
            | Body::Declined { .. }
            | Body::Merge { .. }
            | Body::Unlink { .. }
            | Body::Split
            | Body::Detach { .. }
            | Body::FindOwner
            | Body::Leave(_)
            | Body::Erase
            | Body::Forget { .. }
            | Body::Readmit
            | Body::Delivered { .. } => RECORD_SIZE_BYTES,
        };
        RECORD_SIZE_BYTES + self.from.as_str().len() + self.to.as_str().len() + body
    }
}

impl Measure for Fingerprint {
    fn size_bytes(&self) -> usize {
        size_of::<Self>() + 2
    }
}
