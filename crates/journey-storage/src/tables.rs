//! The tables that share a partition's tree, distinguished by the first byte of the key, and the
//! key parts they share.
//!
//! ```text
//!   m <name>                             control state: checkpoint, session, membership, adopted numbers
//!   s <slot> <workspace> <customer>      head row of a customer, and its tombstone
//!   r <slot> <workspace> <customer> …    rows that a head row names, each under a new key
//!   t <due> <slot> <workspace> <customer>  earliest timer of a customer
//!   o <slot> <workspace> <customer>      a customer with effects that have no outcome yet
//!   l <since> <workspace> <customer>     a customer with an incident, ordered by (since, customer)
//!   d <slot> <workspace> <customer> <segment>  event IDs for deduplication
//!   h <slot> <workspace> <customer> <segment>  decisions kept for display
//!   p <producer>                         watermarks of producers that number their events
//!   a …                                  aggregates: counts by journey and step, statistics
//! ```
//!
//! The caller defines key suffixes and all values. Before a row is stored, customer addresses are
//! replaced by hashes, and values with customer data are encrypted.

use journey_types::{ClusterKey, CustomerId, CustomerKey, Slot, Timestamp, WorkspaceId, slot_of};

use crate::keys::{KeyReader, KeyWriter, MalformedKey};

/// A table of a partition's tree. Its byte is part of the durable format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Table {
    /// Aggregates.
    Aggregate,
    /// Customers' event IDs, for deduplication.
    Dedupe,
    /// Customers' decisions, kept for display.
    Timeline,
    /// Customers with an incident (dead letters, quarantined commands), which is stored in the
    /// customer's state.
    Incident,
    /// Control state of the partition.
    Control,
    /// Customers with effects that have no outcome yet; the effects are stored in the customer's
    /// state.
    Outbox,
    /// Watermarks of numbered producers.
    Producer,
    /// Customer rows that a head row refers to.
    CustomerPart,
    /// Head rows of customers.
    Customer,
    /// Earliest timers.
    Timer,
}

impl Table {
    /// Every table, in key order.
    pub const ALL: [Self; 10] = [
        Self::Aggregate,
        Self::Dedupe,
        Self::Timeline,
        Self::Incident,
        Self::Control,
        Self::Outbox,
        Self::Producer,
        Self::CustomerPart,
        Self::Customer,
        Self::Timer,
    ];

    /// The first byte of its keys.
    #[must_use]
    pub const fn byte(self) -> u8 {
        match self {
            Self::Aggregate => b'a',
            Self::Dedupe => b'd',
            Self::Timeline => b'h',
            Self::Incident => b'l',
            Self::Control => b'm',
            Self::Outbox => b'o',
            Self::Producer => b'p',
            Self::CustomerPart => b'r',
            Self::Customer => b's',
            Self::Timer => b't',
        }
    }

    /// The table of that byte, if its keys name customers.
    pub(crate) fn of_customers(byte: u8) -> Option<Self> {
        let mut tables = Self::ALL.into_iter();
        tables.find(|table| table.byte() == byte && table.address_at().is_some())
    }

    /// Where the address of a customer begins in its keys; `None` where they name none.
    pub(crate) const fn address_at(self) -> Option<usize> {
        const TABLE: usize = 1;
        const SLOT: usize = INDEX_SLOT_SIZE_BYTES;
        const INSTANT: usize = 8;
        match self {
            Self::Aggregate | Self::Control | Self::Producer => None,
            Self::Dedupe | Self::Timeline | Self::CustomerPart | Self::Customer | Self::Outbox => {
                Some(TABLE + SLOT)
            }
            Self::Incident => Some(TABLE + INSTANT),
            Self::Timer => Some(TABLE + INSTANT + SLOT),
        }
    }

    /// Begins a key of this table.
    #[must_use]
    pub fn key(self) -> KeyWriter {
        KeyWriter::new(self.byte())
    }

    /// Begins to read a key that must be of this table.
    ///
    /// # Errors
    /// When the key belongs to another table.
    pub fn read(self, key: &[u8]) -> Result<KeyReader<'_>, MalformedKey> {
        let mut reader = KeyReader::new(key);
        let malformed = reader.malformed("byte of its table");
        if reader.u8()? == self.byte() {
            Ok(reader)
        } else {
            Err(malformed)
        }
    }

    /// Begins a key with a customer's address: the whole key in [`Table::Customer`], a prefix in
    /// other tables.
    #[must_use]
    pub fn customer_key(self, slot: Slot, customer: &CustomerKey) -> KeyWriter {
        self.key().customer(slot, customer)
    }
}

/// Bytes of a slot in a key.
pub(crate) const INDEX_SLOT_SIZE_BYTES: usize = 2;

