//! Events as a Parquet file, a row each.

use std::io::Write;
use std::sync::Arc;

use parquet::basic::Compression;
use parquet::data_type::{BoolType, ByteArrayType, Int64Type};
use parquet::file::metadata::KeyValue;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::{SerializedFileWriter, SerializedRowGroupWriter};
use parquet::schema::parser::parse_message_type;
use prost::Message as _;

use super::archive_reader::{ArchiveReader, Received};
use crate::export_file::write_column;

/// What the rows of a group take in memory until it is written: about 100,000 small events.
const ROW_GROUP_SIZE_BYTES: usize = 32 * 1024 * 1024;

const SCHEMA: &str = "message event {
    REQUIRED BYTE_ARRAY workspace (STRING);
    REQUIRED BYTE_ARRAY customer_id (STRING);
    REQUIRED BYTE_ARRAY source (STRING);
    REQUIRED BYTE_ARRAY id (STRING);
    REQUIRED BYTE_ARRAY name (STRING);
    OPTIONAL BYTE_ARRAY channel (STRING);
    OPTIONAL BYTE_ARRAY device (STRING);
    REQUIRED BYTE_ARRAY properties (JSON);
    REQUIRED INT64 occurred_at (TIMESTAMP(MILLIS,true));
    REQUIRED INT64 received_at (TIMESTAMP(MILLIS,true));
    REQUIRED BOOLEAN history;
}";

/// The columns of texts, in the order of the schema.
const TEXTS: [fn(&Received) -> &str; 8] = [
    |row| &row.event.workspace,
    |row| &row.event.customer_id,
    |row| &row.event.source,
    |row| &row.event.id,
    |row| &row.event.name,
    |row| &row.event.channel,
    |row| &row.event.device,
    |row| &row.event.properties_json,
];

pub(super) async fn write(
    reader: &mut ArchiveReader,
    out: impl Write + Send,
) -> anyhow::Result<()> {
    let schema = Arc::new(parse_message_type(SCHEMA)?);
    let properties = WriterProperties::builder().set_compression(Compression::SNAPPY);
    let mut file = SerializedFileWriter::new(out, schema, Arc::new(properties.build()))?;
    loop {
        let (mut rows, mut size_bytes) = (Vec::new(), 0);
        while size_bytes < ROW_GROUP_SIZE_BYTES
            && let Some(row) = reader.next().await?
        {
            size_bytes += size_of::<Received>() + row.event.encoded_len();
            rows.push(row);
        }
        if rows.is_empty() {
            break;
        }
        write_group(file.next_row_group()?, &rows)?;
    }
    if let Some(since) = reader.complete_since() {
        file.append_key_value_metadata(KeyValue::new(
            "complete_since".to_owned(),
            since.to_string(),
        ));
    }
    Ok(file.into_inner()?.flush()?)
}

fn write_group(
    mut group: SerializedRowGroupWriter<'_, impl Write + Send>,
    rows: &[Received],
) -> anyhow::Result<()> {
    for text_of in TEXTS {
        let text = |row: &Received| {
            Some(text_of(row))
                .filter(|it| !it.is_empty())
                .map(Into::into)
        };
        write_column::<ByteArrayType, _>(&mut group, rows, text)?;
    }
    write_column::<Int64Type, _>(&mut group, rows, |row| Some(row.occurred_at.unix_ms()))?;
    write_column::<Int64Type, _>(&mut group, rows, |row| Some(row.received_at.unix_ms()))?;
    write_column::<BoolType, _>(&mut group, rows, |row| Some(row.is_history))?;
    group.close()?;
    Ok(())
}
