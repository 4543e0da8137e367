//! Copy-on-write parts of a customer's state. An empty part needs no allocation.
//!
//! Every command is decided on a copy of its customer, so copying must be cheap. Most parts of most
//! customers are empty.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use journey_types::InstanceNumber;

use super::measure::Measure;
use super::packed_map::PackedMap;

/// A part of a customer's state. It dereferences to `T`, and mutable access copies a shared value.
pub struct Part<T>(Option<Arc<T>>);

/// A type that can be a [`Part`].
pub trait Empty: Clone + PartialEq + 'static {
    /// The initial value.
    const EMPTY: &'static Self;
}

impl<K: Clone + PartialEq + 'static, V: Clone + PartialEq + 'static> Empty for BTreeMap<K, V> {
    const EMPTY: &'static Self = &Self::new();
}

impl<V: Clone + PartialEq + 'static> Empty for PackedMap<InstanceNumber, Arc<V>> {
    const EMPTY: &'static Self = &Self::new();
}

impl<T: Clone + PartialEq + 'static> Empty for Vec<T> {
    const EMPTY: &'static Self = &Self::new();
}

/// The size of a part, independent of its type.
pub(crate) trait PartSize {
    /// The approximate encoded size.
    fn size_bytes(&self) -> usize;
    /// The approximate size in memory, including overhead.
    fn memory_size_bytes(&self) -> usize;
}

/// The in-memory size of a part's value, including the overhead of its collections.
pub(crate) trait MeasureInMemory: Measure {
    /// The approximate size in memory.
    fn memory_size_bytes(&self) -> usize;
}

/// The overhead of an `Arc`: two reference counts and the allocator's header.
const SHARE_SIZE_BYTES: usize = 32;

impl<T: Empty + MeasureInMemory> PartSize for Part<T> {
    fn size_bytes(&self) -> usize {
        self.0.as_ref().map_or(0, |part| part.size_bytes())
    }

    fn memory_size_bytes(&self) -> usize {
        let own = |part: &Arc<T>| SHARE_SIZE_BYTES + size_of::<T>() + part.memory_size_bytes();
        self.0.as_ref().map_or(0, own)
    }
}

impl<T: Empty> Deref for Part<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_deref().unwrap_or(T::EMPTY)
    }
}

impl<T: Empty> DerefMut for Part<T> {
    fn deref_mut(&mut self) -> &mut T {
        let part = self.0.get_or_insert_with(|| Arc::new(T::EMPTY.clone()));
        Arc::make_mut(part)
    }
}

impl<T: Empty> From<T> for Part<T> {
    fn from(part: T) -> Self {
        Self((part != *T::EMPTY).then(|| Arc::new(part)))
    }
}

impl<T> Default for Part<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T> Clone for Part<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T: Empty> PartialEq for Part<T> {
    fn eq(&self, other: &Self) -> bool {
        let are_one = match (&self.0, &other.0) {
            (Some(one), Some(other)) => Arc::ptr_eq(one, other),
            (None, None) => true,
            (Some(_), None) | (None, Some(_)) => false,
        };
        are_one || **self == **other
    }
}

impl<T: Empty + fmt::Debug> fmt::Debug for Part<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(formatter)
    }
}
