//! The two in-memory forms of a customer, and the rule for packing one right after a turn.

use std::sync::Arc;

use journey_codec::{CodecError, IndexEntry, Outline, PackedCustomer};
use journey_customer::kernel::CustomerState;
use journey_types::{CustomerKey, Timestamp};

use crate::error::PartitionError;
use crate::limits::{SETTLED_SIZE_BYTES_MAX, TRANSIENT_AFTER_IDLE, TRANSIENT_SIZE_BYTES_MAX};

/// A customer in memory. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) enum Body {
    /// Unpacked, so that it can be read and changed.
    Live {
        state: Arc<CustomerState>,
        /// The state's next wake-up time. Computing it visits all instances, so this is done while
        /// they are in the CPU cache.
        wake_at: Option<Timestamp>,
    },
    /// Packed into one allocation, which needs a fraction of the memory.
    Packed(PackedCustomer),
}

impl From<Arc<CustomerState>> for Body {
    fn from(state: Arc<CustomerState>) -> Self {
        Self::of(state)
    }
}

impl Body {
    pub(crate) fn of(state: Arc<CustomerState>) -> Self {
        let wake_at = state.next_wake_at();
        Self::Live { state, wake_at }
    }

    /// The state, or `None` if it is packed.
    pub(crate) const fn live(&self) -> Option<&Arc<CustomerState>> {
        match self {
            Self::Live { state, .. } => Some(state),
            Self::Packed(_) => None,
        }
    }

    /// Returns the unpacked state of the customer `key`, without changing the body.
    pub(crate) fn state(&self, key: &CustomerKey) -> Result<Arc<CustomerState>, PartitionError> {
        match self {
            Self::Live { state, .. } => Ok(Arc::clone(state)),
            Self::Packed(packed) => packed.unpack(key).map(Arc::new).map_err(not_unpacked(key)),
        }
    }

    /// The entry of the customer `key` in the query index. Only a person has one.
    pub(crate) fn index_entry(
        &self,
        key: &CustomerKey,
    ) -> Result<Option<IndexEntry>, PartitionError> {
        let entry = match self {
            Self::Live { state, .. } => IndexEntry::of_state(state),
            Self::Packed(packed) => IndexEntry::of_packed(packed.bytes(), key),
        };
        entry.map_err(not_unpacked(key))
    }

    pub(crate) fn unpack(&mut self, key: &CustomerKey) -> Result<(), PartitionError> {
        if self.live().is_none() {
            *self = Self::of(self.state(key)?);
        }
        Ok(())
    }

    /// Unpacks the state and changes it. A shared state is copied first.
    pub(crate) fn change(
        &mut self,
        key: &CustomerKey,
        change: impl FnOnce(&mut CustomerState),
    ) -> Result<(), PartitionError> {
        self.unpack(key)?;
        if let Self::Live { state, wake_at } = self {
            change(Arc::make_mut(state));
            *wake_at = state.next_wake_at();
        }
        Ok(())
    }

    pub(crate) fn pack(&mut self) {
        if let Self::Live { state, wake_at } = self {
            *self = Self::Packed(PackedCustomer::of(state, *wake_at));
        }
    }

    /// Returns the packed form, without changing the body.
    pub(crate) fn packed(&self) -> PackedCustomer {
        match self {
            Self::Live { state, wake_at } => PackedCustomer::of(state, *wake_at),
            Self::Packed(packed) => packed.clone(),
        }
    }

    /// Whether this is a transient activation: a small state that was idle from `stamp_before`
    /// until its turn, and has no pending work that suggests another turn soon.
    ///
    /// In a crowded cache, a transient activation is packed at once, while it is still in the CPU
    /// cache. Otherwise, a burst of timers or an import would evict the active customers.
    pub(crate) fn is_transient(&self, stamp_before: Timestamp) -> bool {
        let was_idle =
            |it: &Arc<CustomerState>| it.stamp.since(stamp_before) > TRANSIENT_AFTER_IDLE;
        self.live().is_some_and(was_idle) && self.is_small()
    }

    /// Whether this is an unpacked state without pending work that is cheap to pack.
    pub(crate) fn is_small(&self) -> bool {
        self.is_at_rest(TRANSIENT_SIZE_BYTES_MAX)
    }

    /// Whether a customer that had open effects before its turn is packed at once, in any cache.
    /// Most recipients of a campaign have no further turn for a long time.
    pub(crate) fn is_settled(&self) -> bool {
        self.is_at_rest(SETTLED_SIZE_BYTES_MAX)
    }

    /// Whether this is the unpacked record of a file chunk without pending work.
    pub(crate) fn is_file_chunk(&self) -> bool {
        self.live().is_some_and(|state| state.key.is_file_chunk()) && self.is_at_rest(usize::MAX)
    }

    /// Whether this is an unpacked state of at most this size without pending work.
    fn is_at_rest(&self, size_bytes_max: usize) -> bool {
        self.live().is_some_and(|state| {
            state.outbox.is_empty()
                && state.identity.outgoing.is_empty()
                && state.paused_turn.is_none()
                && state.incidents.parked.is_none()
                && state.size_bytes() <= size_bytes_max
        })
    }

    pub(crate) fn outline(&self) -> Outline {
        match self {
            Self::Live { state, wake_at } => Outline::of(state, *wake_at),
            Self::Packed(packed) => packed.outline(),
        }
    }

    pub(crate) fn key(&self) -> CustomerKey {
        match self {
            Self::Live { state, .. } => state.key.clone(),
            Self::Packed(packed) => packed.key(),
        }
    }

    /// The key as bytes, with the same sort order.
    pub(crate) fn address(&self) -> [&[u8]; 2] {
        match self {
            Self::Live { state, .. } => PackedCustomer::address_of(&state.key),
            Self::Packed(packed) => packed.address(),
        }
    }

    pub(crate) fn is_of(&self, key: &CustomerKey) -> bool {
        self.address() == PackedCustomer::address_of(key)
    }

    /// The approximate size in memory. Traverses the whole state if it is unpacked.
    pub(crate) fn memory_size_bytes(&self) -> usize {
        match self {
            Self::Live { state, .. } => state.memory_size_bytes(),
            Self::Packed(packed) => packed.memory_size_bytes(),
        }
    }

    /// Records that the customer's event IDs and decisions are now stored in rows.
    pub(crate) fn mark_written(&self) {
        match self {
            Self::Live { state, .. } => {
                let ids = state.dedupe.segments_to_write();
                ids.for_each(|segment| segment.mark_written());
                let decisions = state.timeline.segments_to_write();
                decisions.for_each(|segment| segment.mark_written());
            }
            Self::Packed(packed) => packed.mark_written(),
        }
    }
}

/// Converts an error in decoding the in-memory form of a customer.
pub(crate) fn not_unpacked(key: &CustomerKey) -> impl Fn(CodecError) -> PartitionError {
    |error| PartitionError::NotUnpacked {
        customer: key.clone(),
        reason: error.to_string(),
    }
}
