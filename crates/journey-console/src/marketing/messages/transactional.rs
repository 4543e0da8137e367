//! The counts of transactional messages in the last two weeks, for each content.

use std::collections::BTreeMap;

use journey_client::wire;
use journey_types::JourneyId;
use journey_types::report::{Dimension, Interval, Metric};
use maud::html;

use super::tabs::head;
use crate::marketing::journeys::report::number;
use crate::marketing::trends::DAYS;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::table::Table;
use crate::widgets::ui::empty;

const COLUMNS: [(Metric, &str); 6] = [
    (Metric::Queued, "Queued"),
    (Metric::Sent, "Sent"),
    (Metric::Delivered, "Delivered"),
    (Metric::Bounced, "Bounced"),
    (Metric::Failed, "Failed"),
    (Metric::Suppressed, "Suppressed"),
];

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let prefix = JourneyId::TRANSACTIONAL_PREFIX;
    let request = wire::GetReportRequest {
        journey: format!("{prefix}*"),
        range: Some(wire::ReportRange {
            from: format!("{DAYS}d"),
            ..Default::default()
        }),
        interval: Interval::Total.to_string(),
        metrics: COLUMNS.map(|(metric, _)| metric.to_string()).into(),
        group_by: vec![Dimension::Message.to_string()],
        ..Default::default()
    };
    let report = app.client.report(request).await?;
    let mut rows: BTreeMap<&str, BTreeMap<Metric, i64>> = BTreeMap::new();
    for (key, values) in &report.series {
        let row = rows.entry(key.label(Dimension::Message)).or_default();
        row.insert(key.metric, values.iter().sum());
    }
    let log_of = |content: &str| {
        let journey = format!("{prefix}{content}");
        with_query(routes::MESSAGE_LOG, &[("journey", journey.as_str())])
    };
    let mut table = Table::of(&rows).key("Message", |(content, _)| {
        html! {
            a href=(routes::message(content)) { (content) }
        }
    });
    for (metric, label) in COLUMNS {
        table = table.number(label, |(_, totals)| {
            number(metric, totals.get(&metric).copied().unwrap_or(0).into())
        });
    }
    if visit.may_get(routes::MESSAGE_LOG) {
        table = table.plain(
            "Actions",
            |(content, _)| html! { a href=(log_of(content)) { "Log" } },
        );
    }
    let main = html! {
        (head(routes::TRANSACTIONAL, &html! {}))
        @if rows.is_empty() {
            (empty(
                "No transactional messages",
                "Receipts and password resets that your backend sends through the API appear here.",
                &html! {},
            ))
        } @else {
            (table)
            p.quiet { "Last " (DAYS) " days. A fallback to another channel counts as a message." }
        }
    };
    Ok(Page::new(Section::Messages, "Transactional messages", main)
        .help("docs/channels/transactional.md"))
}
