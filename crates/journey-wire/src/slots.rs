//! The slots of a partition as text, for the CLI and the console.

use journey_proto::v1 as wire;

/// Lists the slot ranges of a partition, with `separator` between the first and last slot of each.
#[must_use]
pub fn slots_text(partition: &wire::Partition, separator: &str) -> String {
    let text = |first: u32, last: u32| format!("{first}{separator}{last}");
    let ranges = partition.slot_ranges.iter();
    let ranges: Vec<_> = ranges.map(|it| text(it.first_slot, it.last_slot)).collect();
    match partition.last_slot {
        _ if !ranges.is_empty() => ranges.join(", "),
        0 => "none".to_owned(),
        // Nodes up to version 0.2.0 send only one range.
        last => text(partition.first_slot, last),
    }
}
