//! Adds up the pages of a forecast, and scales a sample to all customers.
//!
//! Each customer is in the sample with the same probability `p`, independently of the others. A sum
//! `Σx` over the sample therefore estimates the total as `Σx / p`, with the variance
//! `(1 − p) Σx² / p²` (Horvitz and Thompson).

mod duplicates;
mod warm_up;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use journey_proto::v1 as wire;
use serde::Serialize;

/// The half width of a 95% interval of the normal distribution, in standard deviations.
const Z_95: f64 = 1.96;

/// The number of customers in [`Scenario::top_customers`], as in each page.
const TOP_CUSTOMERS_MAX: usize = 10;

/// With fewer customers, the error of an estimate is far from normally distributed.
const SAMPLE_CUSTOMERS_MIN: u64 = 100;

/// A forecast for all customers of a workspace.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Forecast {
    /// The days, as `YYYY-MM-DD`.
    pub dates: Vec<String>,
    /// The number of customers that were simulated.
    pub sampled_customers: u64,
    /// Their share of all customers. At 1, all numbers are exact and all margins are 0.
    pub sampled_share: f64,
    /// The forecast with the published documents.
    pub live: Scenario,
    /// The effect of the request's files and directives, if it has any.
    pub change: Option<Change>,
    /// Human-readable notes on the limitations of this forecast.
    pub notes: Vec<String>,
}

/// A number with the half width of its 95% confidence interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct Estimate {
    /// The estimated total.
    pub value: i64,
    /// The margin of error.
    pub margin: i64,
}

/// A number of messages and their cost.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize)]
pub struct Volume {
    /// The number of messages.
    pub messages: i64,
    /// In the unit of the channels' `cost`.
    pub cost: f64,
}

/// The results under one set of documents.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Scenario {
    /// All messages.
    pub messages: Estimate,
    /// The cost of all messages.
    pub cost: f64,
    /// The customers who get at least one message.
    pub recipients: Estimate,
    /// One entry for each of [`Forecast::dates`].
    pub days: Vec<Day>,
    /// The messages by channel.
    pub channels: BTreeMap<String, Volume>,
    /// The messages by journey.
    pub journeys: BTreeMap<String, Volume>,
    /// The rules that hold messages back, most frequent first.
    pub holds: Vec<Hold>,
    /// The number of customers by how many messages they get.
    pub customers_by_messages: BTreeMap<u32, i64>,
    /// The sampled customers with the most messages. Empty without access to personal data.
    pub top_customers: Vec<wire::ForecastCustomer>,
    /// The instances that fail at a step and are parked, by journey.
    pub parked: BTreeMap<String, i64>,
}

/// The messages of one day.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Day {
    /// All messages.
    pub messages: Estimate,
    /// Their cost.
    pub cost: f64,
    /// The messages by channel.
    pub channels: BTreeMap<String, Volume>,
    /// The messages by journey.
    pub journeys: BTreeMap<String, Volume>,
}

/// How often one rule holds back a message of one journey.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Hold {
    /// The journey.
    pub journey: String,
    /// The reason code.
    pub reason: String,
    /// How often a message is deferred or put into a digest.
    pub deferred: i64,
    /// The messages that are never sent.
    pub skipped: i64,
}

/// The forecast with a change, and its difference from the live one.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Change {
    /// The results with the change.
    pub changed: Scenario,
    /// The additional messages. Both forecasts run the same customers, which narrows the margin.
    pub more_messages: Estimate,
    /// The customers whose messages differ in day, channel, step or text.
    pub affected_customers: Estimate,
}

impl Forecast {
    /// Sums the first pages of a forecast, which are in order.
    #[must_use]
    pub fn of(pages: &[wire::ForecastResponse]) -> Self {
        let pages = &duplicates::subtracted(pages);
        let dates = pages.first().map(|it| it.dates.clone()).unwrap_or_default();
        let sample = Sample(pages.last().map_or(1.0, |it| it.progress));
        let live: Vec<_> = pages.iter().filter_map(|it| it.live.as_ref()).collect();
        let changed: Vec<_> = pages.iter().filter_map(|it| it.changed.as_ref()).collect();
        let change = (!changed.is_empty()).then(|| Change {
            changed: sample.scenario(&changed, dates.len()),
            more_messages: sample.estimate(pages.iter().map(|it| it.more_messages)),
            affected_customers: sample.estimate(pages.iter().map(|it| it.affected_customers)),
        });
        let sampled_customers = pages.iter().map(|it| it.customers).sum();
        let mut notes: Vec<String> = pages.iter().flat_map(|it| it.notes.clone()).collect();
        notes.sort();
        notes.dedup();
        if sample.0 < 1.0 && sampled_customers < SAMPLE_CUSTOMERS_MIN {
            notes.push("The sample is too small for reliable numbers and margins.".to_owned());
        }
        let pages = if changed.is_empty() { &live } else { &changed };
        let live = sample.scenario(&live, dates.len());
        let days = &change.as_ref().map_or(&live, |it| &it.changed).days;
        for (idx, warm_up) in pages.iter().take(1).flat_map(|it| &it.warm_ups).enumerate() {
            let queued = sample.estimate(pages.iter().map(|it| it.warm_ups.get(idx)?.queued));
            notes.push(warm_up::note(warm_up, queued.value, days, &dates));
        }
        Self {
            sampled_customers,
            sampled_share: sample.0,
            live,
            change,
            notes,
            dates,
        }
    }

    /// Whether all customers were simulated.
    #[must_use]
    pub fn is_exact(&self) -> bool {
        self.sampled_share >= 1.0
    }
}

/// The probability with which a customer is sampled.
#[derive(Clone, Copy)]
struct Sample(f64);

