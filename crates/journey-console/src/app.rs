//! What every view has at hand.

use std::sync::Arc;

use journey_client::Client;
use tokio::sync::Semaphore;

use crate::access::Access;
use crate::email::Frames;
use crate::graph::Layouts;
use crate::notices::Notices;
use crate::published::Published;

/// Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct App {
    /// The way to everything that is shown or changed.
    pub(crate) client: Client,
    pub(crate) access: Arc<Access>,
    /// Whether the node asks its callers who they are: then nobody looks without saying so.
    pub(crate) asks_for_token: bool,
    pub(crate) notices: Arc<Notices>,
    /// One permit for each stream that may be open.
    pub(crate) streams: Arc<Semaphore>,
    /// Pictures of journeys.
    pub(crate) layouts: Arc<Layouts>,
    /// One permit for each reading of the archive that may go on.
    pub(crate) analyses: Arc<Semaphore>,
    /// The HTML of the emails that pages show.
    pub(crate) frames: Arc<Frames>,
    pub(crate) published: Arc<Published>,
}
