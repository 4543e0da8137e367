//! The tables of a report, and its numbers as text.

use journey_client::overview::ByCurrency;
use journey_client::report_table::{ReportRow, ReportTable, reach};
use journey_types::report::{DROPPED, Dimension, Funnel, Metric, Term};
use journey_types::{Amount, DurationStyle, PercentStyle, TimeSpan, duration_text, percent_text};
use maud::{Html, html};

use super::choice::Choice;
use super::customer_links::customers_url;
use crate::widgets::format::count;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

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

/// Adds a column for each metric of the report.
fn with_metrics<'r>(mut table: Table<&'r ReportRow>, report: &ReportTable) -> Table<&'r ReportRow> {
    for (idx, column) in report.columns.iter().enumerate() {
        let mut label = metric_title(column.metric);
        if !column.currency.is_empty() {
            label = format!("{label} ({})", column.currency);
        }
        table = table.number(&label, |row| number(column.metric, row.values[idx]));
    }
    table.class("report")
}

/// The numbers of the charts, newest first.
pub(super) fn over_time(report: &ReportTable) -> Html {
    let table = Table::of(report.rows.iter().rev().take(ROWS_MAX))
        .caption(html! { @if report.rows.len() > ROWS_MAX {
            "The newest " (ROWS_MAX) " rows. The CSV file has all rows."
        } })
        .key("Time", |row| {
            short_time(row.time.as_deref().unwrap_or_default())
        });
    html! { details { summary { "Data table" } (with_metrics(table, report)) } }
}

/// The totals by label. Each label links to the report that is filtered by it.
pub(super) fn breakdown(mut table: ReportTable, choice: &Choice) -> Html {
    table.remove_empty_columns();
    let filtered = |row: &ReportRow| {
        let names = table.dimensions.iter().map(|it| it.as_str());
        let labels = names.zip(row.labels.iter().map(String::as_str));
        choice.url(&labels.collect::<Vec<_>>())
    };
    let current = choice.dimension();
    let mut by_label = Table::of(&table.totals);
    for (idx, dimension) in table.dimensions.iter().enumerate() {
        by_label = by_label.key(&title(dimension.as_str()), |row| {
            html! {
                @if row.labels[idx].is_empty() { span.quiet { "(none)" } }
                @else { a href=(filtered(row)) { (row.labels[idx]) } }
            }
        });
    }
    html! {
        h2 #breakdown { "Breakdown" }
        nav.tools aria-label="Breakdown" { @for (dimension, label) in BREAKDOWNS {
            a href={ (choice.url(&[("by", dimension.as_str())])) "#breakdown" }
                aria-current=[(dimension == current).then_some("page")] { (label) }
        } }
        @if table.totals.is_empty() {
            p.quiet { "No results for this breakdown." }
        } @else {
            (with_metrics(by_label, &table))
            p { a href=(choice.csv_url(true)) download { "Download breakdown as CSV" } }
        }
    }
}

pub(super) fn funnel(funnel: &Funnel, choice: &Choice, name_of: impl Fn(&str) -> String) -> Html {
    let most = funnel.steps.iter().map(|it| it.entered).fold(1, i64::max);
    let instances = |n: i64| number(Metric::Entered, n.into());
    let table = Table::of(&funnel.steps)
        .class("report funnel")
        .key("Step", |it| html! {
            a href=(choice.url(&[("step", &it.step)])) title=(it.step) { (name_of(&it.step)) }
        })
        .plain("Volume", |it| html! {
            svg.plot viewBox={ "0 0 " (most) " 1" } preserveAspectRatio="none" aria-hidden="true" {
                rect.bar width=(it.entered) height="1" {}
            }
        })
        .number("Entered", |it| instances(it.entered))
        .number("Reach", |it| percent(reach(funnel, it)))
        .number("Moved on", |it| instances(it.completed))
        .number("Ended by goal", |it| instances(it.converted))
        .number("Exited", |it| instances(it.exited))
        .number("Drop-off", |it| html! {
            (percent(it.drop_off()))
            @if it.dropped > 0 { " " small {
                a href=(customers_url(choice.journey(), DROPPED, &[(Dimension::Step, &it.step)])) {
                    "(" (instances(it.dropped)) ")"
                }
            } }
        })
        .number("Mean time", |it| it.mean_time.map(duration).unwrap_or_default());
    html! { h2 { "Funnel" } (table) }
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
