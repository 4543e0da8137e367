//! Finds the next records of one workspace in a partition's stream archive.

use journey_archive::{Archive, ArchiveError, NextRange, StreamRecord};
use journey_partition::JournalPosition;
use journey_proto::internal::ReadPartitionRequest;
use journey_types::{Lsn, Timestamp};

use super::limits::SCANNED_PAGES_MAX;

/// The result of a scan: either records or a gap.
#[derive(Debug, Default)]
pub(super) struct Scan {
    pub(super) records: Vec<StreamRecord>,
    /// The end of a gap that comes before any further record.
    pub(super) gap: Option<JournalPosition>,
    /// The last entry that was scanned completely.
    pub(super) index: Lsn,
    /// The ordinal at which the next scan begins, in the entry after `index`.
    pub(super) ordinal: u32,
    /// The timestamp at the end of the last page.
    pub(super) read_until: Timestamp,
}

pub(super) fn scan(
    archive: &Archive,
    request: &ReadPartitionRequest,
) -> Result<Scan, ArchiveError> {
    let limit = request.limit as usize;
    let mut scan = Scan {
        index: Lsn::new(request.after_index),
        ordinal: request.first_ordinal,
        ..Scan::default()
    };
    for _ in 0..SCANNED_PAGES_MAX {
        let page = match archive.read_next(scan.index, Lsn::new(request.last_index))? {
            Some(NextRange::Page(page)) => page,
            Some(NextRange::Gap(end)) if scan.records.is_empty() => {
                (scan.gap, scan.index, scan.ordinal) = (Some(end), end.lsn, 0);
                break;
            }
            Some(NextRange::Gap(_)) | None => break,
        };
        scan.read_until = page.to.stamp;
        let records = page.stream_records()?.into_iter();
        for record in records.filter(|it| is_wanted(it, request)) {
            if scan.records.len() >= limit {
                (scan.index, scan.ordinal) = (Lsn::new(record.index.get() - 1), record.ordinal);
                return Ok(scan);
            }
            scan.records.push(record);
        }
        (scan.index, scan.ordinal) = (page.to.lsn, 0);
        if scan.records.len() >= limit {
            break;
        }
    }
    Ok(scan)
}

fn is_wanted(record: &StreamRecord, request: &ReadPartitionRequest) -> bool {
    let has_type = |name: &String| name == record.type_name.as_str();
    (record.index.get() - 1, record.ordinal) >= (request.after_index, request.first_ordinal)
        && record.customer.workspace.as_str() == request.workspace
        && (request.types.is_empty() || request.types.iter().any(has_type))
}
