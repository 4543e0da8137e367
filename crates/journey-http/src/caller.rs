//! Identifies the sender of a request by its write key.

use std::sync::Arc;

use axum::http::header::{AUTHORIZATION, ORIGIN};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use data_encoding::BASE64_NOPAD;
use journey_model::LineDefaults;
use journey_node::access::write_key::{Scope, WriteKey, id_in};
use journey_proto::v1 as wire;
use journey_types::{SourceName, WorkspaceId};
use tokio::time::{Instant, sleep_until};

use crate::backend::{Backend, Port};
use crate::error::HttpError;
use crate::limits::KEY_REFRESH_INTERVAL;
use crate::peer::client_address;

/// An authenticated sender.
#[derive(Debug)]
pub(crate) struct Caller {
    /// The workspace and the source of the sender's events.
    pub(crate) defaults: LineDefaults,
    /// `None` on the console's port, where no restrictions apply.
    key: Option<Arc<WriteKey>>,
    /// The key that the request names, which identifies the sender on the console's port too.
    named_key: Option<Arc<WriteKey>>,
}

impl Caller {
    /// Looks up the key and checks the request's origin against it.
    pub(crate) async fn authenticate(
        backend: &Backend,
        port: Port,
        request: &Parts,
        key_text: Option<&str>,
    ) -> Result<Self, HttpError> {
        if port == Port::Console && !backend.node.access().tokens().has_users() {
            let key = key_text.and_then(|it| backend.node.access().write_keys().find(it));
            if key.is_none() {
                let access = backend.node.access();
                let client = client_address(access.trusted_proxies(), request);
                let (callers, now) = (access.anonymous_callers(), backend.node.now());
                callers.record(client, &request.headers, "tracking API", now);
            }
            return Ok(Self::of_console(key));
        }
        let key_text = key_text.ok_or_else(|| {
            let message = "the request has no write key; send it as the user name of Basic \
                           authentication, or as `writeKey` in the body";
            HttpError::new(StatusCode::UNAUTHORIZED, "write_key_missing", message)
        })?;
        let key = find_key(backend, key_text).await?;
        check_origin(&key, request)?;
        let defaults = LineDefaults {
            workspace: key.workspace.clone(),
            source: key.source.clone(),
        };
        Ok(Self {
            defaults,
            key: Some(Arc::clone(&key)),
            named_key: Some(key),
        })
    }

    /// Every key counts as a server key. A key that exists still selects its workspace.
    fn of_console(named_key: Option<Arc<WriteKey>>) -> Self {
        let mut defaults = LineDefaults::of(WorkspaceId::default_workspace());
        if let Some(key) = &named_key {
            defaults.workspace = key.workspace.clone();
            defaults.source = SourceName::new(key.name()).unwrap_or(defaults.source);
        }
        Self {
            defaults,
            key: None,
            named_key,
        }
    }

    /// The sender as the live view and the rejected events show it.
    pub(crate) fn sender(&self) -> wire::Sender {
        let kind = match &self.key {
            None => wire::SenderKind::Unauthenticated,
            Some(_) if self.is_browser() => wire::SenderKind::BrowserKey,
            Some(_) => wire::SenderKind::ServerKey,
        };
        let key = self.named_key.as_deref();
        wire::Sender {
            kind: kind.into(),
            name: key.map(WriteKey::name).unwrap_or_default().to_owned(),
            id: key.map(|it| it.id.clone()).unwrap_or_default(),
        }
    }

    /// The secret of customer tokens, if the sender has a browser key.
    pub(crate) fn signing_secret(&self) -> Option<&str> {
        self.key.as_ref()?.signing_secret()
    }

    pub(crate) fn is_browser(&self) -> bool {
        self.signing_secret().is_some()
    }

    /// Counts events against the key's rate limit. With 0, only checks the limit.
    pub(crate) fn admit(&self, backend: &Backend, n_events: usize) -> Result<(), HttpError> {
        let Some(key) = &self.key else {
            return Ok(());
        };
        let admitted = backend.node.access().write_keys().admit(key, n_events);
        admitted.map_err(|retry_after| {
            let message = format!(
                "this write key may send {} events per second to this node; send the request again \
                 later",
                key.events_per_second()
            );
            HttpError::busy("WRITE_KEY_RATE", message, retry_after)
        })
    }
}

