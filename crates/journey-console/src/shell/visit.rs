//! What a request asks for, in the form that views take.

use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::rejection::FormRejection;
use axum::extract::{Form, FromRequest, FromRequestParts, Query, RawPathParams, Request};
use axum::http::HeaderMap;
use axum::http::header::{ACCEPT, ORIGIN};
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};

use crate::shell::access::Session;
use crate::shell::access::cookies::cookie;
use crate::shell::address::arrived;
use crate::shell::app::App;
use crate::shell::fault::Fault;

/// Somebody looks at a page. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Visit {
    asked: Arc<Asked>,
}

#[derive(Debug, Default)]
struct Asked {
    in_path: Vec<(String, String)>,
    in_query: Vec<(String, String)>,
    wants_stream: bool,
    may_change: bool,
    origin: String,
    user: Option<String>,
    time_zone: Option<String>,
}

impl Visit {
    /// A part of the path, by its name in the route; empty where the route has none.
    pub(crate) fn param(&self, name: &str) -> &str {
        arrived(of_name(&self.asked.in_path, name))
    }

    /// A value behind `?`; empty where there is none.
    pub(crate) fn query(&self, name: &str) -> &str {
        of_name(&self.asked.in_query, name)
    }

    /// The query as a form, for controls that are read in the same way after GET and POST. It does
    /// not show that the user may change anything.
    pub(crate) fn query_as_form(&self) -> Sent {
        Sent::new(self.clone(), self.asked.in_query.clone())
    }

    /// Whether a page is to be told of as it changes.
    pub(crate) fn wants_stream(&self) -> bool {
        self.asked.wants_stream
    }

    /// Whether who looks may change things: forms that do are shown only then.
    pub(crate) fn may_change(&self) -> bool {
        self.asked.may_change
    }

    /// The name of the signed-in user. On a node without authentication, users can choose a name.
    pub(crate) fn user(&self) -> Option<&str> {
        self.asked.user.as_deref()
    }

    /// The scheme and host of the page that has submitted a form, or else empty.
    pub(crate) fn origin(&self) -> &str {
        &self.asked.origin
    }

    /// The browser's IANA time zone, or `UTC` if it is unknown.
    pub(crate) fn time_zone(&self) -> &str {
        self.asked.time_zone.as_deref().unwrap_or("UTC")
    }
}

/// The `Origin` header, which the guard has checked for a form.
pub(crate) fn origin_of(headers: &HeaderMap) -> String {
    let origin = headers.get(ORIGIN).and_then(|it| it.to_str().ok());
    origin.unwrap_or_default().to_owned()
}

fn of_name<'v>(values: &'v [(String, String)], name: &str) -> &'v str {
    let mut values = values.iter();
    let found = values.find(|(known, _)| known == name);
    found.map_or("", |(_, value)| value)
}

impl FromRequestParts<App> for Visit {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let in_path = RawPathParams::from_request_parts(parts, app).await;
        let in_path = in_path.iter().flatten();
        let in_path = in_path.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let in_path = in_path.collect();
        let in_query = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri);
        let accept = parts.headers.get(ACCEPT);
        let session = parts.extensions.get::<Session>();
        let time_zone =
            cookie(&parts.headers, "time-zone").filter(|it| journey_expression::is_zone(it));
        Ok(Self {
            asked: Arc::new(Asked {
                in_path,
                // What is no text in it asks for nothing.
                in_query: in_query.map_or_else(|_| Vec::new(), |Query(values)| values),
                wants_stream: accept.is_some_and(|it| it.as_bytes() == b"text/event-stream"),
                may_change: session.is_some_and(|it| !it.is_viewer),
                origin: origin_of(&parts.headers),
                user: session.and_then(|it| it.user.clone()),
                time_zone,
            }),
        })
    }
}

/// A form that was sent by somebody who may change things.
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
        let asked = Arc::new(Asked {
            may_change: true,
            ..Asked::default()
        });
        Self::new(Visit { asked }, fields)
    }

    /// All fields, in the order of the form.
    pub(crate) fn fields(&self) -> &[(String, String)] {
        &self.fields
    }

    /// A field; empty where the form has none.
    pub(crate) fn field(&self, name: &str) -> &str {
        of_name(&self.fields, name)
    }

    /// Every value of a field that may stand there several times.
    pub(crate) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        let fields = self.fields.iter();
        let fields = fields.filter(move |(known, _)| known == name);
        fields.map(|(_, value)| &**value)
    }
}

impl FromRequest<App> for Sent {
    type Rejection = Response;

    async fn from_request(request: Request, app: &App) -> Result<Self, Response> {
        let (mut parts, body) = request.into_parts();
        let Ok(visit) = Visit::from_request_parts(&mut parts, app).await;
        if !visit.may_change() {
            return Err(Fault::not_allowed().into_response());
        }
        let request = Request::from_parts(parts, body);
        let form = Form::<Vec<(String, String)>>::from_request(request, app).await;
        let unreadable = |rejection: FormRejection| {
            Fault::bad_request(format!("The form cannot be read: {rejection}")).into_response()
        };
        let Form(fields) = form.map_err(unreadable)?;
        Ok(Self::new(visit, fields))
    }
}
