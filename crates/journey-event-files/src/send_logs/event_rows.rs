//! Reduces the rows of a send log with outcomes to one send for each message. A delivery or an open
//! proves a send, but is no further send if the log has an earlier row of that message.

use std::io::{self, Read, Write};

use journey_types::Timestamp;

use crate::sorter::Sortable;
use crate::table::{LoggedSend, SendOutcome};

/// The outcomes of the rows that are sorted, by their stored number.
const OUTCOMES: [SendOutcome; 3] = [
    SendOutcome::Sent,
    SendOutcome::Answered,
    SendOutcome::Reacted,
];

/// A row. Rows are sorted by customer, campaign and message, and then by time.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct EventRow {
    pub(super) send: LoggedSend,
    pub(super) outcome: SendOutcome,
    pub(super) line: u64,
}

impl EventRow {
    /// Whether this row is about another message than the sorted rows before it. `first` is the
    /// row that began the last message.
    pub(super) fn begins_message(&self, first: &Self) -> bool {
        // A log that has sends repeats none of them in its deliveries.
        self.names() != first.names()
            || self.outcome == SendOutcome::Sent
            || (self.outcome == SendOutcome::Answered && first.outcome != SendOutcome::Sent)
    }

    const fn names(&self) -> [&String; 3] {
        [&self.send.customer, &self.send.campaign, &self.send.message]
    }
}

impl Sortable for EventRow {
    fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.names().map(String::len).iter().sum::<usize>()
    }

    fn write(&self, out: &mut impl Write) -> io::Result<()> {
        let [customer, campaign, message] = self.names().map(|name| name.len() as u64);
        let sent_at = self.send.sent_at.unix_ms().cast_unsigned();
        let words = [
            customer,
            campaign,
            message,
            sent_at,
            self.outcome as u64,
            self.line,
        ];
        out.write_all(words.map(u64::to_le_bytes).as_flattened())?;
        let mut names = self.names().into_iter();
        names.try_for_each(|name| out.write_all(name.as_bytes()))
    }

    fn read(run: &mut impl Read) -> io::Result<Self> {
        let mut words = [[0; 8]; 6];
        run.read_exact(words.as_flattened_mut())?;
        let [customer, campaign, message, sent_at, outcome, line] = words.map(u64::from_le_bytes);
        let mut text = |size_bytes| io::read_to_string(run.by_ref().take(size_bytes));
        let send = LoggedSend {
            customer: text(customer)?,
            campaign: text(campaign)?,
            message: text(message)?,
            sent_at: Timestamp::from_unix_ms(sent_at.cast_signed()),
        };
        let outcome = OUTCOMES.into_iter().find(|known| *known as u64 == outcome);
        Ok(Self {
            send,
            outcome: outcome.ok_or(io::ErrorKind::InvalidData)?,
            line,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_survives_the_temporary_file() {
        let send = LoggedSend {
            customer: "zoë".to_owned(),
            campaign: "7".to_owned(),
            message: String::new(),
            sent_at: Timestamp::from_unix_ms(5),
        };
        let row = EventRow {
            send,
            outcome: SendOutcome::Reacted,
            line: 3,
        };
        let mut bytes = Vec::new();
        row.write(&mut bytes).unwrap();
        assert_eq!(EventRow::read(&mut bytes.as_slice()).unwrap(), row);
    }
}
