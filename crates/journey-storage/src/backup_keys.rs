//! The keys of one backup: one per customer and one for all other data. They derive from a few
//! secrets in one small file of the backup. Rewriting that file without a customer's key makes the
//! customer unreadable in the whole backup (crypto-shredding).
//!
//! ```text
//!   keys of a backup   address key (16), secret of the rest (32), keys of customers, tombstones
//! ```
//!
//! That file is encrypted too, under a key that is never stored with it: see
//! [`BackupKeys::encrypt`].

use std::collections::BTreeMap;
use std::hash::Hasher as _;

use siphasher::sip::SipHasher24;

use crate::encryption_key::{ENCRYPTED, EncryptionKey};
use crate::key_tree::{KeyHash, KeyTree};

/// Size of a customer's address hash in a backup.
pub const BACKUP_ADDRESS_SIZE_BYTES: usize = 8;
/// The byte before the encrypted keys, if they use BLAKE3. Backups from before stored format 4 use
/// SHA-256, and have no such byte.
const BLAKE3_PREFIX: u8 = 4;

const _: () = assert!(BLAKE3_PREFIX != ENCRYPTED, "the first byte is unambiguous");

/// The keys of one backup.
#[derive(Clone, PartialEq, Eq)]
pub struct BackupKeys {
    address_key: [u8; 16],
    rest: [u8; 32],
    customers: KeyTree,
    /// The replacement record of each customer whose key was destroyed.
    tombstones: BTreeMap<BackupAddress, Vec<u8>>,
}

/// A keyed hash of a customer's address, different in each backup.
pub type BackupAddress = [u8; BACKUP_ADDRESS_SIZE_BYTES];

impl BackupKeys {
    /// Generates random keys for a new backup.
    #[must_use]
    pub fn draw() -> Self {
        Self::draw_with(KeyHash::Blake3)
    }

    fn draw_with(hash: KeyHash) -> Self {
        Self {
            address_key: rand::random(),
            rest: rand::random(),
            customers: KeyTree::new(hash, rand::random()),
            tombstones: BTreeMap::new(),
        }
    }

    /// Serializes the keys and encrypts them with `secret`.
    #[must_use]
    pub fn encrypt(&self, secret: &[u8; 32]) -> Vec<u8> {
        let mut bytes = [&self.address_key[..], &self.rest].concat();
        self.customers.write(&mut bytes);
        for (address, tombstone) in &self.tombstones {
            bytes.extend(address);
            bytes.extend((tombstone.len() as u64).to_be_bytes());
            bytes.extend(tombstone);
        }
        let hash = self.customers.hash();
        let mut file = Vec::from_iter((hash == KeyHash::Blake3).then_some(BLAKE3_PREFIX));
        EncryptionKey::new(*secret).encrypt_into(associated_data(hash), &[&bytes], &mut file);
        file
    }

    /// Reverses [`Self::encrypt`]. Returns `None` if the secret is wrong or the file is corrupt.
    #[must_use]
    pub fn decrypt(secret: &[u8; 32], mut file: Vec<u8>) -> Option<Self> {
        let hash = if file.first() == Some(&BLAKE3_PREFIX) {
            file.remove(0);
            KeyHash::Blake3
        } else {
            KeyHash::Sha256
        };
        let bytes = EncryptionKey::new(*secret).decrypt(associated_data(hash), file)?;
        let (address_key, rest) = bytes.split_first_chunk()?;
        let (own, mut rest) = rest.split_first_chunk()?;
        let customers = KeyTree::read(hash, &mut rest)?;
        let mut tombstones = BTreeMap::new();
        while let Some((address, behind)) = rest.split_first_chunk() {
            let (length, behind) = behind.split_first_chunk()?;
            let (tombstone, behind) =
                behind.split_at_checked(usize::try_from(u64::from_be_bytes(*length)).ok()?)?;
            tombstones.insert(*address, tombstone.to_vec());
            rest = behind;
        }
        rest.is_empty().then_some(Self {
            address_key: *address_key,
            rest: *own,
            customers,
            tombstones,
        })
    }

    /// Hashes a customer's address.
    #[must_use]
    pub fn address(&self, workspace: &str, customer: &str) -> BackupAddress {
        let mut hasher = SipHasher24::new_with_key(&self.address_key);
        hasher.write(&(workspace.len() as u64).to_be_bytes());
        hasher.write(workspace.as_bytes());
        hasher.write(customer.as_bytes());
        hasher.finish().to_be_bytes()
    }

    /// The key of the customer with that address; `None` once it is destroyed.
    #[must_use]
    pub fn customer(&self, address: &BackupAddress) -> Option<EncryptionKey> {
        let key = self.customers.key(u64::from_be_bytes(*address));
        key.map(EncryptionKey::new)
    }

    /// As [`Self::customer`] for each address, but faster than separate calls.
    pub fn customers(
        &self,
        addresses: &[BackupAddress],
    ) -> impl Iterator<Item = Option<EncryptionKey>> + use<> {
        let numbers: Vec<u64> = addresses.iter().copied().map(u64::from_be_bytes).collect();
        let keys = self.customers.keys(&numbers).into_iter();
        keys.map(|key| key.map(EncryptionKey::new))
    }

    /// The replacement record of an erased customer.
    #[must_use]
    pub fn tombstone(&self, address: &BackupAddress) -> Option<&[u8]> {
        self.tombstones.get(address).map(Vec::as_slice)
    }

