//! Prints a funnel as a table, JSON or CSV.

use journey_client::report_table::{csv_line, csv_text};
use journey_types::TimeSpan;
use journey_types::report::{Funnel, FunnelStep};
use serde_json::json;

use super::ReportRequest;
use crate::output::{counted, span};

const COUNTS: [&str; 5] = ["step", "entered", "completed", "converted", "exited"];

pub(super) fn print(funnel: &Funnel, request: &ReportRequest<'_>) -> anyhow::Result<()> {
    let output = request.output;
    if request.options.csv {
        return output.text(&csv(funnel));
    }
    if output.is_json() {
        let steps = funnel.steps.iter().map(|step| {
            json!({
                "step": step.step,
                "entered": step.entered,
                "completed": step.completed,
                "converted": step.converted,
                "exited": step.exited,
                "conversion": step.conversion(),
                "mean_time_ms": step.mean_time.map(TimeSpan::ms),
            })
        });
        return output.json(&json!({
            "start": funnel.start.to_string(),
            "end": funnel.end.to_string(),
            "entered": funnel.entered,
            "steps": Vec::from_iter(steps),
        }));
    }
    let entries = counted(funnel.entered, "entry");
    output.text(&format!(
        "{entries} from {} to {}",
        funnel.start, funnel.end
    ))?;
    let rows = funnel.steps.iter().map(|step| {
        let conversion = step.conversion().map(|it| format!("{:.1}%", it * 100.0));
        cells(
            step.step.clone(),
            step,
            [conversion, step.mean_time.map(span)],
        )
    });
    let headings = [&COUNTS[..], &["conversion", "mean time"]].concat();
    output.table(&headings, rows.collect())
}

fn csv(funnel: &Funnel) -> String {
    let headings = COUNTS.into_iter().chain(["conversion", "mean_time_ms"]);
    let rows = funnel.steps.iter().map(|step| {
        let conversion = step.conversion().map(|it| format!("{it:.4}"));
        let mean_time_ms = step.mean_time.map(|it| it.ms().to_string());
        csv_line(cells(
            csv_text(&step.step),
            step,
            [conversion, mean_time_ms],
        ))
    });
    csv_line(headings.map(str::to_owned)) + &rows.collect::<String>()
}

fn cells(name: String, step: &FunnelStep, rates: [Option<String>; 2]) -> Vec<String> {
    let counts = [step.entered, step.completed, step.converted, step.exited];
    let cells = std::iter::once(name).chain(counts.map(|n| n.to_string()));
    cells.chain(rates.map(Option::unwrap_or_default)).collect()
}
