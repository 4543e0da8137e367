//! Converts forecasts to API messages.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use journey_consensus::MetadataState;
use journey_customer::kernel::CustomerState;
use journey_dry_run::{MessageForecast, SampleSum};
use journey_model::{Policies, WarmUp};
use journey_node::warm_up::Progress;
use journey_proto::v1 as wire;
use journey_types::{Channel, Timestamp};

use super::limits::TOP_CUSTOMERS_MAX;

pub(super) fn message_forecast(
    forecast: &MessageForecast,
    policies: &Policies,
    metadata: &MetadataState,
    now: Timestamp,
    states: &[Arc<CustomerState>],
) -> wire::MessageForecast {
    let messages = forecast
        .messages
        .iter()
        .map(|((day, journey, channel), n)| {
            let cost = policies
                .channels
                .get(channel)
                .and_then(|it| it.cost_millionths);
            wire::ForecastMessages {
                day: *day,
                journey: journey.to_string(),
                channel: channel.to_string(),
                count: *n,
                cost_millionths: n.saturating_mul(cost.unwrap_or(0)),
            }
        });
    let holds = forecast
        .holds
        .iter()
        .map(|((journey, reason), it)| wire::ForecastHolds {
            journey: journey.to_string(),
            reason: reason.clone(),
            deferred: it.n_deferred,
            skipped: it.n_skipped,
        });
    let real = forecast
        .recipients
        .iter()
        .filter(|it| !forecast.invented.contains_key(it.0));
    let mut top: Vec<_> = real.map(|(id, it)| (Reverse(it.n_messages), id)).collect();
    top.sort_unstable();
    let top = top.into_iter().take(TOP_CUSTOMERS_MAX);
    let top = top.map(|(Reverse(messages), id)| wire::ForecastCustomer {
        customer_id: id.to_string(),
        messages,
    });
    let recipients = || forecast.recipients.iter();
    wire::MessageForecast {
        messages: messages.collect(),
        holds: holds.collect(),
        customers_by_messages: histogram(forecast.recipients.values().map(|it| it.n_messages)),
        days: forecast.days.iter().copied().map(sum).collect(),
        total: Some(sum(
            forecast.sum_of(recipients().map(|(id, it)| (id, it.n_messages.into())))
        )),
        recipients: Some(sum(forecast.sum_of(recipients().map(|(id, _)| (id, 1))))),
        top_customers: top.collect(),
        warm_ups: (policies.channels.iter())
            .filter_map(|(channel, rule)| {
                let (progress, _) = Progress::read(metadata, channel, now);
                let limits = warm_up(channel, &rule.warm_up?, &progress, forecast.days.len())?;
                let queued = states.iter().map(|state| {
                    let rows = state.outbox.values();
                    let rows = rows.filter(|it| it.destination.channel() == Some(channel));
                    (&state.key.customer, rows.map(|_| 1).sum())
                });
                let queued = Some(sum(forecast.sum_of(queued)));
                Some(wire::ForecastWarmUp { queued, ..limits })
            })
            .collect(),
        parked: forecast
            .parked
            .iter()
            .map(|(journey, n)| (journey.to_string(), *n))
            .collect(),
        copies: copies(forecast),
    }
}

fn copies(forecast: &MessageForecast) -> Vec<wire::ForecastCopy> {
    let keys: Vec<_> = forecast.messages.keys().collect();
    let copies = forecast.copies.iter().filter_map(|copy| {
        Some(wire::ForecastCopy {
            hash: copy.hash,
            entry: keys.binary_search(&&copy.key).ok()?.try_into().ok()?,
            is_only_message: forecast.recipients.get(&copy.customer)?.n_messages == 1,
        })
    });
    copies.collect()
}

/// `None` if the warm-up is over.
fn warm_up(
    channel: &Channel,
    warm_up: &WarmUp,
    progress: &Progress,
    n_days: usize,
) -> Option<wire::ForecastWarmUp> {
    warm_up.limit(progress.n_days)?;
    let limits = (progress.n_days..).map_while(|it| warm_up.limit(it));
    Some(wire::ForecastWarmUp {
        channel: channel.to_string(),
        limits: limits.take(n_days).collect(),
        used_today: progress.n_taken,
        hold: progress.hold.map(|it| it.to_string()).unwrap_or_default(),
        queued: None,
    })
}

/// A response that holds only the difference between two forecasts.
pub(super) fn difference(
    live: &MessageForecast,
    changed: &MessageForecast,
) -> wire::ForecastResponse {
    let differences = || live.differences(changed);
    wire::ForecastResponse {
        affected_customers: Some(sum(live.sum_of(differences().map(|(id, _)| (id, 1))))),
        more_messages: Some(sum(live.sum_of(differences()))),
        ..Default::default()
    }
}

const fn sum(SampleSum { sum, squares }: SampleSum) -> wire::ForecastSum {
    wire::ForecastSum { sum, squares }
}

fn histogram<T: Ord>(values: impl Iterator<Item = T>) -> BTreeMap<T, u64> {
    let mut histogram = BTreeMap::new();
    for value in values {
        *histogram.entry(value).or_default() += 1;
    }
    histogram
}
