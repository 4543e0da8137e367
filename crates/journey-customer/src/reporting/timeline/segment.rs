//! Decisions that are kept longer than the latest lines, for display only. They are grouped into
//! segments, each stored in its own row, which no turn reads.
//!
//! ```text
//!   latest lines (32, in the state) ──every 16──► decisions among them ──► segment ──► row
//! ```

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use journey_types::Timestamp;

use super::{Timeline, take_line};
use crate::kernel::limits::{TIMELINE_SEGMENT_LINES, TIMELINE_SEGMENT_SIZE_BYTES_MAX};
use crate::reporting::phrases::{self, Retention};

/// The decisions stored in one row. A segment is immutable, so it is safe to write its row again,
/// including during replay.
#[derive(Debug)]
pub struct TimelineSegment {
    /// Its number, which names its row.
    pub number: u64,
    /// Its lines, packed as those of a [`Timeline`].
    pub packed: Vec<u8>,
    is_written: AtomicBool,
}

/// A timeline's segment metadata.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TimelineMarks {
    /// The number of oldest lines that were already scanned for decisions.
    pub n_closed: u8,
    /// The number the next segment gets.
    pub next_segment: u64,
    /// The time since which every decision is in a segment or a line.
    pub complete_since: Timestamp,
}

impl TimelineSegment {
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

impl Timeline {
    /// The segment metadata to store with the lines.
    #[must_use]
    pub const fn marks(&self) -> TimelineMarks {
        self.marks
    }

    /// Attaches stored metadata; `None` if it is inconsistent with the lines.
    #[must_use]
    pub fn with_marks(mut self, marks: TimelineMarks) -> Option<Self> {
        self.marks = marks;
        (marks.n_closed <= self.n_entries).then_some(self)
    }

    /// The segments not yet marked as written, by number.
    pub fn segments_to_write(&self) -> impl Iterator<Item = &Arc<TimelineSegment>> {
        let segments = self.unwritten.iter();
        segments.filter(|segment| !segment.is_written())
    }

    /// Restores segments that were transferred with their customer.
    pub fn restore_segments(&mut self, segments: Vec<Arc<TimelineSegment>>) {
        self.unwritten = segments;
    }

    /// Copies new decisions to segments once there are enough new lines. Call before adding a line.
    pub(super) fn close_segment_if_due(&mut self) {
        if self.unwritten.first().is_some_and(|it| it.is_written()) {
            self.unwritten.retain(|segment| !segment.is_written());
        }
        if usize::from(self.n_entries - self.marks.n_closed) < TIMELINE_SEGMENT_LINES {
            return;
        }
        let mut kept = Vec::new();
        for decision in self.new_decisions() {
            if kept.len() + decision.len() > TIMELINE_SEGMENT_SIZE_BYTES_MAX {
                self.close_segment(std::mem::take(&mut kept));
            }
            kept.extend(decision);
        }
        self.close_segment(kept);
        self.marks.n_closed = self.n_entries;
    }

    fn close_segment(&mut self, packed: Vec<u8>) {
        if !packed.is_empty() {
            let segment = TimelineSegment::new(self.marks.next_segment, packed);
            self.unwritten.push(Arc::new(segment));
            self.marks.next_segment += 1;
        }
    }

    /// The unscanned lines to retain, in packed form. A line that every event can produce is
    /// skipped if an earlier one is identical.
    fn new_decisions(&self) -> Vec<Vec<u8>> {
        let mut decisions = Vec::new();
        let mut said_before: Vec<&[u8]> = Vec::new();
        let mut rest = self.packed.as_slice();
        for line_idx in 0..self.n_entries {
            let before = rest;
            let line = take_line(&mut rest).expect("only whole lines are packed");
            let packed = &before[..before.len() - rest.len()];
            let is_kept = match phrases::retention(line.said) {
                Retention::Never => continue,
                Retention::UnlessRepeated => !said_before.contains(&line.said),
                Retention::Always => true,
            };
            let fits = packed.len() <= TIMELINE_SEGMENT_SIZE_BYTES_MAX;
            if is_kept && fits && line_idx >= self.marks.n_closed {
                decisions.push(packed.to_vec());
            }
            said_before.push(line.said);
        }
        decisions
    }
}
