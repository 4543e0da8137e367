//! Counts sent messages for the `history` calls that name [`SENT`].
//!
//! A send raises no event, so the archive cannot backfill these aggregates. A new aggregate starts
//! from the statuses of the customer's recent messages instead.

use journey_types::report::Metric;
use journey_types::{CustomerEvent, EventId, EventName, SourceName, Timestamp, Value};

use super::{SENT, SOURCE};
use crate::kernel::Turn;
use crate::messaging::contact::TrackedMessage;
use crate::profile::{Feed, HistoryFact};

impl Turn<'_> {
    /// Counts a message that its channel has just accepted.
    pub(in crate::messaging) fn count_sent_message(&mut self, message: &TrackedMessage) {
        if self.context.catalog.aggregates.contains_key(SENT) && self.state.is_person() {
            let feeds = self.feeds(&self.sent_event(message));
            self.record_feeds(self.stamp, feeds);
        }
    }

    /// Fills the aggregates and windows that were published after a message was sent.
    pub(crate) fn backfill_sent_messages(&mut self) {
        let Some(specs) = self.context.catalog.aggregates.get(SENT) else {
            return;
        };
        let mut missing = Vec::new();
        for spec in specs {
            let Some(aggregate) = self.state.history.get(&spec.id) else {
                missing.push(spec.id);
                continue;
            };
            // A new or longer window gets the newest message, which is enough for "in the last".
            let feed = Feed {
                aggregate: spec.id,
                window_max: spec.window_max,
                amount_nanos: 0,
                since: None,
                window_rank: Some(1),
            };
            if let Some((last, window)) = aggregate.last.zip(spec.window_max)
                && last.plus(window) > self.stamp
                && aggregate.window_lacks(last, &feed)
            {
                self.record_feeds(last, vec![feed]);
            }
        }
        if missing.is_empty() {
            return;
        }
        let messages = self.state.contact.messages.values();
        let sent = messages.filter(|it| it.metrics & Metric::Sent.bit() != 0);
        let events: Vec<_> = sent.map(|it| self.sent_event(it)).collect();
        for event in events {
            let mut feeds = self.feeds(&event);
            feeds.retain(|it| missing.contains(&it.aggregate));
            self.record_feeds(event.occurred_at, feeds);
        }
    }

    fn record_feeds(&mut self, occurred_at: Timestamp, feeds: Vec<Feed>) {
        if !feeds.is_empty() {
            self.record(HistoryFact::EarlierEventCounted { occurred_at, feeds });
        }
    }

    /// The message as the filter of a `history` call reads it.
    fn sent_event(&self, message: &TrackedMessage) -> CustomerEvent {
        let properties = [
            ("journey".to_owned(), Value::text(message.journey.as_str())),
            ("content".to_owned(), Value::text(message.content.as_str())),
        ];
        CustomerEvent {
            customer: self.state.key.clone(),
            source: SourceName::new(SOURCE).expect("a short text"),
            id: EventId::new(SENT).expect("a short text"),
            name: EventName::new(SENT).expect("a short text"),
            occurred_at: message.since,
            channel: message.channel.as_ref().map(ToString::to_string),
            device: None,
            properties: properties.into(),
        }
    }
}
