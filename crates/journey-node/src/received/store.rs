//! The rejected events of this node, in memory and in encrypted files.
//!
//! Each sender has its own queue and evicts only its own events. A file holds consecutive events of
//! one sender. When it changes, the whole file is replaced and its old content is overwritten.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, fs, io};

use journey_proto::internal;
use journey_proto::v1 as wire;
use journey_storage::{
    EncryptionKey, EncryptionKeys, StorageError, create_directory, remove_secret, replace_secret,
};
use journey_types::Timestamp;
use parking_lot::Mutex;
use prost::Message;

use super::limits::{
    FILE_SIZE_BYTES, NODE_SIZE_BYTES_MAX, SENDER_SIZE_BYTES_MAX, SENDER_SIZE_BYTES_MIN,
};
use super::record::Record;
use crate::metric_names::{
    HTTP_REJECTED_EVENTS, MetricSink, REJECTED_EVENTS_EVICTED, REJECTED_EVENTS_SIZE,
    REJECTED_EVENTS_STORED,
};

/// The authenticated data of every file, which also names its format.
const FORMAT: &[u8] = b"journeyd rejected events 1";

/// The senders of HTTP events, with their metric labels.
const SENDER_LABELS: [(wire::SenderKind, &str); 5] = [
    (wire::SenderKind::ServerKey, "server_key"),
    (wire::SenderKind::BrowserKey, "browser_key"),
    (wire::SenderKind::Webhook, "webhook"),
    (wire::SenderKind::Unauthenticated, "unauthenticated"),
    (wire::SenderKind::Link, "link"),
];

/// The rejected events of one data directory.
pub struct RejectedStore {
    directory: PathBuf,
    key: EncryptionKey,
    contents: Mutex<Contents>,
    /// Held while files are written, so that an older version never replaces a newer one.
    writing: Mutex<()>,
}

#[derive(Default)]
struct Contents {
    /// By workspace and sender.
    queues: BTreeMap<(String, i32, String, String), Queue>,
    size_bytes: usize,
    /// The number in the newest id.
    last_number: u64,
    last_file: u64,
    /// The files whose content differs from the queues.
    dirty_files: BTreeSet<u64>,
    n_rejected: BTreeMap<wire::SenderKind, u64>,
    n_evicted: u64,
}

/// One sender's events, oldest first.
#[derive(Default)]
struct Queue {
    events: VecDeque<Stored>,
    size_bytes: usize,
    /// The file for new events, and the size that was added to it.
    open_file: Option<(u64, usize)>,
}

struct Stored {
    file: u64,
    size_bytes: usize,
    record: Arc<Record>,
}

/// The decrypted content of a file.
#[derive(Message)]
struct StoredFile {
    #[prost(message, repeated, tag = "1")]
    records: Vec<Record>,
}

impl fmt::Debug for RejectedStore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "RejectedStore({})", self.directory.display())
    }
}

/// The smallest id of an event that arrives at this time. Ids sort by their time of arrival.
#[must_use]
pub fn first_id_at(at: Timestamp) -> String {
    format!("{:013x}", number_at(at))
}

fn number_at(at: Timestamp) -> u64 {
    at.unix_ms().unsigned_abs() * 1_000
}

