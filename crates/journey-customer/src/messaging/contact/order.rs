//! An order or a refund as the customer keeps it, with the message that has earned it.

use std::sync::Arc;

use journey_types::{Channel, ContentId, Currency, CustomerId, JourneyId, StepId, Timestamp};

use crate::journeys::ArmRef;
use crate::kernel::stored_constants::ORDERS_KEPT_MAX;
use crate::kernel::{Measure, RECORD_SIZE_BYTES};

/// The size of an order without its texts.
const ORDER_SIZE_BYTES: usize = 24;

/// An order or a refund.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    /// The event's `order_id`; empty if it has none.
    pub id: String,
    /// When the event occurred, or its arrival if that is earlier.
    pub occurred_at: Timestamp,
    /// The value in millionths. It is negative for a refund.
    pub value_micros: i64,
    /// The currency, if the event or a policy names one.
    pub currency: Option<Currency>,
    /// The member that takes the order along in a split; `None` for the person's own orders.
    pub member: Option<CustomerId>,
    /// The message that has earned the order. A refund has that of its order.
    pub attribution: Option<Arc<Attribution>>,
}

impl Order {
    /// Whether it is a refund.
    #[must_use]
    pub const fn is_refund(&self) -> bool {
        self.value_micros < 0
    }
}

impl Measure for Order {
    fn size_bytes(&self) -> usize {
        let member = self.member.as_ref().map_or(0, |id| id.as_str().len());
        ORDER_SIZE_BYTES + self.id.len() + member + self.attribution.size_bytes()
    }
}

/// A contact between a customer and a message, weakest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Touch {
    /// The message was sent.
    Sent,
    /// The customer opened the message.
    Open,
    /// The customer clicked a link in the message.
    Click,
}

impl Touch {
    /// Every kind, in the order of their stored numbers.
    pub const ALL: [Self; 3] = [Self::Sent, Self::Open, Self::Click];

    /// The name in policies and reports.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sent => "sent",
            Self::Open => "open",
            Self::Click => "click",
        }
    }
}

/// The message that has earned an order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attribution {
    /// The rule that has selected the message.
    pub touch: Touch,
    /// The time of that touch.
    pub touched_at: Timestamp,
    /// The journey or broadcast.
    pub journey: JourneyId,
    /// The content.
    pub content: ContentId,
    /// The step, if it is known.
    pub step: Option<StepId>,
    /// The channel.
    pub channel: Option<Channel>,
    /// The experiment arms for which the message counts.
    pub arms: Vec<ArmRef>,
}

impl Measure for Attribution {
    fn size_bytes(&self) -> usize {
        let names = self.journey.as_str().len() + self.content.as_str().len();
        (1 + self.arms.len()) * RECORD_SIZE_BYTES + names
    }
}

/// Adds orders after the known ones, and evicts those that arrived first. Part of `apply`.
pub(crate) fn append_orders(
    orders: &mut Vec<Arc<Order>>,
    added: impl IntoIterator<Item = Arc<Order>>,
) {
    orders.extend(added);
    orders.drain(..orders.len().saturating_sub(ORDERS_KEPT_MAX));
}
