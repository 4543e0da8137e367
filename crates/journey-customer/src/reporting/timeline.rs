//! The customer's latest timeline entries, encoded as phrases and packed into one buffer.
//!
//! As separate allocations, 32 lines would use four times the memory, and each turn's copy of the
//! customer would update a reference count per line.
//!
//! ```text
//!   line: stamp (zigzag varint), sequence (varint), flags (1: an instance follows, 2: for a merged
//!   identifier), instance (varint), length (varint), phrases
//! ```
//!
//! The packed form is also the stored form. Otherwise, decoding the lines would dominate the cost
//! of loading a customer.

pub(crate) mod items;
pub(crate) mod record;
mod segment;

use std::fmt;
use std::sync::Arc;

use journey_types::{
    InstanceNumber, Sequence, Timestamp, fill_length_prefix, push_varint, take_canonical_varint,
    unzigzag, zigzag,
};

pub use self::segment::TimelineMarks;
use super::phrases::{self, Phrase, Phrases};
use crate::identity::MergePeriod;
use crate::kernel::TimelineSegment;
use crate::kernel::limits::{TIMELINE_ENTRIES_MAX, TIMELINE_LINE_SIZE_BYTES_MAX};

/// A line of the customer's timeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimelineEntry {
    /// The stamp of the fact.
    pub stamp: Timestamp,
    /// The sequence number of the fact.
    pub sequence: Sequence,
    /// The instance it is about, if any.
    pub instance: Option<InstanceNumber>,
    /// The entry's description and reason, in the printer's compact form.
    pub text: Arc<str>,
}

/// The latest entries, oldest first, at most [`crate::kernel::limits::TIMELINE_ENTRIES_MAX`].
///
/// # Invariants
/// `packed` holds exactly `n_entries` whole lines. Every decision among the lines that `marks`
/// counts as closed is stored in a segment.
#[derive(Default)]
pub struct Timeline {
    packed: Vec<u8>,
    n_entries: u8,
    marks: TimelineMarks,
    /// Segments that may not be written to rows yet, by number. Not part of the logical state.
    unwritten: Vec<Arc<TimelineSegment>>,
}

/// The stored encoding of a line's body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TimelineForm {
    /// Plain text, as in stored format 1.
    Words,
    /// Phrases.
    Phrases,
}

const _: () = assert!(TIMELINE_ENTRIES_MAX <= 255, "they are counted in a byte");
/// Spare capacity in a copy of the lines. Each turn works on a copy and adds up to three or four.
const ROOM_SIZE_BYTES: usize = 128;

/// A borrowed view of a packed line.
struct Line<'a> {
    stamp: Timestamp,
    sequence: Sequence,
    instance: Option<InstanceNumber>,
    is_of_member: bool,
    said: &'a [u8],
}

/// The fields of a new line that precede its phrases.
#[derive(Clone, Copy)]
pub(crate) struct LineHead {
    /// The stamp of the fact.
    pub(crate) stamp: Timestamp,
    /// The sequence number of the fact.
    pub(crate) sequence: Sequence,
    /// The instance that the line is about, if any.
    pub(crate) instance: Option<InstanceNumber>,
    /// Whether the fact was recorded for a merged identifier.
    pub(crate) is_of_member: bool,
}

impl Timeline {
    /// How many lines there are.
    #[must_use]
    pub fn len(&self) -> usize {
        usize::from(self.n_entries)
    }

