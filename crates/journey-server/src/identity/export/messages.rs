//! The message history and the attributed orders in an export.

use journey_customer::kernel::CustomerState;
use journey_node::node::Node;
use journey_types::{Amount, Value};

use super::{object, optional, text, was_split};

/// Every message of the customer, oldest first.
pub(super) fn history(node: &Node, state: &CustomerState) -> Value {
    let catalog = node.catalog();
    let messages = state.all_messages(catalog.within(&state.key.workspace), node.now());
    let mut messages: Vec<_> = messages.into_values().collect();
    messages.sort_by_key(|message| message.created_at);
    let may_quote_other = was_split(state);
    let own =
        |value: String| optional(Some(value).filter(|own| !own.is_empty() && !may_quote_other));
    let messages = messages.iter().map(|message| {
        let details = message.details();
        let version = Some(details.content_version.get()).filter(|version| *version > 0);
        object([
            ("journey", text(&message.journey)),
            ("content", text(&message.content)),
            ("content_version", optional(version)),
            ("channel", optional(message.channel.as_ref())),
            ("subject", own(message.subject())),
            ("address", own(details.address.clone())),
            ("status", text(message.status)),
            ("since", text(message.since)),
            ("sent_at", optional(details.sent_at)),
            ("delivered_at", optional(details.delivered_at)),
            ("opened_at", optional(details.opened_at)),
            ("clicked_at", optional(details.clicked_at)),
        ])
    });
    Value::List(messages.collect())
}

/// The customer's latest orders and refunds, each with the message that has earned it.
pub(super) fn orders(state: &CustomerState) -> Value {
    let orders = state.contact.orders.iter().map(|order| {
        let attribution = order.attribution.as_deref();
        object([
            (
                "order_id",
                optional(Some(&order.id).filter(|id| !id.is_empty())),
            ),
            ("occurred_at", text(order.occurred_at)),
            (
                "value",
                text(Amount::from_micros(order.value_micros.into())),
            ),
            ("currency", optional(order.currency)),
            ("journey", optional(attribution.map(|to| &to.journey))),
            ("content", optional(attribution.map(|to| &to.content))),
            ("touch", optional(attribution.map(|to| to.touch.as_str()))),
        ])
    });
    Value::List(orders.collect())
}
