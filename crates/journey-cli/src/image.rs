//! `journeyctl image`: uploads, lists and deletes the images for emails.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::limits::IMAGE_FILE_SIZE_BYTES_MAX;
use journey_client::{Client, wire};
use journey_event_files::read_bytes;
use journey_types::WorkspaceId;

use crate::arguments::ImageCommand;
use crate::nodes::Nodes;
use crate::output::{Output, confirm, instant, warn};
use crate::token::workspaces_of;

pub(crate) async fn run(
    command: ImageCommand,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    // `default` is also the value of an omitted flag, which selects all workspaces of the token.
    let is_selected =
        !workspace.is_empty() && workspace != WorkspaceId::default_workspace().as_str();
    let selected = is_selected.then(|| workspace.to_owned());
    let client = nodes.connect().await?;
    let selected = selected.as_ref();
    let warning = match command {
        ImageCommand::Upload { file } => {
            let content = read_bytes(&file, IMAGE_FILE_SIZE_BYTES_MAX, "export a smaller image")
                .with_context(|| format!("reading {}", file.display()))?;
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            let (name, content) = (name.into_owned(), content.into());
            let request = wire::UploadImageRequest {
                name,
                content,
                workspace: selected.cloned().unwrap_or_default(),
            };
            let image = client.upload_image(request).await?;
            output.print(&image, &image.url)?;
            let request = wire::ListImagesRequest::default();
            client.list_images(request).await?.warning
        }
        ImageCommand::List => {
            let library = library(&client, selected, false).await?;
            let rows = library.images.iter().map(|image| {
                vec![
                    image.name.clone(),
                    format!("{}x{}", image.width, image.height),
                    instant(image.created_at.as_ref()),
                    image.url.clone(),
                    workspaces_of(&image.workspaces),
                    uses_of(&library, image),
                ]
            });
            let empty = "there are no images; add one with `journeyctl image upload`";
            let columns = ["name", "pixels", "uploaded", "url", "workspaces", "used by"];
            output.print_list(&library.images, &columns, rows, empty)?;
            library.warning
        }
        ImageCommand::Delete { image, yes, force } => {
            let library = library(&client, selected, true).await?;
            let image = find(&library.images, &image)?;
            let (name, uses) = (&image.name, uses_of(&library, image));
            anyhow::ensure!(
                force || uses.is_empty(),
                "{name} is used by {uses}; replace it there, or add --force to delete it anyway"
            );
            if !yes {
                confirm(&format!("delete {name} permanently, also from sent emails"))?;
            }
            let id = image.id.clone();
            client.delete_image(wire::DeleteImageRequest { id }).await?;
            output.print(image, format!("deleted {name}"))?;
            if uses.is_empty() {
                String::new()
            } else {
                format!("the image is now missing in {uses}")
            }
        }
    };
    if !warning.is_empty() {
        warn(&[warning]);
    }
    Ok(ExitCode::SUCCESS)
}

/// The images of the selected workspace, with their uses.
async fn library(
    client: &Client,
    workspace: Option<&String>,
    include_hidden: bool,
) -> anyhow::Result<wire::ListImagesResponse> {
    let request = wire::ListImagesRequest {
        include_hidden,
        include_uses: true,
    };
    let mut library = client.list_images(request).await?;
    if let Some(workspace) = workspace {
        (library.images).retain(|image| image.workspaces.contains(workspace));
    }
    Ok(library)
}

/// Finds an image by its name, its id or its URL, which can have an earlier public URL.
fn find<'i>(images: &'i [wire::Image], key: &str) -> anyhow::Result<&'i wire::Image> {
    let is_match = |image: &&wire::Image| image.name == key || key.ends_with(&image.id);
    match images.iter().filter(is_match).collect::<Vec<_>>()[..] {
        [image] => Ok(image),
        [] => anyhow::bail!("there is no image `{key}`; `journeyctl image list` shows the images"),
        _ => anyhow::bail!("several images are named `{key}`; specify the URL of one"),
    }
}

/// For example, `brand shop, draft of content welcome`.
fn uses_of(library: &wire::ListImagesResponse, image: &wire::Image) -> String {
    let uses = library.uses.iter().filter(|it| it.image_id == image.id);
    let names = uses.map(|it| match (it.draft_id.as_str(), it.kind.as_str()) {
        ("", kind) => format!("{kind} {}", it.id),
        (draft_id, "") => format!("draft {draft_id}"),
        (_, kind) => format!("draft of {kind} {}", it.id),
    });
    names.collect::<Vec<_>>().join(", ")
}
