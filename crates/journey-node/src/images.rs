//! The image library. The metadata describes each image, and the [file store](crate::files) has its
//! bytes.
//!
//! A record has two lines: the API's `Image` as JSON, and the name of its [file](lifecycle). In
//! stored format 5, the second line has the [bytes themselves](inline).

pub mod inline;
pub mod lifecycle;
pub mod metadata;

use std::borrow::Cow;

use journey_consensus::{MetadataError, MetadataState, SettingKind};
use journey_content::{IMAGE_PATH, Rendered, rebase_images};
use journey_proto::v1::Image;
use journey_types::{StoredFormat, WorkspaceId};
use tonic::Status;

use crate::error::ServerError;
use crate::node::{Node, within};

/// The record of an image.
#[derive(Debug)]
pub struct StoredImage<'m> {
    version: u64,
    /// The description, without the URL.
    pub image: Image,
    /// The second line of the record.
    content: &'m str,
}

/// Reads the record of an image.
pub fn read<'m>(metadata: &'m MetadataState, id: &str) -> Option<StoredImage<'m>> {
    let setting = metadata.setting(SettingKind::Image, id)?;
    let (description, content) = setting.value.split_once('\n')?;
    Some(StoredImage {
        version: setting.version,
        image: serde_json::from_str(description).ok()?,
        content,
    })
}

/// Reads the records of all images.
pub fn all(metadata: &MetadataState) -> impl Iterator<Item = StoredImage<'_>> {
    metadata
        .images()
        .filter_map(move |entry| read(metadata, entry.0))
}

fn to_record(image: &Image, content: &str) -> String {
    let image = serde_json::to_string(image).expect("texts and numbers are JSON");
    format!("{image}\n{content}")
}

/// Sets or removes a record by compare-and-set, and returns its new version.
async fn set_record(
    node: &Node,
    id: &str,
    version: u64,
    record: Option<String>,
) -> Result<u64, MetadataError> {
    let set = (node.metadata()).set_setting(SettingKind::Image, id, version, record);
    let set = within(node.answer_max(), Box::pin(set)).await;
    set.unwrap_or(Err(MetadataError::OutcomeUnknown))
}

pub(crate) fn has_file_store(metadata: &MetadataState) -> bool {
    metadata.stored_format() >= StoredFormat::FILE_STORE
}

/// Stores an image. The id is a hash of the bytes, so a known image only gets the new description.
///
/// # Errors
/// When the metadata or a partition is unavailable.
pub async fn store(
    node: &Node,
    latest: &MetadataState,
    image: &Image,
    bytes: &[u8],
) -> Result<(), Status> {
    let known = read(latest, &image.id);
    let stored = match &known {
        Some(known) => describe(node, known, image).await.map_err(Status::from),
        None if has_file_store(latest) => Box::pin(lifecycle::write(node, image, bytes, 0)).await,
        None => inline::write(node, image, bytes)
            .await
            .map_err(Status::from),
    };
    // A concurrent upload of the same file has the same result.
    let version_before = known.map(|known| known.version);
    let version = read(&node.metadata().current(), &image.id).map(|current| current.version);
    if version.is_some() && version != version_before {
        return Ok(());
    }
    stored
}

/// Replaces the description of an image.
///
/// # Errors
/// When the record has changed since it was read, or the metadata is unavailable.
pub async fn describe(
    node: &Node,
    stored: &StoredImage<'_>,
    image: &Image,
) -> Result<(), ServerError> {
    let record = to_record(image, stored.content);
    set_record(node, &image.id, stored.version, Some(record)).await?;
    Ok(())
}

/// Gives the uploaded images in a text the current public URL. A document has the URL from the time
/// of the upload, or only the path if the cluster had no public URL.
pub fn with_current_urls<'t>(node: &Node, text: &'t str) -> Cow<'t, str> {
    const ESCAPED_PATH: &str = "&#x2f;m&#x2f;i&#x2f;";
    const DELIMITERS: [char; 6] = ['"', '\'', '<', '>', ' ', '\n'];
    let has_image = text.contains(IMAGE_PATH) || text.contains(ESCAPED_PATH);
    let Some(base) = has_image.then(|| node.public_url()).flatten() else {
        return Cow::Borrowed(text);
    };
    let metadata = node.metadata().current();
    let is_own = |id: &str| metadata.setting(SettingKind::Image, id).is_some();
    let mut text = rebase_images(text, &base, is_own);
    // In HTML, a variable such as `brand.logo` has escaped slashes.
    let mut end = text.len();
    while let Some(path_start) = text[..end].rfind(ESCAPED_PATH) {
        let start = text[..path_start].rfind(DELIMITERS).map_or(0, |at| at + 1);
        let size_bytes = text[start..end].find(DELIMITERS).unwrap_or(end - start);
        let range = start..start + size_bytes;
        let url = text[range.clone()].replace("&#x2f;", "/");
        if let Cow::Owned(url) = rebase_images(&url, &base, is_own) {
            text.to_mut().replace_range(range, &url);
        }
        end = start;
    }
    text
}

/// Applies [`with_current_urls`] to every field of a message.
pub fn update_urls(node: &Node, rendered: &mut Rendered) {
    for text in rendered.values_mut() {
        if let Cow::Owned(updated) = with_current_urls(node, text) {
            *text = updated;
        }
    }
}

/// Deletes the images that belong to this workspace alone.
pub(crate) async fn remove_workspace(
    node: &Node,
    workspace: &WorkspaceId,
) -> Result<(), ServerError> {
    let latest = node.metadata().latest().await?;
    let images: Vec<_> = all(&latest).collect();
    for stored in images {
        if stored.image.workspaces == [workspace.as_str()] {
            Box::pin(lifecycle::delete(node, &stored)).await?;
        }
    }
    Ok(())
}
