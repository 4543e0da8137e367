//! Describes the review of a broadcast, for the console and the CLI: who gets nothing, what delays the
//! messages, and when the last one leaves.

use std::time::Duration;

use journey_proto::v1 as wire;
use journey_types::{DurationStyle, TimeSpan, Timestamp, duration_text};
use journey_wire::timestamp_from_wire;

const DAY_MS: i64 = TimeSpan::from_days(1).ms();
/// A send that takes less time needs no note about its end.
const NOTED_SPAN_MIN: TimeSpan = TimeSpan::from_secs(2);

/// The customers of an audience who get no message for one reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Exclusion {
    /// The field of [`wire::CountAudienceResponse`].
    pub key: &'static str,
    /// The reason as a column heading.
    pub heading: &'static str,
    /// The reason as the label of a row.
    pub label: &'static str,
    /// The number of customers.
    pub count: u64,
}

/// The reasons for which customers of an audience get no message. A rare reason is left out if it
/// applies to nobody.
#[must_use]
pub fn exclusions(counts: &wire::CountAudienceResponse) -> Vec<Exclusion> {
    #[rustfmt::skip]
    let common = [
        ("no_consent", "NO CONSENT", "No consent", counts.no_consent),
        ("no_address", "NO ADDRESS", "No address", counts.no_address),
        ("suppressed", "SUPPRESSED", "Address suppressed", counts.suppressed),
        ("paused", "PAUSED", "Paused their messages", counts.paused),
    ];
    #[rustfmt::skip]
    let rare = [
        ("held_out", "HELD OUT", "Global holdout", counts.held_out),
        ("finished", "ALREADY PROCESSED", "Already processed", counts.finished),
        ("time_passed", "TIME PASSED", "Local time has passed", counts.time_passed),
        ("other_path", "OTHER PATH", "Other path", counts.other_path),
        ("unsent", "EXCLUDED OR FAILING", "Excluded or failing copy", counts.unsent),
        ("held_back", "SKIPPED BY A RULE", "Skipped by a rule", counts.held_back),
        ("duplicates", "DUPLICATE ADDRESS", "Duplicate address", counts.duplicates),
    ];
    let rows = common
        .into_iter()
        .chain(rare.into_iter().filter(|(.., count)| *count > 0));
    let rows = rows.map(|(key, heading, label, count)| Exclusion {
        key,
        heading,
        label,
        count,
    });
    rows.collect()
}

/// When a send ends, and why.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Timing {
    /// When the last message leaves. `None` if all messages leave together.
    pub ends_at: Option<Timestamp>,
    /// A sentence for each limit or rule that delays messages, and one for the end.
    pub notes: Vec<String>,
}

impl Timing {
    /// Estimates the end from all pages of a proofreading. A warm-up counts its days from `now`.
    #[must_use]
    pub fn of(result: &wire::ProofreadResponse, now: Timestamp) -> Self {
        let Some((start, end)) = result.starts_at.zip(result.ends_at) else {
            return Self::default();
        };
        // Each page of an immediate send has the time of its own scan.
        let start = timestamp_from_wire(&start).max(now);
        let mut end = timestamp_from_wire(&end).max(start);
        let n_recipients = result.copies.saturating_sub(result.unsent);
        let mut notes = Vec::new();
        if result.late > 0 {
            let count = result.late.min(n_recipients);
            notes.push(format!(
                "The local time has passed for {count} of the recipients."
            ));
        }
        for (reason, count) in &result.deferred {
            let (count, rule) = (n_recipients.min(*count), rule_name(reason));
            notes.push(format!("{count} of the messages will wait for {rule}."));
        }
        for pace in result.channels.iter().filter(|pace| pace.copies > 0) {
            // Messages that wait today are no obstacle for a send on a later day.
            let n_ahead = if day_of(start) <= day_of(now) {
                pace.queued
            } else {
                0
            };
            let n_messages = pace.copies.min(n_recipients).saturating_add(n_ahead);
            let (mut last_start, mut n_last) = (start, n_messages);
            if let Some(warm_up) = warm_up(pace, n_messages, start, now) {
                (last_start, n_last) = (warm_up.last_day, warm_up.n_last_day);
                notes.push(warm_up.note);
            }
            let of_rate = last_start.plus(sending_time(pace, n_last));
            end = end
                .max(of_rate)
                .max(start.plus(sending_time(pace, n_messages)));
            notes.extend(rate_note(pace, n_messages));
        }
        let is_noted = !notes.is_empty() || end.since(start) >= NOTED_SPAN_MIN;
        let ends_at = is_noted.then_some(end);
        notes.extend(
            ends_at.map(|end| format!("The last message leaves at about {}.", time_text(end))),
        );
        Self { ends_at, notes }
    }
}

/// A time to the minute, in UTC.
#[must_use]
pub fn time_text(at: Timestamp) -> String {
    let at = jiff::Timestamp::from_millisecond(at.unix_ms()).unwrap_or(jiff::Timestamp::MAX);
    at.strftime("%Y-%m-%d %H:%M UTC").to_string()
}

