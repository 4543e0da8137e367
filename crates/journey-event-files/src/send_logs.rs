//! Reads the send log of another tool, for a parallel run.

mod event_rows;

use std::sync::Arc;

use journey_model::{LineProblem, RowEnd};

use self::event_rows::EventRow;
use crate::error::ReadError;
use crate::input_file::InputFile;
use crate::sorter::Sorter;
use crate::table::{LoggedSend, SendLogReader};
use crate::texts::{Kind, Rows, Texts};
use crate::window::Window;

/// Memory for sorting the rows of a log with outcomes: several hundred thousand rows.
const SORT_SIZE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Passes each send or line problem to `on_row`, until it returns an error. `zone` applies to times
/// without an offset. The later rows of a message, such as its opens, have the problem `not_sent`.
///
/// # Errors
/// If the file cannot be read or has no header with a time and a customer, or if `on_row` fails.
pub fn read_send_log<E: From<ReadError>>(
    file: &InputFile,
    zone: &str,
    mut on_row: impl FnMut(u64, Result<LoggedSend, LineProblem>) -> Result<(), E>,
) -> Result<(), E> {
    let rows = LogRows {
        name: Arc::clone(file.name()),
        reader: None,
    };
    let mut texts = Texts::new(Window::open(file)?, Some(rows));
    let mut event_rows = Sorter::new(SORT_SIZE_BYTES_MAX);
    texts.read(|(line, text), rows| {
        let reader = rows.and_then(|rows| rows.reader.as_ref());
        let row = text.and_then(|text| match (text, reader) {
            ((Kind::Row, row), Some(reader)) => reader.read_row(line, row, zone),
            _ => Err(LineProblem::new(
                "not_a_table",
                "export the send log as CSV",
            )),
        });
        match row.transpose() {
            Some(Ok((send, outcome))) if reader.is_some_and(SendLogReader::has_outcomes) => {
                let pushed = event_rows.push(EventRow {
                    send,
                    outcome,
                    line,
                });
                pushed.map_err(|error| ReadError::Spill(error).into())
            }
            Some(row) => on_row(line, row.map(|(send, _)| send)),
            None => Ok(()),
        }
    })?;
    let mut first: Option<EventRow> = None;
    for row in event_rows.finish().map_err(ReadError::Spill)? {
        let row = row.map_err(ReadError::Spill)?;
        if first.as_ref().is_none_or(|first| row.begins_message(first)) {
            on_row(row.line, Ok(row.send.clone()))?;
            first = Some(row);
        } else {
            let problem = LineProblem::new("not_sent", "the row follows the send of its message");
            on_row(row.line, Err(problem))?;
        }
    }
    Ok(())
}

struct LogRows {
    name: Arc<str>,
    reader: Option<SendLogReader>,
}

impl Rows for LogRows {
    fn detect_format(&mut self, text: &str, first_line: u64) -> Result<(), ReadError> {
        let reader = SendLogReader::of(text, first_line).map_err(|problem| ReadError::NoTable {
            file: Arc::clone(&self.name),
            problem,
        });
        self.reader = Some(reader?);
        Ok(())
    }

    fn row_end(&self, text: &str) -> RowEnd {
        let reader = self.reader.as_ref();
        reader.map_or(RowEnd::Beyond, |it| it.row_end(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &'static str) -> Result<Vec<String>, ReadError> {
        let (file, mut rows) = (InputFile::in_memory("log.csv", text), Vec::new());
        read_send_log::<ReadError>(&file, "Europe/Berlin", |line, row| {
            rows.push(match row {
                Ok(it) => format!(
                    "{} {} {} {}",
                    it.customer, it.campaign, it.message, it.sent_at
                ),
                Err(problem) => format!("{line}: {}", problem.reason),
            });
            Ok(())
        })?;
        Ok(rows)
    }

    #[test]
    fn every_row_is_read_or_reported() {
        let log = "id,campaign_id,action_id,customer_id,recipient,sent\n\
                   d1,7,1,ann,ann@example.org,1767603600\n\
                   d2,7,,,bo@example.org,2026-01-05 10:00:00.000 UTC\n\
                   d3,7,1,cy,,\nd4,7,1,,,1767603600\nd5,7,1,cy,,2026-01-05\nd6,7\n";
        let expected = [
            "ann 7 1 2026-01-05T09:00:00Z",
            "bo@example.org 7  2026-01-05T10:00:00Z",
            "4: not_sent",
            "5: no_customer",
            "6: bad_time",
            "7: bad_columns",
        ];
        assert_eq!(read(log).unwrap(), expected);
        let local = "Email Address;Flow Name;Send Time\na@b.example;Cart;25/01/2026 10:00\n";
        assert_eq!(
            read(local).unwrap(),
            ["a@b.example Cart  2026-01-25T09:00:00Z"]
        );
        let error = read("name,sent_at\nann,1767603600\n").unwrap_err();
        assert!(error.to_string().contains("needs a header"), "{error}");
    }

    #[test]
    fn only_a_message_that_left_is_a_send() {
        let log = "customer_id,campaign_id,Status,timestamp\n\
                   ann,7,sent,1767603600\nbo,7,Delivered,1767603600\ncy,7,opened,1767603600\n\
                   di,7,failed,1767603600\ned,7,skipped,1767603600\nfay,7,drafted,1767603600\n\
                   gil,7,Not sent,1767603600\nhal,7,delivery_failed,1767603600\n\
                   ida,7,purple,1767603600\n";
        let mut expected = [5, 6, 7, 8, 9]
            .map(|line| format!("{line}: not_sent"))
            .to_vec();
        expected.push("10: unknown_outcome".to_owned());
        expected.extend(["ann", "bo", "cy"].map(|id| format!("{id} 7  2026-01-05T09:00:00Z")));
        assert_eq!(read(log).unwrap(), expected);
    }

    #[test]
    fn the_events_of_one_message_are_one_send() {
        let log = "customer_id,campaign_id,event,timestamp\n\
                   ann,7,clicked,1767607200\nann,7,delivered,1767603601\nann,7,sent,1767603600\n\
                   ann,7,sent,1767690000\nbo,7,Received Email,1767603600\n\
                   bo,7,Opened Email,1767607200\nbo,7,Received Email,1767690000\n";
        let expected = [
            "ann 7  2026-01-05T09:00:00Z",
            "3: not_sent",
            "2: not_sent",
            "ann 7  2026-01-06T09:00:00Z",
            "bo 7  2026-01-05T09:00:00Z",
            "7: not_sent",
            "bo 7  2026-01-06T09:00:00Z",
        ];
        assert_eq!(read(log).unwrap(), expected);
    }

    #[test]
    fn the_date_and_the_time_can_be_separate_columns() {
        for log in [
            "user_id,campaign,Date,Time\nann,7,2026-01-25,10:00:00\n",
            "user_id;campaign;Send Date;Send Time\nann;7;25.01.2026;10:00\n",
            "user_id,campaign,date,time\nann,7,1/25/2026,10:00 AM\n",
        ] {
            assert_eq!(read(log).unwrap(), ["ann 7  2026-01-25T09:00:00Z"], "{log}");
        }
    }

    #[test]
    fn an_error_of_the_caller_ends_the_read() {
        let log = "campaign_id,customer_id,sent\n7,ann,1767603600\n7,bo,1767603600\n";
        let (file, mut lines) = (InputFile::in_memory("log.csv", log), Vec::new());
        let ended = read_send_log::<Option<ReadError>>(&file, "UTC", |line, _| {
            lines.push(line);
            Err(None)
        });
        assert!(matches!(ended, Err(None)));
        assert_eq!(lines, [2]);
    }
}
