//! Converts producers and watermarks to and from API messages.

use journey_proto::v1 as wire;
use journey_types::limits::{
    NOTE_SIZE_BYTES_MAX, REJECTED_PER_ADVANCE_MAX, REJECTED_TEXT_SIZE_BYTES_MAX,
    SOURCE_PARTITIONS_MAX,
};
use journey_types::{
    Advance, Position, Producer, ProducerId, RejectedRecord, Timestamp, Watermark,
};
use journey_wire::{timestamp_from_wire, timestamp_to_wire};

use crate::error::ServerError;
use crate::limits::ADVANCE_SIZE_BYTES_MAX;

pub(crate) fn producer_id(name: &str) -> Result<ProducerId, ServerError> {
    ProducerId::new(name).map_err(|error| ServerError::invalid("producer", error.to_string()))
}

pub(crate) fn position_from_wire(position: Option<wire::TrackPosition>) -> Position {
    let position = position.unwrap_or_default();
    Position {
        epoch: position.epoch,
        serial: position.serial,
        part: position.part,
        item: position.item,
    }
}

pub(crate) const fn position_to_wire(position: Position) -> wire::TrackPosition {
    wire::TrackPosition {
        epoch: position.epoch,
        serial: position.serial,
        part: position.part,
        item: position.item,
    }
}

pub(crate) fn watermark_from_wire(watermark: wire::Watermark) -> Watermark {
    Watermark {
        source_partition: watermark.track,
        next: position_from_wire(watermark.next),
        note: watermark.note,
    }
}

/// Converts a watermark for the API.
pub fn watermark_to_wire(watermark: Watermark) -> wire::Watermark {
    wire::Watermark {
        track: watermark.source_partition,
        next: Some(position_to_wire(watermark.next)),
        note: watermark.note,
    }
}

pub(crate) fn rejected_to_wire(record: &RejectedRecord) -> wire::SetAsideRecord {
    wire::SetAsideRecord {
        track: record.source_partition,
        position: Some(position_to_wire(record.position)),
        place: record.place.clone(),
        reason: record.reason.clone(),
        at: Some(timestamp_to_wire(record.at)),
    }
}

pub(super) fn producer_to_wire(name: &ProducerId, producer: &Producer) -> wire::Producer {
    let watermarks = producer
        .source_partitions
        .iter()
        .map(|(source_partition, it)| wire::Watermark {
            track: *source_partition,
            next: Some(position_to_wire(it.next)),
            note: it.note.clone(),
        });
    wire::Producer {
        name: name.to_string(),
        watermarks: watermarks.collect(),
        set_aside_total: producer.n_rejected,
        set_aside: producer.rejected.iter().map(rejected_to_wire).collect(),
    }
}

pub(super) fn advance_from_wire(request: &wire::AdvanceRequest) -> Result<Advance, ServerError> {
    let notes = request.watermarks.iter().map(|it| it.note.len());
    let texts = request.set_aside.iter();
    let texts = texts.map(|it| it.place.len().max(it.reason.len()));
    let (n_source_partitions, n_records) = (request.watermarks.len(), request.set_aside.len());
    let (note, text) = (notes.max().unwrap_or(0), texts.max().unwrap_or(0));
    let size_bytes = prost::Message::encoded_len(request);
    let bounds = [
        (
            "watermarks",
            "tracks",
            n_source_partitions,
            SOURCE_PARTITIONS_MAX,
        ),
        ("watermarks", "bytes in a note", note, NOTE_SIZE_BYTES_MAX),
        ("watermarks", "bytes", size_bytes, ADVANCE_SIZE_BYTES_MAX),
        ("set_aside", "records", n_records, REJECTED_PER_ADVANCE_MAX),
        (
            "set_aside",
            "bytes in a text",
            text,
            REJECTED_TEXT_SIZE_BYTES_MAX,
        ),
    ];
    if let Some((field, what, n, n_max)) = bounds.into_iter().find(|(.., n, n_max)| n > n_max) {
        let text = format!("has {n} {what}, at most {n_max} are allowed");
        return Err(ServerError::invalid(field, text));
    }
    let rejected = request.set_aside.iter().map(|record| RejectedRecord {
        source_partition: record.track,
        position: position_from_wire(record.position),
        place: record.place.clone(),
        reason: record.reason.clone(),
        at: record
            .at
            .as_ref()
            .map_or(Timestamp::EPOCH, timestamp_from_wire),
    });
    let watermarks = request.watermarks.iter().cloned();
    Ok(Advance {
        producer: producer_id(&request.producer)?,
        watermarks: watermarks.map(watermark_from_wire).collect(),
        rejected: rejected.collect(),
        forgets: request.forget,
    })
}
