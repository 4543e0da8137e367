//! Published messages with their previews and test sends, the image library, and the development inbox.

mod content;
pub(crate) mod headline;
mod images;
mod inbox;
mod tabs;
mod transactional;
pub(crate) mod versions;

use axum::Router;
use axum::extract::State;
use axum::routing::get;

use self::tabs::{INBOX, MESSAGES, TRANSACTIONAL};
use crate::app::App;
use crate::email::FRAMES;
use crate::live::{change, view};
use crate::visit::Visit;

pub(crate) fn routes() -> Router<App> {
    let frame = async |State(app): State<App>, visit: Visit| app.frames.respond(visit.part("id"));
    images::routes()
        .route(MESSAGES, view(content::list))
        .route("/console/messages/{id}", view(content::show))
        .route("/console/messages/{id}/test", change(content::send_test))
        .route(TRANSACTIONAL, view(transactional::list))
        .route(INBOX, view(inbox::list))
        .route("/console/inbox/{id}", view(inbox::show))
        .route(&format!("{FRAMES}/{{id}}"), get(frame))
}