impl RejectedStore {
    /// Loads the rejected events of a data directory.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn open(data_directory: &Path, keys: &EncryptionKeys) -> Result<Self, StorageError> {
        let mut secret = [0; 32];
        secret[..16].copy_from_slice(&keys.secret_for("rejected events 1"));
        secret[16..].copy_from_slice(&keys.secret_for("rejected events 2"));
        Self::load(data_directory.join("rejected"), EncryptionKey::new(secret))
    }

    fn load(directory: PathBuf, key: EncryptionKey) -> Result<Self, StorageError> {
        let failed = |source: io::Error| StorageError::Io {
            attempt: "reading",
            path: directory.clone(),
            source,
        };
        let mut loaded = Vec::new();
        let entries = directory.exists().then(|| fs::read_dir(&directory));
        for entry in entries.transpose().map_err(failed)?.into_iter().flatten() {
            let path = entry.map_err(failed)?.path();
            if !path.is_file() {
                continue;
            }
            let file = path
                .file_name()
                .and_then(|it| it.to_str()?.parse::<u64>().ok());
            let decrypted = key.decrypt(FORMAT, fs::read(&path).map_err(failed)?);
            let content = decrypted.and_then(|it| StoredFile::decode(it.as_slice()).ok());
            if let (Some(file), Some(content)) = (file, content) {
                loaded.extend(content.records.into_iter().map(|it| (file, it)));
            } else {
                // A crash or a rebuild left this file. An erasure could not reach its content.
                tracing::info!(path = %path.display(), "deleting an unreadable file of rejected events");
                remove_secret(&path)?;
            }
        }
        loaded.sort_by(|(_, a), (_, b)| a.received.id.cmp(&b.received.id));
        let mut contents = Contents::default();
        for (file, record) in loaded {
            let number = record.received.id.get(..13);
            let number = number.and_then(|it| u64::from_str_radix(it, 16).ok());
            contents.last_number = number.unwrap_or(contents.last_number);
            contents.last_file = contents.last_file.max(file);
            contents.push(record, Some(file));
        }
        Ok(Self {
            directory,
            key,
            contents: Mutex::new(contents),
            writing: Mutex::new(()),
        })
    }

    /// Counts a rejection for the metrics.
    pub(super) fn count(&self, kind: wire::SenderKind) {
        *self.contents.lock().n_rejected.entry(kind).or_default() += 1;
    }

    /// Adds a record and returns its id. It is durable after the next [`Self::flush`].
    pub(super) fn insert(&self, mut record: Record) -> String {
        let mut contents = self.contents.lock();
        contents.last_number = number_at(record.received_at()).max(contents.last_number + 1);
        // The random part keeps the ids of different nodes apart.
        let id = format!(
            "{:013x}{:05x}",
            contents.last_number,
            rand::random::<u32>() >> 12
        );
        record.received.id.clone_from(&id);
        contents.push(record, None);
        id
    }

    /// All records, in no order.
    pub(super) fn all(&self) -> Vec<Arc<Record>> {
        let contents = self.contents.lock();
        let stored = contents.queues.values().flat_map(|it| &it.events);
        stored.map(|it| Arc::clone(&it.record)).collect()
    }

    /// Returns one page of the selected events.
    #[must_use]
    pub fn read(&self, request: &internal::ReadRejectedRequest) -> internal::ReadRejectedResponse {
        let filter = request.filter.clone().unwrap_or_default();
        let ids: BTreeSet<&String> = request.ids.iter().collect();
        let mut found = self.all();
        found.retain(|it| it.matches(&filter) && (ids.is_empty() || ids.contains(&it.received.id)));
        let total = found.len() as u64;
        found.retain(|it| {
            it.received.id > request.after_id
                && (request.before_id.is_empty() || it.received.id < request.before_id)
        });
        found.sort_by(|a, b| a.received.id.cmp(&b.received.id));
        if request.newest_first {
            found.reverse();
        }
        let (mut events, mut size_bytes) = (Vec::new(), 0);
        for record in found.iter().take(request.count_max as usize) {
            if size_bytes >= u64::from(request.size_bytes_max) {
                break;
            }
            let mut received = record.received.clone();
            if let Some(event) = received.event.as_mut().filter(|_| !request.with_content) {
                event.properties_json = String::new();
                received.payload = String::new();
            }
            size_bytes += received.encoded_len() as u64;
            events.push(received);
        }
        let more = events.len() < found.len();
        internal::ReadRejectedResponse {
            events,
            total,
            more,
        }
    }

    /// Removes the records that match, and returns their number. Their files change with the next
    /// [`Self::flush`].
    pub fn remove(&self, matches: &dyn Fn(&Record) -> bool) -> u64 {
        let mut guard = self.contents.lock();
        let (contents, mut n_removed) = (&mut *guard, 0);
        for queue in contents.queues.values_mut() {
            queue.events.retain(|it| {
                if !matches(&it.record) {
                    return true;
                }
                queue.size_bytes -= it.size_bytes;
                contents.size_bytes -= it.size_bytes;
                contents.dirty_files.insert(it.file);
                n_removed += 1;
                false
            });
        }
        contents.queues.retain(|_, it| !it.events.is_empty());
        n_removed
    }

    /// Writes the files that have changed. Blocks the thread.
    ///
    /// # Errors
    /// When the disk fails. The next call writes the remaining files.
    pub fn flush(&self) -> Result<(), StorageError> {
        let _only = self.writing.lock();
        let mut files = self.contents.lock().take_dirty_files();
        while let Some((file, records)) = files.pop_first() {
            if let Err(error) = self.write(file, &records) {
                let unwritten = files.into_keys().chain([file]);
                self.contents.lock().dirty_files.extend(unwritten);
                return Err(error);
            }
        }
        Ok(())
    }

    fn write(&self, file: u64, records: &[Arc<Record>]) -> Result<(), StorageError> {
        let path = self.directory.join(file.to_string());
        if records.is_empty() {
            return remove_secret(&path);
        }
        create_directory(&self.directory)?;
        let records = records.iter().map(|it| Record::clone(it)).collect();
        let content = StoredFile { records }.encode_to_vec();
        replace_secret(&path, &self.key.encrypt(FORMAT, &content))
    }

    /// Exports the metrics of rejected events.
    #[expect(clippy::cast_precision_loss, reason = "metrics are floats")]
    pub fn export(&self, sink: &mut dyn MetricSink) {
        let contents = self.contents.lock();
        for (kind, label) in SENDER_LABELS {
            let n_rejected = contents.n_rejected.get(&kind).copied().unwrap_or(0);
            sink.value(
                &HTTP_REJECTED_EVENTS,
                &[("sender", label)],
                n_rejected as f64,
            );
        }
        let n_stored: usize = contents.queues.values().map(|it| it.events.len()).sum();
        sink.value(&REJECTED_EVENTS_STORED, &[], n_stored as f64);
        sink.value(&REJECTED_EVENTS_SIZE, &[], contents.size_bytes as f64);
        sink.value(&REJECTED_EVENTS_EVICTED, &[], contents.n_evicted as f64);
    }
}

