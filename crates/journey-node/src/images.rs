//! The stored form of an uploaded image, and its address.
//!
//! A record has two lines: the API's `Image` as JSON, and the file in Base64.

use journey_consensus::{MetadataState, SettingKind};
use journey_content::Rendered;
use journey_proto::v1::Image;
use journey_types::WorkspaceId;

use crate::error::ServerError;
use crate::node::Node;

/// The start of an image's path. A proxy that forwards the links in messages also forwards it.
pub const IMAGE_PATH: &str = "/m/i/";

/// Reads an image: its version, its description without the URL, and the file in Base64.
pub fn read<'m>(metadata: &'m MetadataState, id: &str) -> Option<(u64, Image, &'m str)> {
    let setting = metadata.setting(SettingKind::Image, id)?;
    let (image, base64) = setting.value.split_once('\n')?;
    Some((setting.version, serde_json::from_str(image).ok()?, base64))
}

/// Encodes the record that [`read`] reads.
pub fn to_record(image: &Image, base64: &str) -> String {
    let image = serde_json::to_string(image).expect("texts and numbers are JSON");
    format!("{image}\n{base64}")
}

/// Adds the public URL to the images that were inserted while the cluster had none.
pub(crate) fn complete_urls(node: &Node, rendered: &mut Rendered) {
    const RELATIVE: &str = "=\"/m/i/";
    for text in rendered.values_mut().filter(|it| it.contains(RELATIVE)) {
        if let Some(base) = node.public_url() {
            *text = text.replace(RELATIVE, &format!("=\"{base}{IMAGE_PATH}"));
        }
    }
}

/// Deletes the images that belong to this workspace alone.
pub(crate) async fn remove_workspace(
    node: &Node,
    workspace: &WorkspaceId,
) -> Result<(), ServerError> {
    let (metadata, latest) = (node.metadata(), node.metadata().latest().await?);
    let images: Vec<_> = latest
        .images()
        .filter_map(|it| read(&latest, it.0))
        .collect();
    for (version, image, _) in images {
        if image.workspaces == [workspace.as_str()] {
            let removed = metadata.set_setting(SettingKind::Image, &image.id, version, None);
            removed.await?;
        }
    }
    Ok(())
}
