//! Recovers a group's log at startup and cleans up after a crash.
//!
//! A crash preserves a prefix of the writes, and an entry's head row is written last. A crash can
//! therefore leave only unacknowledged chunks without a head after the last entry (a *torn tail*),
//! or rows that a purge or truncation had yet to delete. Any other inconsistency means that durable
//! rows were lost, and startup fails. Nothing is deleted until the whole log is validated.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Bound;

use bytes::Bytes;
use journey_storage::{EncryptionKeys, Put, StorageError, Tree};
use openraft::EntryPayload;

use super::LogPlace;
use super::entry_rows::{Assembler, EntrySize, RowMeaning};
use super::keys::{self, EntryKey};
use crate::limits::LOG_SCAN_ROWS_MAX;
use crate::raft_types::{LogId, Vote};
use crate::record::{self, RecordFault};
use crate::{ConsensusError, ReplicaId};

/// One group's log as found on disk.
#[derive(Debug)]
pub(super) struct Recovered {
    pub(super) is_new: bool,
    pub(super) purged: Option<LogId>,
    pub(super) last: Option<LogId>,
    pub(super) vote: Option<Vote>,
    pub(super) installing: Option<LogId>,
    /// The last entry that the replica acknowledged before it lost data.
    pub(super) lacking: Option<LogId>,
    /// The last known committed entry, if persisted.
    pub(super) committed: Option<LogId>,
    pub(super) first: u64,
    pub(super) sizes: VecDeque<EntrySize>,
    /// The voters of the last membership entry, if the log has one.
    pub(super) voters: Option<Vec<BTreeSet<u64>>>,
    /// The last entry that is not encrypted.
    pub(super) unencrypted: Option<u64>,
}

/// Reads the whole log of the group once: its rows are checked and counted, none is kept.
pub(super) fn recover(
    tree: &dyn Tree,
    place: &LogPlace,
    encryption_keys: &EncryptionKeys,
    replica: ReplicaId,
) -> Result<Recovered, ConsensusError> {
    let found = owner(tree, place)?;
    if let Some(found) = found.filter(|found| *found != replica) {
        return Err(ConsensusError::ForeignLog {
            log: place.log.to_string(),
            group: place.group,
            found,
            wanted: replica,
        });
    }
    let group = place.group;
    let log_id = |key: Vec<u8>, row| read(tree, place, &key, row, record::decode_log_id);
    let purged = log_id(keys::purged(group), "its purge marker")?;
    let installing = log_id(keys::installing(group), "its installed-snapshot marker")?;
    let lacking = log_id(keys::lacking(group), "its missing-entries marker")?;
    let committed = log_id(keys::committed(group), "its commit marker")?;
    let vote = read(
        tree,
        place,
        &keys::vote(group),
        "its vote",
        record::decode_vote,
    )?;
    let mut scan = Scan {
        place,
        purged,
        last: purged,
        first: purged.map_or(0, |purged| purged.index() + 1),
        sizes: VecDeque::new(),
        removals: Vec::new(),
        torn: Vec::new(),
        voters: None,
        unencrypted: None,
    };
    scan.rows(tree, encryption_keys)?;
    scan.remove_leftovers(tree)?;
    if found.is_none() {
        let begun = encryption_keys.begin_log(group.get());
        begun.map_err(|source| ConsensusError::Storage {
            attempt: format!("creating keys for the log of {}", group.described()),
            source,
        })?;
    }
    Ok(Recovered {
        is_new: found.is_none(),
        purged,
        last: scan.last,
        vote,
        installing,
        lacking,
        committed,
        first: scan.first,
        sizes: scan.sizes,
        voters: scan.voters,
        unencrypted: scan.unencrypted,
    })
}

/// One pass over the entries of a group.
struct Scan<'a> {
    place: &'a LogPlace,
    purged: Option<LogId>,
    last: Option<LogId>,
    /// Index of the first entry that must be there, if there is any.
    first: u64,
    sizes: VecDeque<EntrySize>,
    /// Deletions for the rows of purged entries. They hold only keys, of at most one purge.
    removals: Vec<Put>,
    /// Orphaned chunks after the last entry, with their entry's index.
    torn: Vec<(u64, Put)>,
    voters: Option<Vec<BTreeSet<u64>>>,
    unencrypted: Option<u64>,
}

