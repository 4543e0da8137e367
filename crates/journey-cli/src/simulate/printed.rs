//! The report of a simulation, as JSON and for people.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_dry_run::{Comparison, JourneyReport, Observation, SentTo, SimulationReport};
use journey_model::EMOTIONS;
use journey_types::{DurationStyle, duration_text};
use serde::Serialize;

use crate::arguments::SimulateArguments;
use crate::message_text::{fields_text, sent_text};
use crate::output::{self, Output, counted};
use crate::skip_reasons::findings_text;

/// The report, and what was sent where it is asked for.
#[derive(Debug, Serialize)]
struct Document<'r> {
    #[serde(flatten)]
    report: &'r SimulationReport,
    #[serde(skip_serializing_if = "Option::is_none")]
    sent: Option<&'r [SentTo]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sent_not_shown: Option<u64>,
}

pub(super) fn print(
    report: &SimulationReport,
    arguments: &SimulateArguments,
    output: Output,
) -> anyhow::Result<()> {
    let document = Document {
        report,
        sent: arguments.messages.then_some(&report.sent),
        sent_not_shown: arguments.messages.then_some(report.sent_not_shown),
    };
    output.print_with(&document, || print_text(report, arguments, output))
}

fn print_text(
    report: &SimulationReport,
    arguments: &SimulateArguments,
    output: Output,
) -> anyhow::Result<()> {
    print_lines(report, output)?;
    print_journeys(&report.journeys, output)?;
    print_care(&report.journeys, output)?;
    for (journey, report) in &report.journeys {
        crate::predictions::print_simulated(journey, &report.calibration, output)?;
    }
    for outcome in &report.bad_outcomes {
        crate::bad_outcomes::print(outcome, output)?;
    }
    if let Some(names) = &report.event_names {
        let names = names.iter().map(|(name, n)| format!("{name} {n}"));
        let names: Vec<String> = names.collect();
        output.text(&format!("\nevents by name: {}", names.join(", ")))?;
    }
    if arguments.messages {
        print_messages(report, output)?;
    }
    if let (Some(comparison), Some(baseline)) = (&report.comparison, &arguments.compare) {
        print_comparison(comparison, &baseline.display().to_string(), output)?;
    }
    Ok(())
}

fn print_lines(report: &SimulationReport, output: Output) -> anyhow::Result<()> {
    let lines = &report.lines;
    if lines.accepted_not_merged_yet > 0 {
        let n = lines.accepted_not_merged_yet;
        output.text(&format!(
            "{n} of the accepted name two ids of one customer: accepted, not merged yet"
        ))?;
    }
    output.text(&format!(
        "{}: {} accepted, {} duplicate, {} rejected; virtual time ended {}, {} left",
        counted(lines.read, "line"),
        lines.accepted,
        lines.duplicate,
        lines.rejected,
        report.virtual_end,
        counted(report.timers_left, "timer")
    ))
}

fn print_journeys(
    journeys: &BTreeMap<String, JourneyReport>,
    output: Output,
) -> anyhow::Result<()> {
    let mut rows = Vec::new();
    let mut details = Vec::new();
    for (journey, report) in journeys {
        let completed = report.duration_s.completed;
        rows.push(vec![
            journey.clone(),
            report.entered.to_string(),
            report.active.to_string(),
            report.parked.to_string(),
            report.completed.to_string(),
            report.timers_fired.to_string(),
            completed.map_or_else(String::new, |completed| duration(completed.p50)),
        ]);
        let detail = |(what, count)| vec![journey.clone(), what, count];
        details.extend(counts_by_name(report).into_iter().map(detail));
    }
    let headings = [
        "journey",
        "entered",
        "active",
        "parked",
        "completed",
        "timers fired",
        "median duration",
    ];
    output.table(&headings, rows)?;
    if !details.is_empty() {
        output.text("")?;
        output.table(&["journey", "metric", "count"], details)?;
    }
    for (journey, report) in journeys {
        if let Some(why) = &report.why {
            output.text(&format!("\njourney {journey}\n{}", findings_text(why)))?;
        }
    }
    Ok(())
}

