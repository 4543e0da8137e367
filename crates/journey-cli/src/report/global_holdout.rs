//! `journeyctl report --global-holdout`: the lift of all journeys together.

use std::process::ExitCode;

use journey_client::wire;

use crate::journey::results;
use crate::nodes::Nodes;
use crate::output::{Output, instant};
use crate::partial;

pub(super) async fn run(
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let request = wire::GetGlobalHoldoutReportRequest {
        workspace: workspace.to_owned(),
        ..Default::default()
    };
    let client = nodes.connect().await?.with_partial_results();
    let report = client.get_global_holdout_report(request).await?;
    let periods: Vec<String> = report.periods.iter().map(text).collect();
    let text = if periods.is_empty() {
        format!("workspace {workspace} has no global holdout; add `global_holdout` to a policy")
    } else {
        periods.join("\n")
    };
    output.print(&report, text)?;
    Ok(partial::warn(&client.partitions_missing()))
}

fn text(period: &wire::GlobalHoldoutPeriod) -> String {
    let found = period.results.clone().unwrap_or_default();
    let mut text = format!("global holdout of {}%", period.share_percent);
    if !period.name.is_empty() {
        text.push_str(&format!(", period {}", period.name));
    }
    if period.started_at.is_none() {
        return text + "\nno customers yet; counting starts with the first covered message\n";
    }
    text.push_str(&format!(", since {}", instant(period.started_at.as_ref())));
    text.push_str(&results::details(&found));
    if period.invalid_values > 0 {
        text.push_str(&format!(
            "warning: customers with a conversion whose `value` is missing or not a number: {}\n",
            period.invalid_values
        ));
    }
    text
}
