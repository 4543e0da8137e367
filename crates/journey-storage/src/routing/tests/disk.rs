//! A data directory in memory, with crashes and failing commits.

use std::ops::Bound::Unbounded;
use std::sync::Arc;

use journey_types::{CustomerKey, Slot, Timestamp};
use parking_lot::Mutex;

use crate::limits::{BLOCK_VALUE_SIZE_BYTES_MAX, STATE_VALUE_SIZE_BYTES_MAX};
use crate::routing::{Destination, RoutingEngine, StorageMigration};
use crate::tables::{IndexPlace, outbox_key, timer_key};
use crate::{
    CrashPoint, EncryptedEngine, EncryptionKeys, Engine, MemoryEngine, Row, Scan, StorageError,
    Table, Tree,
};

/// Small, so that a few rows take many steps.
const PAGE_ROWS: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CommitFault {
    BeforeRename,
    AfterRename,
    BeforeKeysAreDestroyed,
}

#[derive(Debug)]
pub(super) struct Files {
    pub(super) sled: MemoryEngine,
    pub(super) copy: Option<MemoryEngine>,
    pub(super) is_committed: bool,
    pub(super) fault: Option<CommitFault>,
}

#[derive(Debug, Clone)]
pub(super) struct Disk {
    pub(super) files: Arc<Mutex<Files>>,
    keys: Arc<EncryptionKeys>,
}

impl Disk {
    pub(super) fn new() -> Self {
        let files = Files {
            sled: MemoryEngine::new(2 * STATE_VALUE_SIZE_BYTES_MAX),
            copy: None,
            is_committed: false,
            fault: None,
        };
        Self {
            files: Arc::new(Mutex::new(files)),
            keys: EncryptionKeys::for_memory(),
        }
    }

    /// Loses all unflushed writes and opens the databases as a data directory does.
    pub(super) fn restart(&self) -> Arc<RoutingEngine> {
        let mut files = self.files.lock();
        files.sled = files.sled.crash(CrashPoint::Flushed);
        let copy = files.copy.take().map(|it| it.crash(CrashPoint::Flushed));
        files.copy = copy.filter(|_| files.is_committed);
        files.fault = None;
        if files.is_committed {
            self.keys.destroy_row_keys().unwrap()
        } else {
            self.keys.destroy_block_keys().unwrap()
        }
        let customers = files.copy.clone().map(|copy| self.as_blocks(copy));
        let sled = self.as_rows(files.sled.clone());
        Arc::new(RoutingEngine::new(sled, customers, Box::new(self.clone())))
    }

    pub(super) fn as_rows(&self, engine: MemoryEngine) -> Arc<dyn Engine> {
        let (engine, keys) = (Arc::new(engine), Arc::clone(&self.keys));
        Arc::new(EncryptedEngine::new(
            engine,
            keys,
            STATE_VALUE_SIZE_BYTES_MAX,
            false,
        ))
    }

    pub(super) fn as_blocks(&self, engine: MemoryEngine) -> Arc<dyn Engine> {
        let (engine, keys) = (Arc::new(engine), Arc::clone(&self.keys));
        Arc::new(EncryptedEngine::with_blocks(
            engine,
            keys,
            STATE_VALUE_SIZE_BYTES_MAX,
        ))
    }

    fn fail_at(&self, fault: CommitFault) -> Result<(), StorageError> {
        if self.files.lock().fault == Some(fault) {
            Err(StorageError::engine("committing", format!("{fault:?}")))
        } else {
            Ok(())
        }
    }
}

impl Destination for Disk {
    fn is_ready(&self) -> bool {
        true
    }

    fn create(&self) -> Result<Arc<dyn Engine>, StorageError> {
        let copy = MemoryEngine::without_batch_limit(BLOCK_VALUE_SIZE_BYTES_MAX);
        self.files.lock().copy = Some(copy.clone());
        Ok(self.as_blocks(copy))
    }

    fn destroy_copy_keys(&self) -> Result<(), StorageError> {
        assert!(!self.files.lock().is_committed);
        self.keys.destroy_block_keys()
    }

    fn discard(&self) -> Result<(), StorageError> {
        self.files.lock().copy = None;
        self.destroy_copy_keys()
    }

    fn commit(&self) -> Result<(), StorageError> {
        self.fail_at(CommitFault::BeforeRename)?;
        self.files.lock().is_committed = true;
        self.fail_at(CommitFault::AfterRename)
    }

    fn destroy_sled_keys(&self) -> Result<(), StorageError> {
        self.fail_at(CommitFault::BeforeKeysAreDestroyed)?;
        self.keys.destroy_row_keys()
    }
}

pub(super) fn migration_of(engine: &Arc<RoutingEngine>) -> Option<StorageMigration> {
    StorageMigration::with_pages_of(PAGE_ROWS, engine)
}

/// The keys of one customer in tables before, of and after the head rows. The first is the head row.
pub(super) fn keys_of(number: u16) -> [Vec<u8>; 6] {
    let slot = Slot::new([0, 1, 700, 4_095][usize::from(number % 4)]).unwrap();
    let customer = CustomerKey {
        workspace: "shop".parse().unwrap(),
        customer: format!("c{number}").parse().unwrap(),
    };
    let place = IndexPlace::new(slot, customer.clone());
    [
        Table::Customer.customer_key(slot, &customer).finish(),
        Table::Dedupe.customer_key(slot, &customer).u8(1).finish(),
        Table::Aggregate.key().u16(number).finish(),
        Table::Control.key().u16(number).finish(),
        outbox_key(&place),
        timer_key(Timestamp::from_unix_ms((number % 3).into()), &place),
    ]
}

pub(super) fn rows_of(tree: &dyn Tree) -> Vec<Row> {
    let rows = Scan::new(tree, Unbounded, Unbounded);
    rows.collect::<Result<_, _>>().unwrap()
}
