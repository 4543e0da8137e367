//! Counts messages for the `history` calls whose name starts with [`METRIC_PREFIX`], exactly when
//! a report counts them.
//!
//! A send raises no event, so the archive cannot backfill these aggregates. A new aggregate starts
//! from the customer's recent messages and message history instead.

use std::ops::Bound;

use journey_model::{AggregateSpec, Catalog};
use journey_types::report::Metric;
use journey_types::{CustomerEvent, EventId, EventName, SourceName, StepId, Timestamp, Value};

use super::{METRIC_PREFIX, SOURCE, metric_named};
use crate::kernel::{CustomerState, Turn};
use crate::messaging::contact::TrackedMessage;
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::contact::history::{Messages, recall};
use crate::profile::{Feed, HistoryFact};

/// The published aggregates of messages, with their name and metric.
fn message_aggregates(
    catalog: &Catalog,
) -> impl Iterator<Item = (&EventName, Metric, &[AggregateSpec])> {
    let from_prefix = (Bound::Included(METRIC_PREFIX), Bound::Unbounded);
    let all = catalog.aggregates.range::<str, _>(from_prefix);
    all.take_while(|(name, _)| name.as_str().starts_with(METRIC_PREFIX))
        .filter_map(|(name, specs)| Some((name, metric_named(name.as_str())?, specs.as_slice())))
}

/// Identifies these aggregates and their windows; 0 if there are none.
fn fingerprint(catalog: &Catalog) -> u64 {
    let specs = message_aggregates(catalog).flat_map(|(_, _, specs)| specs);
    specs.fold(0, |sum, spec| {
        let window_ms = spec
            .window_max
            .map_or(0, |window| window.ms().unsigned_abs());
        sum.wrapping_add(spec.id.get() ^ window_ms)
    })
}

impl CustomerState {
    /// Whether the aggregates of messages have changed since they were filled from the message
    /// history. An aggregate that matches no message stays absent, so its absence does not tell.
    #[must_use]
    pub fn awaits_message_backfill(&self, catalog: &Catalog) -> bool {
        let history = self.contact.history.as_ref();
        history.is_some_and(|history| history.backfilled != fingerprint(catalog))
    }
}