impl Scan<'_> {
    fn rows(
        &mut self,
        tree: &dyn Tree,
        encryption_keys: &EncryptionKeys,
    ) -> Result<(), ConsensusError> {
        let to = keys::after_entries(self.place.group);
        let mut from = keys::entry(self.place.group, 0);
        let mut is_start = true;
        let mut assembler = Assembler::new(self.place.group, encryption_keys);
        loop {
            let lower = if is_start {
                Bound::Included(from.as_slice())
            } else {
                Bound::Excluded(from.as_slice())
            };
            let rows = tree
                .range(lower, Bound::Excluded(to.as_slice()), LOG_SCAN_ROWS_MAX)
                .map_err(reading)?;
            let Some((last_key, _)) = rows.last() else {
                break;
            };
            from.clone_from(last_key);
            is_start = false;
            for row in rows {
                let key = row.0.clone();
                if self.is_purged(&key) {
                    // Purged before the crash, its rows were still waiting to be removed.
                    self.removals.push(Put { key, value: None });
                    continue;
                }
                match assembler.push(row) {
                    Ok(RowMeaning::Entry {
                        entry,
                        size,
                        is_encrypted,
                    }) => {
                        self.entry(entry.log_id, size)?;
                        if !is_encrypted {
                            self.unencrypted = Some(entry.log_id.index());
                        }
                        if let EntryPayload::Membership(membership) = entry.payload {
                            self.voters = Some(membership.get_joint_config().clone());
                        }
                    }
                    Ok(RowMeaning::Part) => {}
                    // Entries that follow make it a hole, which `entry` finds.
                    Ok(RowMeaning::Leftover { index }) => {
                        self.torn.push((index, Put { key, value: None }));
                    }
                    Err((index, fault)) => return Err(self.place.faulty_entry(index, fault)),
                }
            }
        }
        let finished = assembler.finished();
        finished.map_err(|(index, fault)| self.place.faulty_entry(index, fault))
    }

    fn entry(&mut self, log_id: LogId, size: EntrySize) -> Result<(), ConsensusError> {
        let index = log_id.index();
        let expected = self.first + self.sizes.len() as u64;
        if index != expected {
            let reason = format!("it is missing, and entry {index} follows");
            return Err(self.place.damaged(expected, reason));
        }
        let term = log_id.committed_leader_id().term;
        if let Some(last) = self
            .last
            .filter(|last| last.committed_leader_id().term > term)
        {
            let before = last.committed_leader_id().term;
            let reason =
                format!("its term {term} is below the term {before} of the entry before it");
            return Err(self.place.damaged(index, reason));
        }
        self.sizes.push_back(size);
        self.last = Some(log_id);
        Ok(())
    }

    fn is_purged(&self, key: &[u8]) -> bool {
        let index = keys::parse_entry(key).map(|key| match key {
            EntryKey::Head { index } | EntryKey::Chunk { index, .. } => index,
        });
        let purged = self.purged.map(|purged| purged.index());
        index.is_some() && index <= purged
    }

    fn remove_leftovers(&mut self, tree: &dyn Tree) -> Result<(), ConsensusError> {
        if let Some((index, _)) = self.torn.first() {
            tracing::info!(
                group = %self.place.group.described(),
                log = %self.place.log,
                index,
                n_rows = self.torn.len(),
                "dropped a torn tail of the log: a crash interrupted the write before it was \
                 acknowledged"
            );
        }
        let torn = self.torn.drain(..).map(|(_, removal)| removal);
        self.removals.extend(torn);
        for removals in self.removals.chunks(LOG_SCAN_ROWS_MAX) {
            tree.put_ordered(removals)
                .map_err(|source| ConsensusError::Storage {
                    attempt: format!("removing leftovers of {}", self.place.group.described()),
                    source,
                })?;
        }
        Ok(())
    }
}

/// The replica that owns the log, if the log exists.
pub(super) fn owner(
    tree: &dyn Tree,
    place: &LogPlace,
) -> Result<Option<ReplicaId>, ConsensusError> {
    let Some(value) = tree.get(&keys::owner(place.group)).map_err(reading)? else {
        return Ok(None);
    };
    let number = <[u8; 8]>::try_from(value.as_slice());
    let number =
        number.map_err(|_| place.damaged(0, format!("its owner row has {} bytes", value.len())))?;
    Ok(Some(ReplicaId::new(u64::from_be_bytes(number))))
}

fn read<T>(
    tree: &dyn Tree,
    place: &LogPlace,
    key: &[u8],
    row: &str,
    decode: impl FnOnce(Bytes) -> Result<T, RecordFault>,
) -> Result<Option<T>, ConsensusError> {
    let Some(value) = tree.get(key).map_err(reading)? else {
        return Ok(None);
    };
    let decoded = decode(Bytes::from(value));
    decoded
        .map(Some)
        .map_err(|fault| place.faulty_row(row, fault))
}

fn reading(source: StorageError) -> ConsensusError {
    ConsensusError::Storage {
        attempt: "reading a group's log".to_owned(),
        source,
    }
}
