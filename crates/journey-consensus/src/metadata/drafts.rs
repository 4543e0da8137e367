//! Unpublished drafts, whose values are opaque here. Needs stored format 4.
//!
//! Drafts are large and change with every gesture in the console, so they are kept apart from the
//! other settings. A change copies no text, leaves the map's version alone and wakes no watcher.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::settings::Setting;
use crate::limits::{DRAFTS_MAX, DRAFTS_SIZE_BYTES_MAX};

/// All drafts. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct Drafts {
    /// The log index of the last change; 0 before the first.
    pub(super) version: u64,
    pub(super) by_id: Arc<BTreeMap<String, Arc<Setting>>>,
}

impl Drafts {
    /// Sets or removes a draft if it is at the expected version (0: absent) and the result is
    /// within the limits.
    pub(super) fn change(
        &mut self,
        id: &str,
        expected_version: u64,
        index: u64,
        value: Option<&str>,
    ) -> bool {
        if self.by_id.get(id).map_or(0, |it| it.version) != expected_version {
            return false;
        }
        if let Some(value) = value {
            let others = || self.by_id.iter().filter(|(other, _)| *other != id);
            let size_bytes: usize = others().map(|(_, it)| it.value.len()).sum();
            if others().count() >= DRAFTS_MAX || size_bytes + value.len() > DRAFTS_SIZE_BYTES_MAX {
                return false;
            }
            let (version, value) = (index, value.to_owned());
            let draft = Arc::new(Setting { version, value });
            Arc::make_mut(&mut self.by_id).insert(id.to_owned(), draft);
        } else {
            Arc::make_mut(&mut self.by_id).remove(id);
        }
        self.version = index;
        true
    }
}
