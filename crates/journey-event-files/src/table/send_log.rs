//! The send log of another tool: a table with one row for each message, or for each of its events.

use journey_expression::{TimeValue, shortened};
use journey_model::LineProblem;
use journey_model::map::{ColumnRef, Delimiter, RowEnd};
use journey_types::Timestamp;

use super::import::read_date;
use super::layout::{Layout, Wanted, loose};
use super::send_outcome::SendOutcome;

/// The usual names of each column. An earlier name takes precedence. `message_id` is missing,
/// because most tools use it for one delivery.
const SEND_TIME: &str = "sent sent_at send_time sent_time";
const OTHER_TIME: &str = "timestamp time datetime date";
/// The day, if the time column has only the time of day.
const DATE: &str = "send_date sent_date date day";
/// The outcome in a log with one row for each message, and in a log with one for each event.
const STATUS: &str = "status delivery_status send_status message_status state outcome result";
const EVENT: &str = "metric event event_type event_name activity";
const CUSTOMER: &str = "customer_id user_id external_id external_user_id";
const EMAIL: &str = "email email_address recipient";
const CAMPAIGN: &str =
    "campaign_id flow_id canvas_id campaign flow campaign_name flow_name canvas_name";
const MESSAGE: &str = "action_id flow_message_id canvas_step_id step action message action_name \
                       message_name canvas_step_name";

/// One row of a send log. A missing column gives an empty text.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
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
        let mut names = SEND_TIME.split(' ').chain(OTHER_TIME.split(' '));
        let mut reader = names.find_map(find).ok_or(
            "a send log needs a header with the columns `sent_at` and `customer_id` or `email`",
        )?;
        let times = [
            reader.time_idx,
            reader.column(DATE).unwrap_or(reader.time_idx),
        ];
        (reader.layout).learn(text, first_line, &[], &times);
        Ok(reader)
    }

    fn column(&self, names: &str) -> Option<usize> {
        let find = |name: &str| self.layout.header.iter().find(|(it, _)| loose(it) == name);
        names.split(' ').find_map(find).map(|(_, idx)| *idx)
    }

    /// Whether several rows can be about one message.
    pub(crate) fn has_outcomes(&self) -> bool {
        self.column(STATUS).or_else(|| self.column(EVENT)).is_some()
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
    ) -> Result<Option<(LoggedSend, SendOutcome)>, LineProblem> {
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
        let time = cells[self.time_idx].trim();
        let outcome = match time {
            "" => SendOutcome::NotSent,
            _ => self.read_outcome(cell(STATUS), cell(EVENT))?,
        };
        if outcome == SendOutcome::NotSent {
            return Err(LineProblem::new("not_sent", "the message was not sent"));
        }
        let customer = [cell(CUSTOMER), cell(EMAIL)];
        let customer = customer
            .into_iter()
            .find(|it| !it.is_empty())
            .ok_or_else(|| {
                LineProblem::new("no_customer", "the row has no customer id or email address")
            })?;
        let sent_at = self.read_time(cell(DATE), time, zone).map_err(|reason| {
            let message = format!("`{}` is no send time: {reason}", shortened(time));
            LineProblem::new("bad_time", message)
        })?;
        let send = LoggedSend {
            customer: customer.to_owned(),
            campaign: cell(CAMPAIGN).to_owned(),
            message: cell(MESSAGE).to_owned(),
            sent_at,
        };
        Ok(Some((send, outcome)))
    }

    /// One known word is enough, because the other column can mean something else, such as the
    /// event that triggered the campaign.
    fn read_outcome(&self, status: &str, event: &str) -> Result<SendOutcome, LineProblem> {
        let has_send_time = self.column(SEND_TIME).is_some();
        // Whatever its status, such a row has the time of the send.
        let of_status = SendOutcome::of_status(status).map(|outcome| {
            let is_send = has_send_time && outcome != SendOutcome::NotSent;
            if is_send { SendOutcome::Sent } else { outcome }
        });
        let text = if status.is_empty() { event } else { status };
        let of_event = SendOutcome::of_status(event)
            .filter(|outcome| of_status.is_none() || *outcome != SendOutcome::NotSent);
        let outcome = of_status.max(of_event);
        outcome.or(text.is_empty().then_some(SendOutcome::Sent)).ok_or_else(|| {
            let message = format!(
                "`{}` is not an outcome such as sent, delivered or failed; replace it, or rename \
                 its column",
                shortened(text)
            );
            LineProblem::new("unknown_outcome", message)
        })
    }

    fn read_time(&self, date: &str, time: &str, zone: &str) -> Result<Timestamp, String> {
        let is_time_of_day = time
            .find(':')
            .is_some_and(|n_hour_digits| n_hour_digits <= 2);
        let (text, date_idx) = match self.column(DATE) {
            Some(date_idx) if is_time_of_day => (format!("{date} {time}"), date_idx),
            _ => (time.to_owned(), self.time_idx),
        };
        let order = self.layout.orders.get(&date_idx).copied();
        let iso = read_date(&text, order, "export times as 2026-01-05 09:00:00")?;
        let time = TimeValue::parse(&iso).filter(|it| !matches!(it, TimeValue::Date(_)));
        let unix_ms = time.and_then(|it| it.unix_ms(zone));
        Ok(Timestamp::from_unix_ms(
            unix_ms.ok_or("it has no time of day")?,
        ))
    }
}
