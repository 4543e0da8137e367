//! Resolves time zone names.
//!
//! Authors write IANA names, which follow daylight saving. Customer traits come from phones,
//! browsers and Windows, so they may also contain an offset or a Windows name.

use std::collections::BTreeMap;

use jiff::tz::{Offset, TimeZone, TimeZoneDatabase};
use journey_types::Value;

use super::windows_zones::WINDOWS_ZONES;
use crate::suggestions::nearest;

/// The fallback when no valid zone is set.
pub const DEFAULT_ZONE: &str = "UTC";
/// The traits that hold a customer's time zone. The first valid one applies.
pub const ZONE_TRAITS: [&str; 4] = ["zone", "timezone", "time_zone", "timeZone"];
/// The largest UTC offset in use.
const OFFSET_HOURS_MAX: i32 = 14;

/// The active zone: the first valid one of trait, journey and workspace, else `UTC`.
#[must_use]
pub fn resolve_zone<'a>(
    trait_zone: Option<&'a str>,
    journey_zone: Option<&'a str>,
    workspace_zone: Option<&'a str>,
) -> &'a str {
    let of_others = || {
        let mut others = [journey_zone, workspace_zone].into_iter().flatten();
        others.find(|zone| is_zone(zone))
    };
    trait_zone
        .and_then(zone_of_trait)
        .or_else(of_others)
        .unwrap_or(DEFAULT_ZONE)
}

/// The first valid zone among a customer's [`ZONE_TRAITS`].
#[must_use]
pub fn zone_of_traits(traits: &BTreeMap<String, Value>) -> Option<&str> {
    let mut named = ZONE_TRAITS
        .iter()
        .filter_map(|name| traits.get(*name)?.as_text());
    named.find_map(zone_of_trait)
}

/// The unrecognized value of a zone trait, if the customer has no valid zone.
#[must_use]
pub fn unknown_zone_of_traits(traits: &BTreeMap<String, Value>) -> Option<String> {
    let mut told = ZONE_TRAITS.iter().filter_map(|name| {
        let told = traits.get(*name)?;
        let text = told
            .as_text()
            .map_or_else(|| told.to_string(), str::to_owned);
        (*told != Value::Null && !text.trim().is_empty()).then_some(text)
    });
    let first = told.next()?;
    zone_of_traits(traits).is_none().then_some(first)
}

/// Resolves a trait value: an IANA name, a fixed offset such as `-05:00`, or a Windows name, which
/// maps to its IANA zone. `None` for any other value.
#[must_use]
pub(super) fn zone_of_trait(text: &str) -> Option<&str> {
    let text = text.trim();
    if find_zone(text).is_some() {
        return Some(text);
    }
    of_windows(text)
}

/// Whether this names a zone of the IANA database.
#[must_use]
pub fn is_zone(zone: &str) -> bool {
    of_database(zone).is_some()
}

/// The zone of that name, from the database compiled in, or at that fixed offset.
pub fn find_zone(zone: &str) -> Option<TimeZone> {
    of_database(zone).or_else(|| fixed_offset(zone).map(TimeZone::fixed))
}

/// The name of a zone that a misspelt one probably means.
pub fn nearest_zone(zone: &str) -> Option<String> {
    if let Some(known) = of_windows(zone) {
        return Some(known.to_owned());
    }
    let database = TimeZoneDatabase::bundled();
    let names: Vec<String> = database.available().map(|name| name.to_string()).collect();
    let city = |name: &str| name.rsplit('/').next().map(str::to_owned);
    // Abbreviations with similar letters, such as `PST` and `EST`, are hours apart.
    let places = names.iter().filter(|it| it.contains('/') || *it == "UTC");
    let near = nearest(zone, places.map(String::as_str)).map(str::to_owned);
    // `London` alone, or `Europa/London`.
    near.or_else(|| {
        let wanted = city(&zone.replace(' ', "_"))?;
        let is_same = |name: &&String| city(name).is_some_and(|c| c.eq_ignore_ascii_case(&wanted));
        names.iter().find(is_same).cloned()
    })
}

fn of_database(zone: &str) -> Option<TimeZone> {
    TimeZoneDatabase::bundled()
        .get(zone)
        .ok()
        .filter(|zone| !zone.is_unknown())
}

fn of_windows(zone: &str) -> Option<&'static str> {
    let is_it = |(name, _): &&(&str, &str)| name.eq_ignore_ascii_case(zone);
    WINDOWS_ZONES.iter().find(is_it).map(|(_, known)| *known)
}

/// Parses `-05:00`, `+0530`, `UTC+2`, `GMT-05:00` and, as in CEL, `02:00`.
fn fixed_offset(text: &str) -> Option<Offset> {
    let named = ["UTC", "GMT"]
        .into_iter()
        .find_map(|name| text.strip_prefix(name));
    let signed = named.unwrap_or(text);
    let (is_west, digits) = match signed.split_at_checked(1)? {
        ("-", digits) => (true, digits),
        ("+", digits) => (false, digits),
        _ if named.is_none() && signed.contains(':') => (false, signed),
        _ => return None,
    };
    let (hours, minutes) = match digits.split_once(':') {
        Some(parts) => parts,
        None if digits.len() == 4 => digits.split_at_checked(2)?,
        None => (digits, "00"),
    };
    let number = |part: &str, len_min: usize| -> Option<i32> {
        let is_number = part.bytes().all(|byte| byte.is_ascii_digit());
        ((len_min..=2).contains(&part.len()) && is_number).then(|| part.parse().ok())?
    };
    let (hours, minutes) = (number(hours, 1)?, number(minutes, 2)?);
    let seconds = (hours * 60 + minutes) * 60;
    if minutes >= 60 || seconds > OFFSET_HOURS_MAX * 3_600 {
        return None;
    }
    Offset::from_seconds(if is_west { -seconds } else { seconds }).ok()
}
