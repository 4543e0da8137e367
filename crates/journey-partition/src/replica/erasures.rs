//! What a replica does to its rows when the journal says that a customer is forgotten.

use std::sync::Arc;

use journey_customer::{CustomerState, Erasure};
use journey_storage::Put;
use journey_types::{CustomerId, CustomerKey, Lsn, PartitionId, Sequence, Timestamp};

use super::place::Place;
use super::rows::{Rows, pack};
use super::{Checkpointer, Replica, SharedReplica};
use crate::error::PartitionError;
use crate::limits::CUSTOMERS_SEARCHED_AT_ONCE;

/// Says how many erasures this replica has carried out, and up to which stamp. No snapshot carries it.
const MARK: &[u8] = b"mshredded";

/// A customer whose past no file may keep.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ErasedCustomer {
    /// Of which partition.
    pub partition: PartitionId,
    /// Who.
    pub customer: CustomerKey,
    /// Up to which of her facts.
    pub through: Sequence,
    /// Its stamp.
    pub at: Timestamp,
}

impl ErasedCustomer {
    /// What takes her place in a snapshot from before.
    #[must_use]
    pub fn tombstone(&self) -> Vec<u8> {
        let mut state = CustomerState::new(self.customer.clone());
        state.last_sequence = self.through;
        state.identity.erasure = Erasure {
            is_tombstone: true,
            erased_at: Some(self.at),
            forgets_after: None,
            forgotten: Some((self.through, self.at)),
        };
        let row = pack(
            &state,
            Lsn::default(),
            None,
            journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX,
        );
        row.expect("two ids and some numbers fit a row").into()
    }
}

/// All erased customers of a partition.
#[derive(Debug, Default)]
pub struct Erasures {
    /// How many erasures the journal had when the search began.
    pub n: u64,
    /// The entry that was applied then.
    pub applied: Lsn,
    /// Its stamp.
    pub stamp: Timestamp,
    /// The customers.
    pub customers: Vec<ErasedCustomer>,
    /// Customers that lose only what came to them under another identifier, which is erased.
    pub disowning: Vec<(ErasedCustomer, CustomerId)>,
}

impl Erasures {
    /// Reads every customer.
    pub(crate) fn find(replica: &SharedReplica) -> Result<Self, PartitionError> {
        let locked = replica.lock();
        let (partition, control) = (locked.partition, &locked.control);
        let mut found = Self {
            n: control.n_erasures,
            applied: locked.applied,
            stamp: control.stamp,
            ..Self::default()
        };
        drop(locked);
        let mut after = None;
        loop {
            let states = replica
                .lock()
                .states_after(after.as_ref(), CUSTOMERS_SEARCHED_AT_ONCE)?;
            if states.len() == 0 {
                return Ok(found);
            }
            for state in states {
                let state = state?;
                let erased = |(through, at)| ErasedCustomer {
                    partition,
                    customer: state.key.clone(),
                    through,
                    at,
                };
                let forgotten = state.identity.erasure.forgotten;
                found.customers.extend(forgotten.map(erased));
                let disowned = state.identity.disowned.iter();
                let disowned = disowned.map(|(id, through)| (erased(*through), id.clone()));
                found.disowning.extend(disowned);
                after = Some(state.key.clone());
            }
        }
    }
}

/// Erasures that the rows have followed, and the log has not yet.
#[derive(Debug)]
pub struct Shredding {
    rows: Rows,
    mark: Vec<u8>,
}

impl Shredding {
    /// Writes what is left of the erased, and destroys the keys of all that their rows held before.
    ///
    /// # Errors
    /// When the disk fails, or the replica has stopped.
    pub fn begin(replica: &SharedReplica, erasures: &Erasures) -> Result<Self, PartitionError> {
        let locked = replica.lock();
        let (rows, options, writer) = (
            locked.rows.clone(),
            locked.options(),
            Arc::clone(&locked.writer),
        );
        let (_, since) = locked.shredded()?;
        drop(locked);
        let mut heads = Vec::new();
        let disowning = erasures.disowning.iter().map(|(it, _)| it);
        let all = erasures.customers.iter().chain(disowning);
        for erased in all.filter(|it| it.at >= since) {
            let place = Place::of(&options.cluster_key, &erased.customer);
            let _only = writer.lock();
            let state = replica.lock().customer(&erased.customer)?;
            rows.remove_timeline_from(
                &place,
                state.map_or(0, |it| it.timeline.marks().next_segment),
            )?;
            heads.push(place.head_key());
        }
        Checkpointer.run_to_floor(replica)?;
        let renewed = options
            .engine
            .renew_keys(options.partition.get(), Some(&heads));
        renewed.map_err(rows.failed("renewing keys"))?;
        let mark = [
            erasures.n.to_be_bytes(),
            erasures.stamp.unix_ms().to_be_bytes(),
        ]
        .concat();
        Ok(Self { rows, mark })
    }

    /// Notes that the log is purged too.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn finish(self) -> Result<(), PartitionError> {
        self.rows.put(&[Put::set(MARK, self.mark)])
    }
}

impl Replica {
    /// How many erasures its rows and its log have followed, and up to which stamp.
    pub(crate) fn shredded(&self) -> Result<(u64, Timestamp), PartitionError> {
        let row = self
            .rows
            .tree()
            .get(MARK)
            .map_err(self.rows.failed("reading how far it has erased"))?;
        Ok(match row.unwrap_or_default().as_chunks() {
            ([n, stamp], _) => (
                u64::from_be_bytes(*n),
                Timestamp::from_unix_ms(i64::from_be_bytes(*stamp)),
            ),
            _ => (0, Timestamp::EPOCH),
        })
    }
}
