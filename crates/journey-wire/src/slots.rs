//! The slots of a partition as text, for the CLI and the console.

use journey_proto::v1 as wire;

/// Lists the slot ranges of a partition, with `separator` between the first and last slot of each.
#[must_use]
pub fn slots_text(partition: &wire::Partition, separator: &str) -> String {
    if partition.slot_ranges.is_empty() {
        return "none".to_owned();
    }
    let text =
        |range: &wire::SlotRange| format!("{}{separator}{}", range.first_slot, range.last_slot);
    let ranges: Vec<_> = partition.slot_ranges.iter().map(text).collect();
    ranges.join(", ")
}
