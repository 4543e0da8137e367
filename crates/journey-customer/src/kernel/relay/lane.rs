//! The queues of the relay.

use super::message::RelayBody;
use crate::identity::Identity;
use crate::messaging::AddressChange;

/// A queue of the relay, most urgent first. Each lane has its own capacity, so that the lookups of
/// a customer import delay neither a suppression nor a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum RelayLane {
    /// Suppressions and opt-outs, on their way to an address record or to its holders.
    Restrictions,
    /// Merges, splits, erasures and forwarded events.
    Identities,
    /// Registrations, claims and releases of addresses.
    Lookups,
}

impl RelayLane {
    /// Every lane, in the order of the discriminants.
    pub const ALL: [Self; 3] = [Self::Restrictions, Self::Identities, Self::Lookups];

    fn of(body: &RelayBody) -> Self {
        if let RelayBody::ToAddress(request) = body {
            return match request.change {
                AddressChange::Suppress(_)
                | AddressChange::Lift { .. }
                | AddressChange::Keyword { .. }
                | AddressChange::OptOut { .. } => Self::Restrictions,
                AddressChange::Erase | AddressChange::EraseOwner => Self::Identities,
                AddressChange::RegisterDevice { .. }
                | AddressChange::Claim(_)
                | AddressChange::ReturnClaims { .. }
                | AddressChange::Watch
                | AddressChange::Store(_) => Self::Lookups,
                AddressChange::Register | AddressChange::Release | AddressChange::Expire => {
                    Self::Lookups
                }
            };
        }
        if matches!(body, RelayBody::FromAddress(_)) {
            Self::Restrictions
        } else {
            Self::Identities
        }
    }
}

impl Identity {
    /// The lane of the most urgent unacknowledged message, if there is one. The other messages
    /// travel with it, because a receiver needs a sender's messages in order.
    #[must_use]
    pub fn relay_lane(&self) -> Option<RelayLane> {
        self.outgoing.iter().map(|it| RelayLane::of(&it.body)).min()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use journey_types::{ClusterKey, CustomerId, WorkspaceId};

    use super::*;
    use crate::kernel::RelayMessage;
    use crate::messaging::{Address, AddressRequest};

    fn to_address(change: AddressChange) -> RelayBody {
        let workspace = WorkspaceId::new("default").unwrap();
        let address = Address::new("ann@home.example").unwrap();
        RelayBody::ToAddress(Box::new(AddressRequest {
            id: address.id(&ClusterKey::new([1; 16]), &workspace),
            workspace,
            address: None,
            change,
        }))
    }

    #[test]
    fn a_sender_takes_the_lane_of_its_most_urgent_message() {
        let mut identity = Identity::default();
        assert_eq!(identity.relay_lane(), None);
        let (channel, reason) = (None, None);
        let lift = AddressChange::Lift { channel, reason };
        for (body, lane) in [
            (to_address(AddressChange::Register), RelayLane::Lookups),
            (RelayBody::Split, RelayLane::Identities),
            (to_address(lift), RelayLane::Restrictions),
            (to_address(AddressChange::Release), RelayLane::Restrictions),
        ] {
            let message = RelayMessage::request(&CustomerId::new("ann").unwrap(), body);
            identity.outgoing.push_back(Arc::new(message));
            assert_eq!(identity.relay_lane(), Some(lane));
        }
    }
}
