//! Verifies a stored snapshot, such as a backup, without installing it.

use std::collections::BTreeMap;

use bytes::Bytes;
use journey_codec::{
    Control, HASH_VERSION, HashChain, decode_checkpoint, decode_counts, decode_series_day,
    state_hash,
};
use journey_customer::reporting::JourneyCounts;
use journey_types::ClusterKey;

use super::records::{SnapshotEnd, SnapshotRecord, header_of};
use super::wire::Record;
use crate::replica::counts::CountsKey;
use crate::replica::place::Place;
use crate::replica::rows::Rows;
use crate::replica::series::push_day;
use crate::replica::state_hash::push_partition;

/// Decodes every record of a snapshot, and compares the resulting state hash with the recorded one.
#[derive(Debug)]
pub struct SnapshotCheck {
    cluster_key: ClusterKey,
    /// Used only for decoding.
    rows: Option<Rows>,
    control: Option<Control>,
    last_place: Option<Place>,
    counts: BTreeMap<CountsKey, JourneyCounts>,
    hashes: HashChain,
    n_customers: u64,
}

impl SnapshotCheck {
    /// Creates a check for a snapshot of the cluster with this key.
    #[must_use]
    pub fn new(cluster_key: ClusterKey) -> Self {
        Self {
            cluster_key,
            rows: None,
            control: None,
            last_place: None,
            counts: BTreeMap::new(),
            hashes: HashChain::default(),
            n_customers: 0,
        }
    }

    /// Checks the next record.
    ///
    /// # Errors
    /// When the record cannot be decoded, is out of order, or has a wrong count or hash.
    pub fn take(&mut self, record: SnapshotRecord) -> Result<(), String> {
        match record {
            SnapshotRecord::Start(bytes) => self.begin(bytes),
            SnapshotRecord::Customer(bytes) => self.take_customer(&bytes),
            SnapshotRecord::Series(bytes) => {
                let Record::Series(key, bytes) = Record::read(Record::SERIES, bytes)? else {
                    return Err("series are in an unexpected record".to_owned());
                };
                decode_series_day(&bytes).map_err(|error| error.to_string())?;
                push_day(&mut self.hashes, &key, &bytes);
                Ok(())
            }
            SnapshotRecord::Counts(bytes) => {
                let Record::Counts(key, bytes) = Record::read(Record::COUNTS, bytes)? else {
                    return Err("counts are in an unexpected record".to_owned());
                };
                let counts = decode_counts(&bytes).map_err(|error| error.to_string())?;
                self.counts.insert(key, counts);
                Ok(())
            }
            SnapshotRecord::End(end) => self.end(&end),
        }
    }

    fn begin(&mut self, bytes: Bytes) -> Result<(), String> {
        let header = header_of(bytes)?;
        let (control, _) =
            decode_checkpoint(&header.checkpoint).map_err(|error| error.to_string())?;
        let rows = Rows::empty(header.partition, self.cluster_key);
        self.rows = Some(rows.map_err(|error| error.to_string())?);
        self.control = Some(control);
        Ok(())
    }

    fn take_customer(&mut self, bytes: &Bytes) -> Result<(), String> {
        let rows = self.rows.as_ref().ok_or("it lacks its first record")?;
        let read = rows.decode_whole(&self.cluster_key, bytes.to_vec());
        let (place, read) = read.map_err(|error| error.to_string())?;
        if self.last_place.as_ref().is_some_and(|last| *last >= place) {
            return Err("its customers are out of order".to_owned());
        }
        self.last_place = Some(place);
        self.hashes.push(state_hash(&read.state));
        self.n_customers += 1;
        Ok(())
    }

    fn end(&mut self, end: &SnapshotEnd) -> Result<(), String> {
        let control = self.control.as_ref().ok_or("it lacks its first record")?;
        if end.n_customers != self.n_customers {
            return Err(format!(
                "it has {} customers but declares {}",
                self.n_customers, end.n_customers
            ));
        }
        push_partition(&mut self.hashes, &self.counts, control);
        let found = self.hashes.finish();
        if end.hash_version == HASH_VERSION && found != end.state_hash {
            return Err(format!(
                "its state hash is {:032x}, but its content hashes to {found:032x}",
                end.state_hash
            ));
        }
        Ok(())
    }
}
