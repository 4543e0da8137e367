//! Identifies one attempt to deliver an effect.

use journey_customer::OutboxRow;
use journey_partition::Dispatch;
use journey_types::{CustomerKey, EffectKey, Generation};

/// One attempt of one effect.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attempt {
    pub customer: CustomerKey,
    pub generation: Generation,
    pub effect: EffectKey,
    pub attempt: u32,
}

impl Attempt {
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
