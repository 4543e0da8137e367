//! Decisions that are kept longer than the latest lines, for people alone: closed into segments,
//! each a row of its own, which no turn reads.
//!
//! ```text
//!   latest lines (32, in the state) ──every 16──► decisions among them ──► segment ──► row
//! ```

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use journey_types::Timestamp;

use super::{Timeline, take_line};
use crate::limits::{TIMELINE_SEGMENT_LINES, TIMELINE_SEGMENT_SIZE_BYTES_MAX};
use crate::phrases::{self, Retention};

/// Decisions that lie in one row. Those of a number never change, so a row may be written again, by
/// a replay too.
#[derive(Debug)]
pub struct TimelineSegment {
    /// Its number, which names its row.
    pub number: u64,
    /// Its lines, packed as those of a [`Timeline`].
    pub packed: Vec<u8>,
    is_written: AtomicBool,
}

/// What a timeline knows of its segments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TimelineMarks {
    /// How many of the oldest lines have been looked through for decisions.
    pub n_closed: u8,
    /// The number the next segment gets.
    pub next_segment: u64,
    /// From when on every decision is in a segment or a line.
    pub complete_since: Timestamp,
}

impl TimelineSegment {
    /// A segment that no row is known to hold.
    #[must_use]
    pub const fn new(number: u64, packed: Vec<u8>) -> Self {
        Self {
            number,
            packed,
            is_written: AtomicBool::new(false),
        }
    }

    /// Notes that its row holds it: states let go of it with the next line.
    pub fn mark_written(&self) {
        self.is_written.store(true, Ordering::Release);
    }

    /// Whether its row is known to hold it.
    #[must_use]
    pub fn is_written(&self) -> bool {
        self.is_written.load(Ordering::Acquire)
    }
}

impl Timeline {
    /// What is known of segments, to be stored beside the lines.
    #[must_use]
    pub const fn marks(&self) -> TimelineMarks {
        self.marks
    }

    /// The same lines with what was stored beside them; `None` where that does not fit them.
    #[must_use]
    pub fn with_marks(mut self, marks: TimelineMarks) -> Option<Self> {
        self.marks = marks;
        (marks.n_closed <= self.n_entries).then_some(self)
    }

    /// Segments that are known to lie in no row yet, by number.
    pub fn segments_to_write(&self) -> impl Iterator<Item = &Arc<TimelineSegment>> {
        let segments = self.unwritten.iter();
        segments.filter(|segment| !segment.is_written())
    }

    /// Takes in segments that travelled with their customer.
    pub fn restore_segments(&mut self, segments: Vec<Arc<TimelineSegment>>) {
        self.unwritten = segments;
    }

    /// Before a line is added: once enough lines are new, the decisions among them go where they
    /// are kept.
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

    /// The lines not looked through yet that are to be kept, each as it is packed. What says
    /// exactly what an earlier one says is not kept again where it comes with every event.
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
