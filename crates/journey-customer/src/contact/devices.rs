//! A customer's push devices.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{AddressId, Device, Timestamp, WebPushKeys};

use crate::measure::{Measure, RECORD_SIZE_BYTES};

/// Maximum number of a customer's devices, on all channels together. A person has a few, and each
/// reinstallation leaves a dead token until the next message. The device with the oldest
/// registration is evicted first. The same number of removals is remembered.
pub(crate) const DEVICES_MAX: usize = 20;

/// The devices of a customer. The id is also that of the device's address record.
pub(crate) type Devices = BTreeMap<AddressId, DeviceEntry>;

/// The newest registration or removal of one device.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeviceEntry {
    /// When it occurred. An event that occurred earlier changes nothing.
    pub changed_at: Timestamp,
    /// `None` after a removal.
    pub device: Option<Arc<Device>>,
}

impl DeviceEntry {
    /// The newer entry wins a merge, and a removal wins a tie.
    pub(crate) const fn rank(&self) -> (Timestamp, bool) {
        (self.changed_at, self.device.is_none())
    }
}

/// Notes that the device has the message with this tag. Part of `apply`.
pub(super) fn note_reached(devices: &mut Devices, id: AddressId, tag: &str) {
    if let Some(device) = devices.get_mut(&id).and_then(|it| it.device.as_mut()) {
        Arc::make_mut(device).reached_by = Some(tag.to_owned());
    }
}

impl Measure for DeviceEntry {
    fn size_bytes(&self) -> usize {
        let device = self.device.as_ref().map_or(0, |it| {
            let keys = usize::from(it.keys.is_some()) * size_of::<WebPushKeys>();
            it.channel.as_str().len()
                + it.token.len()
                + it.platform.len()
                + it.reached_by.size_bytes()
                + keys
        });
        RECORD_SIZE_BYTES + device
    }
}

impl Measure for Devices {
    fn size_bytes(&self) -> usize {
        self.values().map(Measure::size_bytes).sum()
    }
}
