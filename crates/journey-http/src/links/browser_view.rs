//! The page behind `browser_url`: the email itself.

use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderName, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::response::{IntoResponse as _, Response};
use journey_types::Link;

use super::read_customer;
use crate::backend::Backend;
use crate::error::HttpError;
use crate::message;

/// Like a mail client, the page runs no script, submits no form and has no access to this origin.
const POLICY: &str = "sandbox allow-popups allow-popups-to-escape-sandbox \
    allow-top-navigation-by-user-activation; default-src 'none'; img-src * data:; \
    style-src * 'unsafe-inline'; font-src * data:; frame-ancestors 'none'";

/// Returns `None` if the customer or the message no longer exists.
pub(super) async fn serve(backend: &Backend, link: &Link) -> Result<Option<Response>, HttpError> {
    let Some(message) = message::resolve(backend, &link.message_token).await? else {
        return Ok(None);
    };
    let state = read_customer(backend, &message).await?;
    let view = state.and_then(|it| {
        backend
            .node
            .browser_view(link, message.effect_id.as_ref(), &it)
    });
    let Some(mut fields) = view else {
        return Ok(None);
    };
    // A `body` that is written as HTML has its text part in `text`.
    let is_html = fields.contains_key("html") || fields.contains_key("text");
    let page = fields.remove("html").or_else(|| fields.remove("body"));
    let media_type = if is_html { "text/html" } else { "text/plain" };
    let headers = [
        (CONTENT_TYPE, &*format!("{media_type}; charset=utf-8")),
        (CONTENT_SECURITY_POLICY, POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (REFERRER_POLICY, "no-referrer"),
        (CACHE_CONTROL, "no-store"),
        (HeaderName::from_static("x-robots-tag"), "noindex"),
    ];
    Ok(page.map(|page| (headers, page).into_response()))
}
