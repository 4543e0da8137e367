//! A node's decoded copy of the layout, which is never older than its copy of the metadata.

use std::sync::Arc;
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;
use journey_consensus::{MetadataError, MetadataHandle, MetadataState};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::record::setting_of;
use super::state::Layout;
use crate::clock::monotonic_now;
use crate::error::ServerError;
use crate::hosted::HostedPartitions;
use crate::job::{Job, JobSpec, Next, RESTART_QUICKLY, StopStage, next_change};

/// The current layout. Clones share one copy.
#[derive(Debug, Clone)]
pub struct CurrentLayout(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    metadata: MetadataHandle,
    decoded: ArcSwap<Decoded>,
    /// Held while `decoded` is replaced, so that the layout never goes back.
    refreshing: Mutex<()>,
    watchers: watch::Sender<Arc<Layout>>,
}

#[derive(Debug, Clone)]
struct Decoded {
    /// Has seen the metadata that was decoded. Checking it for changes is one atomic load.
    changes: watch::Receiver<Arc<MetadataState>>,
    /// The version of the setting, or 0 if there is none.
    version: u64,
    layout: Arc<Layout>,
    move_phase_since: Instant,
}

impl Decoded {
    fn is_stale(&self) -> bool {
        self.changes.has_changed().unwrap_or(false)
    }
}

fn version_of(metadata: &MetadataState) -> u64 {
    setting_of(metadata).map_or(0, |setting| setting.version)
}

impl CurrentLayout {
    /// Reads the layout from a node's metadata.
    ///
    /// # Errors
    /// As [`Layout::of`].
    pub fn new(metadata: MetadataHandle) -> Result<Self, ServerError> {
        let mut changes = metadata.watch();
        let state = Arc::clone(&changes.borrow_and_update());
        let layout = Arc::new(Layout::of(&state)?);
        Ok(Self(Arc::new(Shared {
            metadata,
            watchers: watch::Sender::new(Arc::clone(&layout)),
            refreshing: Mutex::default(),
            decoded: ArcSwap::from_pointee(Decoded {
                changes,
                version: version_of(&state),
                layout,
                move_phase_since: monotonic_now(),
            }),
        })))
    }

    /// Returns the layout.
    #[must_use]
    pub fn get(&self) -> Arc<Layout> {
        self.read(Arc::clone)
    }

    /// Reads the layout without a lock or a change of its reference count.
    pub(crate) fn read<T>(&self, read: impl FnOnce(&Arc<Layout>) -> T) -> T {
        let decoded = self.0.decoded.load();
        if decoded.is_stale() {
            return read(&self.refresh().layout);
        }
        read(&decoded.layout)
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Arc<Layout>> {
        self.0.watchers.subscribe()
    }

    pub(crate) fn move_phase_age(&self) -> Duration {
        let since = self.refresh().move_phase_since;
        monotonic_now().saturating_duration_since(since)
    }

    /// See [`crate::node::Node::replace_layout`].
    ///
    /// # Errors
    /// When the metadata group does not confirm the change, which may still take effect.
    pub async fn replace(&self, old: &Layout, new: &Layout) -> Result<bool, ServerError> {
        let decoded = self.refresh();
        if *decoded.layout != *old {
            return Ok(false);
        }
        let ((kind, name, value), metadata) = (new.to_setting(), &self.0.metadata);
        let stored = metadata.set_setting(kind, &name, decoded.version, Some(value));
        match stored.await {
            Ok(_) => Ok(true),
            // With an unchanged version, the conflict means that there is no room for the setting.
            Err(MetadataError::Conflict { .. }) if self.refresh().version != decoded.version => {
                Ok(false)
            }
            Err(error) => Err(error.into()),
        }
    }

    fn refresh(&self) -> Arc<Decoded> {
        let _refreshing = self.0.refreshing.lock();
        let known = self.0.decoded.load_full();
        if !known.is_stale() {
            return known;
        }
        let mut next = Decoded::clone(&known);
        let state = Arc::clone(&next.changes.borrow_and_update());
        if version_of(&state) != known.version {
            match Layout::of(&state) {
                Ok(layout) => (next.version, next.layout) = (version_of(&state), Arc::new(layout)),
                // A stale layout is safe, because a partition rejects slots that have left it.
                Err(error) => tracing::error!(%error, "keeping the previous slot map"),
            }
        }
        let phase_of = |it: &Decoded| (it.layout.n_moves, it.layout.current_move());
        if phase_of(&next) != phase_of(&known) {
            next.move_phase_since = monotonic_now();
        }
        let next = Arc::new(next);
        self.0.decoded.store(Arc::clone(&next));
        next
    }
}

/// Passes each change of the layout to its watchers and to the partitions of this node.
#[derive(Debug, Clone)]
pub struct LayoutUpdates {
    layout: CurrentLayout,
    hosted: HostedPartitions,
    changes: watch::Receiver<Arc<MetadataState>>,
}

impl LayoutUpdates {
    /// Creates the job.
    #[must_use]
    pub fn new(layout: CurrentLayout, hosted: HostedPartitions) -> Self {
        Self {
            changes: layout.0.metadata.watch(),
            layout,
            hosted,
        }
    }
}

impl Job for LayoutUpdates {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::Last,
            restart: RESTART_QUICKLY,
            ..JobSpec::new("layout")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.changes.mark_unchanged();
        let layout = self.layout.get();
        self.hosted.count_partitions(|| self.layout.get());
        self.layout.0.watchers.send_if_modified(|known| {
            let is_new = !Arc::ptr_eq(known, &layout);
            *known = layout;
            is_new
        });
        Next::OnChange
    }

    async fn changed(&mut self) {
        next_change(&mut self.changes).await;
    }
}
