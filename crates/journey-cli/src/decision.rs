//! `journeyctl decision`: ask, report, evaluate.

use std::process::ExitCode;

use anyhow::{Context, anyhow};
use journey_client::wire;
use journey_dry_run::{Evaluation, OffPolicy};
use journey_model::DECISION_CLOSED;
use journey_types::{CustomerEvent, Value};

use crate::arguments::DecisionCommand;
use crate::nodes::Nodes;
use crate::output::{Output, remark, table_text};
use crate::partial;
use crate::seen_events::each_seen;

/// With fewer effective decisions, or a coverage outside of this, an estimate is not to be trusted.
const TRUSTED: (f64, std::ops::Range<f64>) = (100.0, 0.8..1.25);

pub(crate) async fn run(
    command: DecisionCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    match command {
        DecisionCommand::Ask {
            customer,
            placement,
            input,
        } => {
            let request = wire::DecideRequest {
                workspace: workspace.to_owned(),
                customer_id: customer,
                placement,
                context: None,
                context_json: input.unwrap_or_default(),
            };
            let choice = nodes.connect().await?.decide(request).await?;
            output.print_with(&choice, || print_choice(&choice, output))?;
        }
        DecisionCommand::Report { name } => {
            let request = wire::GetLearnedRequest {
                workspace: workspace.to_owned(),
                name,
                allow_partial: true,
            };
            let learned = nodes.connect().await?.get_learned(request).await?;
            output.print_with(&learned, || print_learned(&learned, output))?;
            return Ok(partial::warn(&learned.partitions_missing));
        }
        DecisionCommand::Evaluate {
            placement,
            policy,
            seen,
        } => {
            let mut sums =
                OffPolicy::new(&policy).map_err(|reason| anyhow!("--policy: {reason}"))?;
            let take = |event: CustomerEvent| {
                let placed_at = event.properties.get("placement").and_then(Value::as_text);
                if placed_at != Some(&placement) {
                    return Ok(());
                }
                sums.add(&event)
                    .map_err(|reason| anyhow!("the decision in event `{}`: {reason}", event.id))
            };
            let n_bad = each_seen(&seen, Some(DECISION_CLOSED), nodes, workspace, take).await?;
            print_evaluation(&sums.evaluation().with_context(|| format!("no event `{DECISION_CLOSED}` of `{placement}` has an arm that this policy would choose"))?, output)?;
            return Ok(ExitCode::from(u8::from(n_bad > 0)));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_choice(choice: &wire::DecideResponse, output: Output) -> anyhow::Result<()> {
    match choice.arms.first() {
        None => output.text("show nothing")?,
        Some(first) => {
            let id = if choice.decision_id.is_empty() {
                String::new()
            } else {
                format!(" (decision {})", choice.decision_id)
            };
            output.text(&format!("show {}{id}", first.arm))?;
            output.table(
                &["arm", "probability", "reason"],
                choice
                    .arms
                    .iter()
                    .map(|it| {
                        vec![
                            it.arm.clone(),
                            format!("{:.2}", it.propensity),
                            it.reason.clone(),
                        ]
                    })
                    .collect(),
            )?;
        }
    }
    choice.remarks.iter().try_for_each(|it| output.text(it))
}

fn print_learned(learned: &wire::GetLearnedResponse, output: Output) -> anyhow::Result<()> {
    for outcome in &learned.bad_outcomes {
        crate::bad_outcomes::print(&crate::bad_outcomes::from_wire(outcome), output)?;
    }
    if !learned.bad_outcomes.is_empty() && learned.arms.is_empty() && learned.calibration.is_empty()
    {
        return Ok(());
    }
    let arms = learned.arms.iter().map(|it| {
        let bounds = it
            .low
            .zip(it.high)
            .map_or("too few cases".to_owned(), |(low, high)| {
                format!("{low:.4} to {high:.4}")
            });
        vec![
            it.arm.clone(),
            it.cases.to_string(),
            it.harmed.to_string(),
            format!("{:.4}", it.value),
            bounds,
            it.verdict.clone(),
        ]
    });
    if !learned.arms.is_empty() {
        output.table(
            &["arm", "cases", "harmed", "reward", "bounds", "verdict"],
            arms.collect(),
        )?;
    }
    match (learned.calibration.is_empty(), learned.arms.is_empty()) {
        (false, _) => crate::predictions::print_calibration(&learned.calibration, output),
        (true, true) => output.text("no prediction has reached its deadline yet"),
        (true, false) => Ok(()),
    }
}

fn print_evaluation(found: &Evaluation, output: Output) -> anyhow::Result<()> {
    if found.effective_decisions < TRUSTED.0 || !TRUSTED.1.contains(&found.coverage) {
        remark(
            "the logged decisions cover too few of this policy's choices: let the placement \
             `explore` for longer",
        );
    }
    let plural = if found.decisions == 1.0 { "" } else { "s" };
    let summary = format!(
        "{} decision{plural}, effective sample size {:.0} for this policy",
        found.decisions, found.effective_decisions
    );
    let rows = [
        ("as logged", &found.logged),
        ("this policy, weighted", &found.weighted),
        ("this policy, self-normalised", &found.normalised),
    ];
    let rows = rows.map(|(name, it)| {
        vec![
            name.to_owned(),
            format!("{:.4}", it.value),
            format!("{:.4} to {:.4}", it.low, it.high),
        ]
    });
    let table = table_text(&["estimate", "reward", "95 % interval"], rows.into());
    output.print_lines(found, [summary, table])
}
