//! Applies later erasures to the records of a stored snapshot.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{decode_checkpoint, decode_counts, encode_checkpoint, encode_counts};
use journey_types::{ClusterKey, CustomerId, PartitionId, Sequence};

use super::records::{SnapshotRecord, header_of};
use super::wire::Record;
use crate::replica::rows::Rows;

impl SnapshotRecord {
    /// Removes the data of erased customers from another customer's record. See
    /// [`journey_customer::kernel::CustomerState::redact_copy`].
    ///
    /// # Errors
    /// When the record cannot be decoded.
    pub fn disowning(
        bytes: Vec<u8>,
        partition: PartitionId,
        cluster_key: ClusterKey,
        erased: &BTreeMap<CustomerId, Sequence>,
    ) -> Result<Vec<u8>, String> {
        let rows = Rows::empty(partition, cluster_key).map_err(|error| error.to_string())?;
        let read = rows.decode_whole(&cluster_key, bytes);
        let (place, mut read) = read.map_err(|error| error.to_string())?;
        Arc::make_mut(&mut read.state).redact_copy(&cluster_key, erased);
        let written = rows.encode_whole(&place, &read.state, read.written.index.mark);
        written.map_err(|error| error.to_string())
    }

    /// Removes the examples from a counts record, because they contain customer IDs and data.
    ///
    /// # Errors
    /// When the record cannot be decoded.
    pub fn without_examples(bytes: &Bytes) -> Result<Vec<u8>, String> {
        let Record::Counts(_, counts) = Record::read(Record::COUNTS, bytes.clone())? else {
            return Err("counts are in an unexpected record".to_owned());
        };
        let name = &bytes[..bytes.len() - counts.len()];
        let mut counts = decode_counts(&counts).map_err(|error| error.to_string())?;
        counts.forget(|_| true);
        counts.remove_error_texts();
        Ok([name, &encode_counts(&counts)].concat())
    }

    /// Counts an erasure in a start record, so that the restored replica looks up tombstones.
    ///
    /// # Errors
    /// When the record cannot be decoded.
    pub fn with_erasures(bytes: Bytes) -> Result<Bytes, String> {
        let mut header = header_of(bytes)?;
        let (mut control, consensus) =
            decode_checkpoint(&header.checkpoint).map_err(|error| error.to_string())?;
        control.n_erasures += 1;
        header.checkpoint = encode_checkpoint(&control, consensus.as_ref());
        Ok(header.body())
    }
}
