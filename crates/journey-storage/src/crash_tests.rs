//! The engines on disk against a killed process and a power cut.

mod killed;
// It preloads a library that stands in front of the C library's calls.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod power_cut;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod power_cut_files;

use std::path::Path;
use std::sync::Arc;

use crate::conformance::VALUE_SIZE_BYTES_MAX;
use crate::customer_database::Sizes;
use crate::{
    CustomerDatabase, CustomerDatabaseOptions, Engine, SledEngine, SledOptions, WalEngine,
    WalOptions,
};

/// Tells a child which engine to use.
const KIND: &str = "JOURNEY_STORAGE_CRASH_ENGINE";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Sled,
    Wal,
    Customers,
}

impl Kind {
    const fn word(self) -> &'static str {
        match self {
            Self::Sled => "sled",
            Self::Wal => "wal",
            Self::Customers => "customers",
        }
    }

    /// What a child was told.
    fn told() -> Self {
        let told = std::env::var_os(KIND).unwrap_or_default();
        let mut kinds = [Self::Wal, Self::Customers].into_iter();
        kinds.find(|kind| told == kind.word()).unwrap_or(Self::Sled)
    }

    fn open(self, path: &Path, segment_size_bytes: usize) -> Arc<dyn Engine> {
        let (path, value_size_bytes_max) = (path.to_owned(), VALUE_SIZE_BYTES_MAX);
        match self {
            Self::Sled => {
                let options = SledOptions {
                    path,
                    segment_size_bytes,
                    value_size_bytes_max,
                    cache_capacity_bytes: 64 * 1024 * 1024,
                };
                Arc::new(SledEngine::open(options).unwrap())
            }
            Self::Wal => {
                let options = WalOptions {
                    path,
                    segment_size_bytes: segment_size_bytes as u64,
                    value_size_bytes_max,
                };
                Arc::new(WalEngine::open(options).unwrap())
            }
            Self::Customers => {
                let cache_bytes = 1024 * 1024;
                let options = CustomerDatabaseOptions { path, cache_bytes };
                let sizes = Sizes {
                    memtable_bytes: segment_size_bytes as u64,
                    value_bytes_max: value_size_bytes_max,
                };
                Arc::new(CustomerDatabase::open_with(options, sizes).unwrap())
            }
        }
    }
}
