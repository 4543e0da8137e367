//! Decodes records into numbered events, using the event file readers.

use bytes::Bytes;
use journey_event_files::{InputFile, LineFormat, ReadError, read_events_with_defaults};
use journey_model::{JsonEventReader, LineProblem, MapDocument};
use journey_types::{CustomerEvent, EventId, Position, Timestamp, with_sources};

use crate::envelope::{self, CloudEventHeaders};
use crate::limits::{EVENTS_PER_RECORD_MAX, RECORD_SIZE_BYTES_MAX};
use crate::reader::{Content, Record};
use crate::sink::NumberedEvent;

type Read = Result<CustomerEvent, LineProblem>;

/// One event of a record, or the problem that replaces it.
#[derive(Debug, Clone)]
pub(crate) struct Item {
    pub(crate) source_partition: u64,
    pub(crate) position: Position,
    /// The location of the record.
    pub(crate) place: String,
    pub(crate) event: Result<NumberedEvent, LineProblem>,
}

/// Returns at least one item per record, in order, unless the record's envelope marks a deletion.
pub(crate) fn decode(format: &LineFormat, records: Vec<Record>, now: Timestamp) -> Vec<Item> {
    let mut items = Vec::with_capacity(records.len());
    for record in records {
        let read = match record.content {
            Content::Read(read) => vec![*read],
            Content::Raw {
                value,
                headers,
                witness,
                at,
            } => {
                let id = format!("{}@{witness}", record.place);
                events_of(format, value, headers, &id, at.unwrap_or(now))
            }
        };
        let (source_partition, mut position) = (record.source_partition, record.position);
        for read in read {
            let event = read.and_then(|event| validate(format, event, now));
            items.push(Item {
                source_partition,
                position,
                place: record.place.clone(),
                event: event.map(|event| NumberedEvent {
                    source_partition,
                    position,
                    event,
                }),
            });
            position.item += 1;
        }
    }
    items
}

/// The problem of a record that exceeds the size limit.
pub(crate) fn too_large(size_bytes: usize) -> LineProblem {
    let message = format!("it has {size_bytes} bytes, at most {RECORD_SIZE_BYTES_MAX} are read");
    LineProblem::new("record_too_large", message)
}

fn validate(format: &LineFormat, event: CustomerEvent, now: Timestamp) -> Read {
    let (own, named) = (&format.defaults().workspace, &event.customer.workspace);
    if own != named {
        let message = format!("the event is of `{named}`, and this source is for `{own}`");
        return Err(LineProblem::new("other_workspace", message));
    }
    event.validate(now)?;
    Ok(event)
}

fn events_of(
    format: &LineFormat,
    value: Bytes,
    headers: CloudEventHeaders,
    id: &str,
    at: Timestamp,
) -> Vec<Read> {
    if value.len() > RECORD_SIZE_BYTES_MAX {
        return vec![Err(too_large(value.len()))];
    }
    let value = match envelope::open(value, headers) {
        Ok(Some(value)) => value,
        Ok(None) => return Vec::new(),
        Err(problem) => return vec![Err(problem)],
    };
    let text = std::str::from_utf8(&value).ok();
    let text = text.map(|text| text.trim_start_matches('\u{feff}').trim());
    let read = match text.and_then(|text| json(format, text, id, at)) {
        Some(read) => read,
        None => as_file(format, value, id, at),
    };
    match read.len() {
        0 => vec![Err(LineProblem::new(
            "no_event",
            "the record holds no event",
        ))],
        1..=EVENTS_PER_RECORD_MAX => read,
        _ => {
            let message = format!("a record holds {EVENTS_PER_RECORD_MAX} events at most");
            vec![Err(LineProblem::new("too_many_events", message))]
        }
    }
}

/// Parses one JSON value, or one per line. Returns `None` if the record needs the file reader.
fn json(format: &LineFormat, text: &str, id: &str, at: Timestamp) -> Option<Vec<Read>> {
    if !text.starts_with(['{', '[']) {
        return None;
    }
    let mut reader = JsonEventReader::new(format.defaults().clone());
    let problem = match reader.read_record(text, id, at) {
        Ok(events) => return Some(events),
        Err(problem) => problem,
    };
    let mut read = Vec::new();
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    for (line_idx, line) in lines.take(EVENTS_PER_RECORD_MAX + 1).enumerate() {
        match reader.read_record(line, &format!("{id}.{line_idx}"), at) {
            Ok(events) => read.extend(events),
            // A table row can also start with a bracket.
            Err(_) if line_idx == 0 && format.map().is_some() => return None,
            Err(_) if line_idx == 0 => return Some(vec![Err(problem)]),
            Err(problem) => read.push(Err(problem)),
        }
    }
    Some(read)
}

/// Reads a record like a file, which supports tables, gzip and other encodings.
fn as_file(format: &LineFormat, value: Bytes, id: &str, at: Timestamp) -> Vec<Read> {
    // `{row}` only distinguishes identical rows within one file, so use the record's ID instead.
    let numbers_rows = format.map().is_some_and(MapDocument::has_row_in_ids);
    let mut read = Vec::new();
    let file = InputFile::in_memory("the record", value);
    let record = Some((id, at));
    let whole = read_events_with_defaults(&file, format, record, |_, event| {
        let mut event = event.map_err(|bad| bad.problem);
        if numbers_rows
            && let Ok(event) = &mut event
            && let Ok(own) = EventId::new(format!("{id}#{}", read.len()))
        {
            event.id = own;
        }
        read.push(event);
        if read.len() > EVENTS_PER_RECORD_MAX {
            return Err(None::<ReadError>);
        }
        Ok(())
    });
    if let Err(Some(error)) = whole {
        read.push(Err(LineProblem::new("unreadable", with_sources(&error))));
    }
    read
}

#[cfg(test)]
mod tests;
