//! Composite keys within a customer: a number and a qualifier (a position's number or an effect's
//! origin). The qualifier is in the high bits, so with qualifier 0, the only one that most
//! customers have, the key is stored as the plain number.

use journey_customer::kernel::PositionRef;
use journey_types::{EffectKey, InstanceNumber, Sequence};

use crate::wire::field::Plain;
use crate::wire::{Fault, Wire, Writer};

/// Bits of the number: more than any customer will ever have instances or facts.
const NUMBER_BITS: u32 = 48;

/// A number with a qualifier.
pub(crate) trait Place: Copy {
    /// Packs both into one integer.
    fn to_bits(self) -> u64;
    /// Reverses [`Self::to_bits`].
    fn from_bits(bits: u64) -> Self;
}

fn joined(number: u64, of: u16) -> u64 {
    assert!(
        number >> NUMBER_BITS == 0,
        "{number} takes more than {NUMBER_BITS} bits"
    );
    u64::from(of) << NUMBER_BITS | number
}

fn parted(bits: u64) -> (u64, u16) {
    let of = u16::try_from(bits >> NUMBER_BITS).expect("sixteen bits are left");
    (bits & ((1 << NUMBER_BITS) - 1), of)
}

impl Place for PositionRef {
    fn to_bits(self) -> u64 {
        joined(self.instance.get(), self.number)
    }

    fn from_bits(bits: u64) -> Self {
        let (instance, number) = parted(bits);
        Self {
            instance: InstanceNumber::new(instance),
            number,
        }
    }
}

impl Place for EffectKey {
    fn to_bits(self) -> u64 {
        joined(self.sequence.get(), self.origin)
    }

    fn from_bits(bits: u64) -> Self {
        let (sequence, origin) = parted(bits);
        Self {
            origin,
            sequence: Sequence::new(sequence),
        }
    }
}

macro_rules! places {
    ($($place:ty),*) => {$(
        impl Plain for $place {
            fn put(&self, number: u32, out: &mut Writer<'_>) {
                out.varint(number, self.to_bits());
            }

            fn take(wire: Wire<'_>) -> Result<Self, Fault> {
                wire.varint().map(Self::from_bits)
            }

            fn implied() -> Option<Self> {
                Some(Self::from_bits(0))
            }

            fn is_implied(&self) -> bool {
                self.to_bits() == 0
            }
        }
    )*};
}
places!(PositionRef, EffectKey);
