//! The routes under `/v1/me/`, for a browser or an app whose customer is signed in.
//!
//! A request carries a browser key in `?writeKey=` and a customer token in `Authorization: Bearer`.
//! Only the token selects the customer, and only the key selects the workspace.
//!
//! ```text
//!   key ─► origin ─► token ─► rate limit ─► body ─► handler
//! ```

mod decisions;
mod inbox;

use std::collections::BTreeMap;

use axum::body::Body;
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use journey_customer::messaging::inbox::InboxMark;
use journey_proto::v1 as wire;
use journey_server::CallConnection;
use journey_types::{CustomerKey, Value, json_of_map};
use serde_json::json;

use crate::backend::{Backend, Port};
use crate::body::Reservation;
use crate::caller::{Caller, key_text_in_query};
use crate::devices;
use crate::error::{HttpError, json_response};
use crate::submit::submit;
use crate::tracking::customer_token;
use crate::tracking::outcome::PUBLIC_REASONS;
use crate::tracking::payload::parse_json;

/// The browser script, which calls these routes.
const SCRIPT: &str = include_str!("me/journeyd.js");

/// A path under `/v1/me/`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MeRoute {
    Inbox,
    MarkInbox(InboxMark),
    Decide,
    DecisionOutcome,
    RegisterDevice,
    RemoveDevice,
    WebPushKey,
}

impl MeRoute {
    /// `segments` is the rest of the path after `/v1/me/`.
    pub(crate) fn of(segments: &[&str]) -> Option<Self> {
        match segments {
            ["inbox"] => Some(Self::Inbox),
            ["inbox", "read"] => Some(Self::MarkInbox(InboxMark::Read)),
            ["inbox", "click"] => Some(Self::MarkInbox(InboxMark::Clicked)),
            ["inbox", "archive"] => Some(Self::MarkInbox(InboxMark::Archived)),
            ["decide"] => Some(Self::Decide),
            ["decide", "outcome"] => Some(Self::DecisionOutcome),
            ["devices"] => Some(Self::RegisterDevice),
            ["devices", "remove"] => Some(Self::RemoveDevice),
            ["web-push-key"] => Some(Self::WebPushKey),
            _ => None,
        }
    }

    pub(crate) const fn method(self) -> &'static str {
        match self {
            Self::Inbox | Self::WebPushKey => "GET",
            Self::MarkInbox(_)
            | Self::Decide
            | Self::DecisionOutcome
            | Self::RegisterDevice
            | Self::RemoveDevice => "POST",
        }
    }
}

/// An authenticated request of one customer.
#[derive(Debug)]
pub(crate) struct SignedIn<'r> {
    pub(crate) backend: &'r Backend,
    pub(crate) request: &'r Parts,
    /// The customer of the token, in the workspace of the key. The customer may not exist yet.
    pub(crate) customer: CustomerKey,
    /// The JSON object of a POST. Empty for a GET.
    pub(crate) body: BTreeMap<String, Value>,
    caller: Caller,
    reservation: Reservation,
}

impl SignedIn<'_> {
    /// An event of the customer, with the key's source and a new id.
    pub(crate) fn event(
        &self,
        name: &str,
        properties: &BTreeMap<String, Value>,
    ) -> wire::CustomerEvent {
        wire::CustomerEvent {
            workspace: self.customer.workspace.to_string(),
            customer_id: self.customer.customer.to_string(),
            source: self.caller.defaults.source.to_string(),
            id: format!("{:032x}", rand::random::<u128>()),
            name: name.to_owned(),
            properties_json: json_of_map(properties),
            ..Default::default()
        }
    }

    /// Ingests the events, and answers `{"success": true}` when they are durable. As in the tracking
    /// API, a rejection that depends on the customer's data is recorded but not returned.
    pub(crate) async fn raise(
        self,
        events: Vec<wire::CustomerEvent>,
    ) -> Result<Response, HttpError> {
        let sender = self.caller.sender();
        let results = submit(self.backend, &sender, events.into(), self.reservation).await?;
        let mut results = results.into_iter();
        match results.find(|it| PUBLIC_REASONS.contains(&it.reason.as_str())) {
            Some(rejected) => Err(HttpError::invalid(&rejected.reason, rejected.message)),
            None => Ok(json_response(StatusCode::OK, &json!({ "success": true }))),
        }
    }
}

/// Authenticates the request and calls the handler of its route.
pub(crate) async fn respond(
    backend: &Backend,
    route: MeRoute,
    request: &Parts,
    body: &mut Body,
) -> Result<Response, HttpError> {
    let (caller, customer) = authenticate(backend, request).await?;
    caller.admit(backend, 1)?;
    let (bytes, mut reservation) = backend.public_bodies.read(&request.headers, body).await?;
    let mut fields = BTreeMap::new();
    if request.method == Method::POST {
        let Value::Map(found) = parse_json(bytes, &mut reservation)? else {
            return Err(HttpError::invalid(
                "not_json",
                "the body must be a JSON object",
            ));
        };
        fields = found;
    }
    let connection = request.extensions.get::<CallConnection>();
    let _active = connection.map(CallConnection::begin_call);
    let me = SignedIn {
        backend,
        request,
        customer,
        body: fields,
        caller,
        reservation,
    };
    match route {
        MeRoute::Inbox => inbox::list(me).await,
        MeRoute::MarkInbox(mark) => inbox::mark(me, mark).await,
        MeRoute::Decide => decisions::decide(me).await,
        MeRoute::DecisionOutcome => decisions::report_outcome(me).await,
        MeRoute::RegisterDevice => devices::register(me).await,
        MeRoute::RemoveDevice => devices::remove(me).await,
        MeRoute::WebPushKey => devices::web_push_key(&me),
    }
}

/// Answers `GET /v1/journeyd.js`.
pub(crate) fn script() -> Response {
    ([(CONTENT_TYPE, "text/javascript; charset=utf-8")], SCRIPT).into_response()
}

/// The error for a read or a decision that found no leader in time.
fn unavailable() -> HttpError {
    let message = "the customer's data is unavailable now; send the request again";
    HttpError::new(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE", message)
}

/// These routes return customer data, so they need a key and a token on the console's port too.
async fn authenticate(
    backend: &Backend,
    request: &Parts,
) -> Result<(Caller, CustomerKey), HttpError> {
    let key_text = key_text_in_query(request).ok_or_else(|| {
        let message = "the request has no write key; add a browser key to the URL as ?writeKey=KEY";
        HttpError::new(StatusCode::UNAUTHORIZED, "write_key_missing", message)
    })?;
    let caller = Caller::authenticate(backend, Port::Public, request, Some(&key_text)).await?;
    let secret = caller.signing_secret().ok_or_else(|| {
        let message = "the routes under /v1/me/ need a browser key; a backend uses the API instead";
        HttpError::forbidden("browser_key_required", message)
    })?;
    let header = request.headers.get(AUTHORIZATION);
    let login = header.and_then(|it| it.to_str().ok()?.split_once(' '));
    let Some((_, token)) = login.filter(|it| it.0.eq_ignore_ascii_case("bearer")) else {
        let message = "the request has no customer token; sign one in your backend, and send it in \
                       the header `Authorization: Bearer TOKEN`";
        return Err(HttpError::forbidden("token_required", message));
    };
    let customer = CustomerKey {
        workspace: caller.defaults.workspace.clone(),
        customer: customer_token::verify(token.trim(), secret, backend.node.now())?,
    };
    Ok((caller, customer))
}
