//! Reads one record again from the source, because its content is not stored anywhere else.

use std::sync::Arc;

use bytes::Bytes;
use journey_model::LineProblem;
use journey_types::{CustomerEvent, Timestamp};

use crate::connect::connect;
use crate::decode::decode;
use crate::error::SourceError;
use crate::options::SourceOptions;
use crate::reader::{Content, blocking, with_timeout};

/// A record and its decoded events.
#[derive(Debug, Clone)]
pub struct Inspected {
    /// The raw content. For a directory source, the file path and line number.
    pub content: Bytes,
    /// Each event, or the reason why it is invalid.
    pub events: Vec<Result<CustomerEvent, LineProblem>>,
}

/// Reads the record at `place`.
///
/// # Errors
/// If the source is unreachable or has no such record.
///
/// # Cancel safety
/// Safe.
pub async fn inspect(
    options: &Arc<SourceOptions>,
    place: &str,
    now: Timestamp,
) -> Result<Inspected, SourceError> {
    let mut reader = with_timeout(connect(options)).await?;
    let records = with_timeout(reader.find(place)).await?;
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
