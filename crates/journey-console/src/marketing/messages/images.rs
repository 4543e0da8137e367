//! The image library: its page, and the JSON routes through which scripts upload and list images.

use std::time::Duration;

use axum::Router;
use axum::body::{Body, HttpBody as _};
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use futures::StreamExt as _;
use journey_client::limits::IMAGE_FILE_SIZE_BYTES_MAX;
use journey_client::wire::{self, Role};
use journey_transport::{MemoryReservation, body_deadline};
use journey_types::limits::{WORKSPACE_FILES_SIZE_BYTES_DEFAULT, WORKSPACE_IMAGES_DEFAULT};
use maud::{Html, html};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

use super::tabs::head;
use crate::editors::{drafts::kind_name, yaml};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::sign_in::reason_of;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, size, with_capital};
use crate::widgets::{links, ui};

/// How long the page waits for the usage of the workspaces.
const USAGE_WAIT_MAX: Duration = Duration::from_secs(1);

pub(super) fn routes() -> Router<App> {
    let list = async |State(app): State<App>| respond(list(&app).await);
    let upload = async |State(app): State<App>, visit: Visit, body: Body| {
        respond(upload(&app, &visit, body).await)
    };
    Router::new()
        .route(routes::IMAGES, view(show))
        .route(routes::IMAGE_LIST, get(list))
        .route(routes::IMAGE_UPLOAD, post(upload))
        .route(routes::IMAGE_HIDE, change(hide))
        .route(
            routes::IMAGE_DELETE,
            view(confirm_delete).merge(change(delete)),
        )
}

fn respond(result: Result<Value, Fault>) -> Response {
    result.map_or_else(Fault::into_json, |it| {
        ([(CONTENT_TYPE, "application/json")], it.to_string()).into_response()
    })
}

/// The console's pages load images only from their own origin, so they show `path`, not `url`.
fn to_json(it: &wire::Image) -> Value {
    json!({ "url": it.url, "path": it.path, "name": it.name, "width": it.width, "height": it.height })
}

async fn list(app: &App) -> Result<Value, Fault> {
    let listed = app.client.list_images(wire::ListImagesRequest::default());
    Ok(listed.await?.images.iter().map(to_json).collect())
}

async fn upload(app: &App, visit: &Visit, body: Body) -> Result<Value, Fault> {
    let memory = app.image_memory.reservation();
    let content = receive(body, &memory).await?.into();
    let name = visit.query("name").to_owned();
    let request = wire::UploadImageRequest {
        name,
        content,
        ..Default::default()
    };
    let uploaded = app.client.upload_image(request).await;
    let uploaded = uploaded.map_err(|error| {
        let reason = match error.violations().pop() {
            Some((_, reason)) => reason,
            None if error.is_failed_precondition() => reason_of(&error),
            None => return Fault::from(error),
        };
        Fault::bad_request(format!("{}.", with_capital(&reason)))
    });
    Ok(to_json(&uploaded?))
}

