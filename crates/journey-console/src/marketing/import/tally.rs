//! The results of a dry run and of an import.

use std::collections::{BTreeMap, BTreeSet};

use journey_event_files::{ImportColumn, ImportFiles, ImportOptions};
use journey_types::{CustomerEvent, CustomerId, IDENTIFY, Value};

/// Maximum number of listed errors. One wrong column repeats in every row.
const PROBLEMS_MAX: usize = 200;

/// What a dry run has found.
#[derive(Debug)]
pub(super) struct Reading {
    pub(super) options: ImportOptions,
    pub(super) columns: Vec<ImportColumn>,
    pub(super) id_idx: usize,
    pub(super) files: ImportFiles,
    pub(super) remarks: Vec<String>,
    /// The traits of the first customers, each with its line number.
    pub(super) preview: Vec<(u64, CustomerEvent)>,
    /// The customers of each line whose values a page shows.
    pub(super) shown: BTreeMap<u64, Vec<CustomerId>>,
    pub(super) tally: Tally,
}

impl Reading {
    pub(super) fn new(options: ImportOptions) -> Self {
        Self {
            options,
            columns: Vec::new(),
            id_idx: 0,
            files: ImportFiles::default(),
            remarks: Vec::new(),
            preview: Vec::new(),
            shown: BTreeMap::new(),
            tally: Tally::default(),
        }
    }
}

/// The outcome of some rows.
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) n_rows: u64,
    /// Rows with at least one error.
    pub(super) n_with_errors: u64,
    /// Rows that are not imported. An invalid address is only left out, unless the row has nothing else.
    pub(super) n_rejected: u64,
    pub(super) n_opt_ins: u64,
    pub(super) n_opt_outs: u64,
    /// The first errors, each with its line number.
    pub(super) problems: Vec<(u64, String)>,
    pub(super) has_more_problems: bool,
}

/// Whole rows: their valid events and their errors, each with its line number.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) n_rows: u64,
    pub(super) size_bytes: usize,
    pub(super) events: Vec<(u64, CustomerEvent)>,
    pub(super) problems: BTreeSet<(u64, String)>,
    /// The errors that only leave out an address.
    pub(super) bad_addresses: BTreeSet<(u64, String)>,
}

impl Tally {
    pub(super) fn add(&mut self, batch: Batch) {
        let lines: BTreeSet<u64> = batch.problems.iter().map(|(line, _)| *line).collect();
        let applied: BTreeSet<u64> = batch.events.iter().map(|(line, _)| *line).collect();
        let is_kept =
            |it: &&(u64, String)| batch.bad_addresses.contains(it) && applied.contains(&it.0);
        let rejections = batch.problems.iter().filter(|it| !is_kept(it));
        let rejected: BTreeSet<u64> = rejections.map(|(line, _)| *line).collect();
        self.n_rows += batch.n_rows;
        self.n_with_errors += lines.len() as u64;
        self.n_rejected += rejected.len() as u64;
        let updates = batch.events.iter().map(|(_, event)| event);
        for event in updates.filter(|it| it.name.as_str() != IDENTIFY) {
            let granted = event.properties.get("granted");
            self.n_opt_ins += u64::from(granted == Some(&Value::Bool(true)));
            self.n_opt_outs += u64::from(granted == Some(&Value::Bool(false)));
        }
        self.problems.extend(batch.problems);
        self.has_more_problems |= self.problems.len() > PROBLEMS_MAX;
        self.problems.truncate(PROBLEMS_MAX);
    }
}
