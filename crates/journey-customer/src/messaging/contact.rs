//! Contact state: consent, frequency caps, digests and message statuses.

pub(crate) mod call;
mod consent;
pub(crate) mod consent_status;
mod details;
pub(crate) mod device_event;
mod device_registry;
mod events;
pub(crate) mod external;
pub(crate) mod fact;
pub(crate) mod history;
pub(crate) mod order;
pub(crate) mod reservation;
pub(crate) mod spelling;
mod statement;
mod tracking;
mod trait_opt_outs;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    AddressId, CapId, Channel, Device, EffectKey, JourneyId, ResolvedChannel, Timestamp,
    WebPushKeys,
};

pub use self::consent::{ALL_JOURNEYS, ConsentAnswer, ConsentScope};
pub use self::details::MessageDetails;
use self::history::{MessageHistory, Messages};
use self::order::Order;
use self::reservation::Reservation;
pub(crate) use self::statement::CONSENT_EVENTS;
pub(super) use self::statement::category_preferences;
pub use self::statement::{ConsentStatement, ConsentWarning};
pub use self::tracking::{LogEntry, SendRecord, TrackedMessage};
use super::address::Address;
use super::effect::BatchedMessage;
use super::inbox::Inbox;
use super::parallel_run::record::RunRecord;
use crate::kernel::{Empty, Measure, MeasureInMemory, RECORD_SIZE_BYTES};

/// Maximum number of a customer's devices, on all channels together. A person has a few, and each
/// reinstallation leaves a dead token until the next message. The device with the oldest
/// registration is evicted first. The same number of removals is remembered.
pub(crate) const DEVICES_MAX: usize = 20;

/// The contact part of a customer's state.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Contact {
    /// The newest consent answer for each scope.
    pub consents: BTreeMap<ConsentScope, ConsentAnswer>,
    /// Suppressions of channels on which the customer has no address. Before stored format 4, also
    /// those of addresses.
    pub suppressed: BTreeMap<Channel, Suppression>,
    /// Messages that were dispatched and that some cap counts still, by effect.
    pub counted: BTreeMap<EffectKey, CountedMessage>,
    /// The pending digest of each cap.
    pub digests: BTreeMap<CapId, Digest>,
    /// The status of every open message and of the most recent finished ones.
    pub messages: Messages,
    /// The finished messages before those.
    pub history: Option<Arc<MessageHistory>>,
    /// The open and the recently ended reservations of external tools.
    pub reservations: Vec<Reservation>,
    /// The in-app inbox.
    pub inbox: Inbox,
    /// Push devices, and recent removals of devices.
    pub devices: BTreeMap<AddressId, DeviceEntry>,
    /// The records of parallel runs, oldest first.
    pub run_records: Vec<RunRecord>,
    /// The latest orders and refunds, in the order of their arrival.
    pub orders: Vec<Arc<Order>>,
}

/// Why a channel is not used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Suppression {
    /// When the suppression began.
    pub since: Timestamp,
    /// The suppressed address; `None` if unknown. A different address is not blocked.
    pub address: Option<String>,
    /// The cause: `bounced` or `complained`.
    pub cause: String,
}

/// A message as caps count it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedMessage {
    /// When it was last dispatched.
    pub at: Timestamp,
    /// When the last cap stops counting the message. Equals `at` for an unsent dead letter.
    pub until: Timestamp,
    /// The journey.
    pub journey: JourneyId,
    /// The consent purpose.
    pub purpose: String,
    /// The channel.
    pub channel: Channel,
}

impl Empty for Contact {
    const EMPTY: &'static Self = &Self {
        consents: BTreeMap::new(),
        suppressed: BTreeMap::new(),
        counted: BTreeMap::new(),
        digests: BTreeMap::new(),
        messages: BTreeMap::new(),
        history: None,
        reservations: Vec::new(),
        inbox: BTreeMap::new(),
        devices: BTreeMap::new(),
        run_records: Vec::new(),
        orders: Vec::new(),
    };
}

/// A message that may have stopped counting toward the caps.
pub(crate) struct FreedCapSlot {
    pub(crate) journey: JourneyId,
    pub(crate) purpose: String,
    pub(crate) channel: Channel,
}

