//! Answers the tracking pixel and the redirects of tracked links, and raises their events.
//!
//! A response needs only the local metadata, so it never waits for a leader or a customer. The event
//! is raised in the background, and is lost if the cluster stays unavailable.
//!
//! A restricted link may be forged, so it raises no event and redirects only to a tracked domain.
//!
//! ```text
//!   request ─► signature ─► pixel or redirect
//!                  └─► visits of one email, for a second ─► customer ─► events
//! ```

mod visit;

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use axum::extract::Request;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, LOCATION, REFERRER_POLICY};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use journey_node::ingest::ingest;
use journey_node::link_keys::{TrackedLinkVerifier, VerifiedLink};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::LinkKind;
use journey_wire::event_to_wire;
use tokio::runtime::Handle;
use tokio::time::{sleep, timeout};
use tokio_util::task::TaskTracker;

use self::visit::{Visit, mark_burst};
use crate::backend::Backend;
use crate::message::resolve;

/// How long the visits of one email are collected. A scanner fetches several links in this time, and
/// a person does not.
const BURST_WINDOW: Duration = Duration::from_secs(1);

/// Maximum number of distinct visits of one email in that time. Only a scanner makes more.
const VISITS_MAX: usize = 8;

/// Maximum number of emails whose events are pending, which bounds their memory to about 100 MiB.
/// Further requests are answered, but raise no event.
const PENDING_MAX: usize = 5_000;

/// How long the events are retried. It covers an election and the start of a node.
const RETRY_WINDOW: Duration = Duration::from_secs(60);

/// Interval between those retries.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// A transparent GIF of one pixel.
const PIXEL: &[u8] = b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff!\xf9\x04\x01\0\0\0\0\
                       ,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;";

/// The handler of tracked links.
#[derive(Debug)]
pub(crate) struct Engagements {
    /// Set as soon as the node has read its metadata, which can be long before it has a backend.
    pub(crate) verifier: Arc<OnceLock<TrackedLinkVerifier>>,
    backend: Arc<ArcSwapOption<Backend>>,
    runtime: Handle,
    /// The visits that are being collected, by message token.
    visits: Mutex<HashMap<String, Vec<Visit>>>,
    tasks: TaskTracker,
}

impl Engagements {
    pub(crate) fn new(backend: Arc<ArcSwapOption<Backend>>, runtime: Handle) -> Arc<Self> {
        Arc::new(Self {
            verifier: Arc::default(),
            backend,
            runtime,
            visits: Mutex::default(),
            tasks: TaskTracker::new(),
        })
    }

    /// Answers a request for a tracked link with a valid signature. Returns `None` for all others.
    pub(crate) fn respond(self: &Arc<Self>, request: &Request) -> Option<Response> {
        let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
        let path = Some(request.uri().path()).filter(|it| is_read && it.starts_with("/m/"))?;
        let verifier = self.verifier.get()?;
        let VerifiedLink {
            link,
            is_restricted,
        } = verifier.verify(path)?;
        if is_restricted && link.kind == LinkKind::Click {
            let catalog = self
                .backend
                .load_full()
                .map(|backend| backend.node.catalog());
            if !verifier.is_tracked_domain(catalog.as_deref(), &link.payload) {
                return None;
            }
        }
        let (mut response, target) = match link.kind {
            LinkKind::Open => (([(CONTENT_TYPE, "image/gif")], PIXEL).into_response(), None),
            LinkKind::Click => {
                let location = [(LOCATION, HeaderValue::from_str(&link.payload).ok()?)];
                let response = (StatusCode::FOUND, location).into_response();
                (response, Some(link.payload))
            }
            LinkKind::Unsubscribe
            | LinkKind::Preferences
            | LinkKind::Confirm
            | LinkKind::Browser => return None,
        };
        let headers = response.headers_mut();
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
        if !is_restricted {
            self.collect(link.message_token, Visit::of(request, target));
        }
        Some(response)
    }

    /// Waits up to `limit` for the pending events.
    pub(crate) async fn flush(&self, limit: Duration) {
        self.tasks.close();
        drop(timeout(limit, self.tasks.wait()).await);
    }

    fn collect(self: &Arc<Self>, message_token: String, visit: Visit) {
        match self.visits().entry(message_token) {
            Entry::Occupied(entry) => {
                let visits = entry.into_mut();
                if visits.len() < VISITS_MAX && !visits.iter().any(|it| it.repeats(&visit)) {
                    visits.push(visit);
                }
            }
            Entry::Vacant(_) if self.tasks.len() >= PENDING_MAX => self.count_lost(1),
            Entry::Vacant(entry) => {
                let recorded = Arc::clone(self).record(entry.key().clone());
                entry.insert(vec![visit]);
                self.tasks.spawn_on(recorded, &self.runtime);
            }
        }
    }

    async fn record(self: Arc<Self>, message_token: String) {
        sleep(BURST_WINDOW).await;
        let mut visits = self.visits().remove(&message_token).unwrap_or_default();
        mark_burst(&mut visits);
        let retried = async {
            while self.raise(&message_token, &visits).await.is_none() {
                sleep(RETRY_INTERVAL).await;
            }
        };
        if timeout(RETRY_WINDOW, retried).await.is_err() {
            self.count_lost(visits.len());
        }
    }

    /// Returns `None` if the attempt should be retried. The event ids make a retry idempotent.
    async fn raise(&self, message_token: &str, visits: &[Visit]) -> Option<()> {
        let backend = self.backend.load_full()?;
        let Some(message) = resolve(&backend, message_token).await.ok()? else {
            // The customer was erased.
            return Some(());
        };
        let node = Arc::clone(&backend.node);
        let now = node.now();
        let events = visits.iter();
        let events = events.filter_map(|it| it.event(message_token, &message, now).ok());
        let request = wire::IngestRequest {
            events: events.map(|it| event_to_wire(&it)).collect(),
            mode: wire::IngestMode::Live.into(),
        };
        let ingested = async move { ingest(&node, &RequestScope::default(), request, false).await };
        let results = backend.api_runtime.spawn(ingested).await.ok()?.ok()?;
        results.iter().all(|it| !it.retry).then_some(())
    }

    fn count_lost(&self, n_events: usize) {
        tracing::debug!(n_events, "opens and clicks were not recorded");
        if let Some(backend) = self.backend.load_full() {
            backend.node.metrics().shed("NODE_BUSY", n_events as u64);
        }
    }

    fn visits(&self) -> MutexGuard<'_, HashMap<String, Vec<Visit>>> {
        self.visits.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
