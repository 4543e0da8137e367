//! The parts of a request that views and changes read.

use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::rejection::FormRejection;
use axum::extract::{Form, FromRequest, FromRequestParts, Query, RawPathParams, Request};
use axum::http::header::{ACCEPT, ORIGIN};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method};
use axum::response::{IntoResponse as _, Response};

use crate::shell::access::Session;
use crate::shell::access::cookies::cookie;
use crate::shell::address::decode_segment;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::rights::Rights;

/// A request for a page. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Visit(Arc<Details>);

#[derive(Debug, Default)]
struct Details {
    path: String,
    params: Vec<(String, String)>,
    query: Vec<(String, String)>,
    wants_stream: bool,
    rights: Rights,
    origin: String,
    user: Option<String>,
    time_zone: Option<String>,
}

impl Visit {
    /// A parameter of the route; empty if the route has none of this name.
    pub(crate) fn param(&self, name: &str) -> &str {
        decode_segment(value_of(&self.0.params, name))
    }

    /// A value of the query string; empty if it is missing.
    pub(crate) fn query(&self, name: &str) -> &str {
        value_of(&self.0.query, name)
    }

    /// The query as a form, for controls that are read in the same way after GET and POST.
    pub(crate) fn query_as_form(&self) -> Sent {
        Sent::new(self.clone(), self.0.query.clone())
    }

    /// Whether the browser requests the live updates of the page.
    pub(crate) fn wants_stream(&self) -> bool {
        self.0.wants_stream
    }

    /// Whether the user may open a route or a URL. Links need no such condition; see
    /// [`Rights::restrict`].
    pub(crate) fn may_get(&self, route: &str) -> bool {
        self.0.rights.allows(&Method::GET, route)
    }

    /// Whether the user may submit a form to a route or a URL.
    pub(crate) fn may_post(&self, route: &str) -> bool {
        self.0.rights.allows(&Method::POST, route)
    }

    /// Whether the user can change anything at all.
    pub(crate) fn may_change(&self) -> bool {
        !self.0.rights.is_read_only()
    }

    /// The content of this page without the controls that the user cannot use.
    pub(crate) fn restrict(&self, html: String) -> String {
        self.0.rights.restrict(&self.0.path, html)
    }

    /// The name of the signed-in user. On a node without authentication, users can choose a name.
    pub(crate) fn user(&self) -> Option<&str> {
        self.0.user.as_deref()
    }

    /// The scheme and host of the page that has submitted a form, or else empty.
    pub(crate) fn origin(&self) -> &str {
        &self.0.origin
    }

    /// The browser's IANA time zone, or `UTC` if it is unknown.
    pub(crate) fn time_zone(&self) -> &str {
        self.0.time_zone.as_deref().unwrap_or("UTC")
    }
}

/// The `Origin` header, which the guard has checked for a form.
pub(crate) fn origin_of(headers: &HeaderMap) -> String {
    let origin = headers.get(ORIGIN).and_then(|it| it.to_str().ok());
    origin.unwrap_or_default().to_owned()
}

fn value_of<'v>(values: &'v [(String, String)], name: &str) -> &'v str {
    let found = values.iter().find(|(known, _)| known == name);
    found.map_or("", |(_, value)| value)
}

impl FromRequestParts<App> for Visit {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let params = RawPathParams::from_request_parts(parts, app).await;
        let params = params.iter().flatten();
        let query = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri);
        let accept = parts.headers.get(ACCEPT);
        let session = parts.extensions.get::<Session>();
        let time_zone =
            cookie(&parts.headers, "time-zone").filter(|it| journey_expression::is_zone(it));
        Ok(Self(Arc::new(Details {
            path: parts.uri.path().to_owned(),
            params: Vec::from_iter(params.map(|(name, value)| (name.to_owned(), value.to_owned()))),
            // A malformed query counts as empty.
            query: query.map_or_else(|_| Vec::new(), |Query(values)| values),
            wants_stream: accept.is_some_and(|it| it.as_bytes() == b"text/event-stream"),
            rights: parts.extensions.get().cloned().unwrap_or_default(),
            origin: origin_of(&parts.headers),
            user: session.and_then(|it| it.user.clone()),
            time_zone,
        })))
    }
}

/// A submitted form.
#[derive(Debug)]
pub(crate) struct Sent {
    pub(crate) visit: Visit,
    fields: Vec<(String, String)>,
}

impl Sent {
    /// Browsers send each line break as CRLF, whatever the page showed, so they become LF here.
    fn new(visit: Visit, mut fields: Vec<(String, String)>) -> Self {
        for (_, value) in fields.iter_mut().filter(|(_, it)| it.contains('\r')) {
            *value = value.replace("\r\n", "\n");
        }
        Self { visit, fields }
    }

    /// A form with these fields.
    #[cfg(test)]
    pub(crate) fn of(fields: Vec<(String, String)>) -> Self {
        let details = Details {
            rights: Rights::without_sign_in(true),
            ..Details::default()
        };
        Self::new(Visit(Arc::new(details)), fields)
    }

    /// All fields, in the order of the form.
    pub(crate) fn fields(&self) -> &[(String, String)] {
        &self.fields
    }

    /// A field; empty if it is missing.
    pub(crate) fn field(&self, name: &str) -> &str {
        value_of(&self.fields, name)
    }

    /// Every value of a field that can repeat.
    pub(crate) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        let fields = self.fields.iter().filter(move |(known, _)| known == name);
        fields.map(|(_, value)| &**value)
    }
}

impl FromRequest<App> for Sent {
    type Rejection = Response;

    async fn from_request(request: Request, app: &App) -> Result<Self, Response> {
        let (mut parts, body) = request.into_parts();
        let Ok(visit) = Visit::from_request_parts(&mut parts, app).await;
        let request = Request::from_parts(parts, body);
        let form = Form::<Vec<(String, String)>>::from_request(request, app).await;
        let unreadable = |rejection: FormRejection| {
            Fault::bad_request(format!("The form cannot be read: {rejection}")).into_response()
        };
        let Form(fields) = form.map_err(unreadable)?;
        Ok(Self::new(visit, fields))
    }
}
