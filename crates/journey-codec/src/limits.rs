//! Limits of the stored format.

use journey_types::limits::VALUE_DEPTH_MAX;

/// Maximum nesting depth of lists and maps in a stored value. Ingestion limits events to
/// [`VALUE_DEPTH_MAX`], but computed traits and variables may wrap an event's value a few more
/// times. Decoding recurses once per level, so the limit also bounds stack use on malicious input.
/// Decoding a deeper value fails, and encoding one panics.
pub const STORED_VALUE_DEPTH_MAX: u8 = 64;

const _: () = assert!(
    VALUE_DEPTH_MAX < STORED_VALUE_DEPTH_MAX as usize,
    "every value that is let in can be stored"
);