impl Turn<'_> {
    /// Counts a message that has just been added to these metrics.
    pub(in crate::messaging) fn feed_message_aggregates(
        &mut self,
        message: &TrackedMessage,
        new_metrics: u32,
    ) {
        for (name, metric, _) in message_aggregates(self.context.catalog) {
            if new_metrics & metric.bit() != 0
                && self.state.is_person()
                && let Some(event) = self.message_events(name, metric, message).last()
            {
                let feeds = self.feed_handler().feeds(event);
                self.record_feeds(self.stamp, feeds);
            }
        }
    }

    /// Fills the aggregates and windows that were published after a message was sent.
    pub(crate) fn backfill_sent_messages(&mut self) {
        let (catalog, mut earlier) = (self.context.catalog, Messages::new());
        if self.state.awaits_message_backfill(catalog) {
            let mut specs = message_aggregates(catalog).flat_map(|(_, _, specs)| specs);
            let is_missing = |spec: &AggregateSpec| self.state.history.get(&spec.id).is_none();
            if specs.any(|spec| spec.window_max.is_some() || is_missing(spec)) {
                earlier = recall::earlier_messages(self);
            }
            let aggregates = fingerprint(catalog);
            self.record(ContactFact::MessagesBackfilled { aggregates });
        }
        for (name, metric, specs) in message_aggregates(catalog) {
            self.backfill_metric(name, metric, specs, &earlier);
        }
    }

    fn backfill_metric(
        &mut self,
        name: &EventName,
        metric: Metric,
        specs: &[AggregateSpec],
        earlier: &Messages,
    ) {
        let mut missing = Vec::new();
        for spec in specs {
            let Some(aggregate) = self.state.history.get(&spec.id) else {
                missing.push(spec.id);
                continue;
            };
            // The newest message is enough for "in the last", also if its time is not stored.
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
            backfill_window(self, name, metric, spec, earlier);
        }
        if missing.is_empty() {
            return;
        }
        let messages = earlier.values().chain(self.state.contact.messages.values());
        let counted = messages.filter(|it| it.metrics & metric.bit() != 0);
        let events = counted.flat_map(|it| self.message_events(name, metric, it));
        for event in events.collect::<Vec<_>>() {
            let mut feeds = self.feed_handler().feeds(&event);
            feeds.retain(|it| missing.contains(&it.aggregate));
            self.record_feeds(event.occurred_at, feeds);
        }
    }

    fn record_feeds(&mut self, occurred_at: Timestamp, feeds: Vec<Feed>) {
        if !feeds.is_empty() {
            self.record(HistoryFact::EarlierEventCounted { occurred_at, feeds });
        }
    }

    /// The message as the filter of a `history` call reads it. `link_clicked` has one event per link.
    fn message_events(
        &self,
        name: &EventName,
        metric: Metric,
        message: &TrackedMessage,
    ) -> Vec<CustomerEvent> {
        let arms = message.arms.iter();
        let arms = arms.map(|it| Value::Text(format!("{}/{}", it.experiment_label(), it.arm)));
        let step = message.step.as_ref().map_or("", StepId::as_str);
        let properties = [
            ("journey", Value::text(message.journey.as_str())),
            ("content", Value::text(message.content.as_str())),
            ("step", Value::text(step)),
            ("arms", Value::List(arms.collect())),
        ];
        let event = CustomerEvent {
            customer: self.state.key.clone(),
            source: SourceName::new(SOURCE).expect("a short text"),
            id: EventId::new(metric.as_str()).expect("a short text"),
            name: name.clone(),
            occurred_at: message.counted_at(metric).unwrap_or(message.since),
            channel: message.channel.as_ref().map(ToString::to_string),
            device: None,
            properties: properties.map(|(key, it)| (key.to_owned(), it)).into(),
        };
        if metric != Metric::LinkClicked {
            return vec![event];
        }
        let of_link = |link: &String| {
            let (mut event, link) = (event.clone(), Value::text(link.as_str()));
            event.properties.insert("link".to_owned(), link);
            event
        };
        message.clicked_links.iter().map(of_link).collect()
    }
}

/// Adds the messages that a new or longer window of an existing aggregate lacks.
fn backfill_window(
    turn: &mut Turn<'_>,
    name: &EventName,
    metric: Metric,
    spec: &AggregateSpec,
    earlier: &Messages,
) {
    let (Some(window), Some(aggregate)) = (spec.window_max, turn.state.history.get(&spec.id))
    else {
        return;
    };
    if aggregate.n_events <= aggregate.recent.len() as u64 {
        return;
    }
    let messages = earlier.values().chain(turn.state.contact.messages.values());
    let in_window = messages.filter(|message| {
        let counted_at = message.counted_at(metric);
        counted_at.is_some_and(|at| at.plus(window) > turn.stamp)
    });
    let events = in_window.flat_map(|message| turn.message_events(name, metric, message));
    let mut events: Vec<_> = events.collect();
    events.sort_by_key(|event| event.occurred_at);
    for simultaneous in events.chunk_by(|one, other| one.occurred_at == other.occurred_at) {
        let feeds = simultaneous
            .iter()
            .flat_map(|event| turn.feed_handler().feeds(event));
        let feeds: Vec<_> = feeds.filter(|feed| feed.aggregate == spec.id).collect();
        for (rank, feed) in (1..).zip(feeds) {
            let feed = Feed {
                since: None,
                window_rank: Some(rank),
                ..feed
            };
            let (at, aggregate) = (
                simultaneous[0].occurred_at,
                turn.state.history.get(&spec.id),
            );
            if aggregate.is_some_and(|aggregate| aggregate.window_lacks(at, &feed)) {
                turn.record_feeds(at, vec![feed]);
            }
        }
    }
}
