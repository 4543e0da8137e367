//! `journeyctl journey counts`: how many came, how far they got, and the skip reasons.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{message_status_name, wire};
use journey_model::EMOTIONS;

use crate::journey_status::held;
use crate::nodes::Nodes;
use crate::output::{Output, share};
use crate::partial;
use crate::skip_reasons::{findings_of_node, findings_text};

pub(super) async fn run(
    id: String,
    version: Option<u32>,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let version = version.unwrap_or(0);
    let request = wire::GetJourneyCountsRequest {
        id,
        version,
        ..Default::default()
    };
    let client = nodes.connect().await?.with_partial_results();
    let response = client.get_journey_counts(request).await?;
    let counts = response.counts;
    let counts = counts.context("the node's response contains no counts")?;
    let json = partial::json(&counts, &client.partitions_missing())?;
    output.print_with(&json, || {
        if let Some(held) = held(&response.paused, &response.stopped) {
            output.text(&held)?;
        }
        print(&counts, &response.steps, output)?;
        print_care(&counts, &response.steps, output)
    })?;
    Ok(partial::warn(&client.partitions_missing()))
}

fn print(counts: &wire::JourneyCounts, steps: &[String], output: Output) -> anyhow::Result<()> {
    output.table(&["metric", "count", "of entered"], totals(counts))?;
    let in_order = steps.iter().filter(|id| counts.steps.contains_key(*id));
    // Those of earlier versions come last.
    let gone = counts.steps.keys().filter(|id| !steps.contains(id));
    let row = |step: &String| {
        let of_step = counts.steps.get(step).copied().unwrap_or_default();
        vec![
            step.clone(),
            of_step.entered.to_string(),
            of_step.left.to_string(),
            of_step.now.to_string(),
            share(of_step.entered, counts.entered),
        ]
    };
    output.table(
        &["step", "entered", "left", "now", "of entered"],
        in_order.chain(gone).map(row).collect(),
    )?;
    print_statuses(counts, output)?;
    let findings = findings_of_node(counts);
    if findings.is_quiet() {
        return Ok(());
    }
    output.text(&format!("\n{}", findings_text(&findings)))
}

fn print_statuses(counts: &wire::JourneyCounts, output: Output) -> anyhow::Result<()> {
    if counts.message_statuses.is_empty() {
        return Ok(());
    }
    let rows = counts.message_statuses.iter().map(|line| {
        let channel = if line.channel.is_empty() {
            "-"
        } else {
            &line.channel
        };
        let status = message_status_name(line.status());
        let cells = [
            line.content.as_str(),
            channel,
            status,
            &line.count.to_string(),
        ];
        cells.map(str::to_owned).into()
    });
    output.table(
        &["content", "channel", "status", "messages"],
        rows.collect(),
    )
}

fn totals(counts: &wire::JourneyCounts) -> Vec<Vec<String>> {
    let row = |what: &str, n: u64, share: String| vec![what.to_owned(), n.to_string(), share];
    let of_entered = |what: &str, n: u64| row(what, n, share(n, counts.entered));
    let alone = |what: &str, n: u64| row(what, n, String::new());
    let mut rows = vec![
        alone("entered", counts.entered),
        of_entered("active", counts.active),
        of_entered("parked", counts.parked),
        of_entered("completed", counts.completed),
        of_entered("held out", counts.held_out),
        alone("customers in journey", counts.people),
        alone("timers fired", counts.timers_fired),
        alone("tasks overdue", counts.tasks_overdue),
    ];
    if counts.events_not_kept > 0 {
        rows.push(alone("events dropped while paused", counts.events_not_kept));
    }
    let families = [
        ("exited", &counts.exited, true),
        ("goal", &counts.goals, true),
        ("message", &counts.messages, false),
        ("withdrawn message", &counts.withdrawn, false),
        ("emitted", &counts.emitted, false),
    ];
    for (family, counts, has_share) in families {
        for (name, n) in counts {
            let what = format!("{family} {name}");
            rows.push(if has_share {
                of_entered(&what, *n)
            } else {
                alone(&what, *n)
            });
        }
    }
    let skipped = counts.refused.iter();
    rows.extend(skipped.map(|(code, n)| alone(&crate::output::skipped(code), *n)));
    let values = counts.goal_values.iter();
    rows.extend(
        values.map(|(goal, value)| {
            vec![format!("value of {goal}"), value.to_string(), String::new()]
        }),
    );
    rows
}

/// The mean score of each survey at each step, and how far it lies above what was expected.
fn print_surveys(steps: &[(&String, &wire::StepCare)], output: Output) -> anyhow::Result<()> {
    let mut rows = Vec::new();
    for (step, care) in steps {
        let mut surveys: Vec<_> = care.surveys.iter().collect();
        surveys.sort_by_key(|(name, _)| *name);
        rows.extend(surveys.into_iter().map(|(name, it)| {
            let gap = (it.expecting > 0).then(|| it.gap_sum / it.expecting as f64);
            vec![
                (*step).clone(),
                name.clone(),
                it.answers.to_string(),
                format!("{:.1}", it.sum / it.answers.max(1) as f64),
                gap.map_or_else(String::new, |gap| format!("{gap:+.1}")),
            ]
        }));
    }
    if rows.is_empty() {
        return Ok(());
    }
    output.table(
        &["step", "survey", "answers", "mean", "expectation gap"],
        rows,
    )
}

/// The mean emotion at each step, and the happier path: what those did next who recovered.
fn print_care(
    counts: &wire::JourneyCounts,
    steps: &[String],
    output: Output,
) -> anyhow::Result<()> {
    let mut felt: Vec<_> = counts.care.iter().collect();
    felt.sort_by_key(|(id, _)| steps.iter().position(|it| it == *id).unwrap_or(usize::MAX));
    let rows = felt.iter().map(|(id, it)| {
        let means = EMOTIONS.map(|name| match it.signals {
            0 => "unknown".to_owned(),
            n => format!("{:.2}", it.sums.get(name).unwrap_or(&0.0) / n as f64),
        });
        [
            (*id).clone(),
            it.struggles.to_string(),
            it.signals.to_string(),
        ]
        .into_iter()
        .chain(means)
        .collect()
    });
    if !felt.is_empty() {
        output.table(
            &[&["step", "struggles", "signals"][..], &EMOTIONS].concat(),
            rows.collect(),
        )?;
    }
    print_surveys(&felt, output)?;
    let mut moves: Vec<_> = counts.recovered_after.iter().collect();
    moves.sort_by_key(|(_, n)| std::cmp::Reverse(**n));
    let rows = moves.iter().map(|(event, n)| {
        let n_all = *n + counts.faded_after.get(*event).unwrap_or(&0);
        vec![
            if event.is_empty() { "(nothing)" } else { event }.to_owned(),
            n_all.to_string(),
            n.to_string(),
            share(**n, n_all),
        ]
    });
    if !moves.is_empty() {
        output.table(
            &["next after a struggle", "customers", "recovered", "share"],
            rows.collect(),
        )?;
    }
    Ok(())
}
