//! The events of one file, read on a thread of its own.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_event_files::{InputFile, LineFormat, ReadError, read_events};
use journey_model::LineProblem;
use journey_types::{CustomerEvent, Position, with_sources};
use sha2::{Digest as _, Sha256};
use tokio::sync::mpsc;

use super::tray::{Ending, TakenFile};
use crate::reader::{Content, Record};

/// Stands for the line where the file cannot be read on: behind every other.
const WHOLE_FILE: u64 = u64::MAX;

/// What a file gives, in its order.
pub(super) enum Line {
    /// The so manieth event that begins at a line, or why it is none.
    Event {
        number: u64,
        item: u64,
        read: Box<Result<CustomerEvent, LineProblem>>,
    },
    /// Nothing more.
    End(Ending),
}

/// Where a line lies. Without the name of its file, which may be somebody's.
pub(super) fn place(serial: u64, number: u64) -> String {
    match number {
        WHOLE_FILE => serial.to_string(),
        number => format!("{serial}:{number}"),
    }
}

/// Sends all of a file, until nobody listens.
pub(super) fn send(file: &TakenFile, format: &LineFormat, lines: &mpsc::Sender<Line>) {
    // What cannot be hashed cannot be read either, and is rejected for that.
    let (digest, size_bytes) = digest_of(&file.path).unwrap_or_default();
    let is_repeat = file.was_done(&digest);
    if is_repeat {
        tracing::info!(file = file.serial, "file already read; skipping it");
    } else {
        let listening = lines.clone();
        let input = InputFile::at(&file.path).read_until(Arc::new(move || listening.is_closed()));
        let remarks = each(&input, format, |line| lines.blocking_send(line).is_ok());
        for remark in remarks {
            let remark = remark.replace(&**input.name(), "the file");
            tracing::info!(file = file.serial, remark, "file read with a remark");
        }
    }
    drop(lines.blocking_send(Line::End(Ending { digest, size_bytes })));
}

/// What begins at a line; at line 0, what keeps the file from being read to its end.
pub(super) fn find(file: &TakenFile, format: &LineFormat, wanted: u64) -> Vec<Record> {
    let mut place = file.path.display().to_string();
    if wanted > 0 {
        place = format!("{place}:{wanted}");
    }
    let wanted = if wanted == 0 { WHOLE_FILE } else { wanted };
    let mut records = Vec::new();
    each(&InputFile::at(&file.path), format, |line| {
        let Line::Event { number, read, .. } = line else {
            return false;
        };
        if number == wanted {
            records.push(Record {
                source_partition: 0,
                position: Position::default(),
                place: place.clone(),
                content: Content::Read(read),
            });
        }
        number <= wanted
    });
    records
}

/// Gives each event to `take` while it wants more; answers what there is to remark.
fn each(input: &InputFile, format: &LineFormat, mut take: impl FnMut(Line) -> bool) -> Vec<String> {
    let mut last = (0, 0);
    let read = read_events::<Option<ReadError>>(input, format, |number, event| {
        // Positions only ever rise, whatever line a reader names.
        last = if number > last.0 {
            (number, 0)
        } else {
            (last.0, last.1 + 1)
        };
        let (number, item) = last;
        let read = Box::new(event.map_err(|bad| bad.problem));
        take(Line::Event { number, item, read })
            .then_some(())
            .ok_or(None)
    });
    match read {
        Ok(remarks) => remarks.iter().map(ToString::to_string).collect(),
        Err(None) => Vec::new(),
        Err(Some(error)) => {
            let read = Box::new(Err(LineProblem::new("unreadable", with_sources(&error))));
            let (number, item) = (WHOLE_FILE, 0);
            take(Line::Event { number, item, read });
            Vec::new()
        }
    }
}

fn digest_of(path: &Path) -> io::Result<(String, u64)> {
    let (mut file, mut hash) = (File::open(path)?, Sha256::new());
    let (mut piece, mut size_bytes) = (vec![0; 64 * 1024], 0);
    loop {
        match file.read(&mut piece)? {
            0 => return Ok((HEXLOWER.encode(&hash.finalize()[..16]), size_bytes)),
            n_read => {
                hash.update(&piece[..n_read]);
                size_bytes += n_read as u64;
            }
        }
    }
}
