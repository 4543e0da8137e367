//! The message editor: one variant of a content document in a draft, with a live preview.
//!
//! The whole page is one form, so every button also saves what was typed.

mod controls;
mod conversion;
mod format;
mod page;
pub(crate) mod preview;
mod samples;
mod save;
mod templates;
mod tools;
pub(crate) mod variants;
mod visual;

use axum::Router;
use axum::routing::{get, post};

use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::shell::visit::Visit;

pub(crate) fn routes() -> Router<App> {
    let editor = view(page::page).merge(change(save::save));
    Router::new()
        .route(routes::NEW_MESSAGE, change(save::create))
        .route(routes::EMAIL_TEMPLATES, get(templates::list))
        .route(routes::MESSAGE_EDITOR, editor)
        .route(routes::MESSAGE_PREVIEW, post(save::preview))
}

/// The variant that a request selects.
#[derive(Debug, Clone, Copy)]
struct Selection<'s> {
    draft: &'s str,
    content: &'s str,
    /// The index in the content's `variants`.
    variant: usize,
    /// The label of a text format that the user has chosen instead of the visual editor, or empty.
    view: &'s str,
}

impl<'s> Selection<'s> {
    fn of(visit: &'s Visit) -> Self {
        Self {
            draft: visit.param("draft"),
            content: visit.query("id"),
            variant: visit.query("variant").parse().unwrap_or(0),
            view: visit.query("view"),
        }
    }

    fn url(self) -> String {
        self.with_query(routes::message_editor(self.draft))
    }

    fn preview_url(self) -> String {
        self.with_query(routes::message_preview(self.draft))
    }

    fn with_query(self, path: String) -> String {
        let variant = (self.variant > 0).then(|| self.variant.to_string());
        let variant = variant.unwrap_or_default();
        with_query(
            path,
            &[
                ("id", self.content),
                ("variant", &variant),
                ("view", self.view),
            ],
        )
    }
}

#[cfg(test)]
mod tests;