impl Contents {
    /// Appends a record to its sender's queue. A record that is in no file yet can evict others.
    fn push(&mut self, record: Record, file: Option<u64>) {
        let sender = record.received.sender.clone().unwrap_or_default();
        let workspace = record.workspace().to_owned();
        let queue = self
            .queues
            .entry((workspace, sender.kind, sender.name, sender.id));
        let (queue, size_bytes) = (queue.or_default(), record.size_bytes());
        let is_new = file.is_none();
        let file = file.unwrap_or_else(|| {
            let open = queue.open_file.filter(|(_, size)| *size < FILE_SIZE_BYTES);
            let (file, size) = open.unwrap_or((self.last_file + 1, 0));
            queue.open_file = Some((file, size + size_bytes));
            self.last_file = self.last_file.max(file);
            self.dirty_files.insert(file);
            file
        });
        queue.events.push_back(Stored {
            file,
            size_bytes,
            record: Arc::new(record),
        });
        queue.size_bytes += size_bytes;
        self.size_bytes += size_bytes;
        while is_new
            && (queue.size_bytes > SENDER_SIZE_BYTES_MAX
                || (self.size_bytes > NODE_SIZE_BYTES_MAX
                    && queue.size_bytes > SENDER_SIZE_BYTES_MIN))
            && let Some(oldest) = queue.events.pop_front()
        {
            queue.size_bytes -= oldest.size_bytes;
            self.size_bytes -= oldest.size_bytes;
            self.dirty_files.insert(oldest.file);
            self.n_evicted += 1;
        }
    }

    /// The new content of each changed file.
    fn take_dirty_files(&mut self) -> BTreeMap<u64, Vec<Arc<Record>>> {
        let dirty = std::mem::take(&mut self.dirty_files).into_iter();
        let mut files: BTreeMap<_, _> = dirty.map(|file| (file, Vec::new())).collect();
        if !files.is_empty() {
            for stored in self.queues.values().flat_map(|it| &it.events) {
                if let Some(records) = files.get_mut(&stored.file) {
                    records.push(Arc::clone(&stored.record));
                }
            }
        }
        files
    }
}

#[cfg(test)]
mod tests;
