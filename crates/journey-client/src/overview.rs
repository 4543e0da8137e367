//! The results of all journeys and broadcasts in a period, beside those of the period before. The
//! console's Reports page and `journeyctl overview` both show it.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use futures::future::try_join_all;
use futures::try_join;
use journey_proto::v1 as wire;
use journey_types::report::{
    Dimension, FunnelStep, Interval, Metric, NO_AMOUNT_REASON, Report, SeriesKey,
};
use journey_types::{Currency, JourneyId, Timestamp};

use crate::client::Client;
use crate::error::ClientError;

/// The columns of the table of journeys, by which it can be sorted.
pub const COLUMNS: [Metric; 8] = [
    Metric::Entered,
    Metric::Sent,
    Metric::Opened,
    Metric::Clicked,
    Metric::Unsubscribed,
    Metric::Goals,
    Metric::AttributedOrders,
    Metric::AttributedRevenue,
];
/// The metrics that are compared with the period before, in the order in which they are shown.
pub const HEADLINES: [Metric; 8] = [
    Metric::TotalRevenue,
    Metric::AttributedRevenue,
    Metric::Orders,
    Metric::AttributedOrders,
    Metric::Sent,
    Metric::Clicked,
    Metric::SubscribersGained,
    Metric::SubscribersLost,
];
/// The journeys whose funnels and holdouts are read, most entries first. Each costs a call to every
/// node.
const JOURNEYS_EXAMINED_MAX: usize = 20;
/// The steps with the most drop-offs that are listed: as many as a reader acts on.
const DROP_OFFS_MAX: usize = 10;

/// A sum for each currency. A count, and an amount without a currency, have the empty name.
pub type ByCurrency = BTreeMap<String, i128>;

/// The totals of one period.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Totals {
    by_metric: BTreeMap<Metric, ByCurrency>,
    /// The conversions of each goal, if the report is grouped by goal.
    pub by_goal: BTreeMap<String, u64>,
}

impl Totals {
    /// Sums a report over its buckets and its labels.
    #[must_use]
    pub fn of(report: &Report) -> Self {
        let mut totals = Self::default();
        for (key, values) in &report.series {
            totals.add(key, values);
        }
        totals
    }

    fn add(&mut self, key: &SeriesKey, values: &[i64]) {
        let sum = values.iter().copied().map(i128::from).sum::<i128>();
        let currency = key.label(Dimension::Currency).to_owned();
        let by_currency = self.by_metric.entry(key.metric).or_default();
        *by_currency.entry(currency).or_default() += sum;
        if key.metric == Metric::Goals {
            let goal = key.label(Dimension::Goal).to_owned();
            *self.by_goal.entry(goal).or_default() += u64::try_from(sum).unwrap_or(0);
        }
    }

    /// The total of a metric in each of its currencies.
    #[must_use]
    pub fn get(&self, metric: Metric) -> &ByCurrency {
        const NONE: &ByCurrency = &ByCurrency::new();
        self.by_metric.get(&metric).unwrap_or(NONE)
    }

    /// The total of a metric that is no amount.
    #[must_use]
    pub fn count(&self, metric: Metric) -> u64 {
        u64::try_from(self.get(metric).values().sum::<i128>()).unwrap_or(0)
    }

    /// The change since an earlier period in percent. `None` if that had nothing to compare with, or
    /// if the two do not have the same single currency.
    #[must_use]
    pub fn change_since(&self, earlier: &Self, metric: Metric) -> Option<f64> {
        let (now, before) = (self.get(metric), earlier.get(metric));
        let (currency, base) = before.first_key_value().filter(|(_, base)| **base > 0)?;
        let is_comparable = now
            .keys()
            .chain(before.keys())
            .all(|other| other == currency);
        let total = now.get(currency).copied().unwrap_or(0);
        is_comparable.then(|| (total - base) as f64 * 100.0 / *base as f64)
    }
}

/// The revenue that a journey has caused since its holdout began, in currency units.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct CausedRevenue {
    /// The estimate.
    pub value: f64,
    /// The 95% interval; `None` while there are too few customers.
    pub interval: Option<(f64, f64)>,
}

impl CausedRevenue {
    /// Reads the current holdout among the results of a journey, if its goals have a value.
    #[must_use]
    pub fn of(experiments: &[wire::ExperimentResults]) -> Option<Self> {
        let holdout = experiments
            .iter()
            .find(|it| it.step.is_empty() && !it.is_over)?;
        let comparison = holdout.comparisons.iter().find(|it| it.goal.is_empty())?;
        let treated = holdout.arms.iter().find(|arm| arm.arm == comparison.arm)?;
        let n_customers = treated.people as f64;
        Some(Self {
            value: comparison.difference * n_customers,
            interval: (comparison.low < comparison.high)
                .then_some((comparison.low * n_customers, comparison.high * n_customers)),
        })
    }
}

