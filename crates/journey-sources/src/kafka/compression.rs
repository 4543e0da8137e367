//! Decompresses record batches, up to a size limit.

use std::io::Read;

use bytes::Bytes;
use flate2::read::MultiGzDecoder;
use kafka_protocol::compression::{Decompressor as _, Snappy};
use kafka_protocol::records::Compression;
use ruzstd::decoding::StreamingDecoder;

use super::wire::WireError;
use crate::limits::KAFKA_RESPONSE_SIZE_BYTES_MAX;

/// Returns the uncompressed records of a batch.
pub(super) fn decompress(mut data: Bytes, compression: Compression) -> Result<Bytes, WireError> {
    let mut output = Vec::new();
    match compression {
        Compression::None => return Ok(data),
        // Snappy's format limits its ratio to about 21.
        Compression::Snappy => return Ok(Snappy::decompress(&mut data, |it| Ok(it.clone()))?),
        Compression::Gzip => append(MultiGzDecoder::new(&data[..]), &mut output)?,
        Compression::Lz4 => append(lz4::Decoder::new(&data[..])?, &mut output)?,
        Compression::Zstd => {
            let mut frames = &data[..];
            while !frames.is_empty() {
                append(StreamingDecoder::new(&mut frames)?, &mut output)?;
            }
        }
    }
    Ok(output.into())
}

fn append(decoder: impl Read, output: &mut Vec<u8>) -> Result<(), WireError> {
    let limit = KAFKA_RESPONSE_SIZE_BYTES_MAX;
    let room = limit + 1 - output.len();
    decoder.take(room as u64).read_to_end(output)?;
    if output.len() > limit {
        return Err(format!("it has more than {limit} bytes after decompression").into());
    }
    Ok(())
}
