//! `journeyctl journey skip-reasons`: skip reasons, over all journeys.

use std::process::ExitCode;

use journey_client::wire;
use serde_json::json;

use crate::nodes::Nodes;
use crate::output::Output;
use crate::partial;

/// What kept a message from a customer: a policy or a condition, for a while or for good.
const OF_MESSAGES: [&str; 2] = ["message_deferred", "message_refused"];

pub(super) async fn run(
    shows_all: bool,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let codes = OF_MESSAGES.map(str::to_owned);
    let codes = if shows_all { Vec::new() } else { codes.into() };
    let request = wire::ListObstaclesRequest {
        codes,
        ..Default::default()
    };
    let client = nodes.connect().await?.with_partial_results();
    let answer = client.list_obstacles(request).await?;
    let mut found = answer.obstacles;
    if !shows_all {
        found.retain(|one| one.obstacle.as_ref().is_some_and(|met| met.today > 0));
    }
    let missing = client.partitions_missing();
    let json = partial::json(&json!({ "obstacles": found }), &missing)?;
    let headings = ["today", "total", "journey", "where", "reason", "example"];
    let empty = if shows_all {
        "no skip reasons recorded"
    } else {
        "no messages were deferred or skipped today"
    };
    output.print_list(&json, &headings, found.iter().map(row), empty)?;
    Ok(partial::warn(&missing))
}

fn row(found: &wire::JourneyObstacle) -> Vec<String> {
    let met = found.obstacle.clone().unwrap_or_default();
    let place = format!("{} {}", met.place, met.name);
    vec![
        met.today.to_string(),
        met.count.to_string(),
        found.journey.clone(),
        place.trim_end().to_owned(),
        met.text,
        met.customer_id,
    ]
}
