//! A customer's orders and refunds, and the message that has earned each of them.
//!
//! The customer keeps the latest orders, so that a refund, a late click or a merge can still change
//! what a message has earned.

mod attribution;

use std::sync::Arc;

use journey_model::OrderRule;
use journey_types::{Currency, CustomerEvent, StoredFormat};

pub(crate) use self::attribution::attribute_after_merge;
pub(super) use self::attribution::record_touch;
use super::contact::fact::ContactFact;
use super::contact::order::Order;
use crate::journeys::{currency_of, micros_of, order_id_of};
use crate::kernel::{EvaluationSubject, Turn};

impl Order {
    /// The order that this refund belongs to: the one with its id, or without an id the last before it.
    fn refunded<'o>(&self, orders: &'o [Arc<Self>]) -> Option<&'o Arc<Self>> {
        let candidates = orders.iter().filter(|order| match self.id.as_str() {
            _ if order.is_refund() => false,
            "" => order.occurred_at <= self.occurred_at,
            id => order.id == id,
        });
        candidates.max_by_key(|order| order.occurred_at)
    }
}

/// Counts the event if it is an order or a refund. Call it after the event has reached its goals.
pub(crate) fn record_order(turn: &mut Turn<'_>, event: &CustomerEvent) {
    let catalog = turn.context.catalog;
    let rules = catalog.order_rules.get(&event.name);
    let rules = rules.filter(|_| turn.context.stored_format >= StoredFormat::ATTRIBUTION);
    let Some((value_micros, currency)) = rules.and_then(|rules| amount_of(turn, rules, event))
    else {
        return;
    };
    let (identity, orders) = (&turn.state.identity, &turn.state.contact.orders);
    let mut order = Order {
        id: order_id_of(event),
        occurred_at: event.occurred_at.min(turn.stamp),
        value_micros,
        currency,
        member: identity.speaker.clone(),
        attribution: None,
    };
    let refunded = order.refunded(orders);
    if !order.is_refund() && !order.id.is_empty() && refunded.is_some() {
        // Two systems have reported the same order.
        return;
    }
    if let Some(whole) = refunded.filter(|whole| !order.id.is_empty() && whole.value_micros > 0) {
        // A refund that is reported twice cannot take more than the order was worth.
        let parts = orders.iter().filter(|other| other.id == whole.id);
        let left_micros = parts.fold(0_i64, |sum, part| sum.saturating_add(part.value_micros));
        if left_micros <= 0 {
            return;
        }
        order.value_micros = value_micros.max(-left_micros);
    }
    let inherited = refunded
        .filter(|_| order.is_refund())
        .and_then(|order| order.currency);
    order.currency = currency.or(inherited).or(catalog.policies.currency);
    turn.record(ContactFact::OrderRecorded {
        totals: catalog.totals_id(&turn.state.key.workspace),
        order: Arc::new(order),
    });
    attribution::attribute_newest(turn);
}

/// Whether an earlier event of the same name has reported this order. Such a repeat reaches no goal.
pub(crate) fn is_repeated_order(turn: &Turn<'_>, event: &CustomerEvent) -> bool {
    let id = order_id_of(event);
    let mut orders = turn.state.contact.orders.iter();
    if id.is_empty() || !orders.any(|order| order.id == id) {
        return false;
    }
    let rules = turn.context.catalog.order_rules.get(&event.name);
    let is_this_order = |other: &CustomerEvent| {
        let amount = || amount_of(turn, rules?, other);
        other.name == event.name
            && order_id_of(other) == id
            && amount().is_some_and(|(micros, _)| micros >= 0)
    };
    let recent = turn.state.identity.merges.recent.iter();
    let mut earlier = recent.take_while(|recent| !recent.is_copy_of(event));
    is_this_order(event) && earlier.any(|recent| is_this_order(&recent.event))
}

/// The value of an order in millionths, with the currency that its event names for it.
fn amount_of(
    turn: &Turn<'_>,
    rules: &[OrderRule],
    event: &CustomerEvent,
) -> Option<(i64, Option<Currency>)> {
    let subject = EvaluationSubject::default().with_event(event);
    let by_rule = rules.iter().find_map(|rule| match rule {
        OrderRule::Property { path, is_refund } => {
            let mut names = path.split('.');
            let first = names.next().and_then(|name| event.properties.get(name));
            let value = names.fold(first, |value, name| value?.field(name));
            let micros = value.and_then(|value| micros_of(value).ok()).unwrap_or(0);
            let micros = if *is_refund { -micros.abs() } else { micros };
            (micros != 0 || !is_refund).then(|| (micros, currency_of(event)))
        }
        OrderRule::Goal(goal) if !turn.passes(goal.reached_by.condition.as_ref(), subject) => None,
        OrderRule::Goal(goal) => Some(match goal.value_expression() {
            Some(value) => (
                micros_of(&turn.evaluate(value, subject).ok()?).ok()?,
                currency_of(event),
            ),
            None => (goal.constant_value_micros(), None),
        }),
    });
    // A goal that reads its instance has a value only if the event has reached it.
    by_rule.or_else(|| {
        let recent = turn.state.identity.merges.recent.last();
        let reached = &recent.filter(|recent| recent.is_copy_of(event))?.goals;
        let valued = reached.iter().find(|goal| goal.value_micros != 0)?;
        let is_by_goals = matches!(rules, [OrderRule::Goal(_), ..]);
        is_by_goals.then(|| (valued.value_micros, currency_of(event)))
    })
}
