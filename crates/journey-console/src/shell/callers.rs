//! The pages, as each caller sees them: the node decides what somebody may read and change, so each
//! calls it under its own token.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::Router;
use axum::extract::{Request, State};
use axum::response::{IntoResponse as _, Response};
use journey_client::{Client, ClientError, Dialer};
use parking_lot::Mutex;
use tower_service::Service as _;

use crate::shell::access::{Access, Session};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::CALLERS_KEPT_MAX;

/// Makes the pages of an app.
type MakePages = fn(App) -> Router;

/// How the node is called, and the pages of those who call it.
#[derive(Debug)]
pub(crate) struct Pages {
    app: App,
    api_address: String,
    dialer: Dialer,
    make: MakePages,
    by_caller: Mutex<BTreeMap<Option<String>, Router>>,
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

    /// What sessions are begun with.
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

    /// A client that shows this token.
    pub(crate) fn client_of(&self, caller: &str) -> Result<Client, ClientError> {
        let dialer = self.dialer.clone().with_token(caller);
        let dialer = dialer.map_err(|error| ClientError::Unreachable {
            address: self.api_address.clone(),
            reason: error.to_string(),
        })?;
        Client::lazy_by(&dialer, &self.api_address)
    }

    fn of(&self, caller: Option<String>) -> Result<Router, ClientError> {
        let mut by_caller = self.by_caller.lock();
        if let Some(pages) = by_caller.get(&caller) {
            return Ok(pages.clone());
        }
        let app = match &caller {
            Some(caller) => App {
                client: self.client_of(caller)?,
                ..self.app.clone()
            },
            None => self.app.clone(),
        };
        let pages = (self.make)(app);
        if by_caller.len() >= CALLERS_KEPT_MAX {
            // Whoever still looks is connected again.
            by_caller.clear();
        }
        by_caller.insert(caller, pages.clone());
        Ok(pages)
    }
}

/// Answers with the page that the caller of this session sees.
pub(crate) async fn show(State(pages): State<Arc<Pages>>, request: Request) -> Response {
    let session = request.extensions().get::<Session>();
    let caller = session.and_then(|session| session.caller.clone());
    match pages.of(caller) {
        // It is always ready for a call.
        Ok(mut pages) => {
            let Ok(response) = pages.call(request).await;
            response
        }
        Err(error) => Fault::from(error).into_response(),
    }
}
