//! New keys for some rows. The database keeps what was overwritten in its files for as long as it likes;
//! without the old keys nobody reads that any more.
//!
//! ```text
//!   KEYS: new secrets, the old ones retiring ─► rows re-encrypted ─► flush ─► KEYS without the old ones
//! ```

use std::collections::BTreeSet;
use std::ops::Bound;

use super::{EncryptedEngine, EncryptedTree, has_own_key, partition_of};
use crate::customer_row::{CustomerRow, hash_in};
use crate::encryption_key::ENCRYPTED;
use crate::encryption_keys::Bucket;
use crate::limits::ENCRYPTION_ROWS_PER_STEP;
use crate::{Engine, Put, StorageError, Table};

impl EncryptedEngine {
    pub(super) fn renew(
        &self,
        partition: u32,
        customers: Option<&[Vec<u8>]>,
    ) -> Result<(), StorageError> {
        let _only = self.renewing.lock();
        let all = Bucket::all_of(partition);
        let interrupted = self.keys.renewing(&all);
        if !interrupted.is_empty() {
            self.finish_renewal(partition, &interrupted)?;
        }
        let buckets = customers.map_or(all, |heads| {
            let rows = heads
                .iter()
                .filter_map(|head| CustomerRow::read(Table::Customer, head));
            let buckets = rows.map(|row| self.keys.hash(row.address).bucket(partition));
            buckets.chain([Bucket::of_counts(partition)]).collect()
        });
        self.keys.begin_renewal(&buckets)?;
        self.finish_renewal(partition, &buckets)
    }

    fn finish_renewal(
        &self,
        partition: u32,
        buckets: &BTreeSet<Bucket>,
    ) -> Result<(), StorageError> {
        for name in self
            .tree_names()
            .into_iter()
            .filter(|it| partition_of(it) == Some(partition))
        {
            let mut behind = Some(Vec::new());
            while let Some(from) = behind.take() {
                // Waits for whoever writes under an old key, or has read a row that needs one.
                let alone = self.writing.write();
                if self.tree_names().contains(&name) {
                    behind = self.encrypted_tree(&name)?.reencrypt(&from, buckets)?;
                }
                parking_lot::RwLockWriteGuard::unlock_fair(alone);
            }
        }
        self.flush_durable()?;
        self.keys.end_renewal(buckets)
    }
}

impl EncryptedTree {
    /// Encrypts the next rows anew that are of these buckets, and gives the last key that it looked
    /// at.
    fn reencrypt(
        &self,
        behind: &[u8],
        buckets: &BTreeSet<Bucket>,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let rows = self.tree.range(
            Bound::Excluded(behind),
            Bound::Unbounded,
            ENCRYPTION_ROWS_PER_STEP,
        )?;
        let last = rows.last().map(|(key, _)| key.clone());
        let (mut encryptor, mut puts) = (self.encryptor(), Vec::new());
        for (key, value) in rows
            .into_iter()
            .filter(|(_, value)| value.first() == Some(&ENCRYPTED))
        {
            let own = || has_own_key(&key).then(|| self.within.keys.hash(&key));
            let hash = hash_in(&key).map(|(_, hash)| hash).or_else(own);
            if let Some(hash) = hash.filter(|hash| buckets.contains(&self.bucket_of(hash, &key))) {
                let encrypted =
                    encryptor.encrypt(hash, &key, &[&self.decrypt(&hash, &key, value)?]);
                puts.push(Put::set(key, encrypted));
            }
        }
        self.tree.put_ordered(&puts)?;
        Ok(last)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use journey_types::{ClusterKey, CustomerKey, slot_of};

    use super::*;
    use crate::{EncryptionKeys, MemoryEngine};

    fn head(n: usize) -> Vec<u8> {
        let customer = CustomerKey {
            workspace: "shop".parse().unwrap(),
            customer: format!("c{n}").parse().unwrap(),
        };
        Table::Customer
            .customer_key(slot_of(&ClusterKey::new([1; 16]), &customer), &customer)
            .finish()
    }

    #[test]
    fn what_was_overwritten_opens_no_more_and_everything_else_does_after_a_crash_too() {
        let directory = tempfile::tempdir().unwrap();
        let disk: Arc<dyn Engine> = Arc::new(MemoryEngine::new(8_192));
        let start = || {
            let keys = EncryptionKeys::open_or_create(&directory.path().join("KEYS")).unwrap();
            EncryptedEngine::new(Arc::clone(&disk), Arc::new(keys), 4_096, false)
        };
        let (tree, counts) = (start().tree("p3").unwrap(), b"a cart".to_vec());
        tree.put_ordered(&[
            Put::set(head(0), "secret"),
            Put::set(counts.clone(), "secret"),
        ])
        .unwrap();
        let raw = disk.tree("p3").unwrap();
        let old_pages = raw.range(Bound::Unbounded, Bound::Unbounded, 10).unwrap();
        let keys: Vec<_> = (0..2_000).map(head).chain([counts.clone()]).collect();
        tree.put_ordered(
            &keys
                .iter()
                .map(|key| Put::set(key.clone(), "now"))
                .collect::<Vec<_>>(),
        )
        .unwrap();
        let all_read = || {
            let tree = start().tree("p3").unwrap();
            keys.iter()
                .all(|key| tree.get(key).unwrap().unwrap() == b"now")
        };

        let some = Bucket::all_of(3).into_iter().step_by(2).collect();
        start().keys.begin_renewal(&some).unwrap();
        assert!(all_read(), "killed before any row was sealed anew");
        start().renew_keys(3, Some(&[head(0)])).unwrap();
        assert!(all_read() && start().keys.renewing(&some).is_empty());

        old_pages
            .into_iter()
            .for_each(|(key, value)| raw.put_ordered(&[Put::set(key, value)]).unwrap());
        let tree = start().tree("p3").unwrap();
        assert!(tree.get(&head(0)).is_err() && tree.get(&counts).is_err());
    }
}
