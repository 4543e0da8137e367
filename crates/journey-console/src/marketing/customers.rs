//! Customers: the search, lists, the page of one customer, and the message log.

mod activity;
mod changes;
mod contact;
mod edit;
mod emotion;
mod explained;
mod inbox;
mod list;
mod message_log;
mod now;
mod one;
mod predictions;
mod profile;
mod progress;
mod search;
mod subscriptions;
mod timeline;
mod timeline_table;
mod waiting;

use axum::Router;

use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::widgets::download::file;

pub(crate) use self::list::{Choice, link, table, table_if_available};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/console/customers", view(search::show))
        .route("/console/customers/download", file(list::download))
        .route("/console/customers/{workspace}/{id}", view(one::show))
        .route(
            "/console/customers/{workspace}/{id}/edit",
            view(edit::show).merge(change(edit::save)),
        )
        .route("/console/message-log", view(message_log::list))
        .route(
            "/console/customers/{workspace}/{id}/messages/{effect}",
            view(message_log::show),
        )
        .route(
            "/console/customers/{workspace}/{id}/timeline",
            view(timeline::show),
        )
        .route(
            "/console/customers/{workspace}/{id}/timeline/download",
            file(timeline::download),
        )
        .route(
            "/console/customers/{workspace}/{id}/consent",
            change(changes::answer_consent),
        )
        .route(
            "/console/customers/{workspace}/{id}/release",
            change(changes::release),
        )
}

#[cfg(test)]
mod tests;
