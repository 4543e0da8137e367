//! Effects and places of instances, as a customer names them.

use journey_customer::kernel::PositionRef;
use journey_types::{EffectKey, InstanceNumber, Sequence};
use proptest::prelude::*;

use super::small_or_any;

/// As many as a position can name.
pub(crate) fn instance_number() -> impl Strategy<Value = InstanceNumber> {
    small_or_any().prop_map(|number| InstanceNumber::new(number >> 16))
}

pub(crate) fn effect() -> impl Strategy<Value = EffectKey> {
    let origin = prop_oneof![3 => Just(0), 1 => any::<u16>()];
    (origin, small_or_any()).prop_map(|(origin, number)| EffectKey {
        origin,
        sequence: Sequence::new(number >> 16),
    })
}

pub(crate) fn position() -> impl Strategy<Value = PositionRef> {
    let number = prop_oneof![Just(0), any::<u16>()];
    (instance_number(), number).prop_map(|(instance, number)| PositionRef { instance, number })
}
