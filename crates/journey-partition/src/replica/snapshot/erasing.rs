//! Records of a snapshot that is kept elsewhere, without those who were erased since.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{decode_checkpoint, decode_counts, encode_checkpoint, encode_counts};
use journey_types::{ClusterKey, CustomerId, PartitionId, Sequence};

use super::records::{SnapshotRecord, header_of};
use super::wire::Record;
use crate::replica::rows::Rows;

impl SnapshotRecord {
    /// A customer's bytes without what it has of erased people: see
    /// [`journey_customer::CustomerState::disown_in_copy`].
    ///
    /// # Errors
    /// Why they do not read.
    pub fn disowning(
        bytes: Vec<u8>,
        partition: PartitionId,
        cluster_key: ClusterKey,
        erased: &BTreeMap<CustomerId, Sequence>,
    ) -> Result<Vec<u8>, String> {
        let rows = Rows::empty(partition, cluster_key).map_err(|error| error.to_string())?;
        let read = rows.decode_whole(&cluster_key, bytes);
        let (place, mut read) = read.map_err(|error| error.to_string())?;
        Arc::make_mut(&mut read.state).disown_in_copy(&cluster_key, erased);
        let written = rows.encode_whole(&place, &read.state, read.written.index.mark);
        written.map_err(|error| error.to_string())
    }

    /// The bytes of counts without their examples, which name and quote customers.
    ///
    /// # Errors
    /// Why they do not read.
    pub fn without_examples(bytes: &Bytes) -> Result<Vec<u8>, String> {
        let Record::Counts(_, counts) = Record::read(Record::COUNTS, bytes.clone())? else {
            return Err("counts are in an unexpected record".to_owned());
        };
        let name = &bytes[..bytes.len() - counts.len()];
        let mut counts = decode_counts(&counts).map_err(|error| error.to_string())?;
        counts.forget(|_| true);
        Ok([name, &encode_counts(&counts)].concat())
    }

    /// The bytes of a first record, saying that tombstones are to be looked for.
    ///
    /// # Errors
    /// Why they do not read.
    pub fn with_erasures(bytes: Bytes) -> Result<Bytes, String> {
        let mut header = header_of(bytes)?;
        let (mut control, consensus) =
            decode_checkpoint(&header.checkpoint).map_err(|error| error.to_string())?;
        control.n_erasures += 1;
        header.checkpoint = encode_checkpoint(&control, consensus.as_ref());
        Ok(header.body())
    }
}
