//! Maps that a customer's state packs for memory, stored as ordinary maps.

use journey_customer::kernel::PackedMap;

use crate::wire::field::{Field, Plain, read_entry};
use crate::wire::{Fault, Wire, Writer};

impl<K: Plain + Ord, V: Field> Field for PackedMap<K, V> {
    fn write(&self, number: u32, out: &mut Writer<'_>) {
        for (key, value) in self.iter() {
            out.message(number, |out| {
                key.write(1, out);
                value.write(2, out);
            });
        }
    }

    fn read(slot: &mut Option<Self>, wire: Wire<'_>) -> Result<(), Fault> {
        let (key, value) = read_entry(wire)?;
        slot.get_or_insert_default().insert(key, value);
        Ok(())
    }

    fn absent() -> Option<Self> {
        Some(Self::new())
    }
}
