//! Images of stored format 5, whose records contain their bytes in Base64. They are written only
//! until the cluster is finalized, and then move to the file store.

use std::sync::Arc;

use bytes::Bytes;
use data_encoding::BASE64;
use journey_consensus::MetadataState;
use journey_consensus::limits::{IMAGES_SIZE_BYTES_MAX, INLINE_IMAGES_MAX};
use journey_proto::v1::Image;
use tonic::Status;

use super::lifecycle::{self, is_file_name};
use super::metadata::{ColorProfile, strip_gif, strip_png};
use super::{has_file_store, read, set_record, to_record};
use crate::error::{ServerError, internal};
use crate::node::Node;

/// Base64 characters that are decoded at a time, so that a slow client holds no copy of the whole
/// file. It is a multiple of four.
const DECODED_AT_ONCE: usize = 64 * 1024;

pub(super) async fn write(node: &Node, image: &Image, bytes: &[u8]) -> Result<(), ServerError> {
    let record = to_record(image, &BASE64.encode(bytes));
    set_record(node, &image.id, 0, Some(record)).await?;
    Ok(())
}

/// Decodes an inline image piece by piece.
pub fn pieces(
    metadata: Arc<MetadataState>,
    id: String,
) -> impl Iterator<Item = Result<Bytes, ServerError>> + Send {
    (0..)
        .step_by(DECODED_AT_ONCE)
        .map_while(move |start: usize| {
            let rest = read(&metadata, &id)?.content.as_bytes().get(start..)?;
            let piece = BASE64.decode(rest.chunks(DECODED_AT_ONCE).next()?);
            Some(piece.map(Bytes::from).map_err(internal))
        })
}

/// Moves one inline image to the file store, once the stored format has it. Returns whether there
/// was one. The image keeps its id and its colors, and loses the other metadata that an earlier
/// release has kept.
///
/// # Errors
/// When the image changes meanwhile, or the metadata or a partition is unavailable.
pub async fn move_next(node: &Node) -> Result<bool, Status> {
    let metadata = node.metadata().current();
    let inline = next_inline(&metadata).filter(|_| has_file_store(&metadata));
    let Some(stored) = inline.and_then(|id| read(&metadata, id)) else {
        return Ok(false);
    };
    let bytes = BASE64.decode(stored.content.as_bytes()).map_err(internal)?;
    let stripped = match stored.image.id.rsplit('.').next() {
        Some("gif") => strip_gif(&bytes),
        Some("png") => strip_png(&bytes, ColorProfile::Keep),
        _ => None,
    };
    let bytes = stripped.unwrap_or(bytes);
    let image = Image {
        size_bytes: u32::try_from(bytes.len()).map_err(internal)?,
        ..stored.image
    };
    Box::pin(lifecycle::write(node, &image, &bytes, stored.version)).await?;
    tracing::info!(id = %image.id, "image moved to the file store");
    Ok(true)
}

fn next_inline(metadata: &MetadataState) -> Option<&str> {
    metadata.images().find_map(|entry| {
        let (_, content) = entry.1.value.split_once('\n')?;
        (!is_file_name(content)).then_some(entry.0)
    })
}

/// The metadata group checks the same limits again, for concurrent uploads.
pub(crate) fn check_room(metadata: &MetadataState, image: &Image) -> Result<(), ServerError> {
    let base64_size_bytes = BASE64.encode_len(image.size_bytes as usize);
    let added = to_record(image, "").len() + base64_size_bytes;
    let stored = metadata.images().map(|entry| entry.1.value.len());
    check_sizes(&stored.chain([added]).collect::<Vec<_>>())
}

fn check_sizes(sizes: &[usize]) -> Result<(), ServerError> {
    if sizes.len() <= INLINE_IMAGES_MAX && sizes.iter().sum::<usize>() <= IMAGES_SIZE_BYTES_MAX {
        return Ok(());
    }
    // Base64 stores three bytes in four.
    let size_mib = (IMAGES_SIZE_BYTES_MAX / 4 * 3) >> 20;
    let reason = format!(
        "the image library is full: it holds at most {INLINE_IMAGES_MAX} images and {size_mib} MiB \
         until the upgrade is finalized; ask an admin to run `journeyctl upgrade finalize`, or to \
         delete unused images, including hidden ones"
    );
    Err(ServerError::Precondition { reason })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_library_names_its_limits() {
        let check = |n_images, size_bytes| check_sizes(&vec![size_bytes; n_images]);
        assert_eq!(check(INLINE_IMAGES_MAX, 1).and(check(128, 1 << 20)), Ok(()));
        for full in [check(INLINE_IMAGES_MAX + 1, 1), check(129, 1 << 20)] {
            let error = full.unwrap_err().to_string();
            assert!(error.contains("at most 2000 images and 96 MiB"), "{error}");
        }
    }
}
