//! Serves the manual. A file's URL is its path in the repository below `/console`, so the relative
//! links and images of the pages work unchanged.

mod files;
mod markdown;

use axum::Router;
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use maud::html;

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::links::{self, MANUAL_INDEX};

pub(crate) fn routes() -> Router<App> {
    let index = get(|| async { Redirect::to(&links::manual(MANUAL_INDEX)) });
    Router::new()
        .route(routes::MANUAL, index.clone())
        .route(routes::MANUAL_DIRECTORY, index)
        .route(routes::MANUAL_FILE, get(show))
}

/// This is no live view, so that a reader without a session cannot occupy the update streams.
async fn show(State(app): State<App>, visit: Visit) -> Result<Response, Fault> {
    let path = visit.param("path");
    let content = files::read(path).ok_or_else(|| {
        Fault::not_found("The manual has no such page.")
            .with_link("All pages", links::manual(MANUAL_INDEX))
    })?;
    if path.ends_with(".png") {
        return Ok(([(CONTENT_TYPE, "image/png")], content).into_response());
    }
    let text = String::from_utf8_lossy(&content);
    let title = text
        .lines()
        .next()
        .unwrap_or_default()
        .trim_start_matches("# ");
    let main = html! { article.manual {
        @if path != "README.md" { a href=(links::manual(MANUAL_INDEX)) { "All pages" } }
        (markdown::render(path, &text))
    } };
    let mut page = Page::new(Section::None, title, main).for_user(visit.user());
    if app.needs_login() && visit.user().is_none() {
        page = page.bare();
    }
    Ok(page.into_html(None, visit.may_change()).into_response())
}

#[cfg(test)]
mod tests;