/// Reserves the memory for a file and for its encoded request, and then reads the file.
async fn receive(body: Body, memory: &MemoryReservation) -> Result<Vec<u8>, Fault> {
    let declared = body.size_hint().exact();
    let declared = declared.and_then(|size| usize::try_from(size).ok());
    let size_bytes_max = declared
        .unwrap_or(usize::MAX)
        .min(IMAGE_FILE_SIZE_BYTES_MAX);
    memory.grow_to(2 * size_bytes_max).await?;
    let (mut file, started_at) = (Vec::with_capacity(size_bytes_max), Instant::now());
    let mut chunks = body.into_data_stream();
    loop {
        let chunk = match timeout_at(body_deadline(started_at, file.len()), chunks.next()).await {
            Ok(None) => return Ok(file),
            Ok(Some(Ok(chunk))) => chunk,
            Ok(Some(Err(_))) | Err(_) => {
                return Err(Fault::bad_request(
                    "The upload was interrupted or too slow. Try again.",
                ));
            }
        };
        if file.len() + chunk.len() > size_bytes_max {
            let size_mib = IMAGE_FILE_SIZE_BYTES_MAX >> 20;
            return Err(Fault::bad_request(format!(
                "The file is larger than {size_mib} MiB. Export a smaller image."
            )));
        }
        file.extend_from_slice(&chunk);
    }
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = wire::ListImagesRequest {
        include_hidden: true,
        include_uses: false,
    };
    let listed = app.client.list_images(request).await?;
    let (hidden, shown): (Vec<_>, Vec<_>) = listed.images.iter().partition(|it| it.hidden);
    let grid = |images: &[&wire::Image]| {
        html! { ul.images { @for image in images { (card(image)) } } }
    };
    let usage = usage(&app).await;
    let main = html! {
        (head(routes::IMAGES, &html! {}))
        @if !listed.warning.is_empty() { p.callout.warn { (with_capital(&listed.warning)) "." } }
        @if visit.may_post(routes::IMAGE_UPLOAD) { (ui::image_upload("Upload images", None)) }
        @if let Some(usage) = usage { (usage) }
        @if shown.is_empty() {
            (ui::empty("No images", "Uploaded images get a permanent URL for your emails.", &html! {}))
        } @else { (grid(&shown)) }
        @if !hidden.is_empty() {
            details #hidden-images { summary { "Hidden images (" (hidden.len()) ")" } (grid(&hidden)) }
        }
    };
    Ok(Page::new(Section::Messages, "Images", main).help("docs/channels/email.md#images"))
}

/// The files of each workspace that has any. `None` for a user who is not an operator, and while a
/// partition is unavailable.
async fn usage(app: &App) -> Option<Html> {
    let caller = app
        .client
        .get_caller(wire::GetCallerRequest {})
        .await
        .ok()?;
    let mut roles = caller.roles();
    roles.find(|role| matches!(role, Role::Operator | Role::Admin))?;
    let request = wire::ListWorkspacesRequest::default();
    let listed = tokio::time::timeout(USAGE_WAIT_MAX, app.client.list_workspaces(request));
    let mut workspaces = listed.await.ok()?.ok()?.workspaces;
    workspaces.retain(|workspace| workspace.images > 0 || workspace.attachments_size_bytes > 0);
    Some(html! { @for workspace in &workspaces { (usage_line(workspace)) } })
}

fn usage_line(workspace: &wire::Workspace) -> Html {
    let quota = workspace.quota.as_ref();
    let images_max = quota.and_then(|quota| quota.images);
    let size_bytes_max = quota.and_then(|quota| quota.files_size_bytes);
    html! { p.hint {
        "Workspace " (workspace.name) " has " (count(workspace.images)) " of "
        (count(images_max.unwrap_or(WORKSPACE_IMAGES_DEFAULT))) " images. It uses "
        (size(workspace.images_size_bytes + workspace.attachments_size_bytes)) " of "
        (size(size_bytes_max.unwrap_or(WORKSPACE_FILES_SIZE_BYTES_DEFAULT))) ": "
        (size(workspace.images_size_bytes)) " for images, and "
        (size(workspace.attachments_size_bytes)) " for waiting attachments."
    } }
}

fn card(image: &wire::Image) -> Html {
    html! { li.panel id={ "image-" (image.id) } {
        img src=(image.path) alt="" loading="lazy";
        b { (image.name) }
        small.hint { (image.width) " × " (image.height) " · " (size(image.size_bytes.into())) }
        @if !image.workspaces.is_empty() {
            small.hint { "Workspace: " (image.workspaces.join(", ")) }
        }
        input readonly value=(image.url) aria-label={ "URL of " (image.name) };
        div.actions {
            button.needs-script type="button" data-copy-url { "Copy URL" }
            form method="post" action=(routes::IMAGE_HIDE) data-enhance {
                input type="hidden" name="id" value=(image.id);
                @if image.hidden { button name="unhide" value="on" { "Unhide" } } @else { button { "Hide" } }
            }
            a.button href=(delete_url(&image.id)) { "Delete" span.visually-hidden { " " (image.name) } }
        }
    } }
}