/// The write key in the `Authorization` header, or else in the query.
pub(crate) fn key_text_in(request: &Parts) -> Option<String> {
    let of_header = || {
        let (scheme, value) = authorization(request)?;
        if scheme.eq_ignore_ascii_case("bearer") {
            return Some(value.trim().to_owned());
        }
        let (user, _) = basic_login(request)?;
        (!user.is_empty()).then_some(user)
    };
    of_header().or_else(|| key_text_in_query(request))
}

/// The scheme and the value of the `Authorization` header.
fn authorization(request: &Parts) -> Option<(&str, &str)> {
    let header = request.headers.get(AUTHORIZATION)?.to_str().ok()?;
    header.split_once(' ')
}

/// The user name and the password of Basic authentication.
pub(crate) fn basic_login(request: &Parts) -> Option<(String, String)> {
    let (_, value) = authorization(request)?;
    let login = BASE64_NOPAD.decode(value.trim().trim_end_matches('=').as_bytes());
    let login = String::from_utf8(login.ok()?).ok()?;
    let (user, password) = login.split_once(':').unwrap_or((&login, ""));
    Some((user.to_owned(), password.to_owned()))
}

/// The write key in the query.
pub(crate) fn key_text_in_query(request: &Parts) -> Option<String> {
    form_urlencoded::parse(request.uri.query()?.as_bytes())
        .find(|(name, _)| name == "writeKey")
        .map(|(_, key)| key.into_owned())
}

/// SDKs drop their events after status 401. A key is therefore unknown only if a quorum confirms it,
/// because this node's metadata can be behind.
async fn find_key(backend: &Backend, text: &str) -> Result<Arc<WriteKey>, HttpError> {
    let keys = backend.node.access().write_keys();
    if let Some(key) = keys.find(text) {
        return Ok(key);
    }
    if id_in(text).is_some() && !refresh_keys(backend).await {
        return Err(HttpError::unavailable("UNAVAILABLE"));
    }
    keys.find(text).ok_or_else(|| {
        let message = "the write key is unknown: it is mistyped, revoked or for another cluster; \
                       create one with `journeyctl write-key create`";
        HttpError::new(StatusCode::UNAUTHORIZED, "write_key_unknown", message)
    })
}

/// Returns whether the metadata is up to date. Concurrent requests share one quorum read.
pub(crate) async fn refresh_keys(backend: &Backend) -> bool {
    let asked_at = Instant::now();
    let mut last = backend.key_refresh.lock().await;
    if let Some((started_at, has_succeeded)) = *last {
        if started_at >= asked_at {
            return has_succeeded;
        }
        sleep_until(started_at + KEY_REFRESH_INTERVAL).await;
    }
    let (started_at, node) = (Instant::now(), Arc::clone(&backend.node));
    // Recorded first, so that the interval also holds if the client disconnects during the read.
    *last = Some((started_at, false));
    let read = async move { node.metadata().latest().await.is_ok() };
    let has_succeeded = backend.api_runtime.spawn(read).await.unwrap_or(false);
    *last = Some((started_at, has_succeeded));
    has_succeeded
}

fn check_origin(key: &WriteKey, request: &Parts) -> Result<(), HttpError> {
    let origin = request.headers.get(ORIGIN);
    let origin = origin.map(|it| it.to_str().unwrap_or_default());
    let message = match (key.scope(), origin) {
        (Scope::Server { .. }, None) => return Ok(()),
        (Scope::Server { .. }, Some(_)) => {
            "a server key is secret and must not be used in a web page; revoke it, and use a \
             browser key"
        }
        (Scope::Browser { origins, .. }, origin) => {
            // Browsers send the header with every request except a same-origin GET.
            let is_allowed = origin.map_or(request.method == Method::GET, |origin| {
                origins.iter().any(|it| it.matches(origin))
            });
            if is_allowed || origins.is_empty() {
                return Ok(());
            }
            "the Origin header is missing or is not allowed for this write key; \
             `journeyctl write-key list` shows the allowed origins"
        }
    };
    Err(HttpError::forbidden("origin_not_allowed", message))
}
