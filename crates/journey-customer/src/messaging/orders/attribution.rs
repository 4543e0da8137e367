//! Last-touch attribution: an order belongs to the last click before it, else to the last open, else
//! to the last message sent.
//!
//! An attribution changes only for a better touch. The result therefore does not depend on the order
//! in which touches and orders arrive, and a new policy leaves earlier orders alone.

use std::ops::Range;
use std::sync::Arc;

use journey_model::{AttributionPolicy, Catalog};
use journey_types::{CustomerEvent, MessageStatus, StoredFormat, Timestamp};

use crate::kernel::Turn;
use crate::messaging::contact::TrackedMessage;
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::contact::history::recall;
use crate::messaging::contact::order::{Attribution, Order, Touch};
use crate::messaging::message::effect_named_by;

impl Attribution {
    const fn rank(&self) -> (Touch, Timestamp) {
        (self.touch, self.touched_at)
    }

    /// The best touch of a message for an order at this time.
    fn of(message: &TrackedMessage, ordered_at: Timestamp, catalog: &Catalog) -> Option<Self> {
        let policy = catalog.policies.attribution.as_deref();
        let policy = policy.unwrap_or(AttributionPolicy::DEFAULT);
        let details = message.details();
        let has_arrived = message.status <= MessageStatus::Delivered;
        let sent_at = details.sent_at.filter(|_| has_arrived);
        let rules = [
            (Touch::Click, policy.click, details.clicks.as_slice()),
            (Touch::Open, policy.open, details.opens.as_slice()),
            (Touch::Sent, policy.sent, sent_at.as_slice()),
        ];
        let (touch, touched_at) = rules.into_iter().find_map(|(touch, window, times)| {
            let last = times.iter().rfind(|at| **at <= ordered_at)?;
            (window.ms() > 0 && ordered_at.since(*last) <= window).then_some((touch, *last))
        })?;
        // A transactional message follows an action of the customer, so it has caused none.
        let plan = catalog.newest_plan(&message.journey);
        let plan = plan.filter(|_| !message.journey.is_transactional())?;
        (!policy.except.contains(&plan.policy.purpose)).then(|| Self {
            touch,
            touched_at,
            journey: message.journey.clone(),
            content: message.content.clone(),
            step: message.step.clone(),
            channel: message.channel.clone(),
            arms: message.arms.clone(),
        })
    }
}

/// Stores an open or a click with its message, and attributes the orders that occurred after it.
pub(in crate::messaging) fn record_touch(turn: &mut Turn<'_>, event: &CustomerEvent, touch: Touch) {
    let effect = effect_named_by(turn, event).filter(|effect| {
        turn.context.stored_format >= StoredFormat::ATTRIBUTION
            && turn.state.contact.messages.contains_key(effect)
    });
    let Some(effect) = effect else {
        return;
    };
    turn.record(ContactFact::MessageTouched {
        effect,
        touch,
        at: event.occurred_at.min(turn.stamp),
    });
    let message = Arc::clone(&turn.state.contact.messages[&effect]);
    for position in 0..turn.state.contact.orders.len() {
        if turn.state.contact.orders[position].occurred_at >= event.occurred_at {
            attribute(turn, position..position + 1, std::slice::from_ref(&message));
        }
    }
}

/// Attributes the order that has just been recorded.
pub(super) fn attribute_newest(turn: &mut Turn<'_>) {
    let n_orders = turn.state.contact.orders.len();
    let messages = all_messages(turn);
    attribute(turn, n_orders - 1..n_orders, &messages);
}

/// Attributes the orders of each side of a merge to the messages of the other side.
pub(crate) fn attribute_after_merge(turn: &mut Turn<'_>) {
    let n_orders = turn.state.contact.orders.len();
    if n_orders > 0 {
        let messages = all_messages(turn);
        attribute(turn, 0..n_orders, &messages);
    }
}

fn all_messages(turn: &mut Turn<'_>) -> Vec<Arc<TrackedMessage>> {
    let mut messages = Vec::new();
    if turn.state.contact.history.is_some() {
        messages.extend(recall::earlier_messages(turn).into_values());
    }
    messages.extend(turn.state.contact.messages.values().cloned());
    messages
}

/// Gives the orders at these positions to the best of these messages, unless they have a better one.
/// Every refund then follows its order.
fn attribute(turn: &mut Turn<'_>, positions: Range<usize>, messages: &[Arc<TrackedMessage>]) {
    let catalog = turn.context.catalog;
    for position in positions {
        let order = &turn.state.contact.orders[position];
        let messages = messages.iter().filter(|_| !order.is_refund());
        let touches =
            messages.filter_map(|message| Attribution::of(message, order.occurred_at, catalog));
        let best = touches.max_by_key(Attribution::rank);
        if best.as_ref().map(Attribution::rank)
            > order.attribution.as_deref().map(Attribution::rank)
        {
            replace(turn, position, best.map(Arc::new));
        }
    }
    for position in 0..turn.state.contact.orders.len() {
        let orders = &turn.state.contact.orders;
        let refund = &orders[position];
        if refund.is_refund()
            && let Some(order) = refund.refunded(orders)
            && order.attribution != refund.attribution
        {
            let attribution = order.attribution.clone();
            replace(turn, position, attribution);
        }
    }
}

/// The counters of a deleted journey are gone, so its orders are neither removed nor added.
fn replace(turn: &mut Turn<'_>, position: usize, attribution: Option<Arc<Attribution>>) {
    let old = Arc::clone(&turn.state.contact.orders[position]);
    let new = Arc::new(Order {
        attribution,
        ..Order::clone(&old)
    });
    let journeys = &turn.context.catalog.journeys;
    for (order, is_removed) in [(old, true), (new, false)] {
        if (order.attribution.as_ref()).is_some_and(|it| journeys.contains_key(&it.journey)) {
            turn.record(ContactFact::OrderAttributed {
                position: u32::try_from(position).unwrap_or(u32::MAX),
                order,
                is_removed,
            });
        }
    }
}