    /// Whether there are none.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.n_entries == 0
    }

    /// All lines as they are packed, to be stored.
    #[must_use]
    pub const fn packed(&self) -> &[u8] {
        self.packed.as_slice()
    }

    /// Decodes lines stored in the given form; `None` if the bytes are invalid.
    #[must_use]
    pub fn from_packed(packed: &[u8], form: TimelineForm) -> Option<Self> {
        let mut timeline = Self::default();
        let mut rest = packed;
        while !rest.is_empty() {
            let line = take_line(&mut rest)?;
            match form {
                TimelineForm::Words => {
                    let text = std::str::from_utf8(line.said).ok()?;
                    timeline.push_text(line.stamp, line.sequence, line.instance, text);
                }
                TimelineForm::Phrases if phrases::are_phrases(line.said) => {
                    timeline.n_entries = timeline.n_entries.checked_add(1)?;
                }
                TimelineForm::Phrases => return None,
            }
        }
        if form == TimelineForm::Phrases {
            timeline.packed = packed.to_vec();
        }
        let first = timeline.first_stamp();
        timeline.marks = TimelineMarks {
            complete_since: first.unwrap_or_default(),
            ..TimelineMarks::default()
        };
        (timeline.len() <= TIMELINE_ENTRIES_MAX).then_some(timeline)
    }

    /// Rebuilds a timeline from [`Self::packed`], [`Self::len`] and [`Self::marks`]. The lines are
    /// not validated, so they must come from this process.
    #[must_use]
    pub fn from_memory(packed: &[u8], n_entries: u8, marks: TimelineMarks) -> Self {
        Self {
            packed: with_room(packed),
            n_entries,
            marks,
            unwritten: Vec::new(),
        }
    }

    /// The size in memory.
    pub(crate) fn memory_size_bytes(&self) -> usize {
        let segments = self.unwritten.iter().map(|segment| segment.packed.len());
        self.size_bytes() + segments.sum::<usize>()
    }

    /// The stored size.
    #[must_use]
    pub const fn size_bytes(&self) -> usize {
        self.packed.len()
    }

    fn lines(&self) -> impl Iterator<Item = Line<'_>> {
        let mut rest = self.packed.as_slice();
        std::iter::from_fn(move || take_line(&mut rest))
    }

    /// The stamp of the oldest line.
    #[must_use]
    pub fn first_stamp(&self) -> Option<Timestamp> {
        self.lines().next().map(|line| line.stamp)
    }

    /// Lines, oldest first.
    pub fn iter(&self) -> impl Iterator<Item = TimelineEntry> + '_ {
        self.lines().map(|line| TimelineEntry {
            stamp: line.stamp,
            sequence: line.sequence,
            instance: line.instance,
            text: phrases::read(line.said).into(),
        })
    }

    /// Adds a plain text line, as in stored format 1.
    pub fn push_text(
        &mut self,
        stamp: Timestamp,
        sequence: Sequence,
        instance: Option<InstanceNumber>,
        text: &str,
    ) {
        let head = LineHead {
            stamp,
            sequence,
            instance,
            is_of_member: false,
        };
        self.append(head, usize::MAX, |out| {
            out.push(Phrase::Text, &[text.into()])
        });
    }

    /// Adds a line and evicts the oldest ones. Evicted decisions remain in segments.
    fn push(&mut self, head: LineHead, write: impl FnOnce(&mut Phrases)) {
        self.close_segment_if_due();
        self.append(head, TIMELINE_LINE_SIZE_BYTES_MAX, write);
    }

    /// Removes the lines of a period, except input under the customer's own id, because they may
    /// quote another person. The replica handles segments that are already stored in rows.
    pub fn remove_period(&mut self, stretch: &MergePeriod) {
        let (packed, n_closed) = (std::mem::take(&mut self.packed), self.marks.n_closed);
        for (line_idx, (stays, line)) in (0..).zip(sift(&packed, stretch)) {
            if stays {
                self.packed.extend_from_slice(line);
            } else {
                self.n_entries -= 1;
                self.marks.n_closed -= u8::from(line_idx < n_closed);
            }
        }
        let segments = self.unwritten.iter_mut();
        for segment in segments.filter(|segment| !TimelineSegment::is_of_messages(segment.number)) {
            let kept = sift(&segment.packed, stretch).filter(|(stays, _)| *stays);
            let kept: Vec<u8> = kept.flat_map(|(_, line)| line).copied().collect();
            if kept.len() < segment.packed.len() {
                *segment = Arc::new(TimelineSegment::new(segment.number, kept));
            }
        }
    }

    fn append(&mut self, head: LineHead, size_bytes_max: usize, write: impl FnOnce(&mut Phrases)) {
        let LineHead {
            stamp,
            sequence,
            instance,
            is_of_member,
        } = head;
        if self.is_empty() && self.marks.next_segment == 0 {
            self.marks.complete_since = stamp;
        }
        if self.len() == TIMELINE_ENTRIES_MAX {
            let mut rest = self.packed.as_slice();
            take_line(&mut rest).expect("only whole lines are packed");
            let n_taken = self.packed.len() - rest.len();
            self.packed.drain(..n_taken);
            self.n_entries -= 1;
            self.marks.n_closed = self.marks.n_closed.saturating_sub(1);
        }
        if self.packed.is_empty() {
            self.packed.reserve(ROOM_SIZE_BYTES);
        }
        push_varint(&mut self.packed, zigzag(stamp.unix_ms()));
        push_varint(&mut self.packed, sequence.get());
        let flags = u64::from(instance.is_some()) | u64::from(is_of_member) << 1;
        push_varint(&mut self.packed, flags);
        if let Some(instance) = instance {
            push_varint(&mut self.packed, instance.get());
        }
        // Reserves one byte for the length, which is enough for most lines.
        let length_at = self.packed.len();
        self.packed.push(0);
        let mut phrases = Phrases::after(std::mem::take(&mut self.packed), size_bytes_max);
        write(&mut phrases);
        self.packed = phrases.into_bytes();
        fill_length_prefix(&mut self.packed, length_at);
        self.n_entries += 1;
    }
}

