//! Prints time series as a table, JSON or CSV.

use journey_client::report_table::{ReportRow, ReportTable};
use journey_types::report::{Interval, Report};
use serde_json::{Map, Value, json};

use super::ReportRequest;
use crate::output::table_text;

pub(super) fn print(report: &Report, request: &ReportRequest<'_>) -> anyhow::Result<()> {
    let interval = request.layout.interval;
    let mut table = ReportTable::of(report, &request.layout);
    if request.options.metrics.is_empty() {
        table.remove_empty_new_columns();
    }
    let (start, end) = (report.buckets.start(), report.buckets.end());
    if request.options.csv {
        return request.print_csv(table.to_csv(interval));
    }
    let objects = |rows: &[ReportRow]| Vec::from_iter(rows.iter().map(|it| object(&table, it)));
    let mut json = json!({
        "start": start.to_string(),
        "end": end.to_string(),
        "rows": objects(&table.rows),
        "totals": objects(&table.totals),
    });
    for column in table
        .columns
        .iter()
        .filter(|column| !column.currency.is_empty())
    {
        json["currencies"][&column.name] = json!(column.currency);
    }
    if request.options.metrics.is_empty() {
        table.remove_empty_columns();
    }
    for column in table
        .columns
        .iter_mut()
        .filter(|column| !column.currency.is_empty())
    {
        column.name = format!("{} ({})", column.metric, column.currency);
    }
    if table.columns.is_empty() || table.totals.is_empty() {
        return request.print(&json, format!("no results from {start} to {end}"));
    }
    let has_time = interval != Interval::Total;
    let headings = has_time.then_some(interval.as_str()).into_iter();
    let headings: Vec<_> = headings.chain(table.headings()).collect();
    let rows = table.rows.iter().chain(&table.totals).map(|row| {
        let time = has_time.then(|| row.time.as_deref().unwrap_or("total").to_owned());
        let cells = time.into_iter().chain(row.labels.iter().cloned());
        cells.chain(table.values_of(row)).collect()
    });
    request.print(&json, table_text(&headings, rows.collect()))
}

/// Revenue is a decimal text, because most JSON readers would round a number to a double.
fn object(table: &ReportTable, row: &ReportRow) -> Map<String, Value> {
    let labels = row.labels.iter().map(|label| json!(label));
    let values = table
        .values_of(row)
        .zip(table.columns.iter().zip(&row.values));
    let values = values.map(|(text, (column, value))| match i64::try_from(*value) {
        Ok(number) if !column.metric.is_amount() => json!(number),
        _ => json!(text),
    });
    let time = row.time.as_ref().map(|time| ("time", json!(time)));
    let fields = time
        .into_iter()
        .chain(table.headings().zip(labels.chain(values)));
    (fields.map(|(name, value)| (name.to_owned(), value))).collect()
}
