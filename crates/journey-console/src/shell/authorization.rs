//! Admits a request only if the route list allows it for the user, and fits the response to the user.

use std::sync::Arc;

use axum::body::to_bytes;
use axum::extract::{Request, State};
use axum::http::header::{CONTENT_LENGTH, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use crate::routes::{self, Need};
use crate::shell::access::Session;
use crate::shell::callers::Pages;
use crate::shell::fault::Fault;
use crate::shell::rights::Rights;
use crate::shell::sign_in;

/// Passes a request on with its [`Rights`]. The guard has already found its session.
pub(crate) async fn authorize(
    State(pages): State<Arc<Pages>>,
    mut request: Request,
    next: Next,
) -> Response {
    let path = request.uri().path().to_owned();
    let need = routes::need_of(request.method(), &path);
    let is_public = matches!(need, Some(Need::Public));
    // The manual is public, but has the menu.
    if is_public && !path.starts_with(routes::MANUAL) {
        return next.run(request).await;
    }
    let session = request.extensions().get::<Session>().cloned();
    let user = session.as_ref().and_then(|it| it.user.as_deref());
    let rights = match pages.rights_of(session.as_ref()).await {
        Ok(rights) => rights,
        Err(_) if is_public => Rights::default(),
        Err(error) if error.is_unauthenticated() => {
            return sign_in::required(pages.access(), request, None).await;
        }
        Err(error) => return Fault::from(error).into_page(user),
    };
    let admission = need.ok_or_else(|| {
        Fault::not_found("The console has no such page.").with_link("Home", routes::HOME)
    });
    let mut response = match admission.and_then(|need| rights.check(need)) {
        Ok(()) => {
            request.extensions_mut().insert(rights.clone());
            next.run(request).await
        }
        // Only a script uploads images.
        Err(fault) if path == routes::IMAGE_UPLOAD => fault.into_json(),
        Err(fault) => fault.into_response(),
    };
    if let Some(fault) = response.extensions_mut().remove::<Fault>() {
        response = fault.into_page(user);
    }
    restrict(response, &rights, &path).await
}

async fn restrict(response: Response, rights: &Rights, path: &str) -> Response {
    let headers = response.headers();
    let content_type = headers.get(CONTENT_TYPE);
    let is_html = content_type.is_some_and(|it| it.as_bytes().starts_with(b"text/html"));
    // The frame of an email has its own policy, and no controls of the console.
    if !is_html || rights.is_unlimited() || headers.contains_key(CONTENT_SECURITY_POLICY) {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    // A page is already in memory.
    let page = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let page = rights.restrict(path, String::from_utf8_lossy(&page).into_owned());
    parts.headers.remove(CONTENT_LENGTH);
    Response::from_parts(parts, page.into())
}
