//! The format of an encrypted file: a sequence of frames.
//!
//! ```text
//!   frame      kind (1), length (4), body
//!   customer   the address of the pseudonym (8), the record encrypted under the customer's key
//!   examples   the same for counts with their examples, under one key of the file; the counts without them follow
//!   others     encrypted under the backup's key
//! ```
//!
//! The encryption authenticates each frame's file, number and kind, and an end frame closes the
//! file. A reader therefore detects missing, reordered and duplicated frames.

use std::sync::Arc;

use journey_storage::{
    BACKUP_ADDRESS_SIZE_BYTES, BackupAddress, BackupKeys, ENCRYPTION_OVERHEAD_BYTES, EncryptionKey,
};

use crate::limits::FRAME_SIZE_BYTES_MAX;

const LEAD_SIZE_BYTES: usize = 1 + 4;

/// The type of a frame's content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FrameKind {
    Start = 1,
    Customer = 2,
    Counts = 3,
    End = 4,
    Cluster = 5,
    Document = 6,
    Audit = 7,
    Examples = 8,
    /// Never written. A reader returns it in place of a customer whose key was destroyed.
    Replaced = 9,
    Series = 10,
    /// Since stored format 5.
    Image = 11,
}

impl FrameKind {
    const ALL: [Self; 10] = [
        Self::Start,
        Self::Customer,
        Self::Counts,
        Self::End,
        Self::Cluster,
        Self::Document,
        Self::Audit,
        Self::Examples,
        Self::Series,
        Self::Image,
    ];
}

/// Writes the frames of one file.
pub(crate) struct FrameWriter {
    keys: Arc<BackupKeys>,
    rest: EncryptionKey,
    file: String,
    n_frames: u64,
}

impl FrameWriter {
    pub(crate) fn new(keys: Arc<BackupKeys>, file: &str) -> Self {
        Self {
            rest: keys.rest(),
            keys,
            file: file.to_owned(),
            n_frames: 0,
        }
    }

    /// The number of the next frame.
    pub(crate) const fn n_frames(&self) -> u64 {
        self.n_frames
    }

    /// Adds a frame that belongs to no customer.
    pub(crate) fn write(&mut self, kind: FrameKind, value: &[u8], out: &mut Vec<u8>) {
        let place = self.next_place(kind);
        let encrypted = self.rest.encrypt(&place, value);
        lead(kind, encrypted.len(), out);
        out.extend(encrypted);
    }

    /// Adds the frames of customers. Their keys are derived together, which is faster.
    pub(crate) fn write_customers(
        &mut self,
        addresses: &[BackupAddress],
        values: &[impl AsRef<[u8]>],
        out: &mut Vec<u8>,
    ) {
        self.write_erasable(FrameKind::Customer, addresses, values, out);
    }

    /// Adds counts that name customers.
    pub(crate) fn write_examples(&mut self, value: &[u8], out: &mut Vec<u8>) {
        let address = examples_address(&self.keys, &self.file);
        self.write_erasable(FrameKind::Examples, &[address], &[value], out);
    }

    fn write_erasable(
        &mut self,
        kind: FrameKind,
        addresses: &[BackupAddress],
        values: &[impl AsRef<[u8]>],
        out: &mut Vec<u8>,
    ) {
        assert_eq!(addresses.len(), values.len(), "each value has an address");
        let keys = self.keys.customers(addresses);
        for ((address, value), key) in addresses.iter().zip(values).zip(keys) {
            let key = key.expect("no erasure changes a backup before it has a manifest");
            let value: &[u8] = value.as_ref();
            let size_bytes = address.len() + value.len() + ENCRYPTION_OVERHEAD_BYTES;
            lead(kind, size_bytes, out);
            out.extend(address);
            key.encrypt_into(&self.next_place(kind), &[value], out);
        }
    }

    fn next_place(&mut self, kind: FrameKind) -> Vec<u8> {
        let place = place(&self.file, self.n_frames, kind);
        self.n_frames += 1;
        place
    }
}

/// The first erasure from the file destroys this key. No workspace has an empty name.
pub(crate) fn examples_address(keys: &BackupKeys, file: &str) -> BackupAddress {
    keys.address("", file)
}

fn place(file: &str, number: u64, kind: FrameKind) -> Vec<u8> {
    [&[kind as u8], &number.to_be_bytes()[..], file.as_bytes()].concat()
}

fn lead(kind: FrameKind, length: usize, out: &mut Vec<u8>) {
    let length = u32::try_from(length).expect("records have some MiB at most");
    out.push(kind as u8);
    out.extend(length.to_be_bytes());
}

/// Decodes the frames of one file from chunks of any size.
pub(crate) struct FrameReader {
    keys: Arc<BackupKeys>,
    rest: EncryptionKey,
    file: String,
    n_frames: u64,
    buffer: Vec<u8>,
    /// The offset of the next frame in the buffer.
    start: usize,
    has_ended: bool,
    /// Whether a customer was erased from the file.
    pub(crate) is_erased_from: bool,
    /// The address of the latest frame that has a key of its own.
    pub(crate) last_address: Option<BackupAddress>,
}

