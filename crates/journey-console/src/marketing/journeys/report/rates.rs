//! The delivery and engagement rates of a journey's messages.
//!
//! A rate is a share of the sent messages. Messages for which a metric cannot be measured are left
//! out of its denominator, so an SMS step does not lower the open rate of a journey.

use std::collections::{BTreeMap, BTreeSet};

use journey_client::broadcast::WHOLE_RANGE;
use journey_client::wire;
use journey_customer::messaging::engagement::{CLICKED, OPENED};
use journey_model::{Catalog, DocumentKind};
use journey_types::ChannelKind;
use journey_types::report::{Dimension, Interval, Metric, Report};

use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::widgets::condition::tracking::Untracked;
use crate::widgets::format::count;

/// The metrics that are shown as rates.
pub(crate) const RATES: [Metric; 6] = [
    Metric::Delivered,
    Metric::Opened,
    Metric::Clicked,
    Metric::Unsubscribed,
    Metric::Bounced,
    Metric::Complained,
];
const NOT_TRACKED: &str = "Not tracked";
const NO_RECEIPTS: &str = "No receipts";

pub(crate) type Labels = BTreeMap<Dimension, String>;

/// The totals of the messages that match a filter.
#[derive(Debug, Clone, Default)]
pub(crate) struct Rates {
    /// The journey and the filter, for the links to the customers.
    pub(super) journey: String,
    pub(super) filter: Labels,
    lines: BTreeMap<Labels, Line>,
}

/// The totals of one step, content and channel.
#[derive(Debug, Clone, Default)]
struct Line {
    counts: BTreeMap<Metric, u64>,
    links: BTreeMap<String, u64>,
    /// The metrics that cannot be measured, with the reason.
    gaps: BTreeMap<Metric, &'static str>,
}

/// One metric of some messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rate {
    Measured { n: u64, n_sent: u64 },
    Unknown(&'static str),
}

impl Rate {
    /// `42.5 %`, or the reason why there is no rate. Providers act on a complaint rate of 0.1 %, so a
    /// small rate has two decimals.
    pub(crate) fn text(self) -> String {
        match self {
            Self::Unknown(reason) => reason.to_owned(),
            Self::Measured { n: 0, n_sent: 0 } => "–".to_owned(),
            // A date range can contain the open of a message that was sent before it.
            Self::Measured { n, n_sent } if n > n_sent => count(n),
            Self::Measured { n: 0, .. } => "0 %".to_owned(),
            Self::Measured { n, n_sent } if n == n_sent => "100 %".to_owned(),
            Self::Measured { n, n_sent } => {
                let percent = (100.0 * n as f64 / n_sent as f64).clamp(0.01, 99.9);
                let n_decimals = if percent < 1.0 { 2 } else { 1 };
                format!("{percent:.n_decimals$} %").replace(".0 ", " ")
            }
        }
    }
}

impl Rates {
    /// The totals since the journey was published.
    pub(crate) async fn read(app: &App, journey: &str, filter: Labels) -> Result<Self, Fault> {
        Self::read_range(app, journey, filter, whole_range(), false).await
    }

    /// Like [`Self::read`], for a page that is also shown without rates. With `is_by_arm`, select
    /// one arm before reading a rate.
    pub(crate) async fn read_or_empty(app: &App, journey: &str, is_by_arm: bool) -> Self {
        let rates = Self::read_range(app, journey, Labels::new(), whole_range(), is_by_arm);
        rates.await.unwrap_or_default()
    }

    pub(super) async fn read_range(
        app: &App,
        journey: &str,
        filter: Labels,
        range: Option<wire::ReportRange>,
        is_by_arm: bool,
    ) -> Result<Self, Fault> {
        use Dimension::{Arm, Channel, Link, Message, Step};
        let group_by = [Step, Message, Channel, if is_by_arm { Arm } else { Link }];
        let request = wire::GetReportRequest {
            journey: journey.to_owned(),
            range,
            interval: Interval::Total.to_string(),
            metrics: Metric::OF_RECIPIENTS.map(|it| it.to_string()).into(),
            group_by: group_by.map(|it| it.to_string()).into(),
            filter: (filter.iter().map(|it| (it.0.to_string(), it.1.clone()))).collect(),
            ..Default::default()
        };
        let report = app.client.report(request).await?;
        let compiled = app.published.compiled(&app.client).await;
        let catalog = compiled.unwrap_or_default().catalog;
        let workspace = catalog.owners.of(DocumentKind::Journey, journey);
        Ok(Self {
            journey: journey.to_owned(),
            filter,
            lines: lines_of(&report, catalog.around(workspace)),
        })
    }

    /// The messages that have a label.
    pub(crate) fn select(&self, dimension: Dimension, label: &str) -> Self {
        let mut selected = self.clone();
        selected.filter.insert(dimension, label.to_owned());
        (selected.lines).retain(|labels, _| label_of(labels, dimension) == label);
        selected
    }

