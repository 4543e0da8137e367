//! The times of a row's traits and opt-outs, which keep an old row from replacing a newer value.

use journey_expression::TimeValue;
use journey_model::LineProblem;
use journey_types::Timestamp;

use super::{Cells, ImportPlan, problem};
use crate::table::import::ImportOptions;
use crate::table::import::column::ImportColumn;
use crate::table::import::role::ImportRole;

/// 1990-01-01. Databases write an earlier time, such as 1970-01-01, for a missing one.
const EARLIEST_UNIX_MS: i64 = 631_152_000_000;

impl ImportPlan {
    /// Whether traits without a time of their own replace no value from another source. Another
    /// tool's export is often older than its file, and live events arrive in the meantime.
    pub(super) const fn is_undated_export(&self) -> bool {
        self.vendor.is_some() && !self.options.is_as_of_stated && !self.options.starts_journeys
    }

    pub(super) fn traits_time(&self, cells: &Cells<'_>) -> Result<Timestamp, LineProblem> {
        let of_list = if self.is_undated_export() {
            Self::UNDATED
        } else {
            self.options.as_of
        };
        Ok(self.changed_at(cells)?.unwrap_or(of_list))
    }

    /// The time in the opt-out's own cell, or else that of its row or of the list.
    pub(super) fn opt_out_time(
        &self,
        cells: &Cells<'_>,
        column: &ImportColumn,
        text: &str,
    ) -> Timestamp {
        // The user's answer for everyone in the file is newer than any row.
        if self
            .constants
            .iter()
            .any(|constant| std::ptr::eq(constant, column))
        {
            return self.options.as_of;
        }
        let own = self.time(column, text).ok().flatten();
        let known = own.or_else(|| self.changed_at(cells).ok().flatten());
        known.unwrap_or(self.options.as_of)
    }

    /// The latest change that the row's columns state.
    fn changed_at(&self, cells: &Cells<'_>) -> Result<Option<Timestamp>, LineProblem> {
        let mut latest = None;
        for &(column, text) in cells {
            if column.role == ImportRole::ChangedAt {
                let time = self.time(column, text);
                latest = latest.max(time.map_err(|why| problem("bad_time", column, text, &why))?);
            }
        }
        Ok(latest)
    }

    /// The time in a cell, but not later than the list. `None` for a placeholder.
    fn time(&self, column: &ImportColumn, text: &str) -> Result<Option<Timestamp>, String> {
        if text.starts_with("0000-00-00") {
            return Ok(None);
        }
        let (iso, as_of) = (self.date(column, text)?, self.options.as_of);
        let unix_ms = TimeValue::parse(&iso).and_then(|time| time.unix_ms("UTC"));
        let is_real = unix_ms.is_some_and(|unix_ms| unix_ms >= EARLIEST_UNIX_MS);
        Ok(is_real.then(|| ImportOptions::read_as_of(&iso, "UTC", as_of).unwrap_or(as_of)))
    }
}