impl FrameReader {
    pub(crate) fn new(keys: Arc<BackupKeys>, file: &str) -> Self {
        Self {
            is_erased_from: keys.tombstone(&examples_address(&keys, file)).is_some(),
            rest: keys.rest(),
            keys,
            file: file.to_owned(),
            n_frames: 0,
            buffer: Vec::new(),
            start: 0,
            has_ended: false,
            last_address: None,
        }
    }

    /// Expects the first bytes to be the frame with this number.
    pub(crate) const fn start_at(&mut self, frame: u64) {
        self.n_frames = frame;
    }

    pub(crate) fn push(&mut self, bytes: &[u8]) {
        self.buffer.drain(..self.start);
        self.start = 0;
        self.buffer.extend_from_slice(bytes);
    }

    /// Decrypts the next complete frame. The error describes the damage.
    pub(crate) fn next_frame(&mut self) -> Result<Option<(FrameKind, Vec<u8>)>, String> {
        let rest = &self.buffer[self.start..];
        let Some((lead, body)) = rest.split_first_chunk::<LEAD_SIZE_BYTES>() else {
            return Ok(None);
        };
        let [kind, length @ ..] = *lead;
        let number = self.n_frames;
        let mut kinds = FrameKind::ALL.into_iter();
        let kind = kinds.find(|known| *known as u8 == kind);
        let mut kind =
            kind.ok_or_else(|| format!("contains an unknown record at number {number}"))?;
        let length = u32::from_be_bytes(length) as usize;
        if length > FRAME_SIZE_BYTES_MAX || self.has_ended {
            return Err(format!("contains no record at number {number}"));
        }
        let Some(body) = body.get(..length) else {
            return Ok(None);
        };
        let place = place(&self.file, number, kind);
        let opened = if matches!(kind, FrameKind::Customer | FrameKind::Examples) {
            let (address, encrypted) = body
                .split_first_chunk::<BACKUP_ADDRESS_SIZE_BYTES>()
                .ok_or_else(|| format!("contains a truncated customer at number {number}"))?;
            let address: &BackupAddress = address;
            self.last_address = Some(*address);
            match self.keys.customer(address) {
                Some(key) => key.decrypt(&place, encrypted.to_vec()),
                None => {
                    if kind == FrameKind::Customer {
                        kind = FrameKind::Replaced;
                    }
                    self.keys.tombstone(address).map(<[u8]>::to_vec)
                }
            }
        } else {
            self.rest.decrypt(&place, body.to_vec())
        };
        let value = opened.ok_or_else(|| {
            format!("has a record at number {number} that differs from the one written")
        })?;
        self.start += LEAD_SIZE_BYTES + length;
        self.n_frames += 1;
        self.has_ended = kind == FrameKind::End;
        Ok(Some((kind, value)))
    }

    /// Whether the last frame was the last one written, and nothing follows it.
    pub(crate) const fn is_whole(&self) -> bool {
        self.has_ended && self.is_drained()
    }

    /// Whether all bytes so far were whole frames.
    pub(crate) const fn is_drained(&self) -> bool {
        self.start == self.buffer.len()
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    fn file(keys: &Arc<BackupKeys>) -> Vec<u8> {
        let (mut writer, mut out) = (FrameWriter::new(Arc::clone(keys), "f"), Vec::new());
        writer.write(FrameKind::Start, b"start", &mut out);
        let addresses = ["ann", "bob"].map(|customer| keys.address("shop", customer));
        writer.write_customers(&addresses, &[b"ann's", b"bob's"], &mut out);
        writer.write(FrameKind::End, b"", &mut out);
        out
    }

    fn read(keys: &Arc<BackupKeys>, name: &str, bytes: &[u8]) -> Result<Vec<Vec<u8>>, String> {
        let mut reader = FrameReader::new(Arc::clone(keys), name);
        let mut values = Vec::new();
        for piece in bytes.chunks(7) {
            reader.push(piece);
            while let Some((_, value)) = reader.next_frame()? {
                values.push(value);
            }
        }
        if reader.is_whole() {
            Ok(values)
        } else {
            Err("is cut".to_owned())
        }
    }

    #[test]
    fn frames_open_as_they_were_written_and_no_other_way() {
        let keys = Arc::new(BackupKeys::draw());
        let written = file(&keys);
        let values = read(&keys, "f", &written).unwrap();
        assert_eq!(values, [&b"start"[..], b"ann's", b"bob's", b""]);
        assert!(
            !written.windows(3).any(|it| it == b"ann"),
            "names are sealed"
        );
        assert!(read(&keys, "g", &written).is_err(), "another file's frames");
        for at in 0..written.len() {
            let mut changed = written.clone();
            changed[at] ^= 1;
            assert!(read(&keys, "f", &changed).is_err(), "byte {at} is changed");
            assert!(read(&keys, "f", &written[..at]).is_err(), "cut at {at}");
        }
    }

    #[test]
    fn customer_without_a_key_reads_as_her_tombstone() {
        let mut keys = BackupKeys::draw();
        let written = file(&Arc::new(keys.clone()));
        let address = keys.address("shop", "bob");
        keys.forget(&address, b"erased".to_vec());
        let values = read(&Arc::new(keys), "f", &written).unwrap();
        assert_eq!(values, [&b"start"[..], b"ann's", b"erased", b""]);
    }
}
