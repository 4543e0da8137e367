//! The rows of drafts. A checkpoint writes only the drafts that changed.
//!
//! `6 | version u64 BE | id | 0` is a draft, and `7 | version u64 BE` lists the drafts as of that
//! version. Both are chunked, and are written before the head that names the list.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use journey_storage::{StorageError, chunked};
use prost::Message;

use super::{Rows, damaged, faulty};
use crate::metadata::drafts::Drafts;
use crate::metadata::settings::Setting;
use crate::record;

const DRAFT: u8 = 6;
const DRAFT_LIST: u8 = 7;

/// Fields: 1 the drafts.
#[derive(Clone, PartialEq, Eq, Message)]
struct ListRecord {
    #[prost(message, repeated, tag = "1")]
    drafts: Vec<ListedDraft>,
}

/// Fields: 1 id, 2 version.
#[derive(Clone, PartialEq, Eq, Message)]
struct ListedDraft {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(uint64, tag = "2")]
    version: u64,
}

impl Rows {
    /// Writes the drafts that changed since the last checkpoint, and the list.
    pub(super) fn write_drafts(&self, drafts: &Drafts) -> Result<(), StorageError> {
        let mut list = ListRecord::default();
        for (id, draft) in drafts.by_id.iter() {
            let (id, version) = (id.clone(), draft.version);
            if version > self.stored_drafts {
                self.write_value(&draft_key(&id, version), draft.value.as_bytes())?;
            }
            list.drafts.push(ListedDraft { id, version });
        }
        self.write_value(&list_key(drafts.version), &record::with_format(&list))
    }

    /// Removes the rows that the head no longer refers to.
    pub(super) fn remove_old_drafts(&self, drafts: &Drafts) -> Result<(), StorageError> {
        let keys = drafts.by_id.iter();
        let keys = keys.map(|(id, draft)| draft_key(id, draft.version));
        let kept: BTreeSet<_> = keys.chain([list_key(drafts.version)]).collect();
        self.remove_except([DRAFT, DRAFT_LIST], &kept)
    }

    pub(super) fn read_drafts(&self, version: u64) -> Result<Drafts, StorageError> {
        let read = |key: &[u8]| {
            let value = chunked::read(self.tree.as_ref(), key)?;
            value.ok_or_else(|| damaged(format!("the drafts of version {version} are incomplete")))
        };
        let list = Bytes::from(read(&list_key(version))?);
        let list: ListRecord = record::decode(list).map_err(faulty)?;
        let drafts = list.drafts.into_iter().map(|ListedDraft { id, version }| {
            let value = String::from_utf8(read(&draft_key(&id, version))?);
            let value = value.map_err(|error| damaged(format!("draft {id}: {error}")))?;
            Ok((id, Arc::new(Setting { version, value })))
        });
        let by_id = Arc::new(drafts.collect::<Result<_, StorageError>>()?);
        Ok(Drafts { version, by_id })
    }
}

/// The drafts of a restored cluster share one version, so the key needs the id too.
fn draft_key(id: &str, version: u64) -> Vec<u8> {
    let version = version.to_be_bytes();
    [&[DRAFT], version.as_slice(), id.as_bytes(), &[0]].concat()
}

fn list_key(version: u64) -> Vec<u8> {
    [&[DRAFT_LIST], version.to_be_bytes().as_slice()].concat()
}
