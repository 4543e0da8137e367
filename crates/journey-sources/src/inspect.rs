//! One record, read again from where it lies: nothing of its content is kept anywhere else.

use std::sync::Arc;

use bytes::Bytes;
use journey_model::LineProblem;
use journey_types::{CustomerEvent, Timestamp};

use crate::connect::connect;
use crate::decode::decode;
use crate::error::SourceError;
use crate::options::SourceOptions;
use crate::reader::{Content, blocking, in_time};

/// A record and what it gives.
#[derive(Debug, Clone)]
pub struct Inspected {
    /// As it lies there; of a directory, the path of the file and the line.
    pub content: Bytes,
    /// Each event, or why it is none.
    pub events: Vec<Result<CustomerEvent, LineProblem>>,
}

/// Reads the record at a place.
///
/// # Errors
/// When the source cannot be asked, or has nothing there.
///
/// # Cancel safety
/// Safe.
pub async fn inspect(
    options: &Arc<SourceOptions>,
    place: &str,
    now: Timestamp,
) -> Result<Inspected, SourceError> {
    let mut reader = in_time(connect(options)).await?;
    let records = in_time(reader.find(place)).await?;
    let Some(first) = records.first() else {
        let reason = format!("{} has no record at {place}", options.kind);
        return Err(SourceError::Failed(reason));
    };
    let content = match &first.content {
        Content::Raw { value, .. } => value.clone(),
        Content::Read(_) => first.place.clone().into(),
    };
    let options = Arc::clone(options);
    let items = blocking(move || decode(&options.format, records, now)).await?;
    let events = items.into_iter().map(|item| item.event.map(|it| it.event));
    Ok(Inspected {
        content,
        events: events.collect(),
    })
}
