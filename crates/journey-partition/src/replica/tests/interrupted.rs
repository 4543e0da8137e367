//! An engine that runs an action in the middle of a write, and counts the rows read.

use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use journey_storage::{Engine, Put, Row, StorageError, Table, Tree};
use parking_lot::Mutex;

use crate::replica::SharedReplica;

struct Interruption {
    /// If set, the action waits for a write during which this replica is not locked.
    unlocked: Option<SharedReplica>,
    act: Box<dyn FnOnce() + Send>,
}

/// The action to run before the next write, and the number of head rows read.
#[derive(Clone, Default)]
pub(super) struct Interrupter(Arc<Mutex<Option<Interruption>>>, Arc<AtomicUsize>);

impl Interrupter {
    /// Returns and resets the number of encrypted head rows that were read. The encryption layer is
    /// above this engine, so it cannot have decrypted more.
    pub(super) fn take_n_heads_read(&self) -> usize {
        self.1.swap(0, Ordering::Relaxed)
    }

    fn count_read(&self, key: &[u8]) {
        let is_head = key.first() == Some(&(Table::Customer.byte() | 0x80));
        self.1.fetch_add(usize::from(is_head), Ordering::Relaxed);
    }

    pub(super) fn set(&self, interruption: impl FnOnce() + Send + 'static) {
        *self.0.lock() = Some(Interruption {
            unlocked: None,
            act: Box::new(interruption),
        });
    }

    /// As [`Self::set`], before a write that is not made under the lock of that replica.
    pub(super) fn set_for(&self, of: &SharedReplica, interruption: impl FnOnce() + Send + 'static) {
        *self.0.lock() = Some(Interruption {
            unlocked: Some(Arc::clone(of)),
            act: Box::new(interruption),
        });
    }

    /// Runs the pending action, if there is one and it does not have to wait.
    pub(super) fn run(&self) {
        let waits = |it: &mut Interruption| it.unlocked.as_ref().is_some_and(|of| of.is_locked());
        let interruption = self.0.lock().take_if(|it| !waits(it));
        if let Some(interruption) = interruption {
            (interruption.act)();
        }
    }
}

impl std::fmt::Debug for Interrupter {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Interrupter")
    }
}

#[derive(Debug, Clone)]
pub(super) struct InterruptedEngine<E> {
    pub(super) engine: E,
    pub(super) interrupter: Interrupter,
}

#[derive(Debug)]
struct InterruptedTree {
    tree: Arc<dyn Tree>,
    interrupter: Interrupter,
}

impl<E: Engine> Engine for InterruptedEngine<E> {
    fn tree(&self, name: &str) -> Result<Arc<dyn Tree>, StorageError> {
        Ok(Arc::new(InterruptedTree {
            tree: self.engine.tree(name)?,
            interrupter: self.interrupter.clone(),
        }))
    }

    fn tree_names(&self) -> Vec<String> {
        self.engine.tree_names()
    }

    fn remove_tree(&self, name: &str) -> Result<bool, StorageError> {
        self.engine.remove_tree(name)
    }

    fn flush_durable(&self) -> Result<(), StorageError> {
        self.interrupter.run();
        self.engine.flush_durable()
    }

    fn size_bytes(&self) -> Result<u64, StorageError> {
        self.engine.size_bytes()
    }

    fn verify(&self) -> Result<(), StorageError> {
        self.engine.verify()
    }
}

impl Tree for InterruptedTree {
    fn name(&self) -> &str {
        self.tree.name()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.interrupter.count_read(key);
        self.tree.get(key)
    }

    fn put_ordered(&self, puts: &[Put]) -> Result<(), StorageError> {
        // With blocks, a write is atomic.
        let middle = if self.stores_blocks() {
            puts.len() % 2 * puts.len()
        } else {
            puts.len() / 2
        };
        let (before, after) = puts.split_at(middle);
        self.tree.put_ordered(before)?;
        self.interrupter.run();
        self.tree.put_ordered(after)
    }

    fn stores_blocks(&self) -> bool {
        self.tree.stores_blocks()
    }

    fn apply_atomic(&self, _puts: &[Put]) -> Result<(), StorageError> {
        panic!("the replica writes plain, ordered puts only")
    }

    fn range(
        &self,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let rows = self.tree.range(from, to, rows_max)?;
        for (key, _) in &rows {
            self.interrupter.count_read(key);
        }
        Ok(rows)
    }
}
