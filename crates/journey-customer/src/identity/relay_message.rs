//! What customers send one another, and what the API asks of an identifier.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_types::{
    CatalogRevision, ConditionId, CustomerEvent, CustomerId, CustomerKey, Fingerprint, Sequence,
    Timestamp,
};

use super::{Holdings, Share};
use crate::address::{AddressRequest, AddressStatus};
use crate::contact::Contact;
use crate::effect::Outcome;
use crate::entry::Enrollment;
use crate::history::{Feed, IngestMode};
use crate::measure::{Measure, RECORD_SIZE_BYTES};

/// Goes from one customer to another of the same workspace, at least once and in order.
#[derive(Debug, Clone, PartialEq)]
pub struct RelayMessage {
    /// The sender.
    pub from: CustomerId,
    /// The receiver.
    pub to: CustomerId,
    /// The fact that sent it; 0 for a request, which no customer sent.
    pub number: Sequence,
    /// The relay message that must have arrived before it; 0 where that is known.
    pub after: Sequence,
    /// What the sender's partition had adopted: the receiver's has to know as much.
    pub revision: CatalogRevision,
    /// What it says.
    pub body: RelayBody,
}

/// What a relay message says.
#[derive(Debug, Clone, PartialEq)]
pub enum RelayBody {
    /// The receiver is the same person as another identifier.
    Join(Join),
    /// Nothing comes of a join.
    Declined {
        /// Who was asked.
        named: CustomerId,
        /// Why, for people.
        reason: String,
    },
    /// An identifier is the receiver's from now on.
    Merge {
        /// Which.
        member: CustomerId,
        /// Where its link leads.
        via: CustomerId,
        /// The number of that link.
        link: Sequence,
        /// What it brings; `None` where that stays with whom it followed before.
        transfer: Option<Box<Transfer>>,
    },
    /// An event that names a member.
    Event {
        /// The event, with the identifier that it named.
        event: Arc<CustomerEvent>,
        /// Live or history.
        mode: IngestMode,
        /// How many events have led to it.
        depth: u8,
    },
    /// An enroll call that names a member.
    Enroll {
        /// Which.
        member: CustomerId,
        /// The call.
        enrollment: Arc<Enrollment>,
    },
    /// What became of an effect that has moved.
    Settle {
        /// Who emitted it.
        emitter: CustomerId,
        /// By which fact.
        sequence: Sequence,
        /// Which dispatch.
        attempt: u32,
        /// What the worker says.
        outcome: Outcome,
    },
    /// A member follows somebody else from now on.
    Unlink {
        /// Which.
        member: CustomerId,
        /// The link that has ended.
        link: Sequence,
    },
    /// A request: the receiver's merge is undone.
    Split,
    /// This member is split off, and wants what is its own.
    Leave(CustomerId),
    /// The answer to that.
    Return(Box<Transfer>),
    /// A request: the person behind the receiver is erased.
    Erase,
    /// A person was erased whose member the receiver is, or was.
    Forget {
        /// By which link, unless that has ended.
        link: Option<Sequence>,
    },
    /// The person that the receiver is merged into has expired.
    Expire {
        /// The number of the receiver's link to that person.
        link: Sequence,
        /// The person's opt-outs.
        opt_outs: Option<Box<Contact>>,
    },
    /// What events out of the archive add to new aggregates.
    Earlier {
        /// The identifier that they were sent for.
        member: CustomerId,
        /// Whether they are only for who has the past of that identifier.
        is_of_its_past: bool,
        /// When each occurred, and what it feeds.
        counted: Vec<(Timestamp, Vec<Feed>)>,
    },
    /// A person was erased who had been one with the receiver until a split.
    Disown {
        /// The pseudonyms of her identifiers.
        identifiers: Vec<CustomerId>,
    },
    /// A request: an erased identifier takes events again.
    Readmit,
    /// A request: what another cluster knew of the person is added.
    Import {
        /// Names that cluster and its customer.
        origin: String,
        /// What it knew.
        share: Arc<Share>,
    },
    /// A request: relay messages of the receiver have arrived.
    Delivered {
        /// Which.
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
    /// Who was asked first: a join goes along links.
    pub named: CustomerId,
    /// The other identifier.
    pub with: CustomerId,
    /// When the event occurred that named both; `None` where one of them was found along links.
    pub login_at: Option<Timestamp>,
    /// Whether somebody asked for it by the API: then two customer ids are merged too.
    pub is_asked: bool,
    /// What the other one takes, if that is known.
    pub size_bytes: u64,
}

/// Holdings on their way.
#[derive(Debug, Clone, PartialEq)]
pub struct Transfer {
    /// The holdings.
    pub holdings: Holdings,
    /// Standing conditions that their owner met: nobody comes to meet those a second time.
    pub met: BTreeSet<ConditionId>,
    /// Up to which operation their instances have followed.
    pub operation: u32,
    /// Event ids of the sender.
    pub ids: Vec<Fingerprint>,
    /// More of them lie in the sender's rows before this segment; its replica adds those.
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

    /// What the API or a relay asks of a customer. Each such request may be repeated.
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

    /// Whether it goes along links until it comes to a person. It comes from a weaker identifier then, or
    /// from the API.
    pub(crate) const fn is_for_person(&self) -> bool {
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
            Self::Leave(_) => "leave",
            Self::Return(_) => "return",
            Self::Erase => "erase",
            Self::Forget { .. } => "forget",
            Self::Expire { .. } => "expire",
            Self::Earlier { .. } => "earlier",
            Self::Disown { .. } => "disown",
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
            Body::Earlier { counted, .. } => counted.iter().map(|(_, it)| it.size_bytes()).sum(),
            Body::Disown { identifiers } => identifiers.iter().map(|id| id.as_str().len()).sum(),
            Body::Expire { opt_outs, .. } => opt_outs.as_ref().map_or(0, |it| it.size_bytes()),
            Body::Join(_)
            | Body::Declined { .. }
            | Body::Merge { .. }
            | Body::Unlink { .. }
            | Body::Split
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
