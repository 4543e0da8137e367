//! Messages by status: the partial sum of each node, and the total for the client.

use std::collections::BTreeMap;

use journey_customer::reporting::StatusCounts;
use journey_proto::v1 as wire;
use journey_wire::message_status_to_wire;

/// A node's partial sum. A line can be negative, because a merge moves messages between partitions.
pub(super) fn to_wire(counts: &StatusCounts) -> Vec<wire::MessageStatusCount> {
    let lines = counts.iter().map(|(key, n)| wire::MessageStatusCount {
        content: key.content.to_string(),
        channel: key
            .channel
            .as_ref()
            .map_or_else(String::new, ToString::to_string),
        status: message_status_to_wire(key.status).into(),
        count: *n,
    });
    lines.collect()
}

/// Turns the partial sums of all nodes into one positive line for each content, channel and status.
/// Granted messages without a status get a line of their own, so that no message is missing.
pub(crate) fn total(counts: &mut wire::JourneyCounts) {
    let unknown = |content: &str| {
        let status = i32::from(wire::MessageStatus::Unspecified);
        (content.to_owned(), String::new(), status)
    };
    let mut sums: BTreeMap<(String, String, i32), i64> = BTreeMap::new();
    for (content, n) in counts.messages.iter().chain(&counts.withdrawn) {
        *sums.entry(unknown(content)).or_default() += n.cast_signed();
    }
    for line in std::mem::take(&mut counts.message_statuses) {
        // Only a granted message has a channel.
        if !line.channel.is_empty() {
            *sums.entry(unknown(&line.content)).or_default() -= line.count;
        }
        *sums
            .entry((line.content, line.channel, line.status))
            .or_default() += line.count;
    }
    let positive = sums.into_iter().filter(|(_, count)| *count > 0);
    let lines = positive.map(
        |((content, channel, status), count)| wire::MessageStatusCount {
            content,
            channel,
            status,
            count,
        },
    );
    counts.message_statuses = lines.collect();
}

#[cfg(test)]
mod tests;