    /// All replacement records, including those of customers who are not in the backup.
    pub fn tombstones(&self) -> impl Iterator<Item = &[u8]> {
        let all = self.tombstones.values();
        all.filter(|it| !it.is_empty()).map(Vec::as_slice)
    }

    /// The key for data that belongs to no customer.
    #[must_use]
    pub fn rest(&self) -> EncryptionKey {
        EncryptionKey::new(self.rest)
    }

    /// Destroys the key of an address. Its data is unreadable once the key file is rewritten.
    pub fn forget(&mut self, address: &BackupAddress, tombstone: Vec<u8>) {
        self.tombstones.insert(*address, tombstone);
        let number = u64::from_be_bytes(*address);
        self.customers.forget(&(number..=number));
    }

    /// As [`Self::forget`] for each tombstone, and also drops the secrets that no record needs.
    /// Addresses are sparse, so those are most of the secrets that [`Self::forget`] leaves.
    ///
    /// `stored` must have the address of every record in the backup. Any other record may become
    /// unreadable.
    pub fn forget_and_compact(
        &mut self,
        tombstones: BTreeMap<BackupAddress, Vec<u8>>,
        stored: Vec<BackupAddress>,
    ) {
        // Addresses are big-endian, so the map's order is that of the numbers.
        let forgotten: Vec<u64> = tombstones.keys().copied().map(u64::from_be_bytes).collect();
        let mut used: Vec<u64> = stored.into_iter().map(u64::from_be_bytes).collect();
        used.sort_unstable();
        self.customers.compact(&forgotten, &used);
        self.tombstones.extend(tombstones);
    }

    /// The number of keys that [`Self::forget`] has destroyed since the last compaction. Each takes
    /// up to 4 KiB.
    #[must_use]
    pub fn n_uncompacted(&self) -> usize {
        self.customers.n_uncompacted()
    }

    /// Stores an empty tombstone under an address that no record has. Unlike [`Self::forget`], it
    /// destroys no key, which would add about 4 KiB to the file.
    pub fn add_marker(&mut self, address: &BackupAddress) {
        self.tombstones.insert(*address, Vec::new());
    }
}

impl std::fmt::Debug for BackupKeys {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("BackupKeys(…)")
    }
}

/// Authenticates the purpose of the file and its hash function.
const fn associated_data(hash: KeyHash) -> &'static [u8] {
    match hash {
        KeyHash::Sha256 => b"journeyd backup keys 1",
        KeyHash::Blake3 => b"journeyd backup keys 2",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_erasure_keeps_the_hash_function_and_the_encoding_of_the_keys() {
        for hash in [KeyHash::Sha256, KeyHash::Blake3] {
            let file = BackupKeys::draw_with(hash).encrypt(&[7; 32]);
            let mut keys = BackupKeys::decrypt(&[7; 32], file).unwrap();
            assert_eq!(keys.customers.hash(), hash);
            keys.forget(&keys.address("shop", "ann"), Vec::new());
            let file = keys.encrypt(&[7; 32]);
            let plain = EncryptionKey::new([7; 32]).decrypt(b"journeyd backup keys 1", file);
            assert_eq!(plain.is_some(), hash == KeyHash::Sha256);
        }
    }

    #[test]
    fn forgotten_customer_is_unreadable_and_others_are_not() {
        check_erasure(BackupKeys::draw_with(KeyHash::Sha256));
        check_erasure(BackupKeys::draw());
    }

    fn check_erasure(mut keys: BackupKeys) {
        let (ann, bob) = (keys.address("shop", "ann"), keys.address("shop", "bob"));
        assert_ne!(ann, bob);
        assert_ne!(keys.address("shopa", "nn"), ann);
        let encrypt = |address| keys.customer(address).unwrap().encrypt(b"1", b"payload");
        let (of_ann, of_bob) = (encrypt(&ann), encrypt(&bob));
        keys.forget(&ann, b"erased".to_vec());

        let secret = [7; 32];
        let file = keys.encrypt(&secret);
        assert_eq!(BackupKeys::decrypt(&[8; 32], file.clone()), None);
        assert_eq!(BackupKeys::decrypt(&secret, file[1..].to_vec()), None);
        let read = BackupKeys::decrypt(&secret, file).unwrap();
        assert_eq!(read, keys);
        assert!(read.customer(&ann).is_none());
        let opened = read.customer(&bob).unwrap().decrypt(b"1", of_bob);
        assert_eq!(opened.as_deref(), Some(&b"payload"[..]));
        assert_eq!(read.rest().decrypt(b"1", of_ann), None);
    }

    #[test]
    fn a_compaction_can_erase_half_of_the_customers_and_then_all() {
        check_compaction(BackupKeys::draw_with(KeyHash::Sha256));
        check_compaction(BackupKeys::draw());
    }

    fn check_compaction(mut keys: BackupKeys) {
        let ids = (0..100_000_u32).map(|n| n.to_string());
        let stored: Vec<BackupAddress> = ids.map(|id| keys.address("shop", &id)).collect();
        for half in stored.chunks(50_000) {
            let tombstones = half.iter().map(|it| (*it, Vec::<u8>::new())).collect();
            keys.forget_and_compact(tombstones, stored.clone());
            // An address, a length and at most one secret for each customer.
            assert!(keys.encrypt(&[7; 32]).len() < 60 * stored.len());
            assert!(half.iter().all(|it| keys.customer(it).is_none()));
        }
        assert_eq!(keys.n_uncompacted(), 0);
    }
}
