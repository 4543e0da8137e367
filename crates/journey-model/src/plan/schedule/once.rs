//! Parses the date and time of a single run, with an optional offset or zone.

use jiff::fmt::temporal::{Pieces, PiecesOffset};
use jiff::tz::{TimeZone, TimeZoneDatabase};
use journey_expression::{find_zone, instant_of};
use journey_types::Timestamp;

use super::{CUSTOMER_ZONE, ScheduleWarning, Times};

/// Returns `None` if the text does not look like a date. `zone` is the trigger's `zone` key.
pub(super) fn parse(
    text: &str,
    zone: Option<&str>,
    surprises: &mut Vec<ScheduleWarning>,
) -> Option<Result<Times, String>> {
    let text = text.trim();
    let iso = text
        .replacen(' ', "T", 1)
        .replace(" UTC", "Z")
        .replace(' ', "");
    let Ok(pieces) = Pieces::parse(&iso) else {
        let (year, _) = text.split_once('-')?;
        let is_date = year.len() == 4 && year.bytes().all(|it| it.is_ascii_digit());
        return is_date.then(|| Err(format!("`{text}` is not a valid date and time")));
    };
    let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
    // Earlier releases accepted any zone in brackets, so an unknown one is not an error.
    let bracketed = pieces.to_time_zone_with(&TimeZoneDatabase::bundled());
    let bracketed = bracketed.unwrap_or_else(|_| {
        surprises.push(ScheduleWarning {
            message: "the name in brackets is not an IANA time zone, so it is ignored".to_owned(),
            advice: "use a name such as `[America/New_York]`",
        });
        None
    });
    let offset = pieces.to_numeric_offset().map(TimeZone::fixed);
    let Some(own) = offset.as_ref().or(bracketed.as_ref()) else {
        return Some(Ok(Times::Local(local)));
    };
    if zone == Some(CUSTOMER_ZONE) {
        return Some(Err(format!(
            "`{text}` has its own offset or zone, so it cannot run in the customer's time zone"
        )));
    }
    // The last hours of the year 9999 are not instants.
    let at = instant_of(local, own).unwrap_or(Timestamp::MAX);
    // `Z[America/New_York]` states an instant and makes no claim about the local time.
    let is_zulu = pieces.offset() == Some(PiecesOffset::Zulu);
    let mut others = zone
        .and_then(find_zone)
        .into_iter()
        .chain(bracketed.filter(|_| !is_zulu));
    if others.any(|zone| super::local_time(at, &zone) != Some(local)) {
        surprises.push(ScheduleWarning {
            message: format!(
                "the schedule runs at {at}, which is not this local time in the zone that it names"
            ),
            advice: "give either an offset or a zone, and a time that exists in that zone",
        });
    }
    Some(Ok(Times::Instant(at)))
}
