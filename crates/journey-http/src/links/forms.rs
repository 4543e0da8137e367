//! Hosted sign-up forms and their confirmation pages.
//!
//! Anyone can submit any address, so a submission never changes an existing customer, and its
//! response does not depend on the address. The input waits in the encrypted confirmation link.
//!
//! ```text
//!   POST /m/f/ID ─► client limit ─► proof of work ─► mailbox limit ─► confirmation email
//!   POST /m/s/TOKEN ─► traits, proof of consent, consent, `form_subscribed`
//! ```

mod confirmation;
mod mailbox;
mod owner;
mod proof_of_work;
mod signup;
mod subscriber;
mod subscription;
mod view;

use std::collections::BTreeMap;

use axum::body::Body;
use axum::http::header::RETRY_AFTER;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use journey_model::SignupForm;
use journey_node::outgoing::SIGNUP_PATH;
use tokio::time::{Instant, sleep_until};

use self::mailbox::Mailbox;
use self::signup::Signup;
use self::subscriber::Subscriber;
use self::view::View;
use crate::backend::Backend;
use crate::error::HttpError;
use crate::limits::{FORM_CLIENT_WINDOW, FORM_LINK_LIFETIME, FORM_RESPONSE_TIME_MIN};

/// The submitted inputs by name.
type Inputs = BTreeMap<String, String>;
/// `None` for an unknown URL, and `Ok(None)` for a link that is no longer active.
type Served = Option<Result<Option<Response>, HttpError>>;

/// Answers a request for a form.
pub(super) async fn serve(backend: &Backend, request: &Parts, body: &mut Body) -> Served {
    let catalog = backend.node.catalog();
    let id = request.uri.path().strip_prefix(SignupForm::PATH)?;
    let form = catalog.forms.get(id)?.last()?;
    let view = View::new(&backend.node, &catalog, form, &request.headers);
    Some(respond(backend, &view, request, body).await.map(Some))
}

async fn respond(
    backend: &Backend,
    view: &View<'_>,
    request: &Parts,
    body: &mut Body,
) -> Result<Response, HttpError> {
    let (node, form) = (&backend.node, view.form);
    if node.public_url().is_none() {
        return Err(HttpError::unavailable("NO_PUBLIC_URL"));
    }
    let (key, now) = (node.link_keys().form_key(), node.now());
    let challenge = proof_of_work::challenge(&key, &form.revision, now);
    if request.method != Method::POST {
        return Ok(view.inputs(StatusCode::OK, &Inputs::new(), &challenge));
    }
    // Invalid and oversized posts count too, because they also cost memory and a response.
    let is_admitted = backend.form_clients.admit(request, now);
    let (bytes, _reservation) = backend.public_bodies.read(&request.headers, body).await?;
    let inputs = read_inputs(&bytes);
    if !is_admitted {
        let mut response = view.inputs(StatusCode::TOO_MANY_REQUESTS, &inputs, &challenge);
        let headers = response.headers_mut();
        headers.insert(
            RETRY_AFTER,
            FORM_CLIENT_WINDOW.to_duration().as_secs().into(),
        );
        return Ok(response);
    }
    let has_proof =
        !form.has_proof_of_work || proof_of_work::is_solved(&key, &form.revision, &inputs, now);
    let Some(signup) = Signup::read(form, &inputs, now).filter(|_| has_proof) else {
        return Ok(view.inputs(StatusCode::BAD_REQUEST, &inputs, &challenge));
    };
    let signup = signup.with_browser(&inputs, &request.headers);
    if form.has_double_opt_in
        && let Some(reason) = confirmation::problem(&node.catalog(), form, now)
    {
        tracing::warn!(form = signup.form, reason, "confirmation cannot be sent");
        return Ok(view.inputs(StatusCode::SERVICE_UNAVAILABLE, &inputs, &challenge));
    }
    let started_at = Instant::now();
    let subscriber = Subscriber::find(backend, form, &signup).await?;
    subscriber.submit(view).await?;
    sleep_until(started_at + FORM_RESPONSE_TIME_MIN).await;
    Ok(view.submitted())
}

/// Answers a request for a confirmation link. Only a POST confirms.
pub(super) async fn confirm(backend: &Backend, request: &Parts) -> Served {
    let token = request.uri.path().strip_prefix(SIGNUP_PATH)?;
    let signup = Signup::decrypt(&backend.node.link_keys().form_key(), token)?;
    // A server that forwards a submission sends no language.
    let signup = signup.with_browser(&Inputs::new(), &request.headers);
    let catalog = backend.node.catalog();
    let mut versions = catalog.forms.get(&*signup.form).into_iter().flatten();
    let form = versions.find(|it| it.revision == signup.revision);
    let Some(form) = form.filter(|_| backend.node.now().since(signup.at) < FORM_LINK_LIFETIME)
    else {
        return Some(Ok(None));
    };
    let is_post = request.method == Method::POST;
    let confirmed = async {
        let view = View::new(&backend.node, &catalog, form, &request.headers);
        if is_post {
            let subscriber = Subscriber::find(backend, form, &signup).await?;
            if !subscriber.confirm(&view).await? {
                return Ok(None);
            }
            let mailbox = Mailbox::of(backend, &form.workspace, &signup.address);
            mailbox.reset().await?;
        }
        Ok(Some(view.confirmation(&signup, is_post)))
    };
    Some(confirmed.await)
}

fn read_inputs(body: &[u8]) -> Inputs {
    form_urlencoded::parse(body).into_owned().collect()
}

#[cfg(test)]
mod tests;
