//! The uploads in a node's memory, with their owners and limits.

use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use journey_client::wire::{Caller, SuppressionReason};
use journey_event_files::InputFile;
use journey_transport::{MemoryPool, MemoryReservation};
use journey_types::Timestamp;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::tally::{Reading, Tally};
use crate::shell::access::random;

/// Maximum size of a file, and of its text after decompression: about 300,000 typical rows.
pub(super) const LIST_SIZE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Maximum number of rows. Each takes about 40 bytes beside its text while the list is read.
pub(super) const ROWS_MAX: usize = 500_000;
/// Maximum time for receiving a file, and again for reading it. It fits an upload at 1 Mbit/s.
pub(super) const UPLOAD_TIME_MAX: Duration = Duration::from_secs(300);
/// How long an upload is kept, because it is personal data. A running import gets another period.
const LIFETIME: Duration = Duration::from_secs(3_600);
/// Maximum number of uploads on a node. They take at most 256 MiB, and a small node keeps fewer.
const UPLOADS_MAX: usize = 8;
/// Maximum number of uploads of one user, so that one user cannot take all places. A further upload
/// replaces the user's oldest one.
const UPLOADS_PER_OWNER_MAX: usize = 3;
/// Maximum number of lists that are received, checked or imported at once. A small node allows fewer.
const LISTS_AT_ONCE_MAX: usize = 3;
/// The most memory that reading a list takes.
const LIST_MEMORY_BYTES: usize = 90 * 1024 * 1024;

/// The user who may see an upload. Unlike the token, this stays the same when a session is renewed.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Owner {
    pub(super) caller: Caller,
    pub(super) user: Option<String>,
}

/// An uploaded file.
#[derive(Debug)]
pub(super) struct Upload {
    pub(super) id: String,
    pub(super) name: Arc<str>,
    pub(super) uploaded_at: Timestamp,
    owner: Owner,
    pub(super) state: Mutex<UploadState>,
}

#[derive(Debug)]
pub(super) struct UploadState {
    /// `None` once it is imported.
    pub(super) file: Option<InputFile>,
    pub(super) reading: Reading,
    pub(super) choices: Choices,
    /// Counts the changes of the mapping.
    pub(super) version: u32,
    pub(super) stage: Stage,
    pub(super) imported: Tally,
}

/// The fields of the mapping form that the options of the reader do not keep as they were typed.
#[derive(Debug, Default)]
pub(super) struct Choices {
    /// Whether an address that serves as the id gets no prefix. `None` until the form is sent.
    pub(super) has_plain_ids: Option<bool>,
    pub(super) list_name: String,
    /// The trait that marks the list's customers. Empty without a list name.
    pub(super) list_trait: String,
    /// The value of the option that applies to all rows.
    pub(super) everyone: String,
    /// The reason, if the file is added to the suppression list and creates no customers.
    pub(super) suppression: Option<SuppressionReason>,
    pub(super) phone_country: String,
    pub(super) exported_on: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Stage {
    Uploaded,
    Checked,
    Running,
    /// The import stopped for this reason, and can be started again.
    Failed(String),
    Finished,
}

impl Upload {
    fn is_running(&self) -> bool {
        self.state.lock().stage == Stage::Running
    }
}

impl UploadState {
    /// The file, while its mapping may change.
    pub(super) fn editable_file(&self) -> Option<InputFile> {
        self.file.clone().filter(|_| self.stage != Stage::Running)
    }
}

/// The uploads of all users, oldest first.
#[derive(Debug)]
pub(crate) struct Uploads {
    all: Mutex<Vec<Arc<Upload>>>,
    permits: Arc<Semaphore>,
    /// The number of files that this node keeps.
    n_files_max: usize,
    memory: MemoryPool,
}

/// The permission to hold one more list in memory.
#[derive(Debug)]
pub(super) struct ListPermit {
    _place: OwnedSemaphorePermit,
    memory: MemoryPool,
}

impl ListPermit {
    /// Waits for the memory to read a list. A list that is still being received reserves none, so
    /// that a slow client delays no other work.
    pub(super) async fn reserve(&self) -> MemoryReservation {
        let size_bytes = self.memory.task_size_bytes(LIST_MEMORY_BYTES);
        self.memory.reserve(size_bytes).await
    }
}

impl Uploads {
    /// A node with a small memory budget keeps and reads fewer lists.
    pub(crate) fn new(memory: MemoryPool) -> Self {
        let n_within_half = |size_bytes: usize| memory.capacity_bytes() / 2 / size_bytes;
        let n_lists = n_within_half(LIST_MEMORY_BYTES).clamp(1, LISTS_AT_ONCE_MAX);
        let n_files_max = n_within_half(LIST_SIZE_BYTES_MAX).clamp(1, UPLOADS_MAX);
        Self {
            all: Mutex::default(),
            permits: Arc::new(Semaphore::new(n_lists)),
            n_files_max,
            memory,
        }
    }

