//! `journeyctl report`: the results of a journey over time, and its funnel.

mod funnel;
mod global_holdout;
mod series;

use std::collections::BTreeMap;
use std::process::ExitCode;

use anyhow::ensure;
use journey_client::report_table::{ReportLayout, default_metrics};
use journey_client::wire;
use journey_dry_run::SimulatedSeries;
use journey_model::Plan;
use journey_types::Timestamp;
use journey_types::report::{
    Dimension, Funnel, Interval, InvalidReport, Metric, ReportQuery, ReportRange, Term,
};

use crate::arguments::{ReportArguments, ReportOptions};
use crate::nodes::Nodes;
use crate::output::{Output, remark, table_text};
use crate::partial;

/// The validated options of a report.
pub(crate) struct ReportRequest<'a> {
    options: &'a ReportOptions,
    range: ReportRange,
    layout: ReportLayout,
    filter: BTreeMap<Dimension, String>,
    output: Output,
    /// The partitions that the result omits.
    missing: Vec<u32>,
}

pub(crate) async fn run(
    arguments: &ReportArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    if arguments.definitions {
        return print_definitions(output).map(|()| ExitCode::SUCCESS);
    }
    let journey = arguments.journey.clone();
    let Some(journey) = journey.filter(|_| !arguments.global_holdout) else {
        return global_holdout::run(nodes, workspace, output).await;
    };
    let mut request = ReportRequest::new(&arguments.options, output)?;
    let mut metrics = arguments.options.metrics.iter();
    if let Some(metric) = metrics.find(|metric| Metric::OF_WORKSPACE.contains(metric)) {
        ensure!(
            journey == "*",
            "`{metric}` belongs to no single journey; report on '*' instead"
        );
    }
    let (range, layout) = (&request.range, &request.layout);
    // The node evaluates the range. This check only puts the names of the flags into the errors.
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    range.buckets(layout.interval, now).map_err(flag_error)?;
    let range = Some(wire::ReportRange {
        from: range.from.clone(),
        to: range.to.clone(),
        time_zone: range.time_zone.clone(),
    });
    let client = nodes.connect().await?.with_partial_results();
    if arguments.options.funnel {
        let funnel = client
            .funnel(wire::GetFunnelRequest {
                journey,
                range,
                ..Default::default()
            })
            .await?;
        request.missing = client.partitions_missing();
        warn_of_retention(funnel.start, funnel.retained_from);
        funnel::print(&funnel, &request)?;
        return Ok(partial::warn(&request.missing));
    }
    let filter = request.filter.iter();
    let query = wire::GetReportRequest {
        journey,
        range,
        interval: layout.interval.to_string(),
        metrics: Vec::from_iter(request.options.metrics.iter().map(ToString::to_string)),
        group_by: layout.group_by.iter().map(ToString::to_string).collect(),
        filter: (filter.map(|(key, label)| (key.to_string(), label.clone()))).collect(),
        ..Default::default()
    };
    let report = client.report(query).await?;
    request.missing = client.partitions_missing();
    warn_of_retention(report.buckets.start(), report.retained_from);
    series::print(&report, &request)?;
    Ok(partial::warn(&request.missing))
}

impl<'a> ReportRequest<'a> {
    pub(crate) fn new(options: &'a ReportOptions, output: Output) -> anyhow::Result<Self> {
        ensure!(
            !(options.csv && output.is_json()),
            "--csv and --output json select different formats; use one of them"
        );
        let filter: BTreeMap<_, _> = options.filter.iter().cloned().collect();
        ensure!(
            filter.len() == options.filter.len(),
            "--filter names a dimension twice; use --by to compare its labels"
        );
        let range = ReportRange {
            from: options.from.clone().unwrap_or_default(),
            to: options.to.clone().unwrap_or_default(),
            time_zone: options.time_zone.clone().unwrap_or_default(),
        };
        let mut metrics = options.metrics.clone();
        if metrics.is_empty() {
            let dimensions = options.by.iter().chain(filter.keys());
            metrics = default_metrics(&Vec::from_iter(dimensions.copied()));
        }
        let interval = options.funnel.then_some(Interval::Total);
        let layout = ReportLayout {
            metrics,
            group_by: options.by.clone(),
            interval: interval.or(options.interval).unwrap_or(Interval::Day),
            zone: range.zone().map_err(flag_error)?,
        };
        Ok(Self {
            options,
            range,
            layout,
            filter,
            output,
            missing: Vec::new(),
        })
    }

    fn print_csv(&self, text: String) -> anyhow::Result<()> {
        self.output.file(&partial::csv(text, &self.missing))
    }

    fn print(&self, json: &serde_json::Value, text: impl AsRef<str>) -> anyhow::Result<()> {
        self.output
            .print(&partial::json(json, &self.missing)?, text)
    }

    /// Prints the report of a simulation. "Today" is the day on which virtual time ended.
    pub(crate) fn print_simulated(
        mut self,
        simulated: &SimulatedSeries,
        plan: &Plan,
    ) -> anyhow::Result<()> {
        if self.range.from.is_empty() {
            self.range.from = simulated.start.to_string();
        }
        let buckets = self.range.buckets(self.layout.interval, simulated.end);
        let buckets = buckets.map_err(flag_error)?;
        if self.options.funnel {
            let report = simulated.report(&plan.journey, &Funnel::query(buckets))?;
            return funnel::print(&plan.funnel(&report), &self);
        }
        let query = ReportQuery {
            buckets,
            metrics: self.layout.metrics.iter().copied().collect(),
            group_by: self.layout.group_by.iter().copied().collect(),
            filter: self.filter.clone(),
            is_of_all_journeys: false,
        };
        series::print(&simulated.report(&plan.journey, &query)?, &self)
    }
}

fn print_definitions(output: Output) -> anyhow::Result<()> {
    let metrics = Metric::ALL
        .iter()
        .map(|metric| (metric.as_str(), metric.definition()));
    let terms = Term::ALL
        .iter()
        .map(|term| (term.as_str(), term.definition()));
    let all = metrics.chain(terms);
    let rows = all
        .clone()
        .map(|(name, text)| vec![name.to_owned(), text.to_owned()]);
    let table = table_text(&["name", "definition"], rows.collect());
    output.print(&BTreeMap::from_iter(all), table)
}

/// The flags of a range have the names of its API fields.
fn flag_error(error: InvalidReport) -> anyhow::Error {
    anyhow::anyhow!("--{} {}", error.field.replace('_', "-"), error.problem)
}

fn warn_of_retention(start: Timestamp, retained_from: Timestamp) {
    if start < retained_from {
        remark(format_args!(
            "journeyctl: results before {retained_from} are outside `report_retention` and appear as 0"
        ));
    }
}
