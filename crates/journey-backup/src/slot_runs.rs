//! The slot map in a manifest: ranges of slots, each with its partition.

use journey_types::{PartitionId, SlotMap, SlotRange};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

#[derive(Serialize, Deserialize)]
struct Run {
    first: u16,
    end: u16,
    partition: u32,
}

#[expect(clippy::ref_option, reason = "serde passes the field by reference")]
pub(crate) fn serialize<S: Serializer>(slots: &Option<SlotMap>, to: S) -> Result<S::Ok, S::Error> {
    let runs = slots.iter().flat_map(SlotMap::runs);
    to.collect_seq(runs.map(|(slots, partition)| Run {
        first: slots.first(),
        end: slots.end(),
        partition: partition.get(),
    }))
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Option<SlotMap>, D::Error> {
    let runs = Vec::<Run>::deserialize(from)?.into_iter();
    let runs = runs.map(|run| {
        let slots = SlotRange::new(run.first, run.end)?;
        Some((slots, PartitionId::new(run.partition)))
    });
    let slots = runs
        .collect::<Option<Vec<_>>>()
        .and_then(SlotMap::from_runs);
    let invalid = || D::Error::custom("the slot map must give each slot one partition");
    slots.map(Some).ok_or_else(invalid)
}
