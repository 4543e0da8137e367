//! Encodes the timeline: its packed lines, the metadata of its decision segments, and the segments.

use bytes::Bytes;
use journey_customer::messaging::MessageBlock;
use journey_customer::reporting::{Timeline, TimelineForm, TimelineMarks};

use super::part::OneRow;
use crate::error::CodecError;
use crate::stored;
use crate::wire::field::{Field, Plain};
use crate::wire::message::{Message as _, message};
use crate::wire::{Fault, Fields, Wire, Writer};

const NAME: &str = "Timeline";
/// The field for lines in the `Phrases` form.
const PHRASES: u32 = 2;

/// The bytes of a segment's row, from its packed lines.
#[must_use]
pub fn encode_timeline_segment(packed: &[u8]) -> Bytes {
    stored::encode(None, |out| out.length_led(PHRASES, packed))
}

/// Reads what [`encode_timeline_segment`] wrote.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_timeline_segment(bytes: &[u8]) -> Result<Timeline, CodecError> {
    let mut lines = Timeline::default();
    lines.read_row(stored::fields(bytes, NAME, None)?)?;
    Ok(lines)
}

/// The row of a segment of the message history.
struct MessageSegment {
    block: MessageBlock,
}

message! {
    MessageSegment as "MessageSegment" {
        1 => block,
    }
}

/// The bytes of a row of the message history.
#[must_use]
pub fn encode_message_segment(block: MessageBlock) -> Bytes {
    stored::encode(None, |out| MessageSegment { block }.write_fields(out))
}

/// Reads what [`encode_message_segment`] wrote.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_message_segment(bytes: &[u8]) -> Result<MessageBlock, CodecError> {
    let fields = stored::fields(bytes, MessageSegment::NAME, None)?;
    MessageSegment::read_fields(fields).map(|segment| segment.block)
}

impl OneRow for Timeline {
    fn is_there(&self) -> bool {
        !self.is_empty()
    }

    fn write_row(&self, out: &mut Writer<'_>) {
        out.length_led(PHRASES, self.packed());
        let marks = self.marks();
        marks.n_closed.write(3, out);
        marks.next_segment.write(4, out);
        // Omitted if it equals the first line's timestamp.
        if self.first_stamp() != Some(marks.complete_since) {
            marks.complete_since.put(5, out);
        }
    }

    fn read_row(&mut self, mut fields: Fields<'_>) -> Result<(), CodecError> {
        let (mut n_closed, mut next_segment, mut since) = (None, None, None);
        while let Some((field, wire)) = fields.next(NAME)? {
            match field {
                // The encoding of format 1.
                1 => lines(wire, TimelineForm::Words).map(|lines| *self = lines),
                PHRASES => lines(wire, TimelineForm::Phrases).map(|lines| *self = lines),
                3 => Field::read(&mut n_closed, wire),
                4 => Field::read(&mut next_segment, wire),
                5 => Field::read(&mut since, wire),
                field => {
                    let message = NAME;
                    return Err(CodecError::UnknownField { message, field });
                }
            }
            .map_err(|fault| fault.at(NAME, field))?;
        }
        let marks = TimelineMarks {
            n_closed: n_closed.unwrap_or(0),
            next_segment: next_segment.unwrap_or(0),
            complete_since: since.unwrap_or(self.marks().complete_since),
        };
        let marked = std::mem::take(self).with_marks(marks);
        let marked = marked
            .ok_or_else(|| Fault::new("the count of closed lines exceeds the number of lines"));
        *self = marked.map_err(|fault| fault.at(NAME, 3))?;
        Ok(())
    }
}

fn lines(wire: Wire<'_>, form: TimelineForm) -> Result<Timeline, Fault> {
    let read = Timeline::from_packed(wire.bytes()?, form);
    read.ok_or_else(|| Fault::new("invalid packed timeline lines"))
}
