//! Describes how a warm-up delays the messages of a forecast.

use journey_proto::v1 as wire;

use super::Day;

/// The limits, the longest queue and its end. `days` and `dates` have the same length.
pub(super) fn note(
    warm_up: &wire::ForecastWarmUp,
    n_queued: i64,
    days: &[Day],
    dates: &[String],
) -> String {
    let wire::ForecastWarmUp {
        channel,
        limits,
        hold,
        ..
    } = warm_up;
    let today = limits.first().copied().unwrap_or_default();
    let mut text =
        format!("The channel {channel} is warming up: its limit is {today} messages today");
    if let Some((limit, date)) = limits.iter().zip(dates).skip(1).last() {
        text += &format!(", and {limit} on {date}");
    }
    text += ".";
    if !hold.is_empty() {
        text += &format!(" It has not grown since yesterday, because {hold}.");
    }
    let (mut n_waiting, mut n_waiting_max, mut last_day) = (n_queued, 0, 0);
    for (idx, day) in days.iter().enumerate() {
        let used = if idx == 0 { warm_up.used_today } else { 0 };
        let room = limits
            .get(idx)
            .map_or(i64::MAX, |it| it.saturating_sub(used).into());
        let n_new = day.channels.get(channel).map_or(0, |it| it.messages);
        n_waiting = (n_waiting + n_new).saturating_sub(room).max(0);
        if n_waiting > 0 {
            (n_waiting_max, last_day) = (n_waiting_max.max(n_waiting), idx + 1);
        }
    }
    if n_waiting_max > 0 {
        let end = match dates.get(last_day) {
            Some(date) => format!("the last ones leave on {date}"),
            None => format!("{n_waiting} still wait at the end of the forecast"),
        };
        text += &format!(" Up to {n_waiting_max} messages wait for a later day, and {end}.");
    }
    text
}
