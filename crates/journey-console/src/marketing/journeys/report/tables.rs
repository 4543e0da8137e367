//! The tables of a report, and its numbers as text.

use journey_client::overview::ByCurrency;
use journey_client::report_table::{ReportRow, ReportTable, reach};
use journey_types::report::{DROPPED, Dimension, Funnel, Metric, Term};
use journey_types::{Amount, DurationStyle, PercentStyle, TimeSpan, duration_text, percent_text};
use maud::{Html, html};

use super::choice::Choice;
use super::customer_links::customers_address;
use crate::widgets::format::count;
use crate::widgets::prose::prose;

/// Maximum number of rows of the data table: a year of days. The CSV file has all rows.
const ROWS_MAX: usize = 400;
/// The dimensions that the breakdown offers. `arm` includes `experiment`.
const BREAKDOWNS: [(Dimension, &str); 8] = [
    (Dimension::Message, "Message"),
    (Dimension::Channel, "Channel"),
    (Dimension::Step, "Step"),
    (Dimension::Arm, "Variant"),
    (Dimension::Link, "Link"),
    (Dimension::Goal, "Goal"),
    (Dimension::Reason, "Reason"),
    (Dimension::Provider, "Mailbox provider"),
];

/// The heading of a metric or dimension: `held_out` is `Held out`.
pub(super) fn title(name: &str) -> String {
    let (first, rest) = name.split_at(1);
    first.to_uppercase() + &rest.replace('_', " ")
}

/// The heading of a metric. It distinguishes the value of goals from the other kinds of revenue.
pub(crate) fn metric_title(metric: Metric) -> String {
    title(match metric.as_str() {
        "goals" => "conversions",
        "goals_before_message" => "conversions before message",
        "revenue" => "goal value",
        "revenue_before_message" => "goal value before message",
        "machine_opened" => "machine opens",
        name => name,
    })
}

/// `1,400`, or `-1,400.50` for revenue, which is rounded to cents.
pub(crate) fn number(metric: Metric, value: i128) -> String {
    let sign = if value < 0 { "-" } else { "" };
    let grouped = |n: u128| count(u64::try_from(n).unwrap_or(u64::MAX));
    if !metric.is_amount() {
        return format!("{sign}{}", grouped(value.unsigned_abs()));
    }
    let cent = Amount::CENT.micros().unsigned_abs();
    let cents = (value.unsigned_abs() + cent / 2) / cent;
    format!("{sign}{}.{:02}", grouped(cents / 100), cents % 100)
}

/// `1,400`, or `1,200.00 EUR + 30.00 USD` for an amount.
pub(crate) fn total(metric: Metric, totals: &ByCurrency) -> String {
    let parts = totals.iter().map(|(currency, value)| {
        format!("{} {currency}", number(metric, *value))
            .trim_end()
            .to_owned()
    });
    let sum = parts.reduce(|sum, part| format!("{sum} + {part}"));
    sum.unwrap_or_else(|| number(metric, 0))
}

/// The definitions of these metrics and terms, folded away until the reader asks for them.
pub(crate) fn definitions(metrics: &[Metric], terms: &[Term]) -> Html {
    let metrics = metrics
        .iter()
        .map(|metric| (metric_title(*metric), metric.definition()));
    let terms = terms
        .iter()
        .map(|term| (title(term.as_str()), term.definition()));
    html! { details #definitions {
        summary { "Definitions" }
        dl.facts { @for (name, text) in metrics.chain(terms) { dt { (name) } dd { (prose(text)) } } }
    } }
}

/// The name of a bucket without seconds and offset: `2026-01-05` or `2026-01-05 09:00`.
pub(super) fn short_time(name: &str) -> String {
    let short = name.get(.."2026-01-05T09:00".len());
    short.unwrap_or(name).replace('T', " ")
}

fn metric_headings(table: &ReportTable) -> Html {
    html! { @for column in &table.columns {
        th.n scope="col" { (metric_title(column.metric)) @if !column.currency.is_empty() { " (" (column.currency) ")" } }
    } }
}

fn values(table: &ReportTable, row: &ReportRow) -> Html {
    html! { @for (column, value) in table.columns.iter().zip(&row.values) {
        td.n { (number(column.metric, *value)) }
    } }
}

