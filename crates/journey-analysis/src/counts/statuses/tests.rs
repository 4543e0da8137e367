//! The total of the nodes' partial sums.

use journey_proto::v1::MessageStatus::{Queued, Sent, Suppressed, Unspecified};
use journey_proto::v1::{JourneyCounts, MessageStatus, MessageStatusCount};

use super::total;
use crate::counts::merge_counts;

fn line(channel: &str, status: MessageStatus, count: i64) -> MessageStatusCount {
    MessageStatusCount {
        content: "hi".to_owned(),
        channel: channel.to_owned(),
        status: status.into(),
        count,
    }
}

fn node(n_granted: u64, lines: &[MessageStatusCount]) -> JourneyCounts {
    JourneyCounts {
        messages: [("hi".to_owned(), n_granted)].into(),
        message_statuses: lines.to_vec(),
        ..Default::default()
    }
}

#[test]
fn a_message_that_a_merge_moved_to_another_node_is_counted_once() {
    let mut sum = node(0, &[line("email", Queued, -1), line("email", Sent, 1)]);
    merge_counts(&mut sum, node(1, &[line("email", Queued, 1)]));
    total(&mut sum);
    assert_eq!(sum.message_statuses, [line("email", Sent, 1)]);
}

#[test]
fn messages_from_before_statuses_are_unknown_and_not_sent() {
    let mut sum = node(5, &[line("", Suppressed, 7), line("email", Sent, 2)]);
    total(&mut sum);
    let expected = [
        line("", Unspecified, 3),
        line("", Suppressed, 7),
        line("email", Sent, 2),
    ];
    assert_eq!(sum.message_statuses, expected);
}
