//! `ImageService`: the image library.

mod animation;
mod color;
mod footprint;
mod prepare;
mod scale;
mod uses;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_consensus::MetadataState;
use journey_content::{IMAGE_HASH_SIZE_BYTES, IMAGE_PATH, image_ids};
use journey_node::access::grant::Workspaces;
use journey_node::error::ServerError;
use journey_node::files::quota::check_image;
use journey_node::images::{self, StoredImage, lifecycle};
use journey_node::missing_link::LinkCheck;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_proto::v1::image_service_server::ImageService;
use journey_types::WorkspaceId;
use journey_wire::timestamp_to_wire;
use sha2::{Digest as _, Sha256};
use tonic::{Request, Response, Status};

use self::prepare::{Prepared, prepare_within};
use crate::audit::audit_with;
use crate::limits::IMAGE_NAME_SIZE_BYTES_MAX;
use crate::request_memory::reservation_of;

/// Implements `ImageService`.
#[derive(Debug, Clone)]
pub(crate) struct ImageApi {
    node: Arc<Node>,
}

impl ImageApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }

    async fn latest(&self) -> Result<Arc<MetadataState>, ServerError> {
        Ok(self.node.metadata().latest().await?)
    }

    fn with_url(&self, image: wire::Image) -> wire::Image {
        let url = self.node.public_url().unwrap_or_default() + &image.path;
        wire::Image { url, ..image }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ImageService for ImageApi {
    async fn upload_image(
        &self,
        request: Request<wire::UploadImageRequest>,
    ) -> Result<Response<wire::Image>, Status> {
        let wire::UploadImageRequest {
            name,
            content,
            workspace,
        } = request.get_ref();
        check_name(name).map_err(|reason| ServerError::invalid("name", reason))?;
        let workspaces = owners(&Workspaces::of(request.metadata())?, workspace)?;
        let prepared = prepare_within(reservation_of(&self.node, &request), content).await?;
        let id = id_of(&prepared, &workspaces);
        let image = wire::Image {
            id: id.clone(),
            name: name.clone(),
            path: format!("{IMAGE_PATH}{id}"),
            width: prepared.width,
            height: prepared.height,
            size_bytes: u32::try_from(prepared.file.len()).unwrap_or(u32::MAX),
            workspaces,
            created_at: Some(timestamp_to_wire(self.node.now())),
            ..Default::default()
        };
        let latest = self.latest().await?;
        self.node.admit_documents()?;
        check_image(&self.node, &latest, &image).await?;
        audit_with(&self.node, &request, Some(format!("image {id}"))).await?;
        images::store(&self.node, &latest, &image, &prepared.file).await?;
        Ok(Response::new(self.with_url(image)))
    }

    async fn list_images(
        &self,
        request: Request<wire::ListImagesRequest>,
    ) -> Result<Response<wire::ListImagesResponse>, Status> {
        let (caller, latest) = (Workspaces::of(request.metadata())?, self.latest().await?);
        let mut images: Vec<_> = images::all(&latest)
            .filter(|stored| caller.covers(stored.image.workspaces.iter()))
            .map(|stored| self.with_url(stored.image))
            .filter(|it| request.get_ref().include_hidden || !it.hidden)
            .collect();
        images.sort_by_key(|it| Reverse(it.created_at.map(|at| (at.seconds, at.nanos))));
        let warning =
            unreachable(self.node.link_check()).map(|(cause, advice)| format!("{cause}; {advice}"));
        let warning = warning.unwrap_or_default();
        let uses = if request.get_ref().include_uses {
            uses::all(&latest, &self.node.catalog(), &caller)
        } else {
            Vec::new()
        };
        Ok(Response::new(wire::ListImagesResponse {
            images,
            warning,
            uses,
        }))
    }

    async fn hide_image(
        &self,
        request: Request<wire::HideImageRequest>,
    ) -> Result<Response<wire::Image>, Status> {
        let (caller, latest) = (Workspaces::of(request.metadata())?, self.latest().await?);
        let wire::HideImageRequest { id, unhide } = request.get_ref();
        let stored = find(&latest, id, &caller)?;
        let mut image = stored.image.clone();
        image.hidden = !unhide;
        images::describe(&self.node, &stored, &image).await?;
        Ok(Response::new(self.with_url(image)))
    }

    async fn delete_image(
        &self,
        request: Request<wire::DeleteImageRequest>,
    ) -> Result<Response<wire::DeleteImageResponse>, Status> {
        let (id, latest) = (&request.get_ref().id, self.latest().await?);
        let stored = find(&latest, id, &Workspaces::All)?;
        lifecycle::delete(&self.node, &stored).await?;
        Ok(Response::new(wire::DeleteImageResponse {}))
    }
}

/// The reason why recipients cannot load this node's images, and the fix.
pub(crate) fn unreachable(links: LinkCheck<'_>) -> Option<(&'static str, &'static str)> {
    let cause = "no public URL leads to this node, so recipients cannot load uploaded images";
    let missing = links.missing(false)?;
    Some((cause, missing.advice()))
}

/// The images in a template that are not in the library. Returns each path with a message and its fix.
pub(crate) fn missing(node: &Node, source: &str) -> Vec<(String, String, &'static str)> {
    let metadata = node.metadata().current();
    let ids: BTreeSet<&str> = image_ids(source)
        .filter(|id| images::read(&metadata, id).is_none())
        .collect();
    let found = ids.into_iter().map(|id| {
        let path = format!("{IMAGE_PATH}{id}");
        let message =
            format!("the image `{path}` is not in the image library, so it does not load");
        (path, message, "upload it again, or choose another image")
    });
    found.collect()
}

/// The workspaces of a new image: the requested workspace or, without one, those of the caller.
fn owners(caller: &Workspaces, requested: &str) -> Result<Vec<String>, ServerError> {
    if requested.is_empty() {
        return Ok(caller.list());
    }
    let workspace = WorkspaceId::new(requested)
        .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
    caller.admit(&workspace)?;
    Ok(vec![workspace.to_string()])
}

fn check_name(name: &str) -> Result<(), String> {
    if name.contains(char::is_control) {
        let reason = "the name contains a line break or another control character; rename the file";
        return Err(reason.to_owned());
    }
    let size_bytes = name.len();
    if !(1..=IMAGE_NAME_SIZE_BYTES_MAX).contains(&size_bytes) {
        return Err(format!(
            "the name has {size_bytes} bytes, but must have 1 to {IMAGE_NAME_SIZE_BYTES_MAX}; \
             rename the file"
        ));
    }
    Ok(())
}

/// The id depends on the workspaces, so that no tenant changes or detects another's copy of a file.
fn id_of(image: &Prepared, workspaces: &[String]) -> String {
    let mut hash = Sha256::new_with_prefix(Sha256::digest(&image.file));
    for workspace in workspaces {
        hash.update(Sha256::digest(workspace));
    }
    let hash = HEXLOWER.encode(&hash.finalize()[..IMAGE_HASH_SIZE_BYTES]);
    format!("{hash}.{}", image.extension)
}

/// Reads an image that the caller can see.
fn find<'m>(
    metadata: &'m MetadataState,
    id: &str,
    caller: &Workspaces,
) -> Result<StoredImage<'m>, ServerError> {
    let found = images::read(metadata, id);
    let found = found.filter(|stored| caller.covers(stored.image.workspaces.iter()));
    found.ok_or_else(|| ServerError::NotFound {
        kind: "image",
        name: id.chars().take(64).collect(),
        hint: "`journeyctl image list` shows the images",
    })
}

#[cfg(test)]
mod tests;
