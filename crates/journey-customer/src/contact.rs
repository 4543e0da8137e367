//! Contact state: consent, frequency caps, digests and message statuses.

pub(crate) mod call;
mod consent;
pub(crate) mod device_event;
mod devices;
mod digest;
pub(crate) mod fact;
mod log;
pub(crate) mod reservation;
mod send_record;
pub(crate) mod spelling;
mod statement;
mod tracking;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CapId, Channel, EffectKey, JourneyId, Timestamp};

use crate::address::Address;
use crate::inbox::Inbox;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::part::{Empty, MeasureInMemory};

pub use self::consent::{ALL_JOURNEYS, ConsentAnswer, ConsentScope};
pub(crate) use self::devices::DEVICES_MAX;
pub use self::devices::DeviceEntry;
pub use self::digest::Digest;
pub use self::log::LogEntry;
use self::reservation::Reservation;
pub use self::send_record::SendRecord;
pub(crate) use self::statement::CONSENT_EVENTS;
pub(crate) use self::statement::category_preferences;
pub use self::statement::{ConsentStatement, ConsentWarning};
pub use self::tracking::TrackedMessage;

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
    pub messages: BTreeMap<EffectKey, Arc<TrackedMessage>>,
    /// The open and the recently ended reservations of external tools.
    pub reservations: Vec<Reservation>,
    /// The in-app inbox.
    pub inbox: Inbox,
    /// Push devices, and recent removals of devices.
    pub devices: BTreeMap<journey_types::AddressId, DeviceEntry>,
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
        reservations: Vec::new(),
        inbox: BTreeMap::new(),
        devices: BTreeMap::new(),
    };
}

/// A message that may have stopped counting toward the caps.
pub(crate) struct FreedPlace {
    pub(crate) journey: JourneyId,
    pub(crate) purpose: String,
    pub(crate) channel: Channel,
}

impl Contact {
    /// The dispatched messages that caps may count, without unsent dead letters.
    pub(crate) fn counted_messages(&self) -> impl Iterator<Item = (&EffectKey, &CountedMessage)> {
        self.counted.iter().filter(|(_, it)| it.until != it.at)
    }

    /// The reservations that hold a place under the caps.
    pub(crate) fn open_reservations(&self) -> impl Iterator<Item = &Reservation> {
        self.reservations.iter().filter(|it| it.is_open())
    }

    /// The customer's push devices, each with the time of its newest registration.
    pub fn registered_devices(
        &self,
    ) -> impl Iterator<Item = (&Arc<journey_types::Device>, Timestamp)> {
        let entries = self.devices.values();
        entries.filter_map(|it| Some((it.device.as_ref()?, it.changed_at)))
    }

    /// Whether a suppression that is stored with the customer blocks the address on the channel.
    pub(crate) fn suppresses(&self, channel: &Channel, address: Option<&Address>) -> bool {
        self.suppressed.get(channel).is_some_and(|known| {
            let both = known.address.as_deref().zip(address);
            both.is_none_or(|(suppressed, address)| address.is_spelled(suppressed))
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
            + self.messages.len() * size_of::<TrackedMessage>()
    }
}

#[cfg(test)]
mod tests;
