//! The rows of drafts and images. A checkpoint writes only those that changed.
//!
//! `6 | version u64 BE | id | 0` is a draft, and `7 | version u64 BE` lists the drafts as of that
//! version. Both are chunked, and are written before the head that names the list. Images have the
//! prefixes 8 and 9.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use journey_storage::{StorageError, chunked};
use prost::Message;

use super::{Rows, damaged, faulty};
use crate::metadata::large_settings::LargeSettings;
use crate::metadata::settings::Setting;
use crate::record;

/// The rows of one kind: its name in errors, and the key prefixes of its values and of its list.
#[derive(Clone, Copy)]
pub(super) struct Table(&'static str, u8, u8);

pub(super) const DRAFTS: Table = Table("draft", 6, 7);
pub(super) const IMAGES: Table = Table("image", 8, 9);

/// Fields: 1 the values.
#[derive(Clone, PartialEq, Eq, Message)]
struct ListRecord {
    #[prost(message, repeated, tag = "1")]
    values: Vec<ListedValue>,
}

/// Fields: 1 id, 2 version.
#[derive(Clone, PartialEq, Eq, Message)]
struct ListedValue {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(uint64, tag = "2")]
    version: u64,
}

impl Rows {
    /// Writes the values that changed since the stored version, and the list.
    pub(super) fn write_large(
        &self,
        table: Table,
        settings: &LargeSettings,
        stored_version: u64,
    ) -> Result<(), StorageError> {
        if settings.version == stored_version {
            return Ok(());
        }
        let mut list = ListRecord::default();
        for (id, setting) in settings.iter() {
            let (id, version) = (id.to_owned(), setting.version);
            if version > stored_version {
                self.write_value(&table.value_key(&id, version), setting.value.as_bytes())?;
            }
            list.values.push(ListedValue { id, version });
        }
        self.write_value(
            &table.list_key(settings.version),
            &record::with_format(&list),
        )
    }

    /// Removes the rows that the head no longer refers to.
    pub(super) fn remove_old_large(
        &self,
        table: Table,
        settings: &LargeSettings,
        old_version: u64,
    ) -> Result<(), StorageError> {
        if settings.version == old_version {
            return Ok(());
        }
        let keys = settings
            .iter()
            .map(|(id, it)| table.value_key(id, it.version));
        let kept: BTreeSet<_> = keys.chain([table.list_key(settings.version)]).collect();
        self.remove_except([table.1, table.2], &kept)
    }

    pub(super) fn read_large(
        &self,
        table: Table,
        version: u64,
    ) -> Result<LargeSettings, StorageError> {
        if version == 0 {
            return Ok(LargeSettings::default());
        }
        let kind = table.0;
        let read = |key: &[u8]| {
            let value = chunked::read(self.tree.as_ref(), key)?;
            value.ok_or_else(|| damaged(format!("the {kind}s of version {version} are incomplete")))
        };
        let list = Bytes::from(read(&table.list_key(version))?);
        let list: ListRecord = record::decode(list).map_err(faulty)?;
        let values = list.values.into_iter().map(|ListedValue { id, version }| {
            let value = String::from_utf8(read(&table.value_key(&id, version))?);
            let value = value.map_err(|error| damaged(format!("{kind} {id}: {error}")))?;
            Ok((id, Arc::new(Setting { version, value })))
        });
        let by_id = Arc::new(values.collect::<Result<_, StorageError>>()?);
        Ok(LargeSettings { version, by_id })
    }
}

impl Table {
    /// The values of a restored cluster share one version, so the key needs the id too.
    fn value_key(self, id: &str, version: u64) -> Vec<u8> {
        let version = version.to_be_bytes();
        [&[self.1], version.as_slice(), id.as_bytes(), &[0]].concat()
    }

    fn list_key(self, version: u64) -> Vec<u8> {
        [&[self.2], version.to_be_bytes().as_slice()].concat()
    }
}
