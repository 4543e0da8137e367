//! The rows of the counters behind reports: one marked row per journey and UTC day.

use std::ops::Bound;

use bytes::Bytes;
use journey_codec::{decode_series_day, encode_series_day};
use journey_customer::reporting::SeriesDay;
use journey_storage::keys::prefix_bounds;
use journey_storage::{Put, Table};
use journey_types::report::UtcDay;
use journey_types::{JourneyId, Lsn};

use super::Rows;
use crate::error::PartitionError;
use crate::replica::marked;

/// Distinguishes series from other aggregates.
const SERIES: u8 = b's';

/// A journey and a day. The order is that of the rows.
pub(crate) type DayKey = (JourneyId, UtcDay);

/// A range of days.
pub(in crate::replica) type DayRange = (Bound<DayKey>, Bound<DayKey>);

/// A row as a scan returns it. The chunks of a long value have not been read.
#[derive(Debug)]
pub(in crate::replica) struct DayRow {
    pub(in crate::replica) key: DayKey,
    row: Vec<u8>,
}

impl Rows {
    /// Reads a day with its mark. A day without a row is empty.
    pub(in crate::replica) fn read_day(
        &self,
        key: &DayKey,
    ) -> Result<(Lsn, SeriesDay), PartitionError> {
        let row = marked::read(self.tree(), &row_key(key));
        match row.map_err(self.failed("reading series"))? {
            Some(row) => Ok((row.mark, self.decode_day(&row.value)?)),
            None => Ok(Default::default()),
        }
    }

    pub(in crate::replica) fn decode_day(&self, bytes: &[u8]) -> Result<SeriesDay, PartitionError> {
        decode_series_day(bytes).map_err(self.unreadable("series"))
    }

    /// Returns the first rows of a range.
    pub(in crate::replica) fn day_rows(
        &self,
        range: &DayRange,
        rows_max: usize,
    ) -> Result<Vec<DayRow>, PartitionError> {
        let all = prefix_bounds(&Table::Aggregate.key().u8(SERIES).finish());
        let bound = |bound: &Bound<DayKey>, of_all: Bound<Vec<u8>>| match bound {
            Bound::Unbounded => of_all,
            Bound::Included(_) | Bound::Excluded(_) => bound.as_ref().map(row_key),
        };
        let (from, to) = (bound(&range.0, all.0), bound(&range.1, all.1));
        let (from, to) = (from.as_ref(), to.as_ref());
        let (from, to) = (from.map(Vec::as_slice), to.map(Vec::as_slice));
        let rows = self.tree().range(from, to, rows_max);
        let rows = rows.map_err(self.failed("scanning series"))?.into_iter();
        rows.map(|(key, row)| {
            let key = parse_key(&key).map_err(self.unreadable("series"))?;
            Ok(DayRow { key, row })
        })
        .collect()
    }

    pub(in crate::replica) fn mark_of_day(&self, row: &DayRow) -> Result<Lsn, PartitionError> {
        let unknown = || self.unreadable("series")("the row has an unknown format");
        marked::mark_of(&row.row).ok_or_else(unknown)
    }

    /// Reads the encoded day. The caller must ensure that no checkpoint is writing it.
    pub(in crate::replica) fn bytes_of_day(&self, row: &DayRow) -> Result<Bytes, PartitionError> {
        let marked = marked::parse(self.tree(), &row_key(&row.key), &row.row);
        Ok(marked.map_err(self.failed("reading series"))?.value.into())
    }

    /// The changes that write a day as of the entry, or that remove it if it is empty.
    pub(in crate::replica) fn write_day(
        &self,
        key: &DayKey,
        mark: Lsn,
        day: &SeriesDay,
    ) -> Result<Vec<Put>, PartitionError> {
        if day.series.is_empty() {
            let puts = marked::remove(self.tree(), &row_key(key));
            return puts.map_err(self.failed("removing series"));
        }
        self.write_marked(&row_key(key), mark, &encode_series_day(day))
    }
}

fn row_key(day_key: &DayKey) -> Vec<u8> {
    let (journey, day) = day_key;
    let key = Table::Aggregate.key().u8(SERIES);
    key.text(journey.as_str()).u32(day.0).finish()
}

fn parse_key(key: &[u8]) -> Result<DayKey, Box<dyn std::error::Error>> {
    let mut reader = Table::Aggregate.read(key)?;
    reader.u8()?;
    Ok((JourneyId::new(reader.text()?)?, UtcDay(reader.u32()?)))
}
