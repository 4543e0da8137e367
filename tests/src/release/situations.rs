//! Who is in which situation.

use std::path::Path;

use journey_client::wire;

/// The journeys behind the situations.
pub(super) const JOURNEYS: &str = include_str!("situations.yaml");

/// Texts are given up after two attempts; letters are tried again only after an hour.
pub(super) const CONFIG: &str = "\
[channels.sms.retry]
attempts-max = 2
pause-first = '10ms'
pause-max = '20ms'

[channels.letter.retry]
pause-first = '1h'
pause-max = '1h'
";

/// Few, so that a start is quick.
pub(super) const N_PARTITIONS: u32 = 2;

/// Customers `c0`, `c1` … who have signed up with the event id `once`, and wait.
pub const WAITING: usize = 40;
/// The customer with many remembered event ids, `0`, `1` …
pub const BUSY: &str = "busy";
/// So many they are.
pub const IDS_REMEMBERED: usize = 2_000;
/// The customer whose turn was paused when the process was killed.
pub const LAPS: &str = "runner";
/// Laps of that one turn: more steps than a turn may take, and fewer than a loop is taken for.
pub const LAPS_AT_ONCE: u32 = 1_500;

/// Fewer than wait for one customer at most.
const REQUEST_EVENTS: usize = 50;

/// Customers whose instances and timelines are reported as well, one for each situation.
pub(super) const IN_DETAIL: [&str; 16] = [
    "c0", "c39", "soon0", "soon1", "pushed", "mailed", "texted0", "texted1", "lettered", "asked",
    "answered", "loyal", "visitor", "gold", "lost", BUSY,
];

/// An event now.
#[must_use]
pub(super) fn event(customer: &str, id: &str, name: &str) -> wire::CustomerEvent {
    wire::CustomerEvent {
        customer_id: customer.to_owned(),
        id: id.to_owned(),
        name: name.to_owned(),
        ..Default::default()
    }
}

/// Events in requests that a node takes, also where all are of one customer.
pub(super) fn numbered(events: Vec<wire::CustomerEvent>) -> Vec<wire::IngestRequest> {
    let requests = events.chunks(REQUEST_EVENTS);
    requests
        .map(|events| wire::IngestRequest {
            events: events.to_vec(),
            mode: 0,
        })
        .collect()
}

/// Writes the configuration of the node and returns its arguments.
pub(super) fn arguments(directory: &Path) -> anyhow::Result<Vec<String>> {
    let config = directory.join("node.toml");
    std::fs::write(&config, CONFIG)?;
    let config = config.display().to_string();
    let n_partitions = N_PARTITIONS.to_string();
    let arguments = ["--partitions", &n_partitions, "--config", &config];
    Ok(arguments.map(str::to_owned).to_vec())
}
