//! Opens the reader for the configured kind of source.

use crate::error::SourceError;
use crate::options::{SourceKind, SourceOptions};
use crate::reader::Reader;
use crate::{folder, kafka, nats, postgres};

/// Connects to the source.
pub(crate) async fn connect(options: &SourceOptions) -> Result<Box<dyn Reader>, SourceError> {
    Ok(match &options.kind {
        SourceKind::Kafka {
            connection,
            topic,
            sasl,
        } => Box::new(kafka::Topic::open(connection, topic, *sasl).await?),
        SourceKind::Nats {
            connection,
            stream,
            subjects,
        } => Box::new(nats::Stream::open(connection, stream, subjects).await?),
        SourceKind::Postgres {
            connection,
            database,
            table,
        } => Box::new(postgres::Outbox::open(connection, database, table).await?),
        SourceKind::Folder { path, rest } => {
            Box::new(folder::Folder::new(path, *rest, options.format.clone()))
        }
    })
}
