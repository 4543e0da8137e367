//! Prints a funnel as a table, JSON or CSV.

use journey_client::report_table::{csv_line, csv_text, reach};
use journey_types::report::{Funnel, FunnelStep};
use journey_types::{PercentStyle, TimeSpan, percent_text};
use serde_json::{Value, json};

use super::ReportRequest;
use crate::output::{counted, span, table_text};

/// The headings that the table and the CSV file share.
const HEADINGS: [&str; 6] = [
    "step",
    "entered",
    "reach",
    "completed",
    "converted",
    "exited",
];

pub(super) fn print(funnel: &Funnel, request: &ReportRequest<'_>) -> anyhow::Result<()> {
    if request.options.csv {
        return request.print_csv(csv(funnel));
    }
    let (entries, start, end) = (counted(funnel.entered, "entry"), funnel.start, funnel.end);
    let rows = funnel.steps.iter().map(|step| {
        let percent = |it| percent_text(it * 100.0, PercentStyle::Tenths);
        let rest = [step.drop_off().map(percent), step.mean_time.map(span)];
        let cells = [step.step.clone()]
            .into_iter()
            .chain(numbers(funnel, step, percent));
        cells.chain(rest.map(Option::unwrap_or_default)).collect()
    });
    let headings = [&HEADINGS[..], &["drop-off", "mean time"]].concat();
    let table = table_text(&headings, rows.collect());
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
            "dropped": step.dropped,
            "conversion": step.conversion(),
            "drop_off": step.drop_off(),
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
    let headings = HEADINGS
        .into_iter()
        .chain(["conversion", "mean_time_ms", "drop_off"]);
    let rows = funnel.steps.iter().map(|step| {
        let share = |it: f64| format!("{it:.4}");
        let rest = [
            step.conversion().map(share),
            step.mean_time.map(|it| it.ms().to_string()),
            step.drop_off().map(share),
        ];
        let cells = [csv_text(&step.step)]
            .into_iter()
            .chain(numbers(funnel, step, share));
        csv_line(cells.chain(rest.map(Option::unwrap_or_default)))
    });
    csv_line(headings.map(str::to_owned)) + &rows.collect::<String>()
}

fn numbers(funnel: &Funnel, step: &FunnelStep, share: fn(f64) -> String) -> [String; 5] {
    [
        step.entered.to_string(),
        reach(funnel, step).map(share).unwrap_or_default(),
        step.completed.to_string(),
        step.converted.to_string(),
        step.exited.to_string(),
    ]
}