/// Says which steps the review has not run, if there are any.
#[must_use]
pub fn assumption(result: &wire::ProofreadResponse) -> Option<String> {
    let steps = result.assumed_steps.join("`, `");
    let mut text = format!(
        "The review does not run `{steps}`. It uses placeholders for the results, and assumes that \
         the message follows."
    );
    if result.unchecked > 0 {
        let count = result.unchecked;
        text += &format!(" {count} of the copies cannot be checked without the real results.");
    }
    (!steps.is_empty()).then_some(text)
}

fn rule_name(reason: &str) -> String {
    match reason.split_once(": ") {
        Some(("cap_reached", cap)) => format!("the frequency cap `{cap}`"),
        None if reason == "quiet_hours" => "the end of quiet hours".to_owned(),
        Some(_) | None => format!("the rule `{reason}`"),
    }
}

const fn day_of(at: Timestamp) -> i64 {
    at.unix_ms().div_euclid(DAY_MS)
}

/// A warm-up that keeps some messages for later days.
struct WarmUpDelay {
    last_day: Timestamp,
    n_last_day: u64,
    note: String,
}

fn warm_up(
    pace: &wire::ChannelPace,
    n_messages: u64,
    start: Timestamp,
    now: Timestamp,
) -> Option<WarmUpDelay> {
    let n_days_before = usize::try_from(day_of(start) - day_of(now)).unwrap_or(0);
    let limits = pace.warm_up.get(n_days_before..)?;
    let (mut n_left, mut n_full_days) = (n_messages, 0);
    for limit in limits.iter().copied().map(u64::from) {
        if n_left <= limit {
            break;
        }
        (n_left, n_full_days) = (n_left - limit, n_full_days + 1);
    }
    let first = limits.first().filter(|_| n_full_days > 0)?;
    Some(WarmUpDelay {
        last_day: Timestamp::from_unix_ms((day_of(start) + n_full_days) * DAY_MS),
        n_last_day: n_left,
        note: format!(
            "The warm-up of the channel `{}` lets {first} of the messages leave on the first day, and \
             spreads the send over {} days.",
            pace.channel,
            n_full_days + 1
        ),
    })
}

/// The time from the first to the last of so many messages, at the channel's rate.
fn sending_time(pace: &wire::ChannelPace, n_messages: u64) -> TimeSpan {
    let seconds = n_messages.saturating_sub(1) as f64 / pace.messages_per_second;
    // Without a rate, the quotient is not finite.
    TimeSpan::from_duration(Duration::try_from_secs_f64(seconds).unwrap_or_default())
}

fn rate_note(pace: &wire::ChannelPace, n_messages: u64) -> Option<String> {
    let time = sending_time(pace, n_messages);
    let owner = match pace.connector.as_str() {
        "" => format!("channel `{}`", pace.channel),
        connector => format!("connector `{connector}`"),
    };
    let text = duration_text(time.to_duration(), DurationStyle::TwoUnits);
    (time >= NOTED_SPAN_MIN)
        .then(|| format!("At the rate limit of the {owner}, the send takes about {text}."))
}

#[cfg(test)]
mod tests {
    use journey_wire::timestamp_to_wire;

    use super::*;

    /// The timing of 12 messages that can leave this many days after 2026-01-05 at 09:00.
    fn timing(n_days: i64, messages_per_second: f64, warm_up: &[u32]) -> (String, String) {
        let now = Timestamp::parse("2026-01-05T09:00:00Z").unwrap();
        let start = Some(timestamp_to_wire(now.plus(TimeSpan::from_days(n_days))));
        let result = wire::ProofreadResponse {
            copies: 14,
            unsent: 2,
            starts_at: start,
            ends_at: start,
            channels: vec![wire::ChannelPace {
                channel: "email".to_owned(),
                copies: 14,
                messages_per_second,
                warm_up: warm_up.to_vec(),
                ..Default::default()
            }],
            ..Default::default()
        };
        let timing = Timing::of(&result, now);
        let end = timing.ends_at.map(time_text).unwrap_or_default();
        (end, timing.notes.join(" "))
    }

    #[test]
    fn a_warm_up_moves_the_end_to_a_later_day() {
        let (end, notes) = timing(0, 0.0, &[3, 4, 5, 6]);
        assert_eq!(end, "2026-01-07 00:00 UTC");
        assert!(
            notes.contains("lets 3 of") && notes.contains("over 3 days"),
            "{notes}"
        );
        assert_eq!(timing(2, 0.0, &[3, 4, 5, 7]).0, "2026-01-08 00:00 UTC");
        assert_eq!(timing(0, 0.0, &[3]).0, "2026-01-06 00:00 UTC");
    }

    #[test]
    fn a_rate_sets_the_duration() {
        let (end, notes) = timing(0, 0.0625, &[]);
        assert_eq!(end, "2026-01-05 09:02 UTC");
        assert!(
            notes.contains("`email`, the send takes about 2m 56s"),
            "{notes}"
        );
    }

    #[test]
    fn a_limit_that_delays_nothing_has_no_note() {
        for (n_days, rate, warm_up) in [(0, 100.0, 12), (0, 0.0, 12), (1, 0.0, 3)] {
            let (end, notes) = timing(n_days, rate, &[warm_up]);
            assert_eq!(end + &notes, "");
        }
    }
}
