//! `journeyctl journey results`: what experiments and the holdout of a journey have shown.

use std::process::ExitCode;

use journey_client::wire;
use journey_model::{Canary, GlobalHoldout};
use journey_types::{PercentStyle, share_text};

use crate::nodes::Nodes;
use crate::output::{Output, table_text};
use crate::partial;

/// What is said where nothing is compared.
const NOTHING: &str = "this journey has no results to compare: it has no `experiment` step and no `policy: { \
     holdout: 5% }`";
/// What is said of a canary without numbers.
const NOBODY: &str = "no customers have entered since the canary began";

pub(super) async fn run(id: String, nodes: &Nodes, output: Output) -> anyhow::Result<ExitCode> {
    let request = wire::GetJourneyResultsRequest {
        id: id.clone(),
        ..Default::default()
    };
    let client = nodes.connect().await?.with_partial_results();
    let response = client.get_journey_results(request).await?;
    let experiments = response.experiments.iter().map(text);
    let mut text = experiments.collect::<Vec<_>>().join("\n");
    if text.is_empty() && !output.is_json() {
        let request = wire::GetJourneyRequest {
            id,
            version: 0,
            ..Default::default()
        };
        let journey = client.get_journey(request).await?.journey;
        let has_canary = journey.is_some_and(|it| !it.canary.is_empty());
        text = if has_canary { NOBODY } else { NOTHING }.to_owned();
    }
    output.print(&response, text)?;
    Ok(partial::warn(&client.partitions_missing()))
}

/// One experiment: a line for each arm, then what they are to one another.
fn text(results: &wire::ExperimentResults) -> String {
    let name = match results.step.as_str() {
        "" => "holdout".to_owned(),
        Canary::EXPERIMENT => "canary stage".to_owned(),
        step => format!("experiment {step}"),
    };
    name + &details(results)
}

/// The text that follows the name of an experiment or a holdout: its table and its comparisons.
pub(crate) fn details(results: &wire::ExperimentResults) -> String {
    let is_global = results.step == GlobalHoldout::EXPERIMENT;
    let mut text = String::new();
    if results.is_over {
        text.push_str(", ended");
    }
    let goals = results.arms.iter().flat_map(|arm| arm.goals.keys());
    let goals: std::collections::BTreeSet<&String> = goals.collect();
    let has_values = results.arms.iter().any(|arm| arm.value_squares > 0.0);
    let mut headings = if is_global {
        vec!["group", "customers"]
    } else {
        vec!["arm", "customers", "messages"]
    };
    let is_canary = results.step == Canary::EXPERIMENT;
    headings.extend(["failed", "upset"].into_iter().filter(|_| is_canary));
    headings.extend(goals.iter().map(|goal| goal.as_str()));
    headings.extend(["value", "per customer"].into_iter().filter(|_| has_values));
    let rows = results.arms.iter().map(|arm| {
        let mut row = vec![arm.arm.replace('_', " "), arm.people.to_string()];
        row.extend((!is_global).then(|| arm.messages.to_string()));
        if is_canary {
            row.extend([arm.failed, arm.upset].map(|n| n.to_string()));
        }
        row.extend(goals.iter().map(|goal| {
            let reached = arm.goals.get(*goal).copied().unwrap_or(0);
            format!("{reached}{}", rate(reached, arm.people))
        }));
        if has_values {
            row.extend([arm.value, arm.value_per_customer].map(|it| format!("{it:.2}")));
        }
        row
    });
    text.push('\n');
    text.push_str(&table_text(&headings, rows.collect()));
    text.push('\n');
    for comparison in &results.comparisons {
        let (measure, lifted) = match comparison.goal.as_str() {
            "" => ("value", "revenue"),
            goal => (goal, goal),
        };
        text.push_str(&format!("{measure}: {}\n", comparison.text));
        if let Some(wire::Lift { percent, low, high }) = comparison.lift
            && (is_global || comparison.goal.is_empty())
        {
            let [arm, against] =
                [&comparison.arm, &comparison.against].map(|it| it.replace('_', " "));
            text.push_str(&format!(
                "{lifted} lift: {percent:+.1}% for {arm} against {against} ({low:+.1}% to {high:+.1}%)\n"
            ));
        }
    }
    text
}

/// ` (5.1%)` of so many.
fn rate(part: u64, whole: u64) -> String {
    match whole {
        0 => String::new(),
        _ => format!(" ({})", share_text(part, whole, PercentStyle::Tenths)),
    }
}
