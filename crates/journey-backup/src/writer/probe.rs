//! Lets other nodes write files of a backup, after proving that they use the same store.
//!
//! ```text
//!   coordinator   writes `cluster`, and sends the backup's encrypted keys
//!   other node    decrypts them with its own key file, finds `cluster`, and writes a probe file
//!   coordinator   finds and deletes the probe file
//!   other node    writes the partition's file
//!   coordinator   finds that file with the reported size
//! ```

use std::sync::Arc;

use journey_types::PartitionId;

use super::{BackupWriter, CLUSTER, partition_file};
use crate::reader::decrypt_keys;
use crate::{BackupError, BackupFile, BackupKey, BackupName, Store};

impl BackupWriter {
    /// Joins a backup after the coordinator's [`Self::write_cluster`], and writes a probe file.
    ///
    /// # Errors
    /// When this node does not see the backup, has another key or cannot write.
    ///
    /// # Cancel safety
    /// When dropped before it returns, the probe file may be left. Readers ignore it.
    pub async fn join(
        store: Store,
        name: BackupName,
        key: &BackupKey,
        encrypted_keys: Vec<u8>,
        partition: PartitionId,
    ) -> Result<Self, BackupError> {
        let keys = Arc::new(decrypt_keys(&name, key, encrypted_keys.clone())?);
        let writer = Self {
            store,
            name,
            keys,
            encrypted_keys,
        };
        let Self { store, name, .. } = &writer;
        let cluster = store.size_bytes(name, CLUSTER).await?;
        cluster.ok_or_else(|| writer.not_shared(CLUSTER))?;
        let mut probe = store.create(name, &probe_file(partition)).await?;
        probe.write(vec![0]).await?;
        probe.finish().await?;
        Ok(writer)
    }

    /// Reads and deletes the probe file that another node wrote in [`Self::join`].
    ///
    /// # Errors
    /// When this node cannot read the file.
    ///
    /// # Cancel safety
    /// As [`Self::join`].
    pub async fn take_probe(&self, partition: PartitionId) -> Result<(), BackupError> {
        let file = probe_file(partition);
        let probe = self.store.read_small(&self.name, &file).await?;
        probe.ok_or_else(|| self.not_shared(&file))?;
        // A backup must also work with credentials that cannot delete.
        if let Err(error) = self.store.delete(&self.name, &file).await {
            tracing::debug!(%error, file, "probe file left in the backup");
        }
        Ok(())
    }

    /// Checks that this node sees the whole file that another node has written.
    ///
    /// # Errors
    /// When the file is missing or has another size.
    ///
    /// # Cancel safety
    /// Changes nothing.
    pub async fn check_written(&self, file: &BackupFile) -> Result<(), BackupError> {
        let size_bytes = self.store.size_bytes(&self.name, &file.name).await?;
        if size_bytes == Some(file.size_bytes) {
            Ok(())
        } else {
            Err(self.not_shared(&file.name))
        }
    }

    fn not_shared(&self, file: &str) -> BackupError {
        BackupError::NotShared {
            place: self.store.location().to_string(),
            file: format!("{}/{file}", self.name),
        }
    }
}

fn probe_file(partition: PartitionId) -> String {
    format!("{}.probe", partition_file(partition))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::{Location, S3Options};

    fn store(path: &Path) -> Store {
        let options = S3Options::from_environment([]);
        Store::open(Location::Directory(path.to_owned()), &options).unwrap()
    }

    #[tokio::test]
    async fn only_a_node_with_the_same_store_and_key_passes_the_probe() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        let [key, other_key] = ["key", "other"].map(|it| BackupKey::create(&path(it)).unwrap());
        let (name, partition): (BackupName, _) = ("b-1".parse().unwrap(), PartitionId::new(3));
        let writer = BackupWriter::new(store(&path("shared")), name.clone(), &key);
        let cluster = writer.create(CLUSTER).await.unwrap();
        cluster.finish().await.unwrap();
        let join = |at, key| {
            let keys = writer.encrypted_keys().to_vec();
            BackupWriter::join(store(&path(at)), name.clone(), key, keys, partition)
        };

        assert!(join("local", &key).await.is_err());
        assert!(!path("local").exists());
        assert!(join("shared", &other_key).await.is_err());

        // A one-way copy has the file, but the coordinator does not see writes to the copy.
        fs::create_dir_all(path("copy/b-1")).unwrap();
        fs::copy(path("shared/b-1/cluster"), path("copy/b-1/cluster")).unwrap();
        join("copy", &key).await.unwrap();
        let probed = writer.take_probe(partition).await;
        assert!(matches!(probed, Err(BackupError::NotShared { .. })));

        assert_eq!(join("shared", &key).await.unwrap().keys, writer.keys);
        writer.take_probe(partition).await.unwrap();
        assert_eq!(fs::read_dir(path("shared/b-1")).unwrap().count(), 1);

        let file = BackupFile {
            name: partition_file(partition),
            size_bytes: 2,
            sha256: String::new(),
        };
        assert!(writer.check_written(&file).await.is_err());
        for (content, is_whole) in [("a", false), ("ab", true)] {
            fs::write(path("shared/b-1/partition-3"), content).unwrap();
            assert_eq!(writer.check_written(&file).await.is_ok(), is_whole);
        }
    }
}
