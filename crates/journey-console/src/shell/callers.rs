//! Serves each user's requests with that user's token, so that the node authorizes every call.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::Router;
use axum::extract::{Request, State};
use axum::response::{IntoResponse as _, Response};
use journey_client::{Client, ClientError, Dialer, wire};
use parking_lot::Mutex;
use tower_service::Service as _;

use crate::shell::access::{Access, Session};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::CALLERS_KEPT_MAX;
use crate::shell::rights::Rights;

/// Builds the router of an app.
type MakePages = fn(App) -> Router;

/// The connection settings of the API, and the router of each token.
#[derive(Debug)]
pub(crate) struct Pages {
    app: App,
    api_address: String,
    dialer: Dialer,
    make: MakePages,
    by_caller: Mutex<BTreeMap<Option<String>, (Client, Router)>>,
    /// The progress of erasures when the caches were last cleared.
    cleared_at: AtomicU64,
}

impl Pages {
    pub(crate) fn new(app: App, api_address: String, dialer: Dialer, make: MakePages) -> Arc<Self> {
        Arc::new(Self {
            app,
            api_address,
            dialer,
            make,
            by_caller: Mutex::default(),
            cleared_at: AtomicU64::new(0),
        })
    }

    pub(crate) fn clear_caches(&self, progress: u64) {
        if self.cleared_at.swap(progress, Ordering::Relaxed) != progress {
            self.app.fields.clear();
            self.app.frames.clear();
            // The routers own the caches of single pages.
            self.by_caller.lock().clear();
        }
    }

    /// The keys and links that start sessions.
    pub(crate) fn access(&self) -> &Access {
        &self.app.access
    }

    pub(crate) fn needs_login(&self) -> bool {
        self.app.needs_login()
    }

    /// A client without a token.
    pub(crate) const fn client(&self) -> &Client {
        &self.app.client
    }

    /// A client that sends this token.
    pub(crate) fn client_of(&self, caller: &str) -> Result<Client, ClientError> {
        let dialer = self.dialer.clone().with_token(caller);
        let dialer = dialer.map_err(|error| ClientError::Unreachable {
            address: self.api_address.clone(),
            reason: error.to_string(),
        })?;
        Client::lazy_by(&dialer, &self.api_address)
    }

    fn of(&self, caller: Option<String>) -> Result<(Client, Router), ClientError> {
        let mut by_caller = self.by_caller.lock();
        if let Some(known) = by_caller.get(&caller) {
            return Ok(known.clone());
        }
        let mut app = self.app.clone();
        if let Some(token) = &caller {
            app.client = self.client_of(token)?;
        }
        let new = (app.client.clone(), (self.make)(app));
        if by_caller.len() >= CALLERS_KEPT_MAX {
            // Active users reconnect with their next request.
            by_caller.clear();
        }
        by_caller.insert(caller, new.clone());
        Ok(new)
    }

    /// Asks the node for the current roles of a session. The error is "unauthenticated" if the
    /// session has ended.
    pub(crate) async fn rights_of(&self, session: Option<&Session>) -> Result<Rights, ClientError> {
        let Some(token) = session.and_then(|session| session.caller.clone()) else {
            return Ok(Rights::without_sign_in(session.is_some()));
        };
        let (client, _) = self.of(Some(token))?;
        let caller = client.get_caller(wire::GetCallerRequest {}).await?;
        Ok(Rights::of(&caller))
    }
}

/// Serves a request whose session and rights the guard has found.
pub(crate) async fn show(State(pages): State<Arc<Pages>>, request: Request) -> Response {
    let session = request.extensions().get::<Session>();
    match pages.of(session.and_then(|session| session.caller.clone())) {
        // A router is always ready.
        Ok((_, mut router)) => {
            let Ok(response) = router.call(request).await;
            response
        }
        Err(error) => Fault::from(error).into_response(),
    }
}