/// A customer's sort position in an index, identical on all nodes. The slot comes first, because
/// rows are stored in slot order and one slot is small enough to sort on read.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct IndexPlace {
    /// `None` in legacy rows that are not migrated yet. It sorts first.
    slot: Option<Slot>,
    /// The customer.
    pub customer: CustomerKey,
}

impl IndexPlace {
    /// The place of a customer of that slot.
    #[must_use]
    pub const fn new(slot: Slot, customer: CustomerKey) -> Self {
        Self {
            slot: Some(slot),
            customer,
        }
    }

    /// The place of a customer.
    #[must_use]
    pub fn of(cluster_key: &ClusterKey, customer: &CustomerKey) -> Self {
        Self::new(slot_of(cluster_key, customer), customer.clone())
    }

    /// A place before those of all slots, for use as a bound.
    #[must_use]
    #[expect(clippy::missing_panics_doc, reason = "both IDs are valid constants")]
    pub fn before_slots() -> Self {
        let customer = CustomerKey {
            workspace: WorkspaceId::new("a").expect("a letter is a workspace"),
            customer: CustomerId::new("a").expect("a letter is an ID"),
        };
        Self {
            slot: None,
            customer,
        }
    }

    /// Its slot. `None` sorts first.
    #[must_use]
    pub const fn slot(&self) -> Option<Slot> {
        self.slot
    }

    pub(crate) fn slot_bytes(&self) -> [u8; INDEX_SLOT_SIZE_BYTES] {
        let number = self.slot.map_or(0, |slot| slot.get() + 1);
        number.to_be_bytes()
    }
}

/// The key of a customer's earliest timer: the due time comes first, so a scan returns timers as
/// they fall due. Rows are ordered by `(Timestamp, IndexPlace)`, so that pages can be cut anywhere.
#[must_use]
pub fn timer_key(due_at: Timestamp, place: &IndexPlace) -> Vec<u8> {
    let key = Table::Timer.key().timestamp(due_at);
    key.index_place(place).finish()
}

/// The key that marks a customer with an incident; rows are ordered by `(Timestamp, CustomerKey)`.
#[must_use]
pub fn incident_key(since: Timestamp, customer: &CustomerKey) -> Vec<u8> {
    let key = Table::Incident.key().timestamp(since);
    key.address(customer).finish()
}

/// The key that marks a customer with effects that have no outcome yet; rows are ordered by
/// `IndexPlace`.
#[must_use]
pub fn outbox_key(place: &IndexPlace) -> Vec<u8> {
    Table::Outbox.key().index_place(place).finish()
}

impl KeyWriter {
    /// Adds a customer's address; the slot comes first, so that a slot's customers are contiguous.
    #[must_use]
    pub fn customer(self, slot: Slot, customer: &CustomerKey) -> Self {
        self.u16(slot.get()).address(customer)
    }

    /// Adds a customer's place in an index.
    #[must_use]
    pub fn index_place(self, place: &IndexPlace) -> Self {
        self.rest(&place.slot_bytes()).address(&place.customer)
    }

    /// Adds a customer's address without its slot, so that keys sort by `CustomerKey`.
    #[must_use]
    pub fn address(self, customer: &CustomerKey) -> Self {
        self.text(customer.workspace.as_str())
            .text(customer.customer.as_str())
    }
}

impl KeyReader<'_> {
    /// Reads a customer's address with its slot.
    ///
    /// # Errors
    /// When it is missing or invalid.
    pub fn customer(&mut self) -> Result<(Slot, CustomerKey), MalformedKey> {
        let malformed = self.malformed("slot");
        let slot = Slot::new(self.u16()?).ok_or(malformed)?;
        Ok((slot, self.address()?))
    }

    /// Reads a customer's place in an index.
    ///
    /// # Errors
    /// When it is missing or invalid.
    pub fn index_place(&mut self) -> Result<IndexPlace, MalformedKey> {
        let (slot, customer) = (self.index_slot()?, self.address()?);
        Ok(IndexPlace { slot, customer })
    }

    /// Reads only the [slot](IndexPlace::slot) of a place in an index.
    ///
    /// # Errors
    /// When it is missing or out of range.
    pub fn index_slot(&mut self) -> Result<Option<Slot>, MalformedKey> {
        let malformed = self.malformed("slot");
        let number = self.u16()?.checked_sub(1);
        number.map(|it| Slot::new(it).ok_or(malformed)).transpose()
    }

    /// Reads a customer's address without a slot.
    ///
    /// # Errors
    /// When it is missing or invalid.
    pub fn address(&mut self) -> Result<CustomerKey, MalformedKey> {
        let malformed = self.malformed("address of a customer");
        let workspace = WorkspaceId::new(self.text()?).map_err(|_| malformed)?;
        let customer = CustomerId::new(self.text()?).map_err(|_| malformed)?;
        Ok(CustomerKey {
            workspace,
            customer,
        })
    }
}

#[cfg(test)]
mod tests;
