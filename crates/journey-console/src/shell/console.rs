//! The console as its node sees it: routes, and addresses that let people change things.

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;
use axum::response::Redirect;
use axum::routing::get;
use journey_client::{Client, ClientError, Dialer};
use journey_transport::MemoryPool;
use tokio::sync::Semaphore;

use crate::editors::yaml;
use crate::marketing::customers;
use crate::marketing::discovery;
use crate::marketing::import::uploads::Uploads;
use crate::marketing::journeys;
use crate::marketing::privacy_page;
use crate::marketing::queues;
use crate::marketing::segments;
use crate::operations::cluster;
use crate::operations::incidents;
use crate::operations::policies;
use crate::operations::recommendations;
use crate::routes;
use crate::shell::access::{Access, SignInOptions};
use crate::shell::app::App;
use crate::shell::assets;
use crate::shell::authorization::authorize;
use crate::shell::callers::{self, Pages};
use crate::shell::guard;
use crate::shell::limits::{ANALYSES_AT_ONCE_MAX, IMAGE_UPLOADS_MEMORY_BYTES, STREAMS_MAX};
use crate::shell::notices::Notices;
use crate::shell::sign_in;

/// What a console needs to know.
#[derive(Debug, Clone)]
pub struct ConsoleOptions {
    /// Address of the API that it shows, with `https://` where it has TLS.
    pub api_address: String,
    /// What connects to it.
    pub dialer: Dialer,
    /// Whether the API asks its callers who they are.
    pub asks_for_token: bool,
    /// What its sessions are signed with: a secret of the node that outlives a restart.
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
    /// A console that connects when it is first looked at.
    ///
    /// # Errors
    /// [`ClientError::Address`] when the address is none.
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
            .merge(privacy_page::routes(self.app.client.clone()))
    }

    /// The path of an address at which somebody may change things: it can be opened once, soon, and
    /// they call the node with that token.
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
        .merge(crate::shell::manual::routes())
        .merge(journeys::routes())
        .merge(recommendations::routes())
        .merge(crate::marketing::forecast::routes())
        .merge(discovery::routes())
        .merge(customers::routes())
        .merge(segments::routes())
        .merge(crate::marketing::archive::routes())
        .merge(queues::routes())
        .merge(policies::routes())
        .merge(cluster::routes())
        .merge(crate::operations::events::routes())
        .merge(crate::marketing::messages::routes())
        .merge(crate::operations::sources::routes())
        .merge(crate::operations::write_keys::routes())
        .merge(incidents::routes())
        .merge(yaml::routes())
        .merge(crate::marketing::home::routes())
        .merge(crate::editors::gallery::routes())
        .merge(crate::editors::canvas::routes())
        .merge(crate::editors::drafts::pages::routes())
        .merge(crate::editors::review::routes())
        .merge(crate::editors::segment_builder::routes())
        .merge(crate::marketing::import::routes())
        .merge(crate::editors::paste::routes())
        .merge(crate::editors::message_editor::routes())
        .merge(crate::marketing::broadcasts::routes())
        .merge(crate::operations::bulk::routes())
        .merge(crate::operations::delivery::routes())
        .merge(crate::operations::backups::routes())
        .merge(crate::marketing::forms::routes())
        .merge(crate::marketing::settings::routes())
        .merge(crate::operations::keys::routes())
        .merge(crate::operations::audit::routes())
        .with_state(app)
}
