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

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::shell::visit::Visit;

pub(crate) fn routes() -> Router<App> {
    let frame = async |State(app): State<App>, visit: Visit| app.frames.respond(visit.param("id"));
    images::routes()
        .route(routes::MESSAGES, view(content::list))
        .route(routes::MESSAGE, view(content::show))
        .route(routes::MESSAGE_TEST, change(content::send_test))
        .route(routes::TRANSACTIONAL, view(transactional::list))
        .route(routes::INBOX, view(inbox::list))
        .route(routes::INBOX_EMAIL, view(inbox::show))
        .route(routes::EMAIL_FRAME, get(frame))
}