/// The results of one journey or broadcast.
#[derive(Debug, Clone, Default)]
pub struct JourneyRow {
    /// The id.
    pub journey: String,
    /// The totals of the period.
    pub current: Totals,
    /// The totals of the period before.
    pub previous: Totals,
    /// The result of its holdout.
    pub caused: Option<CausedRevenue>,
}

/// A step at which instances have dropped off.
#[derive(Debug, Clone)]
pub struct DropOff {
    /// The journey.
    pub journey: String,
    /// The step, as the journey's funnel has it.
    pub step: FunnelStep,
}

/// The results of everything that the caller may see.
#[derive(Debug, Clone)]
pub struct Overview {
    /// The metrics of the workspaces by day and reason.
    pub daily: Report,
    /// The start of the period before, which is equally long.
    pub previous_start: Timestamp,
    /// The totals of the period. Only [`HEADLINES`] can be added up across journeys.
    pub current: Totals,
    /// The totals of the period before.
    pub previous: Totals,
    /// The journeys and broadcasts with results in either period. Transactional messages are omitted.
    pub journeys: Vec<JourneyRow>,
    /// The steps with the most drop-offs, most first.
    pub drop_offs: Vec<DropOff>,
    /// The emails of each mailbox provider, most first.
    pub providers: Vec<(String, Totals)>,
}

impl Overview {
    /// Reads the overview, with the journeys in descending order of `sort`.
    ///
    /// # Errors
    /// If a call fails.
    pub async fn read(
        client: &Client,
        range: wire::ReportRange,
        sort: Metric,
    ) -> Result<Self, ClientError> {
        let mut by_day = request(&range, &Metric::OF_WORKSPACE, &[Dimension::Reason]);
        by_day.interval = Interval::Day.to_string();
        let daily = client.report(by_day).await?;
        let (start, end) = (daily.buckets.start(), daily.buckets.end());
        let previous_start = start.minus(end.since(start));
        let earlier = wire::ReportRange {
            from: previous_start.to_string(),
            to: start.to_string(),
            time_zone: String::new(),
        };
        let metrics = [&COLUMNS[..], &Metric::OF_WORKSPACE, &[Metric::HeldOut]].concat();
        let by_goal = [Dimension::Journey, Dimension::Goal];
        let by_provider = [Dimension::Provider];
        let (current, previous, providers) = try_join!(
            client.report(request(&range, &metrics, &by_goal)),
            client.report(request(&earlier, &metrics, &by_goal)),
            client.report(request(&range, &Metric::OF_PROVIDERS, &by_provider)),
        )?;
        let mut providers = Vec::from_iter(totals_by(&providers, Dimension::Provider));
        providers.sort_by_key(|(_, totals)| Reverse(totals.count(Metric::Sent)));
        let mut overview = Self {
            daily,
            previous_start,
            current: Totals::of(&current),
            previous: Totals::of(&previous),
            journeys: rows(&current, &previous),
            drop_offs: Vec::new(),
            providers,
        };
        overview.sort(Metric::Entered);
        overview.examine_journeys(client, &range).await?;
        overview.sort(sort);
        Ok(overview)
    }