impl Sample {
    #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
    fn scaled(self, sum: f64) -> i64 {
        (sum / self.0).round() as i64
    }

    fn estimate(self, pages: impl Iterator<Item = Option<wire::ForecastSum>>) -> Estimate {
        let (sum, squares) = pages.flatten().fold((0.0, 0.0), |(sum, squares), it| {
            (sum + it.sum as f64, squares + it.squares as f64)
        });
        Estimate {
            value: self.scaled(sum),
            margin: self.scaled(Z_95 * ((1.0 - self.0) * squares).sqrt()),
        }
    }

    fn cost(self, rows: &[&wire::ForecastMessages]) -> f64 {
        // `sum` returns -0.0 for no rows.
        let millionths = rows
            .iter()
            .fold(0.0, |sum: f64, it| sum + it.cost_millionths as f64);
        (millionths / self.0).round() / 1e6
    }

    fn volumes(
        self,
        rows: &[&wire::ForecastMessages],
        key: fn(&wire::ForecastMessages) -> &String,
    ) -> BTreeMap<String, Volume> {
        let mut groups: BTreeMap<&String, Vec<_>> = BTreeMap::new();
        for row in rows {
            groups.entry(key(row)).or_default().push(*row);
        }
        let volumes = groups.into_iter().map(|(name, rows)| {
            let (messages, cost) = (self.scaled(count(&rows)), self.cost(&rows));
            (name.clone(), Volume { messages, cost })
        });
        volumes.collect()
    }

    fn counts<'p, K: Ord + Clone + 'p>(
        self,
        pairs: impl Iterator<Item = (&'p K, &'p u64)>,
    ) -> BTreeMap<K, i64> {
        let mut sums: BTreeMap<&K, f64> = BTreeMap::new();
        for (key, n) in pairs {
            *sums.entry(key).or_default() += *n as f64;
        }
        let scaled = sums
            .into_iter()
            .map(|(key, n)| (key.clone(), self.scaled(n)));
        scaled.collect()
    }

    fn holds(self, pages: &[&wire::MessageForecast]) -> Vec<Hold> {
        let mut sums: BTreeMap<_, (f64, f64)> = BTreeMap::new();
        for hold in pages.iter().flat_map(|it| &it.holds) {
            let sum = sums.entry((&hold.journey, &hold.reason)).or_default();
            *sum = (sum.0 + hold.deferred as f64, sum.1 + hold.skipped as f64);
        }
        let holds = sums.into_iter().map(|((journey, reason), sum)| Hold {
            journey: journey.clone(),
            reason: reason.clone(),
            deferred: self.scaled(sum.0),
            skipped: self.scaled(sum.1),
        });
        let mut holds: Vec<Hold> = holds.collect();
        holds.sort_by_key(|it| Reverse(it.deferred + it.skipped));
        holds
    }

    fn scenario(self, pages: &[&wire::MessageForecast], n_days: usize) -> Scenario {
        let rows: Vec<_> = pages.iter().flat_map(|it| &it.messages).collect();
        let mut rows_by_day = vec![Vec::new(); n_days];
        for row in &rows {
            if let Some(of_day) = rows_by_day.get_mut(row.day as usize) {
                of_day.push(*row);
            }
        }
        let days = rows_by_day.iter().enumerate().map(|(day, rows)| Day {
            messages: self.estimate(pages.iter().map(|it| it.days.get(day).copied())),
            cost: self.cost(rows),
            channels: self.volumes(rows, |it| &it.channel),
            journeys: self.volumes(rows, |it| &it.journey),
        });
        let top = pages.iter().flat_map(|it| it.top_customers.clone());
        let mut top_customers: Vec<_> = top.collect();
        top_customers.sort_by_key(|it| (Reverse(it.messages), it.customer_id.clone()));
        top_customers.truncate(TOP_CUSTOMERS_MAX);
        Scenario {
            messages: self.estimate(pages.iter().map(|it| it.total)),
            cost: self.cost(&rows),
            recipients: self.estimate(pages.iter().map(|it| it.recipients)),
            days: days.collect(),
            channels: self.volumes(&rows, |it| &it.channel),
            journeys: self.volumes(&rows, |it| &it.journey),
            holds: self.holds(pages),
            customers_by_messages: self
                .counts(pages.iter().flat_map(|it| &it.customers_by_messages)),
            top_customers,
            parked: self.counts(pages.iter().flat_map(|it| &it.parked)),
        }
    }
}

fn count(rows: &[&wire::ForecastMessages]) -> f64 {
    rows.iter().map(|it| it.count as f64).sum()
}

#[cfg(test)]
mod tests {
    use super::{Sample, wire};

    #[test]
    fn the_interval_covers_the_total_in_95_percent_of_the_samples() {
        // A tenth of the customers get most of the messages.
        let messages = |customer: usize| {
            let n: u32 = [30, 0, 0, 1, 1, 2, 0, 4, 1, 1][customer % 10];
            let (sum, squares) = (n.into(), (n * n).into());
            Some(wire::ForecastSum { sum, squares })
        };
        let (n_customers, total) = (20_000, 80_000);
        let mut state = 1_u64;
        let mut is_sampled = move || {
            state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1);
            (state >> 33).is_multiple_of(20)
        };
        let covering = (0..400).filter(|_| {
            let sampled = (0..n_customers).filter(|_| is_sampled());
            let estimate = Sample(0.05).estimate(sampled.map(messages));
            (estimate.value - total).abs() <= estimate.margin
        });
        let n_covering = covering.count();
        assert!((368..=392).contains(&n_covering), "{n_covering} of 400");
        assert_eq!(Sample(1.0).estimate((0..7).map(messages)).margin, 0);
    }
}