    /// The labels of a dimension that the messages have.
    pub(super) fn labels(&self, dimension: Dimension) -> BTreeSet<&str> {
        let labels = self.lines.keys().filter_map(|it| it.get(&dimension));
        labels.map(String::as_str).collect()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    pub(super) fn total(&self, metric: Metric) -> u64 {
        self.lines.values().map(|it| it.count(metric)).sum()
    }

    pub(crate) fn rate(&self, metric: Metric) -> Rate {
        let lines = self.lines.values();
        let measured = lines.clone().filter(|it| !it.gaps.contains_key(&metric));
        let n_sent = measured.map(|it| it.count(Metric::Sent)).sum();
        let n = self.total(metric);
        match lines.filter_map(|it| it.gaps.get(&metric)).min() {
            Some(reason) if n == 0 && n_sent == 0 => Rate::Unknown(reason),
            Some(_) | None => Rate::Measured { n, n_sent },
        }
    }

    /// The number of messages in which each link was clicked, the highest first.
    pub(super) fn links(&self) -> Vec<(&str, u64)> {
        let mut links = BTreeMap::<&str, u64>::new();
        for (link, n) in self.lines.values().flat_map(|it| &it.links) {
            *links.entry(link).or_default() += n;
        }
        let mut links = Vec::from_iter(links);
        links.sort_by_key(|(_, n)| std::cmp::Reverse(*n));
        links
    }
}

impl Line {
    fn count(&self, metric: Metric) -> u64 {
        self.counts.get(&metric).copied().unwrap_or(0)
    }
}

fn whole_range() -> Option<wire::ReportRange> {
    Some(wire::ReportRange {
        from: WHOLE_RANGE.to_owned(),
        ..Default::default()
    })
}

fn label_of(labels: &Labels, dimension: Dimension) -> &str {
    labels.get(&dimension).map_or("", String::as_str)
}

fn lines_of(report: &Report, catalog: &Catalog) -> BTreeMap<Labels, Line> {
    use Metric::{Bounced, Clicked, Complained, Delivered, Opened};
    let mut lines = BTreeMap::<Labels, Line>::new();
    for (key, values) in &report.series {
        let n = u64::try_from(values.iter().sum::<i64>()).unwrap_or(0);
        let mut labels = key.labels.clone();
        let link = labels.remove(&Dimension::Link);
        let line = lines.entry(labels).or_default();
        *line.counts.entry(key.metric).or_default() += n;
        line.links.extend(link.map(|it| (it, n)));
    }
    for (labels, line) in &mut lines {
        let channel = label_of(labels, Dimension::Channel);
        // Any receipt on the channel shows that its provider sends receipts.
        let lacks = |metrics: &[Metric]| {
            let mut keys = report.series.keys();
            !keys.any(|it| metrics.contains(&it.metric) && it.label(Dimension::Channel) == channel)
        };
        let is_email = catalog.policies.kind_of(channel) == ChannelKind::Email;
        let rule = catalog.policies.channels.get(channel);
        let is_untracked = |event| {
            let content = label_of(labels, Dimension::Message);
            rule.is_none_or(|it| it.inbox.is_none())
                && (!is_email || Untracked::of(catalog, event, content).is_some())
        };
        let gaps = [
            (Delivered, lacks(&[Delivered]), NO_RECEIPTS),
            (
                Bounced,
                lacks(&[Delivered, Bounced, Complained]),
                NO_RECEIPTS,
            ),
            (Complained, lacks(&[Delivered, Complained]), NO_RECEIPTS),
            (Complained, !is_email, NOT_TRACKED),
            (Opened, is_untracked(OPENED), NOT_TRACKED),
            (Clicked, is_untracked(CLICKED), NOT_TRACKED),
        ];
        for (metric, is_gap, reason) in gaps {
            if is_gap && line.count(metric) == 0 {
                line.gaps.insert(metric, reason);
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use journey_types::Timestamp;
    use journey_types::report::{ReportRange, SeriesKey};

    use super::*;

    #[test]
    fn a_rate_counts_only_the_messages_that_can_be_measured() {
        let buckets =
            ReportRange::default().buckets(Interval::Total, Timestamp::from_unix_ms(1 << 40));
        let mut report = Report::new(buckets.unwrap());
        for (metric, channel, n) in [
            (Metric::Sent, "email", 2_500),
            (Metric::Delivered, "email", 2_499),
            (Metric::Opened, "email", 1_000),
            (Metric::Complained, "email", 1),
            (Metric::Sent, "sms", 500),
        ] {
            let labels = [(Dimension::Channel, channel.to_owned())].into();
            report.series.insert(SeriesKey { metric, labels }, vec![n]);
        }
        let all = Rates {
            lines: lines_of(&report, &Catalog::default()),
            ..Rates::default()
        };
        let texts = |rates: &Rates| RATES.map(|it| rates.rate(it).text()).join(", ");
        assert_eq!(texts(&all), "99.9 %, 40 %, 0 %, 0 %, 0 %, 0.04 %");
        assert_eq!(
            texts(&all.select(Dimension::Channel, "sms")),
            "No receipts, Not tracked, Not tracked, 0 %, No receipts, Not tracked"
        );
        assert_eq!(Rate::Measured { n: 3, n_sent: 2 }.text(), "3");
    }
}
