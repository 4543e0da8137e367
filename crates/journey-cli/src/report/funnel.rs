//! Prints a funnel as a table, JSON or CSV.

use journey_client::report_table::{csv_line, csv_text, reach};
use journey_types::report::{Funnel, FunnelStep};
use journey_types::{PercentStyle, TimeSpan, percent_text};
use serde_json::{Value, json};

use super::ReportRequest;
use crate::output::{counted, span, table_text};

/// The headings before the mean time, whose unit depends on the format.
const HEADINGS: [&str; 7] = [
    "step",
    "entered",
    "reach",
    "completed",
    "converted",
    "exited",
    "conversion",
];

pub(super) fn print(funnel: &Funnel, request: &ReportRequest<'_>) -> anyhow::Result<()> {
    if request.options.csv {
        return request.print_csv(csv(funnel));
    }
    let (entries, start, end) = (counted(funnel.entered, "entry"), funnel.start, funnel.end);
    let rows = funnel.steps.iter().map(|step| {
        let percent = |it| percent_text(it * 100.0, PercentStyle::Tenths);
        let numbers = numbers(funnel, step, percent, span);
        [step.step.clone()].into_iter().chain(numbers).collect()
    });
    let table = table_text(&[&HEADINGS[..], &["mean time"]].concat(), rows.collect());
    let text = format!("{entries} from {start} to {end}\n{table}");
    request.print(&document(funnel), text)
}

fn document(funnel: &Funnel) -> Value {
    let steps = funnel.steps.iter().map(|step| {
        json!({
            "step": step.step,
            "entered": step.entered,
            "reach": reach(funnel, step),
            "completed": step.completed,
            "converted": step.converted,
            "exited": step.exited,
            "conversion": step.conversion(),
            "mean_time_ms": step.mean_time.map(TimeSpan::ms),
        })
    });
    json!({
        "start": funnel.start.to_string(),
        "end": funnel.end.to_string(),
        "entered": funnel.entered,
        "steps": Vec::from_iter(steps),
    })
}

fn csv(funnel: &Funnel) -> String {
    let headings = HEADINGS.into_iter().chain(["mean_time_ms"]);
    let rows = funnel.steps.iter().map(|step| {
        let numbers = numbers(
            funnel,
            step,
            |it| format!("{it:.4}"),
            |it| it.ms().to_string(),
        );
        csv_line([csv_text(&step.step)].into_iter().chain(numbers))
    });
    csv_line(headings.map(str::to_owned)) + &rows.collect::<String>()
}

fn numbers(
    funnel: &Funnel,
    step: &FunnelStep,
    share: fn(f64) -> String,
    time: fn(TimeSpan) -> String,
) -> [String; 7] {
    [
        step.entered.to_string(),
        reach(funnel, step).map(share).unwrap_or_default(),
        step.completed.to_string(),
        step.converted.to_string(),
        step.exited.to_string(),
        step.conversion().map(share).unwrap_or_default(),
        step.mean_time.map(time).unwrap_or_default(),
    ]
}