    /// The permission to hold one more list in memory, if the node has room.
    pub(super) fn permit(&self) -> Option<ListPermit> {
        Some(ListPermit {
            _place: Arc::clone(&self.permits).try_acquire_owned().ok()?,
            memory: self.memory.clone(),
        })
    }

    pub(super) fn of(&self, owner: &Owner) -> Vec<Arc<Upload>> {
        let all = self.all.lock();
        all.iter()
            .filter(|it| it.owner == *owner)
            .cloned()
            .collect()
    }

    /// Keeps a file. Returns `None` if the uploads of other users take all places.
    pub(super) fn add(
        self: &Arc<Self>,
        owner: Owner,
        file: InputFile,
        reading: Reading,
    ) -> Option<Arc<Upload>> {
        let mut all = self.all.lock();
        let is_at_limit =
            all.iter().filter(|it| it.owner == owner).count() >= UPLOADS_PER_OWNER_MAX;
        if is_at_limit || all.len() >= self.n_files_max {
            let own = all
                .iter()
                .position(|it| it.owner == owner && !it.is_running());
            let finished = all.iter().position(|it| it.state.lock().file.is_none());
            all.remove(finished.filter(|_| !is_at_limit).or(own)?);
        }
        let upload = Arc::new(Upload {
            id: HEXLOWER.encode(&random::<16>()),
            name: Arc::clone(file.name()),
            uploaded_at: reading.options.as_of,
            owner,
            state: Mutex::new(UploadState {
                file: Some(file),
                reading,
                choices: Choices::default(),
                version: 0,
                stage: Stage::Uploaded,
                imported: Tally::default(),
            }),
        });
        all.push(Arc::clone(&upload));
        let (uploads, id) = (Arc::downgrade(self), upload.id.clone());
        tokio::spawn(async move {
            loop {
                tokio::time::sleep(LIFETIME).await;
                if uploads.upgrade().is_none_or(|it| it.remove_idle(&id)) {
                    return;
                }
            }
        });
        Some(upload)
    }

    /// Removes an upload unless it is being imported. Returns whether it is gone.
    pub(super) fn remove_idle(&self, id: &str) -> bool {
        let mut all = self.all.lock();
        all.retain(|it| it.id != id || it.is_running());
        all.iter().all(|it| it.id != id)
    }
}

#[cfg(test)]
mod tests {
    use journey_event_files::ImportOptions;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn uploads_are_private_bounded_and_expire() {
        let uploads = Arc::new(Uploads::new(MemoryPool::default()));
        let owner = |user: usize| Owner {
            caller: Caller::default(),
            user: Some(user.to_string()),
        };
        let add = |user| {
            let options = ImportOptions::new("default".parse().unwrap(), Timestamp::EPOCH);
            let file = InputFile::in_memory("list.csv", "id\nann");
            uploads.add(owner(user), file, Reading::new(options))
        };
        let (running, replaced) = (add(0).unwrap(), add(0).unwrap());
        running.state.lock().stage = Stage::Running;
        for _ in 1..UPLOADS_PER_OWNER_MAX {
            add(0).unwrap();
        }
        let ids: Vec<_> = uploads
            .of(&owner(0))
            .iter()
            .map(|it| it.id.clone())
            .collect();
        assert!(ids.contains(&running.id) && !ids.contains(&replaced.id));
        assert!(uploads.of(&owner(1)).is_empty());

        let n_added = (1..=UPLOADS_MAX)
            .filter(|user| add(*user).is_some())
            .count();
        assert_eq!(n_added, UPLOADS_MAX - UPLOADS_PER_OWNER_MAX);

        tokio::time::sleep(LIFETIME + Duration::from_secs(1)).await;
        assert_eq!(
            uploads.all.lock().len(),
            1,
            "only the running import is left"
        );
    }
}
