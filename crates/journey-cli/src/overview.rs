//! `journeyctl overview`: the results of all journeys and broadcasts, beside the period before.

use std::process::ExitCode;

use journey_client::overview::{ByCurrency, COLUMNS, HEADLINES, JourneyRow, Overview, Totals};
use journey_client::wire;
use journey_types::report::{Dimension, Metric};
use journey_types::{Amount, PercentStyle, percent_text};
use serde_json::{Map, Value, json};

use crate::arguments::OverviewArguments;
use crate::nodes::Nodes;
use crate::output::{Output, remark, table_text};
use crate::partial;

pub(crate) async fn run(
    arguments: &OverviewArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let range = wire::ReportRange {
        from: arguments.from.clone().unwrap_or_default(),
        to: arguments.to.clone().unwrap_or_default(),
        time_zone: arguments.time_zone.clone().unwrap_or_default(),
    };
    let client = nodes.connect().await?.with_partial_results();
    let overview = Overview::read(&client, range, arguments.sort).await?;
    let json = partial::json(&document(&overview), &client.partitions_missing())?;
    output.print(&json, text(&overview))?;
    for (warning, _) in overview.order_warnings() {
        remark(warning);
    }
    Ok(partial::warn(&client.partitions_missing()))
}

/// `12`, or `1200.00 EUR + 30.00 USD` for an amount.
pub(crate) fn total_text(metric: Metric, totals: &ByCurrency) -> String {
    if !metric.is_amount() {
        return totals.values().sum::<i128>().to_string();
    }
    let amounts = totals.iter().map(|(currency, micros)| {
        format!("{} {currency}", Amount::from_micros(*micros))
            .trim_end()
            .to_owned()
    });
    let sum = amounts.reduce(|sum, amount| format!("{sum} + {amount}"));
    sum.unwrap_or_else(|| Amount::default().to_string())
}

fn text(overview: &Overview) -> String {
    let Overview {
        current,
        previous,
        daily,
        ..
    } = overview;
    let headlines = HEADLINES.map(|metric| {
        let totals = [current, previous].map(|totals| total_text(metric, totals.get(metric)));
        let change = change(current, previous, metric);
        [metric.to_string()]
            .into_iter()
            .chain(totals)
            .chain([change])
            .collect()
    });
    let (start, end) = (daily.buckets.start(), daily.buckets.end());
    let mut parts = vec![
        format!(
            "From {start} to {end}, against the period from {}",
            overview.previous_start
        ),
        table_text(&["metric", "total", "before", "change"], headlines.into()),
    ];
    let mut add = |headings: &[&str], rows: Vec<Vec<String>>| {
        parts.extend((!rows.is_empty()).then(|| table_text(headings, rows)));
    };
    let columns = COLUMNS.map(Metric::as_str);
    let headings = [
        &["journey"],
        &columns[..],
        &["change", "caused_revenue (all time)"],
    ]
    .concat();
    add(
        &headings,
        overview.journeys.iter().map(journey_row).collect(),
    );
    let drop_offs = overview.drop_offs.iter().map(|drop_off| {
        let step = &drop_off.step;
        let share = percent_text(step.drop_off().unwrap_or(0.0) * 100.0, PercentStyle::Tenths);
        vec![
            drop_off.journey.clone(),
            step.step.clone(),
            step.dropped.to_string(),
            share,
        ]
    });
    add(
        &["journey", "step", "dropped", "drop-off"],
        drop_offs.collect(),
    );
    let lost = daily
        .totals_by(Metric::SubscribersLost, Dimension::Reason)
        .into_iter();
    let lost = lost.map(|(reason, n)| vec![reason.to_owned(), n.to_string()]);
    add(&["reason", "subscribers_lost"], lost.collect());
    let providers = overview.providers.iter().map(|(provider, totals)| {
        let counts = Metric::OF_PROVIDERS.map(|metric| totals.count(metric).to_string());
        [provider.clone()].into_iter().chain(counts).collect()
    });
    let headings = [&["provider"], &Metric::OF_PROVIDERS.map(Metric::as_str)[..]].concat();
    add(&headings, providers.collect());
    parts.join("\n\n")
}

fn journey_row(row: &JourneyRow) -> Vec<String> {
    let totals = COLUMNS.map(|metric| total_text(metric, row.current.get(metric)));
    let caused = row.caused.map(|caused| match caused.interval {
        Some((low, high)) => format!("{:.2} ({low:.2} to {high:.2})", caused.value),
        None => "too few customers".to_owned(),
    });
    let change = change(&row.current, &row.previous, Metric::AttributedRevenue);
    let cells = [row.journey.clone()].into_iter().chain(totals);
    cells.chain([change, caused.unwrap_or_default()]).collect()
}

fn change(current: &Totals, previous: &Totals, metric: Metric) -> String {
    let percent = current.change_since(previous, metric);
    percent
        .map(|percent| format!("{percent:+.0}%"))
        .unwrap_or_default()
}

fn document(overview: &Overview) -> Value {
    let journeys = overview.journeys.iter().map(|row| {
        let caused = row.caused.map(|caused| {
            let (low, high) = caused.interval.unzip();
            json!({ "value": caused.value, "low": low, "high": high })
        });
        json!({
            "journey": row.journey,
            "current": object(&row.current, &COLUMNS),
            "previous": object(&row.previous, &COLUMNS),
            "caused_revenue": caused,
        })
    });
    let drop_offs = overview.drop_offs.iter().map(|drop_off| {
        let step = &drop_off.step;
        json!({ "journey": drop_off.journey, "step": step.step, "dropped": step.dropped, "drop_off": step.drop_off() })
    });
    let providers = overview.providers.iter();
    let providers =
        providers.map(|(name, totals)| (name.clone(), object(totals, &Metric::OF_PROVIDERS)));
    json!({
        "start": overview.daily.buckets.start().to_string(),
        "end": overview.daily.buckets.end().to_string(),
        "previous_start": overview.previous_start.to_string(),
        "current": object(&overview.current, &HEADLINES),
        "previous": object(&overview.previous, &HEADLINES),
        "journeys": Vec::from_iter(journeys),
        "drop_offs": Vec::from_iter(drop_offs),
        "subscribers_lost": overview.daily.totals_by(Metric::SubscribersLost, Dimension::Reason),
        "providers": Map::from_iter(providers),
    })
}

/// An amount is a list of decimal texts with their currencies.
fn object(totals: &Totals, metrics: &[Metric]) -> Value {
    let value = |metric: Metric| {
        if !metric.is_amount() {
            return json!(totals.count(metric));
        }
        let amounts = totals.get(metric).iter().map(|(currency, micros)| {
            let currency = Some(currency).filter(|currency| !currency.is_empty());
            json!({ "amount": Amount::from_micros(*micros).to_string(), "currency": currency })
        });
        amounts.collect()
    };
    Value::Object(
        metrics
            .iter()
            .map(|metric| (metric.to_string(), value(*metric)))
            .collect(),
    )
}
