//! Which aggregates are still to be backfilled, and where: records of the metadata, so that whoever
//! leads a partition after a crash or a failover takes the work up.
//!
//! ```text
//!   name    <revision> <aggregate> <aggregate> …      written before that revision is published
//!   value   <partition> <partition> …                 those that are done; the last removes the record
//! ```

use std::collections::BTreeSet;

use journey_consensus::{MetadataError, MetadataState, SettingKind};
use journey_types::{AggregateId, PartitionId};

use crate::node::Node;

/// Aggregates that came with one publish.
#[derive(Debug, Clone)]
pub struct BackfillRequest {
    /// The name of the metadata record.
    pub name: String,
    /// The revision that added the aggregates.
    pub revision: u64,
    /// The aggregates to backfill.
    pub aggregates: BTreeSet<AggregateId>,
    done: BTreeSet<u64>,
}

impl BackfillRequest {
    /// Those whose revision was published.
    pub fn all(metadata: &MetadataState) -> impl Iterator<Item = Self> {
        let records = metadata
            .settings()
            .filter(|(kind, ..)| *kind == SettingKind::Backfill);
        records.filter_map(|(_, name, record)| {
            let mut named = numbers(name);
            Some(Self {
                name: name.to_owned(),
                revision: named.next().filter(|it| *it <= metadata.revision())?,
                aggregates: named.map(AggregateId::new).collect(),
                done: numbers(&record.value).collect(),
            })
        })
    }

    /// Whether a partition has finished the backfill.
    pub fn is_done_in(&self, partition: PartitionId) -> bool {
        self.done.contains(&partition.get().into())
    }

    /// Records that a partition has finished. The last partition removes the record.
    ///
    /// # Errors
    /// When the metadata group cannot be read or written.
    pub async fn note_done(
        &self,
        node: &Node,
        partition: PartitionId,
    ) -> Result<(), MetadataError> {
        // Ends: each conflict is another partition that is done.
        loop {
            let metadata = node.metadata().latest().await?;
            let Some(record) = metadata.setting(SettingKind::Backfill, &self.name) else {
                return Ok(());
            };
            let mut done: BTreeSet<u64> = numbers(&record.value).collect();
            done.insert(partition.get().into());
            let value = (done.len() < node.n_partitions() as usize).then(|| text(done));
            let set = (node.metadata()).set_setting(
                SettingKind::Backfill,
                &self.name,
                record.version,
                value,
            );
            match set.await {
                Err(MetadataError::Conflict { .. }) => {}
                set => return set.map(drop),
            }
        }
    }
}

fn numbers(text: &str) -> impl Iterator<Item = u64> {
    text.split(' ').filter_map(|number| number.parse().ok())
}

/// Formats numbers as the name or the value of a record.
pub fn text(numbers: impl IntoIterator<Item = u64>) -> String {
    let numbers: Vec<String> = numbers.into_iter().map(|it| it.to_string()).collect();
    numbers.join(" ")
}
