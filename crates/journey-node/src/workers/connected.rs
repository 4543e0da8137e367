//! The list of workers that are connected to this node.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_partition::WorkerId;
use journey_proto::v1 as wire;
use parking_lot::Mutex;

/// The open worker streams. Clones share the list.
#[derive(Debug, Clone, Default)]
pub struct ConnectedWorkers(Arc<Mutex<BTreeMap<WorkerId, wire::ConnectedWorker>>>);

impl ConnectedWorkers {
    /// Lists a worker until the returned entry is dropped.
    #[must_use]
    pub fn add(&self, id: WorkerId, worker: wire::ConnectedWorker) -> WorkerEntry {
        self.0.lock().insert(id, worker);
        let workers = self.clone();
        WorkerEntry { workers, id }
    }

    /// Returns the workers in the order in which they connected.
    #[must_use]
    pub fn list(&self) -> Vec<wire::ConnectedWorker> {
        self.0.lock().values().cloned().collect()
    }
}

/// A worker's place in the list.
#[derive(Debug)]
pub struct WorkerEntry {
    workers: ConnectedWorkers,
    id: WorkerId,
}

impl Drop for WorkerEntry {
    fn drop(&mut self) {
        self.workers.0.lock().remove(&self.id);
    }
}
