//! Partial results: totals without the partitions that are unavailable.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::Mutex;

use super::Client;

/// The partitions that were missing from any result of a client.
pub(super) type MissingPartitions = Arc<Mutex<BTreeSet<u32>>>;

impl Client {
    /// Returns a client that sets `allow_partial` in every request for totals. Check
    /// [`Self::partitions_missing`] before you use the results.
    #[must_use]
    pub fn with_partial_results(mut self) -> Self {
        self.missing = Some(Arc::default());
        self
    }

    /// The partitions that were missing from any result of this client or its clones, since
    /// [`Self::with_partial_results`].
    #[must_use]
    pub fn partitions_missing(&self) -> Vec<u32> {
        let missing = self.missing.as_ref();
        missing.map_or_else(Vec::new, |it| it.lock().iter().copied().collect())
    }
}

/// Returns a human-readable description of the missing partitions, or `None` if there are none.
#[must_use]
pub fn partial_result_text(missing: &[u32]) -> Option<String> {
    /// More numbers would fill the screen when many nodes are down.
    const NAMED_MAX: usize = 10;
    let numbers: Vec<String> = missing.iter().map(u32::to_string).collect();
    let subject = match missing {
        [] => return None,
        [only] => format!("partition {only} is"),
        _ if missing.len() > NAMED_MAX => format!("{} partitions are", missing.len()),
        _ => format!("partitions {} are", numbers.join(", ")),
    };
    Some(format!(
        "{subject} unavailable, so some customers are not included"
    ))
}