impl Contact {
    /// The dispatched messages that caps may count, without unsent dead letters.
    pub(super) fn counted_messages(&self) -> impl Iterator<Item = (&EffectKey, &CountedMessage)> {
        self.counted.iter().filter(|(_, it)| it.until != it.at)
    }

    /// The reservations that hold a place under the caps.
    pub(crate) fn open_reservations(&self) -> impl Iterator<Item = &Reservation> {
        self.reservations.iter().filter(|it| it.is_open())
    }

    /// The customer's push devices, each with the time of its newest registration.
    pub fn registered_devices(&self) -> impl Iterator<Item = (&Arc<Device>, Timestamp)> {
        let entries = self.devices.values();
        entries.filter_map(|it| Some((it.device.as_ref()?, it.changed_at)))
    }

    /// Whether a suppression that is stored with the customer blocks the address on the channel.
    pub(super) fn suppresses(
        &self,
        channel: ResolvedChannel<'_>,
        address: Option<&Address>,
    ) -> bool {
        self.suppressed.iter().any(|(named, known)| {
            let both = known.address.as_deref().zip(address);
            channel.is_covered_by(named)
                && both.is_none_or(|(suppressed, address)| address.is_spelled(suppressed))
        })
    }
}

impl Measure for Contact {
    fn size_bytes(&self) -> usize {
        let consents = self.consents.keys().map(|scope| {
            let channel = scope.channel.as_ref().map_or(0, |it| it.as_str().len());
            SMALL_RECORD_SIZE_BYTES + scope.purpose.size_bytes() + channel
        });
        let suppressed = self
            .suppressed
            .values()
            .map(|it| RECORD_SIZE_BYTES + it.address.size_bytes());
        let counted = self.counted.values().map(|it| {
            SMALL_RECORD_SIZE_BYTES
                + it.journey.as_str().len()
                + it.purpose.len()
                + it.channel.as_str().len()
        });
        let digests = self.digests.values().map(Measure::size_bytes);
        consents.sum::<usize>()
            + suppressed.sum::<usize>()
            + counted.sum::<usize>()
            + self.devices.size_bytes()
            + digests.sum::<usize>()
            + self.reservations.size_bytes()
            + self.run_records.size_bytes()
            + self.orders.size_bytes()
            + self.history.size_bytes()
            + self.inbox.values().map(Measure::size_bytes).sum::<usize>()
            + self
                .messages
                .values()
                .map(Measure::size_bytes)
                .sum::<usize>()
    }
}

/// The size of a record with two timestamps and a few lengths, excluding its strings.
const SMALL_RECORD_SIZE_BYTES: usize = 24;

impl MeasureInMemory for Contact {
    fn memory_size_bytes(&self) -> usize {
        let n_records = self.consents.len() + self.suppressed.len() + self.counted.len();
        self.size_bytes()
            + n_records * 2 * size_of::<CountedMessage>()
            + self.reservations.len() * size_of::<Reservation>()
            + self.run_records.len() * size_of::<RunRecord>()
            + self.orders.len() * size_of::<Order>()
            + self.messages.len() * size_of::<TrackedMessage>()
    }
}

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
fn mark_reached(devices: &mut Devices, id: AddressId, tag: &str) {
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

/// The pending digest of one cap.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Digest {
    /// When it is sent.
    pub due_at: Timestamp,
    /// The items, in request order.
    pub messages: Vec<Arc<BatchedMessage>>,
}

impl Digest {
    /// The `due_at` of a digest whose items are all paused. It has no timer: a resume wakes it.
    pub const PAUSED: Timestamp = Timestamp::MAX;
}

/// Adds a message to its cap's digest and sets the due time.
fn add_to_digest(
    digests: &mut BTreeMap<CapId, Digest>,
    cap: &CapId,
    due_at: Timestamp,
    message: &Arc<BatchedMessage>,
) {
    let digest = digests.entry(cap.clone()).or_default();
    digest.due_at = due_at;
    digest.messages.push(Arc::clone(message));
}

/// Removes items that wait for their cap.
fn withdraw(digests: &mut BTreeMap<CapId, Digest>, is_withdrawn: impl Fn(&BatchedMessage) -> bool) {
    for digest in digests.values_mut() {
        digest.messages.retain(|it| !is_withdrawn(it));
    }
    digests.retain(|_, digest| !digest.messages.is_empty());
}

impl Measure for Digest {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.messages.size_bytes()
    }
}

#[cfg(test)]
mod tests;
