//! Encodes a customer once for both its rows and its state hash, as a snapshot needs them.

use std::collections::BTreeMap;

use bytes::Bytes;
use journey_customer::kernel::CustomerState;
use journey_types::Lsn;
use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use super::{CustomerRows, HeadList, PartRow, encode_head, part, write_hashed_head};
use crate::hash::state_hash;
use crate::stored::FORMAT_VERSION;
use crate::wire::Writer;

/// The initial capacity of a buffer. Most customers fit, so that it does not grow.
const USUAL_SIZE_BYTES: usize = 1024;
/// The initial capacity of the list of parts. Most customers have fewer.
const USUAL_PARTS: usize = 8;

/// Returns the results of [`super::encode_customer`] without previous rows, and of [`state_hash`].
#[must_use]
pub fn encode_and_hash_customer(state: &CustomerState, row_lsn: Lsn) -> (CustomerRows, u128) {
    let mut out = Writer::with_room(Some(&state.key), USUAL_SIZE_BYTES);
    let mut ranges = Vec::with_capacity(USUAL_PARTS);
    part::for_each_part(state, |part| {
        let start = out.len();
        out.raw(&[FORMAT_VERSION]);
        part::write_part(state, part, &mut out);
        ranges.push((part, start..out.len()));
    });
    let is_canonical = !out.has_noncanonical_double;
    let encoded = Bytes::from(out.into_bytes());

    let mut hashed = Writer::with_room(Some(&state.key), USUAL_SIZE_BYTES);
    hashed.canonical = true;
    write_hashed_head(state, &mut hashed);
    let mut list = HeadList {
        row_lsn,
        parts: BTreeMap::new(),
    };
    let mut parts = Vec::with_capacity(ranges.len());
    for (part, range) in ranges {
        let bytes = encoded.slice(range);
        // The hash omits the version byte.
        part::write_hashed(part, &mut hashed, |out| out.raw(&bytes[1..]));
        let row = PartRow {
            mark: row_lsn,
            hash: xxh3_64(&bytes),
            size_bytes: bytes.len() as u64,
        };
        list.parts.insert(part, row);
        parts.push((part, bytes));
    }
    let hash = if is_canonical {
        xxh3_128(&hashed.into_bytes())
    } else {
        state_hash(state)
    };
    let rows = CustomerRows {
        parts,
        head: encode_head(state, &list),
        stale: Vec::new(),
        list,
    };
    (rows, hash)
}
