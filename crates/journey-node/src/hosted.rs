//! The partitions that this node runs: a set that changes while the node serves.
//!
//! Whoever opens or retires a partition changes the set, everyone else reads it each time it is
//! needed, and who must act on a change (worker streams) watches it. What is opened later is
//! offered the newest catalog at once.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use journey_model::Catalog;
use journey_partition::PartitionHandle;
use journey_types::PartitionId;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::layout::Layout;
use crate::leadership_transfers::LeadershipTransfers;
use crate::unserved::Subscribers;

/// The partitions of this node at one moment, by id.
pub type Handles = Arc<BTreeMap<PartitionId, PartitionHandle>>;

/// The changing set. Clones are the same set.
#[derive(Clone)]
pub struct HostedPartitions {
    shared: Arc<Shared>,
}

struct Shared {
    handles: watch::Sender<Handles>,
    /// The newest catalog this node has; held while the set changes, so that no partition misses
    /// one.
    catalog: Mutex<Arc<Catalog>>,
    catalog_changes: watch::Sender<()>,
    /// The number of partitions that own slots, once it is known. Held while a partition is added.
    n_partitions: Mutex<Option<u32>>,
    leadership_transfers: LeadershipTransfers,
    subscribers: Subscribers,
}

impl fmt::Debug for HostedPartitions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "HostedPartitions({})", self.all().len())
    }
}

impl HostedPartitions {
    /// No partition yet, and the catalog at start.
    #[must_use]
    pub fn new(catalog: Arc<Catalog>) -> Self {
        let handles = watch::Sender::new(Arc::new(BTreeMap::new()));
        let catalog = Mutex::new(catalog);
        Self {
            shared: Arc::new(Shared {
                handles,
                catalog,
                catalog_changes: watch::Sender::new(()),
                n_partitions: Mutex::default(),
                leadership_transfers: LeadershipTransfers::default(),
                subscribers: Subscribers::default(),
            }),
        }
    }

    /// The workers and connectors that subscribe to these partitions.
    #[must_use]
    pub fn subscribers(&self) -> &Subscribers {
        &self.shared.subscribers
    }

    /// Adds a partition and offers it the newest catalog.
    pub fn add(&self, handle: PartitionHandle) {
        let catalog = self.shared.catalog.lock();
        let n_partitions = self.shared.n_partitions.lock();
        if let Some(n_partitions) = *n_partitions {
            handle.set_n_partitions(n_partitions);
        }
        handle.offer_catalog(Arc::clone(&catalog));
        self.shared.handles.send_modify(|handles| {
            Arc::make_mut(handles).insert(handle.partition(), handle);
        });
    }

    /// Passes the number of partitions in use to all partitions, including later ones. The layout
    /// is read under a lock, so that a concurrent call cannot restore an older number.
    pub(crate) fn count_partitions(&self, layout: impl FnOnce() -> Arc<Layout>) {
        let mut known = self.shared.n_partitions.lock();
        let n_partitions = layout().n_partitions_in_use();
        if known.replace(n_partitions) != Some(n_partitions) {
            for handle in self.all().values() {
                handle.set_n_partitions(n_partitions);
            }
        }
    }

    /// Takes a partition out: nobody finds it any more.
    pub fn remove(&self, partition: PartitionId) {
        self.shared.handles.send_modify(|handles| {
            Arc::make_mut(handles).remove(&partition);
        });
    }

    /// All of them.
    #[must_use]
    pub fn all(&self) -> Handles {
        Arc::clone(&self.shared.handles.borrow())
    }

    /// One of them.
    #[must_use]
    pub fn get(&self, partition: PartitionId) -> Option<PartitionHandle> {
        self.shared.handles.borrow().get(&partition).cloned()
    }

    /// The set, now and at each change.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Handles> {
        self.shared.handles.subscribe()
    }

    /// Leaderships that are being transferred.
    #[must_use]
    pub fn leadership_transfers(&self) -> &LeadershipTransfers {
        &self.shared.leadership_transfers
    }

    /// The newest catalog.
    #[must_use]
    pub fn catalog(&self) -> Arc<Catalog> {
        Arc::clone(&self.shared.catalog.lock())
    }

    /// Changes each time [`Self::catalog`] does.
    #[must_use]
    pub fn watch_catalog(&self) -> watch::Receiver<()> {
        self.shared.catalog_changes.subscribe()
    }

    /// Offers a catalog to every partition, unless the node has that one or a newer one.
    pub fn offer_catalog(&self, newer: Arc<Catalog>) {
        let mut catalog = self.shared.catalog.lock();
        if newer.age() <= catalog.age() {
            return;
        }
        *catalog = Arc::clone(&newer);
        for handle in self.all().values() {
            handle.offer_catalog(Arc::clone(&newer));
        }
        self.shared.catalog_changes.send_replace(());
    }
}
