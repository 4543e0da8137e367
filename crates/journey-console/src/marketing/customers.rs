//! Customers: the search, lists, the page of one customer, and the message log.

mod activity;
mod changes;
mod contact;
mod edit;
mod emotion;
mod explained;
mod inbox;
mod list;
mod merge;
mod message_log;
mod names;
mod now;
mod one;
mod predictions;
mod privacy;
mod profile;
mod progress;
mod search;
mod subscriptions;
mod timeline;
mod timeline_table;
mod waiting;

use axum::Router;
use axum::routing::{get, post};

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::widgets::download::file;

pub(crate) use self::list::{CustomerFilter, link, readable, table, table_if_available};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::CUSTOMERS, view(search::show))
        .route(routes::CUSTOMERS_DOWNLOAD, file(list::download))
        .route(routes::CUSTOMER, view(one::show))
        .route(
            routes::CUSTOMER_EDIT,
            view(edit::show).merge(change(edit::save)),
        )
        .route(routes::CUSTOMER_EXPORT, get(privacy::export))
        .route(
            routes::CUSTOMER_ERASE,
            view(privacy::confirm_erasure).merge(change(privacy::erase)),
        )
        .route(routes::CUSTOMER_PRIVACY_LINK, post(privacy::create_link))
        .route(
            routes::CUSTOMER_MERGE,
            view(merge::show).merge(change(merge::merge)),
        )
        .route(routes::MESSAGE_LOG, view(message_log::list))
        .route(routes::CUSTOMER_MESSAGE, view(message_log::show))
        .route(routes::TIMELINE, view(timeline::show))
        .route(routes::TIMELINE_DOWNLOAD, file(timeline::download))
        .route(routes::CUSTOMER_CONSENT, change(changes::answer_consent))
        .route(routes::CUSTOMER_RELEASE, change(changes::release))
}

#[cfg(test)]
mod tests;
