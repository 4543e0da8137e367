//! Event IDs for deduplication, and the state's summaries of IDs stored in other rows. The IDs are
//! packed because they are the most frequent item in a customer's rows.

use bytes::Bytes;
use journey_customer::profile::DedupeChunk;
use journey_types::{Fingerprint, Timestamp};

use super::stamps;
use crate::error::CodecError;
use crate::stored;
use crate::wire::field::{Field, Plain, present};
use crate::wire::message::Message;
use crate::wire::{Fault, Fields, Wire, Writer};

/// Bytes of a fingerprint.
const FINGERPRINT_SIZE_BYTES: usize = 16;

/// Ids in the order of acceptance: all fingerprints, then all timestamps, delta-encoded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IdList(pub(crate) Vec<(Fingerprint, Timestamp)>);

impl IdList {
    /// Writes ids without owning them.
    pub(crate) fn write_ids(ids: &[(Fingerprint, Timestamp)], out: &mut Writer<'_>) {
        if ids.is_empty() {
            return;
        }
        out.message(1, |out| {
            for (fingerprint, _) in ids {
                out.raw(fingerprint.bytes());
            }
        });
        stamps::write(ids.iter().map(|(_, stamp)| *stamp), 2, out);
    }

    fn of_packed(fingerprints: &[u8], stamps: Vec<Timestamp>) -> Result<Self, Fault> {
        let (fingerprints, rest) = fingerprints.as_chunks::<FINGERPRINT_SIZE_BYTES>();
        if !rest.is_empty() || fingerprints.len() != stamps.len() {
            return Err(Fault::new("the numbers of stamps and fingerprints differ"));
        }
        let fingerprints = fingerprints.iter().copied().map(Fingerprint::from_bytes);
        Ok(Self(fingerprints.zip(stamps).collect()))
    }
}

impl Message for IdList {
    const NAME: &'static str = "IdList";

    fn write_fields(&self, out: &mut Writer<'_>) {
        Self::write_ids(&self.0, out);
    }

    fn read_fields(mut fields: Fields<'_>) -> Result<Self, CodecError> {
        let message = Self::NAME;
        let mut fingerprints: &[u8] = &[];
        let mut stamps = Vec::new();
        while let Some((field, wire)) = fields.next(message)? {
            match field {
                1 => wire.bytes().map(|bytes| fingerprints = bytes),
                2 => stamps::read(wire).map(|read| stamps = read),
                field => return Err(CodecError::UnknownField { message, field }),
            }
            .map_err(|fault| fault.at(message, field))?;
        }
        Self::of_packed(fingerprints, stamps).map_err(|fault| fault.at(message, 2))
    }
}

/// A chunk without its number, which is in its part ID. The prefixes and the digest are stored raw,
/// because the digest would take ten bytes as a varint.
impl Message for DedupeChunk {
    const NAME: &'static str = "IdChunk";

    fn write_fields(&self, out: &mut Writer<'_>) {
        self.newest.write(1, out);
        out.fixed64(2, self.digest);
        out.message(3, |out| {
            for prefix in &self.prefixes {
                out.raw(&prefix.to_be_bytes());
            }
        });
    }

    fn read_fields(mut fields: Fields<'_>) -> Result<Self, CodecError> {
        let message = Self::NAME;
        let (mut newest, mut digest, mut prefixes) = (None, 0, Vec::new());
        while let Some((field, wire)) = fields.next(message)? {
            match field {
                1 => Field::read(&mut newest, wire),
                2 => wire.fixed64().map(|read| digest = read),
                3 => wire
                    .bytes()
                    .and_then(prefixes_of)
                    .map(|read| prefixes = read),
                field => return Err(CodecError::UnknownField { message, field }),
            }
            .map_err(|fault| fault.at(message, field))?;
        }
        Ok(Self {
            number: 0,
            newest: present(newest, message, 1)?,
            prefixes,
            digest,
        })
    }
}

fn prefixes_of(bytes: &[u8]) -> Result<Vec<u16>, Fault> {
    let (prefixes, rest) = bytes.as_chunks::<2>();
    if !rest.is_empty() {
        return Err(Fault::new("truncated prefix"));
    }
    Ok(prefixes.iter().copied().map(u16::from_be_bytes).collect())
}

/// The row of a segment of event ids.
#[must_use]
pub fn encode_id_segment(ids: &[(Fingerprint, Timestamp)]) -> Bytes {
    stored::encode(None, |out| IdList::write_ids(ids, out))
}

/// Reads what [`encode_id_segment`] wrote.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_id_segment(bytes: &[u8]) -> Result<Vec<(Fingerprint, Timestamp)>, CodecError> {
    let fields = stored::fields(bytes, IdList::NAME, None)?;
    IdList::read_fields(fields).map(|IdList(ids)| ids)
}

/// Strings that the state holds as constants.
const INSTANCE_STATES: [&str; 5] = ["active", "parked", "completed", "exited", "held_out"];

/// The state of a journey's newest instance.
impl Plain for &'static str {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.length_led(number, self.as_bytes());
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        let text = wire.text()?;
        INSTANCE_STATES
            .into_iter()
            .find(|state| *state == text)
            .ok_or_else(|| Fault::new(format!("`{text}` is not an instance state")))
    }
}
