//! The notice after a replay or discard.

use journey_client::wire::{ChangeRejectedEventsResponse, ReceivedEventFilter};

use super::{Change, outcome};

#[test]
fn a_discard_that_missed_a_node_is_not_a_success() {
    let filter = ReceivedEventFilter::default();
    let mut sum = ChangeRejectedEventsResponse {
        matched: 2,
        done: 2,
        ..Default::default()
    };
    assert!(!outcome(Change::Discard, &filter, &sum).notice.is_error);
    sum.notes.push("node 7 did not respond".to_owned());
    let notice = outcome(Change::Discard, &filter, &sum).notice;
    assert!(
        notice.is_error && notice.text.contains("node 7"),
        "{notice:?}"
    );
}
