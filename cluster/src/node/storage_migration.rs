//! Starts the migration to the customer database, for a data directory that lacks one.

use std::sync::Arc;

use journey_jobs::storage_migration::MigrationJob;
use journey_node::local_partitions::LocalPartitions;
use journey_node::node_error::NodeError;

use super::assembly::Assembly;

/// Must run before the partitions open: a node without partitions then needs no copy and no job.
pub(super) async fn start(
    assembly: &Assembly<'_>,
    partitions: &LocalPartitions,
) -> Result<(), NodeError> {
    let context = assembly.context;
    let Some(migration) = context.data_directory.migration() else {
        return Ok(());
    };
    let attempt = migration.clone();
    let finished = tokio::task::spawn_blocking(move || attempt.finish_if_empty()).await;
    if finished.map_err(|error| NodeError::Task(error.to_string()))?? {
        return Ok(());
    }
    assembly.jobs.spawn(MigrationJob::new(
        migration,
        Arc::clone(&context.local_member.health),
        partitions.work_budget().clone(),
        assembly.failed.clone(),
    ));
    Ok(())
}
