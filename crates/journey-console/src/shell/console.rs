//! The interface of the console to its node: the router and the sign-in links.

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;
use axum::response::Redirect;
use axum::routing::get;
use journey_client::{Client, ClientError, Dialer};
use journey_transport::MemoryPool;
use tokio::sync::Semaphore;

use crate::marketing::import::uploads::Uploads;
use crate::shell::access::{Access, SignInOptions};
use crate::shell::app::App;
use crate::shell::authorization::authorize;
use crate::shell::callers::{self, Pages};
use crate::shell::limits::{ANALYSES_AT_ONCE_MAX, IMAGE_UPLOADS_MEMORY_BYTES, STREAMS_MAX};
use crate::shell::notices::Notices;
use crate::shell::{assets, guard, manual, sign_in};
use crate::{editors, marketing, operations, routes};

/// The configuration of a console.
#[derive(Debug, Clone)]
pub struct ConsoleOptions {
    /// The address of the API, with `https://` if it uses TLS.
    pub api_address: String,
    /// The connection settings for the API.
    pub dialer: Dialer,
    /// Whether the API requires a token.
    pub asks_for_token: bool,
    /// The key of the sessions: a secret of the node that survives a restart.
    pub session_key: [u8; 16],
    /// How users sign in.
    pub sign_in: SignInOptions,
    /// Whether the node runs `journeyd demo`, whose data is generated.
    pub is_demo: bool,
    /// The URL of the node's public listener, with which the links in messages start.
    pub public_url: Option<String>,
    /// The node's memory budget.
    pub memory: MemoryPool,
}

/// The console of one node.
#[derive(Debug, Clone)]
pub struct Console {
    app: App,
    pages: Arc<Pages>,
}

impl Console {
    /// A console that connects with its first request.
    ///
    /// # Errors
    /// [`ClientError::Address`] if the address is not valid.
    pub fn new(options: &ConsoleOptions) -> Result<Self, ClientError> {
        let app = App {
            client: Client::lazy_by(&options.dialer, &options.api_address)?,
            access: Arc::new(Access::new(&options.session_key, &options.sign_in)),
            asks_for_token: options.asks_for_token,
            is_demo: options.is_demo,
            public_url: options.public_url.clone(),
            notices: Arc::new(Notices::default()),
            reviewed_addresses: Arc::default(),
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
            layouts: Arc::default(),
            analyses: Arc::new(Semaphore::new(ANALYSES_AT_ONCE_MAX)),
            frames: Arc::default(),
            published: Arc::default(),
            fields: Arc::default(),
            uploads: Arc::new(Uploads::new(options.memory.clone())),
            memory: options.memory.clone(),
            image_memory: MemoryPool::new(IMAGE_UPLOADS_MEMORY_BYTES, None),
        };
        let (api_address, dialer) = (options.api_address.clone(), options.dialer.clone());
        let pages = Pages::new(app.clone(), api_address, dialer, make_pages);
        Ok(Self { app, pages })
    }

    /// Everything below `/console`, and `/`, which leads there.
    pub fn router(&self) -> Router {
        Router::new()
            .merge(sign_in::routes())
            .fallback(callers::show)
            .layer(from_fn_with_state(Arc::clone(&self.pages), authorize))
            .layer(from_fn_with_state(self.app.clone(), guard::admit))
            .with_state(Arc::clone(&self.pages))
            .merge(marketing::privacy_page::routes(self.app.client.clone()))
    }

    /// The path of a short-lived, one-time link that starts a session with this token.
    #[must_use]
    pub fn open_path(&self, caller: Option<String>) -> String {
        if caller.is_none() && self.app.needs_login() {
            return routes::SIGN_IN.to_owned();
        }
        sign_in::open_path(&self.app.access.new_token(caller))
    }

    /// The path of a one-time page that creates the first administrator.
    #[must_use]
    pub fn setup_path(&self) -> String {
        format!(
            "{}?token={}",
            routes::SETUP,
            self.app.access.new_setup_token()
        )
    }

    /// Drops cached customer data after an erasure, unless the last call had the same `progress`.
    pub fn clear_caches(&self, progress: u64) {
        self.pages.clear_caches(progress);
    }
}

fn make_pages(app: App) -> Router {
    let home = || async { Redirect::to(routes::HOME) };
    Router::new()
        .route(routes::ROOT, get(home))
        .route(routes::CONSOLE, get(home))
        .merge(assets::routes())
        .merge(manual::routes())
        .merge(editors::canvas::routes())
        .merge(editors::drafts::pages::routes())
        .merge(editors::gallery::routes())
        .merge(editors::message_editor::routes())
        .merge(editors::paste::routes())
        .merge(editors::review::routes())
        .merge(editors::segment_builder::routes())
        .merge(editors::yaml::routes())
        .merge(marketing::archive::routes())
        .merge(marketing::broadcasts::routes())
        .merge(marketing::customers::routes())
        .merge(marketing::discovery::routes())
        .merge(marketing::forecast::routes())
        .merge(marketing::forms::routes())
        .merge(marketing::home::routes())
        .merge(marketing::import::routes())
        .merge(marketing::journeys::routes())
        .merge(marketing::messages::routes())
        .merge(marketing::queues::routes())
        .merge(marketing::segments::routes())
        .merge(marketing::settings::routes())
        .merge(operations::audit::routes())
        .merge(operations::backups::routes())
        .merge(operations::bulk::routes())
        .merge(operations::cluster::routes())
        .merge(operations::delivery::routes())
        .merge(operations::events::routes())
        .merge(operations::incidents::routes())
        .merge(operations::keys::routes())
        .merge(operations::policies::routes())
        .merge(operations::recommendations::routes())
        .merge(operations::sources::routes())
        .merge(operations::write_keys::routes())
        .with_state(app)
}
