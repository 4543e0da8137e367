//! The console as its node sees it: routes, and addresses that let people change things.

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;
use axum::response::Redirect;
use axum::routing::get;
use journey_client::{Client, ClientError, Dialer};
use journey_transport::MemoryPool;
use tokio::sync::Semaphore;

use crate::access::{Access, SignInOptions};
use crate::app::App;
use crate::import::uploads::Uploads;
use crate::limits::{ANALYSES_AT_ONCE_MAX, IMAGE_UPLOADS_MEMORY_BYTES, STREAMS_MAX};
use crate::links::HOME;
use crate::notices::Notices;
use crate::pages::{self, Pages};
use crate::{
    assets, atlas, cluster, customers, discovery, guard, incidents, journeys, policies,
    privacy_page, queues, segments, sign_in, write,
};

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
            .fallback(pages::show)
            .layer(from_fn_with_state(self.app.clone(), guard::admit))
            .with_state(Arc::clone(&self.pages))
            .merge(privacy_page::routes(self.app.client.clone()))
    }

    /// The path of an address at which somebody may change things: it can be opened once, soon, and
    /// they call the node with that token.
    #[must_use]
    pub fn open_path(&self, caller: Option<String>) -> String {
        if caller.is_none() && self.app.needs_login() {
            return sign_in::SIGN_IN.to_owned();
        }
        sign_in::open_path(&self.app.access.new_token(caller))
    }

    /// The path of a one-time page that creates the first administrator.
    #[must_use]
    pub fn setup_path(&self) -> String {
        format!(
            "{}?token={}",
            sign_in::SETUP,
            self.app.access.new_setup_token()
        )
    }

    /// Drops cached customer data after an erasure, unless the last call had the same `progress`.
    pub fn clear_caches(&self, progress: u64) {
        self.pages.clear_caches(progress);
    }
}

fn make_pages(app: App) -> Router {
    let home = || async { Redirect::to(HOME) };
    Router::new()
        .route("/", get(home))
        .route("/console", get(home))
        .merge(assets::routes())
        .merge(crate::manual::routes())
        .merge(journeys::routes())
        .merge(atlas::routes())
        .merge(crate::forecast::routes())
        .merge(discovery::routes())
        .merge(customers::routes())
        .merge(segments::routes())
        .merge(crate::archive::routes())
        .merge(queues::routes())
        .merge(policies::routes())
        .merge(cluster::routes())
        .merge(crate::events::routes())
        .merge(crate::messages::routes())
        .merge(crate::sources::routes())
        .merge(crate::write_keys::routes())
        .merge(incidents::routes())
        .merge(write::routes())
        .merge(crate::home::routes())
        .merge(crate::gallery::routes())
        .merge(crate::canvas::routes())
        .merge(crate::drafts::pages::routes())
        .merge(crate::review::routes())
        .merge(crate::segment_builder::routes())
        .merge(crate::import::routes())
        .merge(crate::paste::routes())
        .merge(crate::message_editor::routes())
        .merge(crate::broadcasts::routes())
        .merge(crate::operations::routes())
        .merge(crate::delivery::routes())
        .merge(crate::backups::routes())
        .merge(crate::forms::routes())
        .merge(crate::settings::routes())
        .merge(crate::keys::routes())
        .merge(crate::audit::routes())
        .with_state(app)
}