/// The struggles that began at each step, and the mean emotion there.
fn print_care(journeys: &BTreeMap<String, JourneyReport>, output: Output) -> anyhow::Result<()> {
    let mut rows = Vec::new();
    for (journey, report) in journeys {
        for (step, care) in &report.care {
            let of = |name| care.get(name).copied().unwrap_or_default();
            let mut row = vec![journey.clone(), step.clone(), of("struggles").to_string()];
            row.extend(EMOTIONS.map(|name| format!("{:.2}", of(name))));
            rows.push(row);
        }
    }
    if rows.is_empty() {
        return Ok(());
    }
    output.text("")?;
    output.table(
        &[&["journey", "step", "struggles"][..], &EMOTIONS].concat(),
        rows,
    )
}

/// What is counted by name: `exited restarted`, and how often.
fn counts_by_name(report: &JourneyReport) -> Vec<(String, String)> {
    fn counts<N: Serialize>(family: &str, counts: &BTreeMap<String, N>) -> Vec<(String, String)> {
        let count = |(name, n)| (format!("{family} {name}"), serde_json::json!(n).to_string());
        counts.iter().map(count).collect()
    }
    let skipped = report.refused.iter();
    let skipped = skipped.map(|(code, n)| (output::skipped(code), n.to_string()));
    [
        counts("exited", &report.exited),
        counts("arms", &report.arms),
        counts("goals", &report.goals),
        counts("goal_values", &report.goal_values),
        counts("messages", &report.messages),
        counts("messages_not_sent", &report.messages_not_sent),
        skipped.collect(),
        counts("emitted", &report.emitted),
    ]
    .concat()
}

fn print_messages(report: &SimulationReport, output: Output) -> anyhow::Result<()> {
    for sent in &report.sent {
        let text = sent_text(&sent.message);
        output.text(&format!("\nto {}: {text}", sent.customer_id))?;
    }
    match report.sent_not_shown {
        0 => Ok(()),
        n_more => output.text(&format!(
            "\n{} counted, not shown",
            counted(n_more, "more message")
        )),
    }
}

fn print_comparison(comparison: &Comparison, baseline: &str, output: Output) -> anyhow::Result<()> {
    if comparison.equal {
        return output.text(&format!("\ncompared with {baseline}: no difference"));
    }
    let customers = counted(comparison.customers, "customer");
    output.text(&format!(
        "\ncompared with {baseline}: entries, messages or endings differ for {customers}\n\n"
    ))?;
    let rows = comparison.counts.iter().map(|count| {
        vec![
            count.journey.clone(),
            count.what.clone(),
            count.baseline.to_string(),
            count.draft.to_string(),
            format!("{:+}", i128::from(count.draft) - i128::from(count.baseline)),
        ]
    });
    match rows.len() {
        0 => output.text("all counts are equal")?,
        _ => output.table(
            &["journey", "metric", "before", "draft", "change"],
            rows.collect(),
        )?,
    }
    if !comparison.examples.is_empty() {
        output.text(&format!(
            "\nthe first differences (- only with {baseline}, + only with the draft)"
        ))?;
    }
    comparison.examples.iter().try_for_each(|example| {
        let sign = if example.in_draft { '+' } else { '-' };
        let Observation {
            at,
            customer_id,
            what,
            ..
        } = &example.observation;
        let fields = fields_text(&example.observation.rendered);
        output.text(&format!("{sign} {at} {customer_id} {what}\n{fields}"))
    })
}

fn duration(seconds: f64) -> String {
    let duration = Duration::try_from_secs_f64(seconds).unwrap_or_default();
    duration_text(duration, DurationStyle::TwoUnits)
}
