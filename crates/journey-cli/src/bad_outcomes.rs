//! Prints the signals of bad outcomes, for `decision report` and `simulate`.

use journey_client::wire;
use journey_dry_run::{OutcomeResults, SelectedCases, SignalResults, ThresholdResults};

use crate::output::{Output, counted};

/// The number of signals that are printed without being predictive. The JSON output has all.
const OTHER_SIGNALS_SHOWN: usize = 5;

pub(crate) fn from_wire(report: &wire::BadOutcomeReport) -> OutcomeResults {
    let signals = report.signals.iter().map(|it| SignalResults {
        kind: it.kind.clone(),
        name: it.name.clone(),
        is_predictive: it.is_predictive,
        selected: SelectedCases {
            cases: it.cases,
            precision: it.precision,
            recall: it.recall,
        },
    });
    let thresholds = report.thresholds.iter().map(|it| ThresholdResults {
        threshold: it.threshold,
        selected: SelectedCases {
            cases: it.cases,
            precision: it.precision,
            recall: it.recall,
        },
    });
    OutcomeResults {
        name: report.name.clone(),
        workspace: String::new(),
        cases: report.cases,
        bad_cases: report.bad_cases,
        signals: signals.collect(),
        thresholds: thresholds.collect(),
    }
}

fn row(label: String, it: SelectedCases) -> Vec<String> {
    vec![
        label,
        it.cases.to_string(),
        format!("{:.2}", it.precision),
        format!("{:.2}", it.recall),
    ]
}

pub(crate) fn print(outcome: &OutcomeResults, output: Output) -> anyhow::Result<()> {
    let OutcomeResults {
        name,
        workspace,
        bad_cases,
        ..
    } = outcome;
    let place = if workspace.is_empty() {
        String::new()
    } else {
        format!(" in {workspace}")
    };
    let cases = counted(outcome.cases, "closed case");
    output.text(&format!(
        "\nbad outcome {name}{place}: {bad_cases} of {cases}"
    ))?;
    let n_shown =
        outcome.signals.iter().filter(|it| it.is_predictive).count() + OTHER_SIGNALS_SHOWN;
    let signals = outcome.signals.iter().take(n_shown).map(|it| {
        let mut row = row(
            format!("{} {}", it.kind, it.name.escape_debug()),
            it.selected,
        );
        row.push(if it.is_predictive { "yes" } else { "no" }.to_owned());
        row
    });
    if !outcome.signals.is_empty() {
        output.table(
            &["signal", "cases", "precision", "recall", "predictive"],
            signals.collect(),
        )?;
    }
    if outcome.signals.len() > n_shown {
        output.text(&format!(
            "and {} more, not predictive",
            outcome.signals.len() - n_shown
        ))?;
    }
    if !outcome.thresholds.is_empty() {
        let condition = |it: &ThresholdResults| {
            row(
                format!("struggle.risk.{name} >= {}", it.threshold),
                it.selected,
            )
        };
        output.text("")?;
        let rows = outcome.thresholds.iter().map(condition).collect();
        output.table(&["condition", "cases", "precision", "recall"], rows)?;
    }
    Ok(())
}