/// Copies lines with spare capacity, so that a turn can append without reallocating.
fn with_room(lines: &[u8]) -> Vec<u8> {
    let mut copy = Vec::with_capacity(lines.len() + ROOM_SIZE_BYTES);
    copy.extend_from_slice(lines);
    copy
}

/// Each line as it is packed, and whether it stays when the stretch is left out.
fn sift<'a>(
    mut rest: &'a [u8],
    stretch: &'a MergePeriod,
) -> impl Iterator<Item = (bool, &'a [u8])> {
    std::iter::from_fn(move || {
        let before = rest;
        let line = take_line(&mut rest)?;
        let is_told = ["note", "event", "trait", "consent"].contains(&phrases::kind_of(line.said));
        let is_own = is_told && line.instance.is_none() && !line.is_of_member;
        let stays = is_own || !stretch.holds(line.sequence, line.stamp);
        Some((stays, &before[..before.len() - rest.len()]))
    })
}

/// Decodes the next line, if it is valid.
fn take_line<'a>(rest: &mut &'a [u8]) -> Option<Line<'a>> {
    let ms = unzigzag(take_canonical_varint(rest)?);
    let stamp = Timestamp::from_unix_ms(ms);
    if stamp.unix_ms() != ms {
        return None;
    }
    let sequence = Sequence::new(take_canonical_varint(rest)?);
    let flags = take_canonical_varint(rest)?;
    let instance = match flags {
        0 | 2 => None,
        1 | 3 => Some(InstanceNumber::new(take_canonical_varint(rest)?)),
        _ => return None,
    };
    let length = usize::try_from(take_canonical_varint(rest)?).ok()?;
    let (said, behind) = rest.split_at_checked(length)?;
    *rest = behind;
    Some(Line {
        stamp,
        sequence,
        instance,
        is_of_member: flags > 1,
        said,
    })
}

impl Clone for Timeline {
    fn clone(&self) -> Self {
        Self {
            packed: with_room(&self.packed),
            n_entries: self.n_entries,
            marks: self.marks,
            unwritten: self.unwritten.clone(),
        }
    }
}

/// Ignores `unwritten`, which is not part of the logical state.
impl PartialEq for Timeline {
    fn eq(&self, other: &Self) -> bool {
        self.packed == other.packed && self.marks == other.marks
    }
}

impl Eq for Timeline {}

impl fmt::Debug for Timeline {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self.iter()).finish()
    }
}

impl FromIterator<TimelineEntry> for Timeline {
    fn from_iter<I: IntoIterator<Item = TimelineEntry>>(entries: I) -> Self {
        let mut timeline = Self::default();
        for entry in entries {
            timeline.push_text(entry.stamp, entry.sequence, entry.instance, &entry.text);
        }
        timeline
    }
}

#[cfg(test)]
mod tests;
