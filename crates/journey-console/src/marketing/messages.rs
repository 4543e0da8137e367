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
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::shell::visit::Visit;
use crate::widgets::email::FRAMES;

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
