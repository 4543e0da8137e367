//! The review before a draft is published: its problems, its changes in words, its tests, and its
//! effect on the customers who are inside.
//!
//! ```text
//!   draft ─► Compared (draft, base, live) ─► Assessment (check, tests, plan) ─► page
//!                                                  └─ with the Choice ─► PublishEdit
//! ```

mod assessment;
mod changes;
mod choice;
mod compared;
mod customers;
mod page;
mod publish;

use std::sync::Arc;

use axum::Router;

use crate::editors::yaml::state::WriteState;
use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};

pub(crate) fn routes() -> Router<App> {
    let state = Arc::new(WriteState::default());
    let [viewing, publishing] = [(); 2].map(|()| Arc::clone(&state));
    Router::new()
        .route(
            routes::DRAFT_REVIEW,
            view(move |app, visit| page::show(Arc::clone(&viewing), app, visit)),
        )
        .route(
            routes::DRAFT_PUBLISH,
            change(move |app, sent| publish::publish(Arc::clone(&publishing), app, sent)),
        )
        .route(
            routes::DRAFT_APPROVE,
            change(move |app, sent| publish::approve(Arc::clone(&state), app, sent)),
        )
}

#[cfg(test)]
mod tests;
