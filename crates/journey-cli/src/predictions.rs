//! Prints predictions: those of a customer, and the calibration of a journey's.

use journey_client::wire;
use journey_dry_run::CalibrationReport;

use crate::output::Output;

/// The lines of `customer show`.
pub(crate) fn lines(predictions: &wire::CustomerPredictions) -> String {
    if !predictions.unavailable.is_empty() {
        return format!("predictions {}\n", predictions.unavailable);
    }
    format!(
        "churn risk  {:.0}% (no purchase within {})\n\
         expected    {:.2} purchases with a value of {:.2} within {}\n\
         lifetime    value {:.2} (model based on {} customers)\n",
        100.0 * predictions.churn_risk(),
        predictions.churn_after,
        predictions.expected_purchases(),
        predictions.expected_value(),
        predictions.horizon,
        predictions.lifetime_value(),
        predictions.model_customers,
    )
}

/// Prints the calibration of a simulated journey, if it has one.
pub(crate) fn print_simulated(
    journey: &str,
    rows: &[CalibrationReport],
    output: Output,
) -> anyhow::Result<()> {
    if rows.is_empty() {
        return Ok(());
    }
    let rows = rows.iter().map(|it| wire::Calibration {
        fate: it.prediction.to_owned(),
        cases: it.cases,
        foreseen: it.predicted,
        met: it.observed,
        low: it.interval.map(|(low, _)| low),
        high: it.interval.map(|(_, high)| high),
    });
    output.text(&format!("\ncalibration of {journey}"))?;
    print_calibration(&rows.collect::<Vec<_>>(), output)
}

/// Prints predictions beside their outcomes.
pub(crate) fn print_calibration(rows: &[wire::Calibration], output: Output) -> anyhow::Result<()> {
    let rows = rows.iter().map(|it| {
        let interval = it.low.zip(it.high);
        let interval = interval.map(|(low, high)| format!("{low:.2} to {high:.2}"));
        vec![
            it.fate.clone(),
            it.cases.to_string(),
            format!("{:.2}", it.foreseen),
            format!("{:.2}", it.met),
            interval.unwrap_or_else(|| "too few cases".to_owned()),
        ]
    });
    let headings = [
        "prediction",
        "cases",
        "predicted",
        "observed",
        "95% interval",
    ];
    output.table(&headings, rows.collect())
}
