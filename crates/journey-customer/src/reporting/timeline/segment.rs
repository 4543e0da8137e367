//! Decisions that are kept longer than the latest lines, for display only. They are grouped into
//! segments, each stored in its own row, which no turn reads.
//!
//! ```text
//!   latest lines (32, in the state) ──every 16──► decisions among them ──► segment ──► row
//! ```
//!
//! The segments of the message history take the same way to rows, snapshots and backups. Their
//! numbers have [`TimelineSegment::MESSAGES_BIT`].

use std::sync::Arc;

use journey_types::Timestamp;

use super::{Timeline, take_line};
use crate::kernel::TimelineSegment;
use crate::kernel::limits::{TIMELINE_SEGMENT_LINES, TIMELINE_SEGMENT_SIZE_BYTES_MAX};
use crate::reporting::phrases::{self, Retention};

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

    /// Holds a segment of the message history until it is written.
    pub(crate) fn attach(&mut self, segment: TimelineSegment) {
        self.unwritten.push(Arc::new(segment));
    }

    /// Drops the segments of a message history that was replaced. An empty segment that no state
    /// refers to makes the next checkpoint remove their rows.
    pub(crate) fn discard_message_segments(&mut self) {
        let segments = &mut self.unwritten;
        segments.retain(|segment| !TimelineSegment::is_of_messages(segment.number));
        self.attach(TimelineSegment::new(
            TimelineSegment::MESSAGES_BIT,
            Vec::new(),
        ));
    }

    /// Removes all lines and decisions.
    pub(crate) fn clear(&mut self) {
        let mut unwritten = std::mem::take(self).unwritten;
        unwritten.retain(|segment| TimelineSegment::is_of_messages(segment.number));
        self.unwritten = unwritten;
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
