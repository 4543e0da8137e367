//! Where reading begins: at the first start, at any later one, and on an operator's word.

use journey_types::{Position, Watermark};

use crate::bookmark::Bookmark;
use crate::connect::connect;
use crate::error::SourceError;
use crate::options::{SourceOptions, Start};
use crate::reader::{Bookmarks, Fault, SourcePartitionStatus, in_time};
use crate::sink::Sink;

/// Moves the watermarks of the source partitions whose history was cut or replaced, with `anew`
/// those of all, and answers them. Whoever reads the source goes on from there.
///
/// # Errors
/// When the source or the cluster cannot be asked, and when no source partition is to be moved.
///
/// # Cancel safety
/// It may take effect all the same.
pub async fn resume(
    options: &SourceOptions,
    sink: &dyn Sink,
    from: Start,
    anew: bool,
) -> Result<Vec<Watermark>, SourceError> {
    if options.kind.is_local() {
        let reason = "a directory source has no position to resume from; add a file again to have it read \
             again";
        return Err(SourceError::Failed(reason.to_owned()));
    }
    let known = known(sink).await?;
    let mut reader = in_time(connect(options)).await?;
    let statuses = in_time(reader.poll_status(&known)).await?;
    let is_replaced = statuses.iter().any(|status| {
        let known = known.get(&status.source_partition);
        let fault = known.and_then(|known| fault_of(status, known));
        matches!(fault, Some(Fault::Replaced(_)))
    });
    let skips_unknown = from == Start::Latest && (anew || is_replaced);
    let moved = statuses.iter().filter_map(|status| {
        let Some(known) = known.get(&status.source_partition) else {
            // Without a watermark, the source partition would be read from its oldest record.
            let (serial, part) = status.latest;
            return skips_unknown.then(|| Ok(at(status, 1, serial, part)));
        };
        let fault = fault_of(status, known);
        (anew || fault.is_some()).then(|| moved(status, known, fault.as_ref(), from))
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

/// What the cluster knows of the source.
pub(crate) async fn known(sink: &dyn Sink) -> Result<Bookmarks, SourceError> {
    let watermarks = sink.watermarks().await.map_err(SourceError::Failed)?;
    let bookmarks = watermarks
        .into_iter()
        .map(|it| (it.source_partition, it.into()));
    Ok(bookmarks.collect())
}

/// Where each source partition goes on by itself.
pub(crate) fn beginning(
    options: &SourceOptions,
    statuses: &[SourcePartitionStatus],
    known: &Bookmarks,
) -> Result<Bookmarks, SourceError> {
    let faults = statuses.iter();
    let mut faults =
        faults.filter_map(|status| fault_of(status, known.get(&status.source_partition)?));
    if let Some(fault) = faults.next() {
        return Err(broken(options, &fault, faults.count()));
    }
    // A source partition that was added to a source has nothing from before its first start.
    let skips = options.start == Start::Latest && known.is_empty();
    let bookmarks = statuses.iter().map(|status| {
        let first = || {
            let (serial, part) = if skips {
                status.latest
            } else {
                status.earliest
            };
            at(status, 1, serial, part)
        };
        let bookmark = known
            .get(&status.source_partition)
            .cloned()
            .unwrap_or_else(first);
        (status.source_partition, bookmark)
    });
    Ok(bookmarks.collect())
}

fn fault_of(status: &SourcePartitionStatus, known: &Bookmark) -> Option<Fault> {
    if status.history == known.history {
        return status.fault.clone();
    }
    let (then, now) = (&known.history, &status.history);
    Some(Fault::Replaced(format!(
        "it was reading {then}, but found {now}"
    )))
}

fn broken(options: &SourceOptions, fault: &Fault, n_more: usize) -> SourceError {
    let more = match n_more {
        0 => String::new(),
        n_more => format!(" (and {n_more} more like it)"),
    };
    let resume = format!("journeyctl source resume {} --from", options.name);
    SourceError::Broken(match fault {
        Fault::Cut(what) => format!(
            "its history was truncated: {what}{more}; `{resume} earliest` continues with the remaining records"
        ),
        Fault::Replaced(what) => format!(
            "its history was replaced: {what}{more}; `{resume} earliest` reads all current records, `--from latest` only new ones"
        ),
    })
}

fn moved(
    status: &SourcePartitionStatus,
    known: &Bookmark,
    fault: Option<&Fault>,
    from: Start,
) -> Result<Bookmark, SourceError> {
    let stood = (known.next.serial, known.next.part);
    let (serial, part) = match from {
        Start::Earliest => status.earliest,
        Start::Latest => status.latest,
        Start::Same if (status.earliest..=status.latest).contains(&stood) => stood,
        Start::Same => {
            let reason = "the previous position does not exist in the source; resume from `earliest` or `latest`";
            return Err(SourceError::Failed(reason.to_owned()));
        }
    };
    if let Some(Fault::Cut(_)) = fault {
        // Its numbers mean what they did, so partitions keep those that they have taken.
        let mut bookmark = at(status, known.next.epoch, serial, part);
        bookmark.next = bookmark.next.max(known.next);
        return Ok(bookmark);
    }
    Ok(at(status, known.next.epoch + 1, serial, part))
}

fn at(status: &SourcePartitionStatus, epoch: u64, serial: u64, part: u64) -> Bookmark {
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
