//! The send log of another tool: a table with one row for each sent message.

use journey_expression::{TimeValue, shortened};
use journey_model::LineProblem;
use journey_model::map::{ColumnRef, Delimiter, RowEnd};
use journey_types::Timestamp;

use super::import::read_date;
use super::layout::{Layout, Wanted, loose};

/// The usual names of each column. An earlier name takes precedence. `message_id` is missing,
/// because most tools use it for one delivery.
const TIME: &str = "sent sent_at send_time sent_time timestamp time datetime date";
const CUSTOMER: &str = "customer_id user_id external_id external_user_id";
const EMAIL: &str = "email email_address recipient";
const CAMPAIGN: &str =
    "campaign_id flow_id canvas_id campaign flow campaign_name flow_name canvas_name";
const MESSAGE: &str = "action_id flow_message_id canvas_step_id step action message action_name \
                       message_name canvas_step_name";

/// One row of a send log. A missing column gives an empty text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoggedSend {
    /// The customer's id, or else the email address.
    pub customer: String,
    /// The campaign's id or name.
    pub campaign: String,
    /// The message's id or name.
    pub message: String,
    /// When the message was sent.
    pub sent_at: Timestamp,
}

/// Reads the rows of one file.
#[derive(Debug)]
pub(crate) struct SendLogReader {
    layout: Layout,
    time_idx: usize,
}

impl SendLogReader {
    /// Finds the header in the first text of the file, which starts at `first_line`.
    pub(crate) fn of(text: &str, first_line: u64) -> Result<Self, String> {
        let find = |name: &str| {
            let column = ColumnRef::Name(name.to_owned());
            let wanted = Wanted {
                delimiter: Delimiter::Character(','),
                has_header: true,
                columns: vec![&column],
            };
            let layout = Layout::of(text, first_line, &wanted);
            let time_idx = layout.column_idx(&column)?;
            let reader = Self { layout, time_idx };
            reader.column(CUSTOMER).or_else(|| reader.column(EMAIL))?;
            Some(reader)
        };
        let mut reader = TIME.split(' ').find_map(find).ok_or(
            "a send log needs a header with the columns `sent_at` and `customer_id` or `email`",
        )?;
        (reader.layout).learn(text, first_line, &[], &[reader.time_idx]);
        Ok(reader)
    }

    fn column(&self, names: &str) -> Option<usize> {
        let find = |name: &str| self.layout.header.iter().find(|(it, _)| loose(it) == name);
        names.split(' ').find_map(find).map(|(_, idx)| *idx)
    }

    pub(crate) fn row_end(&self, text: &str) -> RowEnd {
        self.layout.delimiter.row_end(text)
    }

    /// Reads a row below the header. A row of a message that was not sent has the problem
    /// `not_sent`. `zone` applies to a time without an offset.
    pub(crate) fn read_row(
        &self,
        line: u64,
        row: &str,
        zone: &str,
    ) -> Result<Option<LoggedSend>, LineProblem> {
        let row = row.trim_end_matches(['\r', '\n']);
        if line <= self.layout.header_line || row.trim().is_empty() {
            return Ok(None);
        }
        let cells = self.layout.delimiter.columns(row);
        let cells = cells.map_err(|message| LineProblem::new("bad_columns", message))?;
        if cells.len() <= self.time_idx {
            let message = "the row has fewer columns than the header";
            return Err(LineProblem::new("bad_columns", message));
        }
        let cell = |names: &str| {
            let text = self.column(names).and_then(|idx| cells.get(idx));
            text.map_or("", |it| it.trim())
        };
        let (time, metric) = (cells[self.time_idx].trim(), cell("metric"));
        if time.is_empty() || !(metric.is_empty() || metric.eq_ignore_ascii_case("sent")) {
            return Err(LineProblem::new("not_sent", "the message was not sent"));
        }
        let customer = [cell(CUSTOMER), cell(EMAIL)];
        let customer = customer
            .into_iter()
            .find(|it| !it.is_empty())
            .ok_or_else(|| {
                LineProblem::new("no_customer", "the row has no customer id or email address")
            })?;
        let sent_at = self.read_time(time, zone).map_err(|reason| {
            let message = format!("`{}` is no send time: {reason}", shortened(time));
            LineProblem::new("bad_time", message)
        })?;
        Ok(Some(LoggedSend {
            customer: customer.to_owned(),
            campaign: cell(CAMPAIGN).to_owned(),
            message: cell(MESSAGE).to_owned(),
            sent_at,
        }))
    }

    fn read_time(&self, text: &str, zone: &str) -> Result<Timestamp, String> {
        let order = self.layout.orders.get(&self.time_idx).copied();
        let iso = read_date(text, order, "export times as 2026-01-05 09:00:00")?;
        let time = TimeValue::parse(&iso).filter(|it| !matches!(it, TimeValue::Date(_)));
        let unix_ms = time.and_then(|it| it.unix_ms(zone));
        Ok(Timestamp::from_unix_ms(
            unix_ms.ok_or("it has no time of day")?,
        ))
    }
}
