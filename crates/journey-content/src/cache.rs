//! A cache of compiled results that is bounded by their size.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex, PoisonError};

use crate::limits::CACHE_SIZE_BYTES_MAX;

/// Compiled values by their source. A full cache is emptied.
pub(crate) struct Cache<K, V>(Mutex<Entries<K, V>>);

struct Entries<K, V> {
    values: HashMap<K, Arc<V>>,
    size_bytes: usize,
}

impl<K, V> Default for Cache<K, V> {
    fn default() -> Self {
        Self(Mutex::new(Entries {
            values: HashMap::new(),
            size_bytes: 0,
        }))
    }
}

impl<K: Hash + Eq, V> Cache<K, V> {
    /// The value of a key. `compile` also returns the size of the key and the value together.
    pub(crate) fn get_or_compile<E>(
        &self,
        key: K,
        compile: impl FnOnce(&K) -> Result<(V, usize), E>,
    ) -> Result<Arc<V>, E> {
        let entries = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(value) = entries().values.get(&key) {
            return Ok(Arc::clone(value));
        }
        let (value, size_bytes) = compile(&key)?;
        let value = Arc::new(value);
        if size_bytes <= CACHE_SIZE_BYTES_MAX {
            let mut entries = entries();
            if entries.size_bytes > CACHE_SIZE_BYTES_MAX {
                entries.values.clear();
                entries.size_bytes = 0;
            }
            entries.size_bytes += size_bytes;
            entries.values.insert(key, Arc::clone(&value));
        }
        Ok(value)
    }
}
