//! A part of a customer's state: shared between copies until one changes it, and nowhere while it
//! is empty.
//!
//! Every command is decided on a copy of its customer, so copying has to cost next to nothing, and
//! most customers have nothing in most parts.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use journey_types::InstanceNumber;

use crate::measure::Measure;
use crate::packed_map::PackedMap;

/// A part of a customer's state. Reading goes through as if it were the part itself; changing makes
/// a copy if others share it.
pub struct Part<T>(Option<Arc<T>>);

/// What a customer's state has as a part.
pub trait Empty: Clone + PartialEq + 'static {
    /// What every customer begins with.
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

/// What a part takes, whatever it holds.
pub(crate) trait PartSize {
    /// About how many bytes it takes when encoded.
    fn size_bytes(&self) -> usize;
    /// About how many bytes it takes in memory, with what lies around it there.
    fn memory_size_bytes(&self) -> usize;
}

/// The extra that a part's things take in memory beside their texts and values.
pub(crate) trait MeasureInMemory: Measure {
    /// About how many bytes it takes in memory.
    fn memory_size_bytes(&self) -> usize;
}

/// What sharing takes: two counters and the allocation's own.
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
