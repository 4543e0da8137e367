//! Identifies one attempt to deliver an effect.

use journey_customer::messaging::OutboxRow;
use journey_partition::Dispatch;
use journey_types::{CustomerKey, EffectKey, Generation};

/// One attempt of one effect.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attempt {
    /// The customer that emitted the effect.
    pub customer: CustomerKey,
    /// The customer's generation.
    pub generation: Generation,
    /// The effect's key within the customer.
    pub effect: EffectKey,
    /// The number of the attempt.
    pub attempt: u32,
}

impl Attempt {
    /// The attempt that a dispatch starts.
    pub fn of(dispatch: &Dispatch) -> Self {
        let OutboxRow {
            generation,
            effect,
            attempt,
            ..
        } = *dispatch.row;
        let customer = dispatch.customer.clone();
        Self {
            customer,
            generation,
            effect,
            attempt,
        }
    }
}
