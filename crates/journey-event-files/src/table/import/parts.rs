//! Joins the files of a Mailchimp export into one table. Each file holds the contacts of one status.
//!
//! The table has the columns of all files, and numbers their lines consecutively. The status of a
//! row's file applies whatever the column mapping is, so no mapping can subscribe a contact who
//! has unsubscribed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_model::LineProblem;

use super::plan::bare_email;
use super::role::words;
use super::values::{is_email, unguarded};
use super::vendors::Vendor;
use super::{ImportTable, json};
use crate::table::layout::loose;

/// Maximum number of columns in all files. Each row gets a cell for every column.
const JOINED_COLUMNS_MAX: usize = 1_000;

/// The status of the contacts in a file. Files are imported in this order, so that an interrupted
/// import has recorded the opt-outs first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ContactStatus {
    Unsubscribed,
    UnsubscribedFromSms,
    /// The address has bounced.
    Cleaned,
    /// The contacts have not opted in to email.
    NonSubscribed,
    Subscribed,
}

impl ContactStatus {
    /// Reads a name such as `unsubscribed_email_audience_export_1a2b.csv`.
    pub(crate) fn of_file(name: &str) -> Option<Self> {
        let words = words(name);
        let has = |wanted: &[&str]| words.iter().any(|word| wanted.contains(&word.as_str()));
        let is_first = |wanted: &str| words.first().is_some_and(|word| word == wanted);
        let others = ["nonsubscribed", "transactional", "pending", "archived"];
        if has(&["unsubscribed"]) || (has(&["un"]) && has(&["subscribed"])) {
            Some(if has(&["sms"]) && !has(&["email"]) {
                Self::UnsubscribedFromSms
            } else {
                Self::Unsubscribed
            })
        } else if has(&["cleaned"]) && (is_first("cleaned") || has(&["export"])) {
            Some(Self::Cleaned)
        } else if is_first("subscribed") && !has(&["sms"]) && !has(&others) {
            Some(Self::Subscribed)
        } else {
            (has(&others) || has(&["subscribed"])).then_some(Self::NonSubscribed)
        }
    }

    /// The status of a renamed file. Its columns cannot show that its contacts are subscribed.
    fn of_header(header: &[String]) -> Option<Self> {
        let has = |name: &str| header.iter().any(|it| words(it).join("_") == name);
        Vendor::of(header).filter(|vendor| vendor.implied_opt_in().is_some())?;
        Some(if has("unsub_time") {
            Self::Unsubscribed
        } else if has("clean_time") {
            Self::Cleaned
        } else {
            Self::NonSubscribed
        })
    }

    pub(super) const fn label(self) -> &'static str {
        match self {
            Self::Unsubscribed => "unsubscribed",
            Self::UnsubscribedFromSms => "unsubscribed from SMS",
            Self::Cleaned => "cleaned",
            Self::NonSubscribed => "non-subscribed",
            Self::Subscribed => "subscribed",
        }
    }
}

/// One file of an export.
#[derive(Debug, Clone)]
pub(super) struct Part {
    pub(super) name: Arc<str>,
    pub(super) status: ContactStatus,
    /// The number of the table's line before the file's first line.
    line_offset: u64,
}

/// The files of a joined table. Empty for a list that is one file.
#[derive(Debug, Clone, Default)]
pub struct ImportFiles(pub(super) Vec<Part>);

impl ImportFiles {
    /// The file that a line of the table comes from, and the line's number in that file.
    #[must_use]
    pub fn locate(&self, line: u64) -> (Option<&Arc<str>>, u64) {
        let part = self.at(line);
        let offset = part.map_or(0, |part| part.line_offset);
        (part.map(|part| &part.name), line - offset)
    }

    pub(super) fn at(&self, line: u64) -> Option<&Part> {
        self.0.iter().rfind(|part| part.line_offset < line)
    }
}

/// The origin of the rows of a joined table.
#[derive(Debug, Default)]
pub(super) struct Parts {
    pub(super) files: ImportFiles,
    /// The addresses in the files of unsubscribed and cleaned contacts.
    opted_out: BTreeSet<String>,
    /// The errors of the rows that do not fit the header of their file.
    pub(super) broken: BTreeMap<u64, String>,
}

