//! Producers that number their events.

use bytes::Bytes;
use journey_types::{Advance, Position, RejectedRecord, Taken, Watermark};

use super::{at, batch_of, id};
use crate::journal::Record;
use crate::{Control, encode_checkpoint, encode_entry};

pub(super) fn all() -> Vec<(&'static str, Bytes)> {
    let position = |serial| Position {
        epoch: 1,
        serial,
        part: 2,
        item: 3,
    };
    let advance = Advance {
        producer: id("orders"),
        watermarks: vec![Watermark {
            source_partition: 4,
            next: position(300),
            note: "topic orders".to_owned(),
        }],
        rejected: vec![RejectedRecord {
            source_partition: 4,
            position: position(299),
            place: "4/299".to_owned(),
            reason: "not_json".to_owned(),
            at: at(1_700_000_000_500),
        }],
        forgets: false,
    };
    let taken = Taken {
        producer: id("orders"),
        source_partition: 4,
        position: position(301),
    };
    let mut control = Control::default();
    control.producers.advance(&advance);
    control.producers.take(&taken);
    let checkpoint = encode_checkpoint(&control, None);
    assert_eq!(crate::decode_checkpoint(&checkpoint).unwrap().0, control);
    let entry = |record| encode_entry(&batch_of(record));
    vec![
        ("producer_advanced", entry(Record::Advanced(advance))),
        ("position_taken", entry(Record::Taken(taken))),
        ("control_with_producers", checkpoint),
    ]
}
