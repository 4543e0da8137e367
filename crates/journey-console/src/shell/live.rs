//! Serves views and changes. If a browser requests the URL of a view as an event stream, it gets the
//! page again after each change, so that a view needs no code for live updates.

use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{MethodRouter, get, post};
use futures::future::BoxFuture;
use futures::stream::{self, Stream};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Interval, MissedTickBehavior, interval};

use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::LIVE_INTERVAL;
use crate::shell::notices::Notice;
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};

/// A handler with its type erased. Otherwise, the routing and streaming code would be compiled again
/// for each page, which takes longer than compiling the pages.
type Handler<I, O> = Arc<dyn Fn(App, I) -> BoxFuture<'static, Result<O, Fault>> + Send + Sync>;

/// Shows a view.
pub(crate) fn view<V, F>(view: V) -> MethodRouter<App>
where
    V: Fn(App, Visit) -> F + Send + Sync + 'static,
    F: Future<Output = Result<Page, Fault>> + Send + 'static,
{
    view_route(Arc::new(move |app, visit| Box::pin(view(app, visit))))
}

fn view_route(view: Handler<Visit, Page>) -> MethodRouter<App> {
    get(async move |State(app): State<App>, visit: Visit| {
        if visit.wants_stream() {
            return stream_of(app, visit, view);
        }
        let notice = app.notices.get(visit.query("said"));
        match render(&view, app, visit.clone()).await {
            Ok(page) => page
                .for_user(visit.user())
                .into_html(notice.as_ref(), visit.may_change())
                .into_response(),
            Err(fault) => fault.into_response(),
        }
    })
}

/// Renders a view. Its totals may be partial, and the page then says so. Downloads and changes never
/// get partial totals.
async fn render(view: &Handler<Visit, Page>, mut app: App, visit: Visit) -> Result<Page, Fault> {
    let client = app.client.with_partial_results();
    app.client = client.clone();
    let page = view(app, visit).await?;
    Ok(page.without_partitions(&client.partitions_missing()))
}

/// The result of a change: the next page, and a notice for it.
#[derive(Debug)]
pub(crate) struct Done {
    /// The URL of the next page.
    pub(crate) next: String,
    pub(crate) notice: Notice,
}

impl Done {
    /// The change succeeded.
    pub(crate) fn success(next: impl Into<String>, text: impl Into<String>) -> Self {
        let (next, text) = (next.into(), text.into());
        let notice = Notice {
            text,
            is_error: false,
            link: None,
        };
        Self { next, notice }
    }

    /// The change succeeded, and the next page shows the result without a notice.
    pub(crate) fn quiet(next: impl Into<String>) -> Self {
        Self::success(next, "")
    }

    /// Adds a link to the notice.
    pub(crate) fn with_link(mut self, label: &'static str, address: impl Into<String>) -> Self {
        self.notice.link = Some((label, address.into()));
        self
    }

    /// The change failed, in whole or in part.
    pub(crate) fn failure(next: impl Into<String>, text: impl Into<String>) -> Self {
        let mut done = Self::success(next, text);
        done.notice.is_error = true;
        done
    }
}

/// Applies a submitted form, and redirects to the next page.
pub(crate) fn change<C, F>(change: C) -> MethodRouter<App>
where
    C: Fn(App, Sent) -> F + Send + Sync + 'static,
    F: Future<Output = Result<Done, Fault>> + Send + 'static,
{
    change_route(Arc::new(move |app, sent| Box::pin(change(app, sent))))
}

fn change_route(change: Handler<Sent, Done>) -> MethodRouter<App> {
    post(async move |State(app): State<App>, sent: Sent| {
        let notices = Arc::clone(&app.notices);
        match change(app, sent).await {
            Ok(done) if done.notice.text.is_empty() => Redirect::to(&done.next).into_response(),
            Ok(done) => {
                let sign = if done.next.contains('?') { '&' } else { '?' };
                let number = notices.keep(done.notice);
                Redirect::to(&format!("{}{sign}said={number}", done.next)).into_response()
            }
            Err(fault) => fault.into_response(),
        }
    })
}

/// A live page that a browser has open.
struct Watched {
    app: App,
    visit: Visit,
    view: Handler<Visit, Page>,
    ticks: Interval,
    /// The first user ends the streams of anonymous visitors.
    needed_login: bool,
    /// The last text that was sent.
    last_sent: String,
    _permit: OwnedSemaphorePermit,
}

fn stream_of(app: App, visit: Visit, view: Handler<Visit, Page>) -> Response {
    let Ok(permit) = Arc::clone(&app.streams).try_acquire_owned() else {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    };
    let mut ticks = interval(LIVE_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let watched = Watched {
        needed_login: app.needs_login(),
        app,
        visit,
        view,
        ticks,
        last_sent: String::new(),
        _permit: permit,
    };
    Sse::new(changes(watched))
        .keep_alive(KeepAlive::default())
        .into_response()
}

/// The page after each change, or the error that prevents it.
fn changes(watched: Watched) -> impl Stream<Item = Result<Event, Infallible>> {
    stream::unfold(watched, async |mut watched| {
        loop {
            watched.ticks.tick().await;
            if watched.needed_login != watched.app.needs_login() {
                return None;
            }
            let page = render(&watched.view, watched.app.clone(), watched.visit.clone()).await;
            let (kind, text) = match page {
                Ok(page) => {
                    watched.ticks.reset_after(page.refresh_interval());
                    ("page", watched.visit.restrict(page.into_main()))
                }
                // The browser then requests the page, and gets the sign-in page.
                Err(fault) if fault.status() == StatusCode::UNAUTHORIZED => return None,
                // The page of an erased customer must not stay on the screen.
                Err(fault) if fault.status() == StatusCode::NOT_FOUND => {
                    ("page", fault.main().into_string())
                }
                Err(fault) => ("trouble", fault.text().to_owned()),
            };
            // An event stream cannot carry a carriage return, which customers' data can contain.
            let text = text.replace('\r', "&#13;");
            if text != watched.last_sent {
                watched.last_sent.clone_from(&text);
                let event = Event::default().event(kind).data(text);
                return Some((Ok(event), watched));
            }
        }
    })
}