async fn hide(app: App, sent: Sent) -> Result<Done, Fault> {
    let (id, unhide) = (sent.field("id").to_owned(), sent.field("unhide") == "on");
    let request = wire::HideImageRequest { id, unhide };
    let name = app.client.hide_image(request).await?.name;
    let text = format!("{name} is hidden. Its URL keeps working.");
    Ok(Done::success(
        routes::IMAGES,
        if unhide { "" } else { &text },
    ))
}

fn delete_url(id: &str) -> String {
    with_query(routes::IMAGE_DELETE, &[("id", id)])
}

/// The image, and the published documents and drafts that use it.
async fn with_uses(app: &App, id: &str) -> Result<(wire::Image, Vec<wire::ImageUse>), Fault> {
    let request = wire::ListImagesRequest {
        include_hidden: true,
        include_uses: true,
    };
    let mut listed = app.client.list_images(request).await?;
    let image = listed.images.into_iter().find(|image| image.id == id);
    let image = image.ok_or_else(|| {
        Fault::not_found("The image is not in the library.").with_link("All images", routes::IMAGES)
    })?;
    listed.uses.retain(|it| it.image_id == id);
    Ok((image, listed.uses))
}

/// The page of the document that uses an image.
fn url_of(image_use: &wire::ImageUse) -> String {
    let (kind, id) = (image_use.kind.as_str(), image_use.id.as_str());
    match kind {
        _ if !image_use.draft_id.is_empty() => routes::draft(&image_use.draft_id),
        "content" => routes::message(id),
        _ => links::form_address(kind, id).unwrap_or_else(|| yaml::address_of(kind, id)),
    }
}

async fn confirm_delete(app: App, visit: Visit) -> Result<Page, Fault> {
    let (image, uses) = with_uses(&app, visit.query("id")).await?;
    let title = format!("Delete {}?", image.name);
    let main = html! {
        h1 { (title) }
        form method="post" action=(routes::IMAGE_DELETE) {
            input type="hidden" name="id" value=(image.id);
            @if uses.is_empty() { p { "No published document or draft uses this image." } } @else {
                div.callout.warn {
                    p { strong { "This image is in use." } " It will be missing in:" }
                    ul { @for image_use in &uses { li {
                        a href=(url_of(image_use)) {
                            @if !image_use.draft_id.is_empty() { "Draft: " }
                            @if image_use.kind.is_empty() { (image_use.draft_id) }
                            @else { (kind_name(&image_use.kind)) " " (image_use.id) }
                        }
                        input type="hidden" name="shown_use" value=(url_of(image_use));
                    } } }
                }
            }
            p { "The image also disappears from sent emails. You cannot undo this." }
            div.actions {
                button.danger { "Delete permanently" }
                a.button href=(routes::IMAGES) { "Cancel" }
            }
        }
    };
    Ok(Page::new(Section::Messages, title, main).help("docs/channels/email.md#images"))
}

async fn delete(app: App, sent: Sent) -> Result<Done, Fault> {
    let (wire::Image { id, .. }, uses) = with_uses(&app, sent.field("id")).await?;
    let was_shown = |url: String| sent.all("shown_use").any(|shown| shown == url);
    if !uses.iter().map(url_of).all(was_shown) {
        let text = "The image is not deleted, because another document now uses it.";
        return Ok(Done::failure(delete_url(&id), text));
    }
    let request = wire::DeleteImageRequest { id };
    app.client.delete_image(request).await?;
    Ok(Done::success(routes::IMAGES, "The image is deleted."))
}

#[cfg(test)]
mod tests {
    use super::{usage_line, wire};

    #[test]
    fn the_usage_shows_the_size_quota_or_its_default() {
        let mut workspace = wire::Workspace {
            images_size_bytes: 200 * 1024,
            attachments_size_bytes: 100 * 1024,
            ..Default::default()
        };
        let line = usage_line(&workspace).into_string();
        assert!(line.contains("300 KiB of 4.0 GiB"), "{line}");
        workspace.quota.get_or_insert_default().files_size_bytes = Some(400 * 1024);
        let line = usage_line(&workspace).into_string();
        assert!(line.contains("300 KiB of 400 KiB"), "{line}");
    }
}
