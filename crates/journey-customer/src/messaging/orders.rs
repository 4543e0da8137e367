//! A customer's orders and refunds, and the message that has earned each of them.
//!
//! The customer keeps the latest orders, so that a refund, a late click or a merge can still change
//! what a message has earned.

mod attribution;

use std::sync::Arc;

use journey_types::{CustomerEvent, StoredFormat};

pub(crate) use self::attribution::attribute_after_merge;
pub(super) use self::attribution::record_touch;
use super::contact::fact::ContactFact;
use super::contact::order::Order;
use crate::journeys::{order_amount, order_id_of};
use crate::kernel::Turn;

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
    let Some((value_micros, currency)) = rules.and_then(|rules| order_amount(turn, rules, event))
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
