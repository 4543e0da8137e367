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
    let [viewing, publishing, approving] = std::array::repeat(Arc::new(WriteState::default()));
    let show = view(move |app, visit| page::show(Arc::clone(&viewing), app, visit));
    let publish = change(move |app, sent| publish::publish(Arc::clone(&publishing), app, sent));
    let approve = change(move |app, sent| publish::approve(Arc::clone(&approving), app, sent));
    Router::new()
        .route(routes::DRAFT_REVIEW, show)
        .route(routes::DRAFT_PUBLISH, publish)
        .route(routes::DRAFT_APPROVE, approve)
}

#[cfg(test)]
mod tests;
