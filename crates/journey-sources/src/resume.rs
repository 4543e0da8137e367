//! Determines where reading starts: on the first start, on a restart, and on an operator's command.

use journey_types::{Position, Watermark};

use crate::bookmark::Bookmark;
use crate::connect::connect;
use crate::error::SourceError;
use crate::options::{SourceOptions, Start};
use crate::reader::{Bookmarks, Fault, SourcePartitionStatus, with_timeout};
use crate::sink::Sink;

/// Moves the watermarks of the source partitions whose history was truncated or replaced, or of all
/// with `force`, and returns them. The reader continues from there.
///
/// # Errors
/// If the source or the cluster is unreachable, or if no source partition needs to move.
///
/// # Cancel safety
/// The change may take effect even if the future is dropped.
pub async fn resume(
    options: &SourceOptions,
    sink: &dyn Sink,
    from: Start,
    force: bool,
) -> Result<Vec<Watermark>, SourceError> {
    if options.kind.is_local() {
        let reason = "a directory source has no position to resume from; add a file again to have it read \
             again";
        return Err(SourceError::Failed(reason.to_owned()));
    }
    let known = stored_bookmarks(sink).await?;
    let mut reader = with_timeout(connect(options)).await?;
    let statuses = with_timeout(reader.poll_status(&known)).await?;
    let is_replaced = statuses.iter().any(|status| {
        let known = known.get(&status.source_partition);
        let fault = known.and_then(|known| detect_fault(status, known));
        matches!(fault, Some(Fault::Replaced(_)))
    });
    let skips_unknown = from == Start::Latest && (force || is_replaced);
    let moved = statuses.iter().filter_map(|status| {
        let Some(known) = known.get(&status.source_partition) else {
            // Without a watermark, the source partition would be read from its oldest record.
            let (serial, part) = status.latest;
            return skips_unknown.then(|| Ok(bookmark_at(status, 1, serial, part)));
        };
        let fault = detect_fault(status, known);
        (force || fault.is_some()).then(|| moved_bookmark(status, known, fault.as_ref(), from))
    });
    let moved: Vec<Watermark> = moved
        .map(|bookmark| bookmark.map(|it| Watermark::from(&it)))
        .collect::<Result<_, _>>()?;
    if moved.is_empty() {
        let reason = "it is not stopped; use `--force` to move its position anyway";
        return Err(SourceError::Failed(reason.to_owned()));
    }
    let advanced = sink.advance(moved.clone(), Vec::new()).await;
    advanced.map_err(SourceError::Failed)?;
    Ok(moved)
}

/// The watermarks that the cluster has stored for the source.
pub(crate) async fn stored_bookmarks(sink: &dyn Sink) -> Result<Bookmarks, SourceError> {
    let watermarks = sink.watermarks().await.map_err(SourceError::Failed)?;
    let bookmarks = watermarks
        .into_iter()
        .map(|it| (it.source_partition, it.into()));
    Ok(bookmarks.collect())
}

/// The position at which each source partition continues without an operator.
pub(crate) fn start_bookmarks(
    options: &SourceOptions,
    statuses: &[SourcePartitionStatus],
    known: &Bookmarks,
) -> Result<Bookmarks, SourceError> {
    let faults = statuses.iter();
    let mut faults =
        faults.filter_map(|status| detect_fault(status, known.get(&status.source_partition)?));
    if let Some(fault) = faults.next() {
        return Err(history_error(options, &fault, faults.count()));
    }
    // A source partition that is added later has no records from before the source's first start.
    let skips = options.start == Start::Latest && known.is_empty();
    let bookmarks = statuses.iter().map(|status| {
        let first = || {
            let (serial, part) = if skips {
                status.latest
            } else {
                status.earliest
            };
            bookmark_at(status, 1, serial, part)
        };
        let bookmark = known
            .get(&status.source_partition)
            .cloned()
            .unwrap_or_else(first);
        (status.source_partition, bookmark)
    });
    Ok(bookmarks.collect())
}

fn detect_fault(status: &SourcePartitionStatus, known: &Bookmark) -> Option<Fault> {
    if status.history == known.history {
        return status.fault.clone();
    }
    let (then, now) = (&known.history, &status.history);
    Some(Fault::Replaced(format!(
        "it was reading {then}, but found {now}"
    )))
}

fn history_error(options: &SourceOptions, fault: &Fault, n_more: usize) -> SourceError {
    let more = match n_more {
        0 => String::new(),
        n_more => format!(" (and {n_more} more like it)"),
    };
    let resume = format!("journeyctl source resume {} --from", options.name);
    SourceError::Broken(match fault {
        Fault::Truncated(what) => format!(
            "its history was truncated: {what}{more}; `{resume} earliest` continues with the remaining records"
        ),
        Fault::Replaced(what) => format!(
            "its history was replaced: {what}{more}; `{resume} earliest` reads all current records, `--from latest` only new ones"
        ),
    })
}

fn moved_bookmark(
    status: &SourcePartitionStatus,
    known: &Bookmark,
    fault: Option<&Fault>,
    from: Start,
) -> Result<Bookmark, SourceError> {
    let previous = (known.next.serial, known.next.part);
    let (serial, part) = match from {
        Start::Earliest => status.earliest,
        Start::Latest => status.latest,
        Start::Same if (status.earliest..=status.latest).contains(&previous) => previous,
        Start::Same => {
            let reason = "the previous position does not exist in the source; resume from `earliest` or `latest`";
            return Err(SourceError::Failed(reason.to_owned()));
        }
    };
    if let Some(Fault::Truncated(_)) = fault {
        // Positions keep their meaning, so keep the epoch and the partitions' deduplication state.
        let mut bookmark = bookmark_at(status, known.next.epoch, serial, part);
        bookmark.next = bookmark.next.max(known.next);
        return Ok(bookmark);
    }
    Ok(bookmark_at(status, known.next.epoch + 1, serial, part))
}

fn bookmark_at(status: &SourcePartitionStatus, epoch: u64, serial: u64, part: u64) -> Bookmark {
    Bookmark {
        source_partition: status.source_partition,
        next: Position {
            epoch,
            serial,
            part,
            item: 0,
        },
        history: status.history.clone(),
        witness: None,
    }
}