    /// The faults in the events of the period's orders, each with the label that selects its orders.
    #[must_use]
    pub fn order_warnings(&self) -> Vec<(String, (Dimension, &'static str))> {
        let mut warnings = Vec::new();
        let by_reason = self.daily.totals_by(Metric::Orders, Dimension::Reason);
        if let Some(n_orders) = by_reason.get(NO_AMOUNT_REASON) {
            let text = format!(
                "Orders without an amount: {n_orders}. Send the amount as a number, such as 12.50."
            );
            warnings.push((text, (Dimension::Reason, NO_AMOUNT_REASON)));
        }
        let unknown = Currency::UNKNOWN.as_str();
        if self.current.get(Metric::TotalRevenue).contains_key(unknown) {
            let text = format!(
                "Revenue in {unknown} has an invalid `currency`. Send a code, such as USD."
            );
            warnings.push((text, (Dimension::Currency, unknown)));
        }
        warnings
    }

    /// Amounts of different currencies are added up only for the order.
    fn sort(&mut self, metric: Metric) {
        let total = |row: &JourneyRow| row.current.get(metric).values().sum::<i128>();
        self.journeys.sort_by_key(|row| Reverse(total(row)));
    }

    /// Reads the funnels and the holdouts of the first journeys.
    async fn examine_journeys(
        &mut self,
        client: &Client,
        range: &wire::ReportRange,
    ) -> Result<(), ClientError> {
        let rows = self.journeys.iter_mut();
        let rows = rows.filter(|row| !row.journey.starts_with(JourneyId::BROADCAST_PREFIX));
        let reads = rows
            .take(JOURNEYS_EXAMINED_MAX)
            .map(|row| examine(client, range, row));
        self.drop_offs = try_join_all(reads).await?.into_iter().flatten().collect();
        self.drop_offs
            .sort_by_key(|drop_off| Reverse(drop_off.step.dropped));
        self.drop_offs.truncate(DROP_OFFS_MAX);
        Ok(())
    }
}

/// Sets the caused revenue of a journey, and returns its steps with drop-offs.
async fn examine(
    client: &Client,
    range: &wire::ReportRange,
    row: &mut JourneyRow,
) -> Result<Vec<DropOff>, ClientError> {
    let funnel = client.funnel(wire::GetFunnelRequest {
        journey: row.journey.clone(),
        range: Some(range.clone()),
        ..Default::default()
    });
    let steps = funnel
        .await?
        .steps
        .into_iter()
        .filter(|step| step.dropped > 0);
    // A sum of several currencies has no meaning.
    let has_one_currency = row.current.get(Metric::AttributedRevenue).len() <= 1;
    if has_one_currency
        && row.current.count(Metric::HeldOut) + row.previous.count(Metric::HeldOut) > 0
    {
        let request = wire::GetJourneyResultsRequest {
            id: row.journey.clone(),
            ..Default::default()
        };
        row.caused = CausedRevenue::of(&client.get_journey_results(request).await?.experiments);
    }
    let journey = &row.journey;
    Ok(Vec::from_iter(steps.map(|step| DropOff {
        journey: journey.clone(),
        step,
    })))
}

fn request(
    range: &wire::ReportRange,
    metrics: &[Metric],
    by: &[Dimension],
) -> wire::GetReportRequest {
    wire::GetReportRequest {
        journey: "*".to_owned(),
        range: Some(range.clone()),
        interval: Interval::Total.to_string(),
        metrics: metrics.iter().map(ToString::to_string).collect(),
        group_by: by.iter().map(ToString::to_string).collect(),
        ..Default::default()
    }
}

fn totals_by(report: &Report, dimension: Dimension) -> BTreeMap<String, Totals> {
    let mut by_label = BTreeMap::<String, Totals>::new();
    for (key, values) in &report.series {
        let totals = by_label.entry(key.label(dimension).to_owned()).or_default();
        totals.add(key, values);
    }
    by_label
}

fn rows(current: &Report, previous: &Report) -> Vec<JourneyRow> {
    let mut rows = BTreeMap::<String, JourneyRow>::new();
    for (journey, totals) in totals_by(current, Dimension::Journey) {
        rows.entry(journey).or_default().current = totals;
    }
    for (journey, totals) in totals_by(previous, Dimension::Journey) {
        rows.entry(journey).or_default().previous = totals;
    }
    rows.retain(|id, _| !id.is_empty() && !id.starts_with(JourneyId::TRANSACTIONAL_PREFIX));
    let rows = rows.into_iter();
    rows.map(|(journey, row)| JourneyRow { journey, ..row })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::{CausedRevenue, wire};

    #[test]
    fn caused_revenue_is_the_lift_per_customer_times_the_customers_in_the_journey() {
        let arm = |arm: &str, people| wire::ArmResults {
            arm: arm.to_owned(),
            people,
            ..Default::default()
        };
        let comparison = |goal: &str, difference: f64| wire::ArmComparison {
            arm: "journey".to_owned(),
            goal: goal.to_owned(),
            difference,
            low: difference - 0.5,
            high: difference + 0.5,
            ..Default::default()
        };
        let holdout = wire::ExperimentResults {
            arms: vec![arm("holdout", 100), arm("journey", 900)],
            comparisons: vec![comparison("order", 7.0), comparison("", 2.0)],
            ..Default::default()
        };
        let ended = wire::ExperimentResults {
            is_over: true,
            ..holdout.clone()
        };
        let expected = CausedRevenue {
            value: 1_800.0,
            interval: Some((1_350.0, 2_250.0)),
        };
        assert_eq!(CausedRevenue::of(&[holdout]), Some(expected));
        assert_eq!(CausedRevenue::of(&[ended]), None);
    }
}
