//! The layout: which partition owns each slot, and how far a resize has come.
//!
//! The layout is one setting of the metadata group, which changes only by compare-and-set. A cluster
//! that was never resized has no such setting.

mod current;
mod founding;
mod record;
mod state;

pub use current::{CurrentLayout, LayoutUpdates};
pub use founding::{found_groups, has_voters, is_founder};
pub use record::{decode_slots, encode_slots};
pub use state::{Layout, MovePhase, Resize, ResizeWait};

#[cfg(test)]
mod tests;
