//! Applies device events, and keeps each device with the customer who registered it last.
//!
//! Each device has an address record, which stores the time of the newest registration and sends it
//! to every holder. A holder with an older registration removes the device.

use std::sync::Arc;

use journey_types::{
    AddressId, Channel, CustomerEvent, DEVICE_REGISTERED, DEVICE_REMOVED, Device, TimeSpan,
    Timestamp, Value,
};

use super::device_event::{CREDENTIALS, DeviceChange, DeviceReader};
use super::fact::ContactFact;
use super::{DEVICES_MAX, DeviceEntry};
use crate::kernel::Turn;

impl Turn<'_> {
    /// The change that an event requests, or the reason for which it is rejected.
    pub(crate) fn device_change(
        &self,
        sent: &CustomerEvent,
    ) -> Result<Option<DeviceChange>, String> {
        let reader = DeviceReader {
            catalog: self.context.catalog,
            key: self.context.cluster_key,
            workspace: &self.state.key.workspace,
        };
        reader.read(sent)
    }

    /// Applies the event if it concerns a device. Returns the event to store, in which `device_id`
    /// replaces the token and the keys.
    pub(crate) fn apply_device_event(
        &mut self,
        event: Arc<CustomerEvent>,
        sent: &CustomerEvent,
    ) -> Arc<CustomerEvent> {
        let Ok(Some(change)) = self.device_change(sent) else {
            return event;
        };
        let changed_at = event.occurred_at.min(self.stamp);
        let id = match change {
            DeviceChange::Register(device) => self.register_device(*device, changed_at),
            DeviceChange::Remove { id, reason } => {
                self.remove_device(id, changed_at, &reason);
                id
            }
            DeviceChange::Reached { id, tag } => {
                self.record(ContactFact::DeviceReached { id, tag });
                id
            }
        };
        if ![DEVICE_REGISTERED, DEVICE_REMOVED].contains(&event.name.as_str()) {
            return event;
        }
        let mut event = Arc::unwrap_or_clone(event);
        let properties = &mut event.properties;
        properties.retain(|name, _| !CREDENTIALS.contains(&name.as_str()));
        properties.insert("device_id".to_owned(), Value::Text(id.to_string()));
        Arc::new(event)
    }

    /// The devices that a message on the channel goes to.
    pub(in crate::messaging) fn devices_on(
        &self,
        channel: &Channel,
    ) -> impl Iterator<Item = &Arc<Device>> {
        let policies = &self.context.catalog.policies;
        let devices = self.state.contact.registered_devices();
        devices
            .map(|(device, _)| device)
            .filter(move |it| it.channel == *channel && policies.uses_devices(channel))
    }

    /// Whether the channel delivers to devices and the customer has none.
    pub(in crate::messaging) fn lacks_device(&self, channel: &Channel) -> bool {
        self.context.catalog.policies.uses_devices(channel)
            && self.devices_on(channel).next().is_none()
    }

    /// Removes the devices that another customer has registered since, and those beyond the limit.
    pub(in crate::messaging) fn prune_devices(&mut self) {
        let entries = self.state.contact.devices.iter();
        let mut entries: Vec<_> = entries.map(|(id, it)| (it.changed_at, *id)).collect();
        entries.sort_unstable();
        let (mut n_registered, mut n_removed) = (0, 0);
        for (changed_at, id) in entries.into_iter().rev() {
            let lookup = self.state.addresses.book.current.get(&id);
            let newest = lookup.and_then(|it| it.restrictions.registered_at);
            if self.has_device(id) {
                if let Some(moved_at) = newest.filter(|it| *it > changed_at) {
                    // The removal precedes the new registration, which must win if the two
                    // customers are merged.
                    let removed_at = moved_at.minus(TimeSpan::from_ms(1));
                    self.remove_device(id, removed_at, "another customer has registered it");
                } else if n_registered < DEVICES_MAX {
                    n_registered += 1;
                    continue;
                } else {
                    self.remove_device(id, changed_at, "the customer has too many devices");
                }
            }
            n_removed += 1;
            if n_removed > DEVICES_MAX {
                let (entry, note) = (None, None);
                self.record(ContactFact::DeviceSet { id, entry, note });
            }
        }
    }

    fn has_device(&self, id: AddressId) -> bool {
        let entry = self.state.contact.devices.get(&id);
        entry.is_some_and(|it| it.device.is_some())
    }

    fn register_device(&mut self, mut device: Device, changed_at: Timestamp) -> AddressId {
        let id = device.id;
        let known = self.state.contact.devices.get(&id);
        let known = known.and_then(|it| it.device.as_ref());
        device.reached_by = known.and_then(|it| it.reached_by.clone());
        let note = format!("device {id} registered on {}", device.channel);
        let note = known.is_none().then_some(note);
        let device = Some(Arc::new(device));
        self.set_device(id, DeviceEntry { changed_at, device }, note);
        id
    }

    /// The removal of an unknown device is remembered, because its registration may arrive late.
    fn remove_device(&mut self, id: AddressId, changed_at: Timestamp, reason: &str) {
        let note = self.has_device(id).then(|| match reason {
            "" => format!("device {id} removed"),
            reason => format!("device {id} removed: {reason}"),
        });
        let device = None;
        self.set_device(id, DeviceEntry { changed_at, device }, note);
    }

    /// Of two events with the same time, the one that arrives later wins.
    fn set_device(&mut self, id: AddressId, entry: DeviceEntry, note: Option<String>) {
        let known = self.state.contact.devices.get(&id);
        if known.is_none_or(|it| it.changed_at <= entry.changed_at && *it != entry) {
            let entry = Some(entry);
            self.record(ContactFact::DeviceSet { id, entry, note });
            self.messaging.addresses_may_differ = true;
        }
    }
}
