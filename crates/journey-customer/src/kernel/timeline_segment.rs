//! A part of a customer's past that is stored in its own row, outside the state.

use std::sync::atomic::{AtomicBool, Ordering};

/// The decisions or the messages that are stored in one row. A segment is immutable, so it is safe
/// to write its row again, including during replay.
#[derive(Debug)]
pub struct TimelineSegment {
    /// Its number, which names its row.
    pub number: u64,
    /// Its lines, packed as those of a timeline, or a block of messages.
    pub packed: Vec<u8>,
    is_written: AtomicBool,
}

impl TimelineSegment {
    /// Set in the number of each segment of the message history.
    pub const MESSAGES_BIT: u64 = 1 << 63;

    /// Whether the segment with this number belongs to the message history.
    #[must_use]
    pub const fn is_of_messages(number: u64) -> bool {
        number >= Self::MESSAGES_BIT
    }

    /// Creates a segment that is not marked as written.
    #[must_use]
    pub const fn new(number: u64, packed: Vec<u8>) -> Self {
        Self {
            number,
            packed,
            is_written: AtomicBool::new(false),
        }
    }

    /// Marks the segment as stored in its row. A state drops it when the next line is added.
    pub fn mark_written(&self) {
        self.is_written.store(true, Ordering::Release);
    }

    /// Whether the segment is known to be stored in its row.
    #[must_use]
    pub fn is_written(&self) -> bool {
        self.is_written.load(Ordering::Acquire)
    }
}
