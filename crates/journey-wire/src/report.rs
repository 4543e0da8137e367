//! Converts reports, funnels and their queries.

use std::collections::BTreeMap;

use journey_proto::v1 as wire;
use journey_types::report::{
    Buckets, Dimension, Funnel, FunnelStep, Interval, InvalidReport, Report, ReportQuery,
    ReportRange, SeriesKey,
};
use journey_types::{TimeSpan, Timestamp};

use crate::instant::{timestamp_from_wire, timestamp_to_wire};

/// Reads a range. An unset range has the defaults.
#[must_use]
pub fn report_range_from_wire(range: Option<&wire::ReportRange>) -> ReportRange {
    let range = range.cloned().unwrap_or_default();
    ReportRange {
        from: range.from,
        to: range.to,
        time_zone: range.time_zone,
    }
}

/// Reads the query of a request. `now` resolves a range that has no end.
///
/// # Errors
/// When a field of the request is not valid.
pub fn report_query_from_wire(
    request: &wire::GetReportRequest,
    now: Timestamp,
) -> Result<ReportQuery, InvalidReport> {
    let interval = match request.interval.as_str() {
        "" => Interval::Day,
        text => text.parse()?,
    };
    let metrics = request.metrics.iter().map(|it| it.parse());
    let group_by = request.group_by.iter().map(|it| it.parse());
    Ok(ReportQuery {
        buckets: report_range_from_wire(request.range.as_ref()).buckets(interval, now)?,
        metrics: metrics.collect::<Result<_, _>>()?,
        group_by: group_by.collect::<Result<_, _>>()?,
        filter: labels_from_wire("filter", request.filter.clone())?,
        is_of_all_journeys: request.journey == "*",
    })
}

/// The API message of a report.
#[must_use]
pub fn report_to_wire(report: &Report) -> wire::Report {
    let series = report.series.iter().map(|(key, values)| {
        // The currency has its own field, because a client has not asked for this label.
        let labels = key.labels.iter().filter(|it| *it.0 != Dimension::Currency);
        wire::ReportSeries {
            metric: key.metric.to_string(),
            labels: labels.map(|it| (it.0.to_string(), it.1.clone())).collect(),
            values: values.clone(),
            currency: key.label(Dimension::Currency).to_owned(),
        }
    });
    let starts = report.buckets.starts().iter().copied();
    wire::Report {
        bucket_starts: starts.map(timestamp_to_wire).collect(),
        end: Some(timestamp_to_wire(report.buckets.end())),
        series: series.collect(),
        retained_from: Some(timestamp_to_wire(report.retained_from)),
        partitions_missing: Vec::new(),
    }
}

/// Reads a report. It skips the metrics that only a later release knows.
///
/// # Errors
/// When the buckets are not valid, or a series does not fit them.
pub fn report_from_wire(sent: wire::Report) -> Result<Report, InvalidReport> {
    let malformed = |field| InvalidReport {
        field,
        problem: "of the report is malformed".to_owned(),
    };
    let starts = sent.bucket_starts.iter().map(timestamp_from_wire).collect();
    let buckets = Buckets::new(starts, time_of(sent.end.as_ref()));
    let mut report = Report::new(buckets.ok_or_else(|| malformed("bucket_starts"))?);
    report.retained_from = time_of(sent.retained_from.as_ref());
    for series in sent.series {
        if series.values.len() != sent.bucket_starts.len() {
            return Err(malformed("values"));
        }
        if let Ok(metric) = series.metric.parse() {
            let mut labels = labels_from_wire("labels", series.labels)?;
            if !series.currency.is_empty() {
                labels.insert(Dimension::Currency, series.currency);
            }
            let key = SeriesKey { metric, labels };
            report.series.insert(key, series.values);
        }
    }
    Ok(report)
}

/// The API message of a funnel.
#[must_use]
pub fn funnel_to_wire(funnel: &Funnel) -> wire::Funnel {
    let steps = funnel.steps.iter().map(|step| wire::FunnelStep {
        step: step.step.clone(),
        entered: step.entered,
        completed: step.completed,
        converted: step.converted,
        exited: step.exited,
        dropped: Some(step.dropped),
        conversion: step.conversion(),
        drop_off: step.drop_off(),
        mean_time_ms: step.mean_time.map(TimeSpan::ms),
    });
    wire::Funnel {
        start: Some(timestamp_to_wire(funnel.start)),
        end: Some(timestamp_to_wire(funnel.end)),
        entered: funnel.entered,
        steps: steps.collect(),
        retained_from: Some(timestamp_to_wire(funnel.retained_from)),
        partitions_missing: Vec::new(),
    }
}

/// Reads a funnel.
#[must_use]
pub fn funnel_from_wire(sent: wire::Funnel) -> Funnel {
    let steps = sent.steps.into_iter().map(|step| FunnelStep {
        step: step.step,
        entered: step.entered,
        completed: step.completed,
        converted: step.converted,
        exited: step.exited,
        dropped: step.dropped.unwrap_or(step.exited),
        mean_time: step.mean_time_ms.map(TimeSpan::from_ms),
    });
    Funnel {
        start: time_of(sent.start.as_ref()),
        end: time_of(sent.end.as_ref()),
        retained_from: time_of(sent.retained_from.as_ref()),
        entered: sent.entered,
        steps: steps.collect(),
    }
}

/// Reads labels by the names of their dimensions.
///
/// # Errors
/// When a dimension is unknown. The error names `field`.
pub fn labels_from_wire(
    field: &'static str,
    labels: BTreeMap<String, String>,
) -> Result<BTreeMap<Dimension, String>, InvalidReport> {
    let labels = labels.into_iter().map(|(name, label)| {
        let dimension = name.parse::<Dimension>();
        let dimension = dimension.map_err(|error| InvalidReport { field, ..error });
        dimension.map(|it| (it, label))
    });
    labels.collect()
}

fn time_of(sent: Option<&pbjson_types::Timestamp>) -> Timestamp {
    sent.map(timestamp_from_wire).unwrap_or_default()
}
