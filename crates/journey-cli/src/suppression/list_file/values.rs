//! Reasons and times as providers and spreadsheets write them.

use jiff::civil::{DateTime, Time};
use jiff::fmt::{rfc2822, strtime};
use jiff::tz::TimeZone;
use journey_event_files::Refusal;
use journey_types::Timestamp;

use crate::arguments::SuppressionReason;

const DATE_FORMATS: [&str; 4] = ["%Y/%m/%d", "%d.%m.%Y", "%d/%m/%Y", "%m/%d/%Y"];
const TIME_FORMATS: [&str; 5] = ["", " %H:%M", " %H:%M:%S", " %I:%M %p", " %I:%M:%S %p"];

/// A name in lower case, without spaces, hyphens and underscores.
pub(super) fn word(text: &str) -> String {
    text.to_lowercase().replace([' ', '-', '_'], "")
}

/// The words that have their own meaning in a suppression list come first.
pub(super) fn reason(text: &str) -> Option<SuppressionReason> {
    Some(match word(text).as_str() {
        "manual" | "manualsuppression" | "custom" | "suppressed" | "usersuppressed"
        | "blacklisted" | "blocklisted" | "donotcontact" => SuppressionReason::Manual,
        "optedout" | "optout" | "stop" => SuppressionReason::OptedOut,
        "nontransactional" => SuppressionReason::Unsubscribed,
        _ => match Refusal::of_status(text)? {
            Refusal::Unconfirmed | Refusal::OptOut => SuppressionReason::Unsubscribed,
            Refusal::Bounce => SuppressionReason::Bounced,
            Refusal::Complaint => SuppressionReason::Complained,
        },
    })
}

/// Whether the names of a file and of its columns describe a list of unsubscribes and nothing else.
pub(super) fn names_unsubscribes(file: &str, header: &[String]) -> bool {
    let file = file.rsplit(['/', '\\']).next().unwrap_or(file);
    let (file, header) = (word(file), word(&header.join(",")));
    let has = |part: &&str| file.contains(part) || header.contains(part);
    // Mailgun's list has no such word.
    let is_mailgun = header.starts_with("address,tag");
    (is_mailgun || ["unsub", "optout", "optedout"].iter().any(has))
        && !["bounce", "complain", "spam"].iter().any(has)
}

pub(super) fn time(text: &str) -> Option<Timestamp> {
    let instant = match (text.parse::<i64>(), text.len()) {
        (Ok(seconds), 10) => jiff::Timestamp::from_second(seconds).ok()?,
        (Ok(milliseconds), 13) => jiff::Timestamp::from_millisecond(milliseconds).ok()?,
        _ => written_time(text)?,
    };
    let unix_ms = instant.as_millisecond();
    (unix_ms > 0).then(|| Timestamp::from_unix_ms(unix_ms))
}

fn written_time(text: &str) -> Option<jiff::Timestamp> {
    // Mailgun writes RFC 2822 with the zone `UTC`, which that RFC calls `GMT`.
    let with_offset = text.parse().ok().or_else(|| {
        let zoned = rfc2822::parse(&text.replace("UTC", "GMT")).ok()?;
        Some(zoned.timestamp())
    });
    with_offset.or_else(|| {
        let text = text.trim_end_matches("UTC").trim_end();
        let local: DateTime = text.parse().ok().or_else(|| spreadsheet_time(text))?;
        TimeZone::UTC.to_timestamp(local).ok()
    })
}

/// Returns `None` for `01/02/2026`, which has two readings.
fn spreadsheet_time(text: &str) -> Option<DateTime> {
    let formats = DATE_FORMATS.iter();
    let formats = formats.flat_map(|date| TIME_FORMATS.map(|time| format!("{date}{time}")));
    let readings = formats.filter_map(|format| {
        let parsed = strtime::parse(&format, text).ok()?;
        let time = parsed.to_time().unwrap_or(Time::midnight());
        Some(parsed.to_date().ok()?.to_datetime(time))
    });
    // `%Y` also reads one or two digits.
    let mut readings = readings.filter(|it| it.year() >= 1970);
    let first = readings.next()?;
    readings.all(|it| it == first).then_some(first)
}
