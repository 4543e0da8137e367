//! How numbers read.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_client::wire;
use tokio::time::Instant;

use super::{Summary, format_number, size, span};
use crate::top::Look;
use crate::top::samples::Samples;

fn look(at: Instant, n_events: u32, last_index: u64) -> Look {
    let metrics = format!(
        "journey_events_accepted_total {n_events}\nprocess_cpu_seconds_total {}\nprocess_resident_memory_bytes 104857600\n",
        f64::from(n_events) / 1_000.0
    );
    let node = |node| wire::ClusterNode {
        node,
        serving: node == 1,
        leads: 2,
        ..Default::default()
    };
    let partition = |partition, last_index| wire::Partition {
        partition,
        leader_node: 1,
        last_index,
        ..Default::default()
    };
    Look {
        at,
        status: wire::GetStatusResponse {
            nodes: vec![node(1), node(3)],
            ..Default::default()
        },
        partitions: vec![partition(0, 7), partition(1, last_index)],
        samples: BTreeMap::from([(1, Samples::read(&metrics))]),
    }
}

#[test]
fn two_looks_make_rates_and_who_is_silent_is_told() {
    let begun = Instant::now();
    let (earlier, now) = (
        look(begun, 100, 10),
        look(begun + Duration::from_secs(2), 1_100, 50),
    );
    let text = Summary::between(&earlier, &now).text();
    assert!(text.contains("events      500/s accepted"), "{text}");
    let lines: Vec<Vec<&str>> = text
        .lines()
        .map(|line| line.split_whitespace().collect())
        .collect();
    assert!(
        lines.contains(&vec![
            "1", "yes", "2", "500", "-", "-", "50%", "100MiB", "0B", "0"
        ]),
        "{text}"
    );
    assert!(
        lines.contains(&vec!["3", "silent", "2", "-", "-", "-", "-", "-", "-", "-"]),
        "{text}"
    );
    assert!(lines.contains(&vec!["1", "node", "1", "20"]), "{text}");
    assert!(
        !lines.contains(&vec!["0", "node", "1", "0"]),
        "what writes nothing is not busy: {text}"
    );
}

#[test]
fn message_statuses_are_summed_over_nodes_before_they_are_clamped() {
    let begun = Instant::now();
    let (earlier, mut now) = (
        look(begun, 0, 0),
        look(begun + Duration::from_secs(2), 0, 0),
    );
    let metrics = |n_queued: i32, n_sent: i32| {
        Samples::read(&format!(
            "journey_messages{{definition=\"a\",status=\"queued\"}} {n_queued}\n\
             journey_messages{{definition=\"a\",status=\"sent\"}} {n_sent}\n\
             journey_effects_ready{{kind=\"call\"}} 1\n"
        ))
    };
    now.samples = BTreeMap::from([(1, metrics(-2, -1)), (3, metrics(5, 0))]);
    let text = Summary::between(&earlier, &now).text();
    assert!(text.contains("3 queued, 0 dispatched, 0 sent,"), "{text}");
    assert!(text.contains("; 5 waiting,"), "{text}");
}

#[test]
fn numbers_have_the_digits_that_say_something() {
    assert_eq!(
        [0.0, 0.25, 3.0, 9.96, 1234.5].map(format_number),
        ["0", "0.2", "3", "10.0", "1234"]
    );
    let spans = [None, Some(0.0042), Some(0.25), Some(3.21)].map(span);
    assert_eq!(spans, ["-", "4.2ms", "250ms", "3.2s"]);
    assert_eq!([5e8, 5e9].map(size), ["477MiB", "4.7GiB"]);
}