/// The rows below a table's header, each with its line number, and their origin.
pub(super) struct Body {
    pub(super) rows: Vec<(u64, Box<str>)>,
    pub(super) parts: Parts,
}

impl Parts {
    /// A contact of two audiences can be in both a subscribed and an unsubscribed file.
    pub(super) fn may_opt_in(&self, line: u64, cells: &[String]) -> bool {
        self.files.at(line).is_none_or(|part| {
            part.status == ContactStatus::Subscribed
                && first_email(cells).is_none_or(|email| !self.opted_out.contains(&email))
        })
    }
}

/// The contact's address precedes any other, such as a referrer's.
pub(super) fn first_email(cells: &[String]) -> Option<String> {
    let mut texts = cells.iter().map(|cell| unguarded(cell));
    texts.find(|text| is_email(text)).map(bare_email)
}

impl ImportTable {
    /// Adds the rows of a file of a Mailchimp export.
    pub(crate) fn append(&mut self, name: &str, file: Self) -> Result<(), LineProblem> {
        let foreign = || {
            let message = format!(
                "{name} is not a file of a Mailchimp audience export; extract the files, and \
                 import each"
            );
            LineProblem::new("not_a_table", message)
        };
        let mut rows = file.rows.into_iter();
        let Some((_, header)) = rows.next() else {
            return Ok(());
        };
        let layout = file.layout.filter(|(layout, _)| layout.header_line > 0);
        let delimiter = layout.ok_or_else(foreign)?.0.delimiter;
        let header = delimiter.columns(&header).map_err(|_| foreign())?;
        let status = ContactStatus::of_file(name).or_else(|| ContactStatus::of_header(&header));
        let status = status.ok_or_else(foreign)?;
        let positions = self.add_columns(&header)?;
        // Line 1 is the table's header.
        let line_offset = self.rows.last().map_or(1, |(line, _)| *line);
        self.parts.files.0.push(Part {
            name: name.into(),
            status,
            line_offset,
        });
        for (line, row) in rows {
            let (line, n_columns) = (line_offset + line, header.len());
            let split = delimiter.columns(&row);
            let cells = match split.and_then(|it| super::plan::with_nested(it, n_columns, &[])) {
                Ok(cells) => {
                    let mut joined = vec![String::new(); self.joined_header.len()];
                    for (cell, idx) in cells.into_iter().zip(&positions) {
                        joined[*idx] = cell;
                    }
                    joined
                }
                Err(message) => {
                    self.parts.broken.insert(line, message);
                    let cells = delimiter.columns(&row.replace('"', ""));
                    cells.unwrap_or_default()
                }
            };
            if matches!(status, ContactStatus::Unsubscribed | ContactStatus::Cleaned) {
                self.parts.opted_out.extend(first_email(&cells));
            }
            let row = json::csv_row(&cells);
            self.make_room(&row)?;
            self.rows.push((line, row.into()));
        }
        Ok(())
    }

    /// Returns the table's position for each column of a file. A name can occur several times,
    /// and a spreadsheet can change its spelling in one of the files.
    fn add_columns(&mut self, header: &[String]) -> Result<Vec<usize>, LineProblem> {
        let mut names: Vec<String> = self.joined_header.iter().map(|it| loose(it)).collect();
        let mut positions = Vec::new();
        for original in header {
            let name = loose(original);
            let mut known = names.iter().enumerate();
            let known = known.find(|(idx, it)| **it == name && !positions.contains(idx));
            let idx = known.map_or(self.joined_header.len(), |(idx, _)| idx);
            if idx == JOINED_COLUMNS_MAX {
                let message = format!("the files have more than {JOINED_COLUMNS_MAX} columns");
                return Err(LineProblem::new("bad_header", message));
            }
            if idx == self.joined_header.len() {
                self.joined_header.push(original.clone());
                names.push(name);
            }
            positions.push(idx);
        }
        Ok(positions)
    }
}
