//! Tracks a partition's active tree. A received snapshot is written to a new tree, which a single
//! row write then activates.
//!
//! ```text
//!   tree `partitions`   partition (4)  ─►  format (1), generation (4)      no row: generation 0
//!   tree `p3`, `p3.1`, …               rows of partition 3 in generation 0, 1, …
//! ```

use std::sync::Arc;

use journey_storage::{Engine, Put, StorageError, Tree};
use journey_types::PartitionId;

use crate::error::PartitionError;

const GENERATIONS_TREE: &str = "partitions";
const FORMAT_VERSION: u8 = 1;

/// Returns the partition's active tree. Deletes its other trees: those of an incomplete or replaced
/// generation, and the spilled rows of snapshots that a crash interrupted.
///
/// # Errors
/// When the database fails, or the generation row has the format of a later release.
pub fn partition_tree(
    engine: &dyn Engine,
    partition: PartitionId,
) -> Result<Arc<dyn Tree>, PartitionError> {
    let failed = failed(engine, partition);
    let generation = read(engine, partition).map_err(&failed)?;
    let name = tree_name(partition, generation);
    for other in engine.tree_names() {
        if is_of(partition, &other) && other != name {
            tracing::info!(partition_id = %partition, tree = other, "removing rows of another generation");
            engine.remove_tree(&other).map_err(&failed)?;
        }
    }
    engine.tree(&name).map_err(&failed)
}

/// Durably removes all rows of a permanently removed replica. The rows must no longer be in use.
///
/// # Errors
/// When the database fails; calling again is safe.
pub fn remove_partition(engine: &dyn Engine, partition: PartitionId) -> Result<(), PartitionError> {
    let failed = failed(engine, partition);
    for tree in engine.tree_names() {
        if is_of(partition, &tree) {
            engine.remove_tree(&tree).map_err(&failed)?;
        }
    }
    engine.flush_durable().map_err(&failed)?;
    // Destroy the keys now, because later erasures do not reach a removed replica.
    engine.renew_keys(partition.get(), None).map_err(&failed)
}

/// The generation whose tree holds the partition's rows.
pub(super) fn read(engine: &dyn Engine, partition: PartitionId) -> Result<u32, StorageError> {
    let tree = engine.tree(GENERATIONS_TREE)?;
    let Some(row) = tree.get(&partition.get().to_be_bytes())? else {
        return Ok(0);
    };
    match row.split_first() {
        Some((&FORMAT_VERSION, generation)) => {
            let generation = generation.try_into().map(u32::from_be_bytes);
            generation.map_err(|_| StorageError::Damaged {
                tree: GENERATIONS_TREE.to_owned(),
                reason: format!("{} bytes are not a valid generation", row.len()),
            })
        }
        Some((&found, _)) => Err(StorageError::NewerRow {
            tree: GENERATIONS_TREE.to_owned(),
            found,
            supported: FORMAT_VERSION,
        }),
        None => Err(StorageError::Damaged {
            tree: GENERATIONS_TREE.to_owned(),
            reason: "the row of a generation is empty".to_owned(),
        }),
    }
}

/// Activates a generation with one durable write. Its tree must already be durable.
pub(super) fn switch(
    engine: &dyn Engine,
    partition: PartitionId,
    generation: u32,
) -> Result<(), StorageError> {
    let tree = engine.tree(GENERATIONS_TREE)?;
    let row = [&[FORMAT_VERSION][..], &generation.to_be_bytes()].concat();
    tree.put_ordered(&[Put::set(partition.get().to_be_bytes(), row)])?;
    engine.flush_durable()
}

pub(super) fn tree_name(partition: PartitionId, generation: u32) -> String {
    match generation {
        0 => format!("p{partition}"),
        generation => format!("p{partition}.{generation}"),
    }
}

pub(super) fn failed(
    engine: &dyn Engine,
    partition: PartitionId,
) -> impl Fn(StorageError) -> PartitionError + use<> {
    let database = engine.location();
    move |source| PartitionError::Storage {
        partition,
        database: database.clone(),
        attempt: "finding its rows",
        source,
    }
}

fn is_of(partition: PartitionId, tree: &str) -> bool {
    let own = tree_name(partition, 0);
    tree.strip_prefix(&own)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}