/// The numbers of the charts, newest first.
pub(super) fn over_time(table: &ReportTable) -> Html {
    html! { details {
        summary { "Data table" }
        div.scroll tabindex="0" { table.report {
            @if table.rows.len() > ROWS_MAX {
                caption { "The newest " (ROWS_MAX) " rows. The CSV file has all rows." }
            }
            thead { tr { th scope="col" { "Time" } (metric_headings(table)) } }
            tbody { @for row in table.rows.iter().rev().take(ROWS_MAX) { tr {
                th scope="row" { (short_time(row.time.as_deref().unwrap_or_default())) }
                (values(table, row))
            } } }
        } }
    } }
}

/// The totals by label. Each label links to the report that is filtered by it.
pub(super) fn breakdown(mut table: ReportTable, choice: &Choice) -> Html {
    table.remove_empty_columns();
    let filtered = |row: &ReportRow| {
        let names = table.dimensions.iter().map(|it| it.as_str());
        let labels = names.zip(row.labels.iter().map(String::as_str));
        choice.address(&labels.collect::<Vec<_>>())
    };
    let current = choice.dimension();
    html! {
        h2 #breakdown { "Breakdown" }
        nav.tools aria-label="Breakdown" { @for (dimension, label) in BREAKDOWNS {
            a href={ (choice.address(&[("by", dimension.as_str())])) "#breakdown" }
                aria-current=[(dimension == current).then_some("page")] { (label) }
        } }
        @if table.totals.is_empty() {
            p.quiet { "No results for this breakdown." }
        } @else {
            div.scroll tabindex="0" { table.report {
                thead { tr {
                    @for it in &table.dimensions { th scope="col" { (title(it.as_str())) } }
                    (metric_headings(&table))
                } }
                tbody { @for row in &table.totals { tr {
                    @for label in &row.labels { th scope="row" {
                        @if label.is_empty() { span.quiet { "(none)" } }
                        @else { a href=(filtered(row)) { (label) } }
                    } }
                    (values(&table, row))
                } } }
            } }
            p { a href=(choice.csv_address(true)) download { "Download breakdown as CSV" } }
        }
    }
}

pub(super) fn funnel(funnel: &Funnel, choice: &Choice, name_of: impl Fn(&str) -> String) -> Html {
    let most = funnel.steps.iter().map(|it| it.entered).fold(1, i64::max);
    html! {
        h2 { "Funnel" }
        div.scroll tabindex="0" { table.report.funnel {
            thead { tr {
                th scope="col" { "Step" }
                td.bars {}
                @for name in ["Entered", "Reach", "Moved on", "Ended by goal", "Exited", "Drop-off", "Mean time"] {
                    th.n scope="col" { (name) }
                }
            } }
            tbody { @for step in &funnel.steps { tr {
                th scope="row" { a href=(choice.address(&[("step", &step.step)])) title=(step.step) { (name_of(&step.step)) } }
                td.bars {
                    svg.plot viewBox={ "0 0 " (most) " 1" } preserveAspectRatio="none" aria-hidden="true" {
                        rect.bar width=(step.entered) height="1" {}
                    }
                }
                td.n { (number(Metric::Entered, step.entered.into())) }
                td.n { (percent(reach(funnel, step))) }
                @for n in [step.completed, step.converted, step.exited] {
                    td.n { (number(Metric::Entered, n.into())) }
                }
                td.n {
                    (percent(step.drop_off()))
                    @if step.dropped > 0 { " " small {
                        a href=(customers_address(choice.journey(), DROPPED, &[(Dimension::Step, &step.step)])) {
                            "(" (number(Metric::Exited, step.dropped.into())) ")"
                        }
                    } }
                }
                td.n { @if let Some(it) = step.mean_time { (duration(it)) } }
            } } }
        } }
    }
}

pub(super) fn percent(share: Option<f64>) -> String {
    let text = share.map(|it| percent_text(it * 100.0, PercentStyle::Tenths));
    text.unwrap_or_default().replace('%', " %")
}

fn duration(time: TimeSpan) -> String {
    match time.to_duration().as_secs() {
        seconds @ 0..60 => format!("{seconds} s"),
        _ => duration_text(time.to_duration(), DurationStyle::DecimalWords),
    }
}
