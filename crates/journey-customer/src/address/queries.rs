//! Queries of a customer's state about addresses.

use journey_types::{AddressId, Channel};

use crate::contact::Suppression;
use crate::identity::RelayBody;
use crate::state::CustomerState;

impl CustomerState {
    /// Whether a request to the address record is unanswered. No message goes to the address then.
    #[must_use]
    pub fn awaits_lookup(&self, address: AddressId) -> bool {
        let mut outgoing = self.identity.outgoing.iter();
        outgoing
            .any(|it| matches!(&it.body, RelayBody::ToAddress(request) if request.id == address))
    }

    /// Whether a device on the channel may still turn out to belong to another customer.
    pub(crate) fn awaits_device_lookup(&self, channel: Option<&Channel>) -> bool {
        let mut devices = self.contact.registered_devices();
        devices.any(|(it, _)| Some(&it.channel) == channel && self.awaits_lookup(it.id))
    }

    /// Every suppression that applies to the customer, with its channel; `None` means all channels.
    #[must_use]
    pub fn suppressions(&self) -> Vec<(Option<Channel>, Suppression)> {
        let of_channels = self.contact.suppressed.iter();
        let of_channels = of_channels.map(|(channel, it)| (Some(channel.clone()), it.clone()));
        let of_addresses = self.addresses.book.current.values().flat_map(|lookup| {
            lookup.restrictions.suppressions.iter().map(|it| {
                let suppression = Suppression {
                    since: it.since,
                    address: lookup.address.clone(),
                    cause: it.reason.as_str().to_owned(),
                };
                (it.channel.clone(), suppression)
            })
        });
        of_channels.chain(of_addresses).collect()
    }
}
