//! Maps paths to handlers, and adds the headers and metrics that all responses share.

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{ALLOW, CACHE_CONTROL, X_CONTENT_TYPE_OPTIONS};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use tokio::time::Instant;
use tonic::Code;

use crate::backend::{Backend, Port};
use crate::error::HttpError;
use crate::me::{self, MeRoute};
use crate::tracking::{self, cloud_events, customer_io, settings};
use crate::{body, callbacks, cors, images, links, webhooks};

/// The types of Segment's calls. Each has its own path, and its first letter as a short path.
const CALL_TYPES: [&str; 6] = ["track", "identify", "page", "screen", "group", "alias"];

/// The meaning of a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Route<'p> {
    /// One call of this type, or a batch.
    Events(Option<&'static str>),
    /// CloudEvents in any content mode.
    CloudEvents,
    /// A customer in Customer.io's Track API, with the encoded id.
    CustomerIoProfile(&'p str),
    /// The events of such a customer.
    CustomerIoEvents(&'p str),
    /// An inbound webhook, with its name and the secret in its URL.
    Webhook(&'p str, Option<&'p str>),
    /// A callback of a connector's provider.
    Callback,
    /// A signed link from a message.
    Link,
    /// An uploaded image, with its id.
    Image(&'p str),
    /// The settings of Segment's browser SDK, for this write key.
    SegmentSettings(&'p str),
    /// The settings of RudderStack's browser SDK.
    RudderSettings,
    /// A request of a signed-in customer.
    Me(MeRoute),
    /// The browser script.
    Script,
    /// The readiness check for load balancers.
    Ready,
}

impl<'p> Route<'p> {
    pub(crate) fn of(path: &'p str) -> Option<Self> {
        // An SDK whose host setting ends in a slash sends a doubled slash.
        let segments: Vec<&str> = path.split('/').filter(|it| !it.is_empty()).collect();
        match segments[..] {
            ["v1", "batch" | "b" | "import"] | ["beacon", "v1", "batch"] => {
                Some(Self::Events(None))
            }
            ["v1", "cloudevents"] => Some(Self::CloudEvents),
            ["api", "v1", "customers", id] => Some(Self::CustomerIoProfile(id)),
            ["api", "v1", "customers", id, "events"] => Some(Self::CustomerIoEvents(id)),
            ["v1", "journeyd.js"] => Some(Self::Script),
            ["v1", "me", ..] => MeRoute::of(&segments[2..]).map(Self::Me),
            ["v1", name] => {
                let mut types = CALL_TYPES.into_iter();
                let found = types.find(|it| *it == name || &it[..1] == name);
                found.map(|it| Self::Events(Some(it)))
            }
            ["v1", "webhooks", name] => Some(Self::Webhook(name, None)),
            ["v1", "webhooks", name, secret] => Some(Self::Webhook(name, Some(secret))),
            ["v1", "projects", key, "settings"] => Some(Self::SegmentSettings(key)),
            ["v1", "connectors", _, ..] => Some(Self::Callback),
            ["m", "i", id] => Some(Self::Image(id)),
            ["m", ..] => Some(Self::Link),
            ["sourceConfig"] => Some(Self::RudderSettings),
            ["readyz"] => Some(Self::Ready),
            _ => None,
        }
    }

    /// Whether a message leads here. Such a route needs no credential but its URL, and is requested
    /// from other sites.
    pub(crate) const fn is_in_messages(self) -> bool {
        matches!(self, Self::Link | Self::Image(_))
    }

    /// The label `op` in the request metrics, which count only the routes that receive events.
    const fn operation(self) -> Option<&'static str> {
        match self {
            Self::Events(_) | Self::CloudEvents => Some("HttpTracking"),
            Self::CustomerIoProfile(_) | Self::CustomerIoEvents(_) => Some("HttpTracking"),
            Self::Webhook(..) | Self::Callback => Some("HttpWebhook"),
            Self::Me(_) | Self::Script | Self::Image(_) => None,
            Self::Link | Self::SegmentSettings(_) | Self::RudderSettings | Self::Ready => None,
        }
    }

    const fn method(self) -> &'static str {
        match self {
            Self::Webhook(_, Some(_)) => "GET, POST",
            Self::Events(_) | Self::CloudEvents | Self::Webhook(..) | Self::Callback => "POST",
            Self::CustomerIoProfile(_) => "PUT, DELETE",
            Self::CustomerIoEvents(_) => "POST",
            Self::SegmentSettings(_) | Self::RudderSettings | Self::Ready => "GET",
            Self::Link => "GET, HEAD, POST",
            Self::Me(route) => route.method(),
            Self::Script => "GET",
            Self::Image(_) => "GET, HEAD",
        }
    }
}

/// Answers a request. `backend` is `None` while the node starts or stops.
pub(crate) async fn respond(backend: Option<&Backend>, port: Port, request: Request) -> Response {
    let started_at = Instant::now();
    let (request, mut body) = request.into_parts();
    let mut response = match dispatch(backend, port, &request, &mut body).await {
        Ok(response) => response,
        Err(error) => {
            let status = error.status.as_u16();
            tracing::debug!(status, reason = error.code, "HTTP request rejected");
            body::discard(&mut body).await;
            error.into_response()
        }
    };
    let route = Route::of(request.uri.path());
    if let (Some(backend), Some(operation)) = (backend, route.and_then(Route::operation))
        && [Method::POST, Method::PUT].contains(&request.method)
    {
        let (code, took) = (code_of(response.status()), started_at.elapsed());
        backend.node.metrics().answered(operation, code, took);
    }
    let allowed = route.filter(|_| response.status() == StatusCode::METHOD_NOT_ALLOWED);
    let is_immutable =
        matches!(route, Some(Route::Image(_))) && response.status() == StatusCode::OK;
    let caching = if is_immutable {
        "public, max-age=31536000, immutable"
    } else {
        "no-store"
    };
    let headers = response.headers_mut();
    headers.extend(allowed.map(|it| (ALLOW, HeaderValue::from_static(it.method()))));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static(caching));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    if port == Port::Public && !route.is_some_and(Route::is_in_messages) {
        cors::allow(&request.headers, headers);
    }
    response
}

async fn dispatch(
    backend: Option<&Backend>,
    port: Port,
    request: &Parts,
    body: &mut Body,
) -> Result<Response, HttpError> {
    let route = Route::of(request.uri.path());
    let is_link = route.is_some_and(Route::is_in_messages);
    if port == Port::Console && !is_link {
        cors::reject_foreign(&request.headers)?;
    }
    let route = route.ok_or_else(|| {
        let message = "there is no such path; send events to /v1/batch or /v1/track";
        HttpError::new(StatusCode::NOT_FOUND, "not_found", message)
    })?;
    if request.method == Method::OPTIONS && !is_link {
        return Ok(cors::preflight(&request.headers));
    }
    if !route.method().split(", ").any(|it| request.method == it) {
        let message = format!("this path accepts only {} requests", route.method());
        let status = StatusCode::METHOD_NOT_ALLOWED;
        return Err(HttpError::new(status, "method_not_allowed", message));
    }
    let Some(backend) = backend else {
        return if route == Route::Link {
            Ok(links::unavailable(&request.headers))
        } else {
            Err(HttpError::unavailable("UNAVAILABLE"))
        };
    };
    match route {
        Route::Link => Ok(links::respond(backend, request, body).await),
        Route::Image(id) => images::serve(backend, id).await,
        Route::Events(call_type) => {
            tracking::receive(backend, port, request, body, call_type).await
        }
        Route::CloudEvents => cloud_events::receive(backend, port, request, body).await,
        Route::CustomerIoProfile(id) | Route::CustomerIoEvents(id) => {
            Box::pin(customer_io::receive(backend, port, request, body, id)).await
        }
        Route::Webhook(name, secret) => {
            webhooks::receive(backend, request, body, name, secret).await
        }
        Route::Callback => Box::pin(callbacks::receive(backend, request, body)).await,
        Route::SegmentSettings(key) => settings::of_segment(backend, port, request, key).await,
        Route::RudderSettings => settings::of_rudderstack(backend, port, request).await,
        Route::Me(route) => me::respond(backend, route, request, body).await,
        Route::Script => Ok(me::script()),
        Route::Ready if *backend.serving.borrow() => Ok("ready\n".into_response()),
        Route::Ready => Ok((StatusCode::SERVICE_UNAVAILABLE, "not ready\n").into_response()),
    }
}

/// The gRPC code under which the request metrics count a status.
fn code_of(status: StatusCode) -> Code {
    match status {
        StatusCode::OK => Code::Ok,
        StatusCode::UNAUTHORIZED => Code::Unauthenticated,
        StatusCode::FORBIDDEN => Code::PermissionDenied,
        StatusCode::REQUEST_TIMEOUT => Code::DeadlineExceeded,
        StatusCode::TOO_MANY_REQUESTS => Code::ResourceExhausted,
        StatusCode::SERVICE_UNAVAILABLE => Code::Unavailable,
        _ => Code::InvalidArgument,
    }
}
