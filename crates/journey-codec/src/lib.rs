//! The stored format: encodes and decodes journal entries and state rows. No other crate defines
//! this encoding.
//!
//! This crate never accesses storage and never makes decisions.
//!
//! ```text
//!   Fact, CustomerState, counts, Control ◄──► version byte + protobuf (journey.durable.v1)
//! ```
//!
//! Entry points: [`encode_entry`] and [`encode_customer`]. `proto/journey/durable/v1` describes the
//! same format as a protobuf schema.

mod journal;

mod entry;
mod fact;

mod customer;

mod control;
mod counts;
mod moves;
mod series;

mod hash;

mod error;
pub mod limits;
mod producers;
mod stored;

mod customer_event;
mod value;
mod wire;

#[cfg(test)]
mod arbitrary;
#[cfg(test)]
mod golden;

pub use control::{Control, Held, decode_checkpoint, encode_checkpoint};
pub use counts::{decode_counts, encode_counts};
pub use customer::{
    CustomerRows, Head, HeadList, IndexEntry, Outline, PART_ID_SIZE_BYTES, PackedCustomer, PartId,
    PartRow, decode_customer, decode_head, decode_head_key, decode_id_segment,
    decode_message_segment, decode_state, decode_timeline_segment, encode_and_hash_customer,
    encode_customer, encode_id_segment, encode_message_segment, encode_state,
    encode_timeline_segment,
};
pub use customer_event::{decode_event, decode_event_name, encode_event, encode_event_in};
pub use entry::{BatchWriter, decode_entry, encode_entry, record_size_bytes};
pub use error::CodecError;
pub use fact::{decode_relay_message, encode_relay_message};
pub use hash::{HASH_VERSION, HashChain, control_hash, counts_hash, state_hash};
pub use journal::{BackupMarked, Batch, CatalogAdopted, JournalEntry, Record, SessionOpened, Turn};
pub use moves::{
    Arrival, Census, Departure, ExportPosition, Handover, Import, MoveRecord, MoveStep,
    MovedCustomer, Moves, Swept, decode_move, encode_move,
};
pub use series::{decode_series_day, encode_series_day};
pub use stored::FORMAT_VERSION;
