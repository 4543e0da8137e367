//! Translates the time zone names of other tools to IANA names.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use jiff::tz::TimeZoneDatabase;
use journey_expression::{DEFAULT_ZONE, resolve_zone};

/// The zone names of Ruby on Rails, which Braze exports, that are not the last part of an IANA name.
const RAILS_ZONES: [(&str, &str); 42] = [
    ("Abu Dhabi", "Asia/Dubai"),
    ("American Samoa", "Pacific/Pago_Pago"),
    ("Astana", "Asia/Almaty"),
    ("Atlantic Time (Canada)", "America/Halifax"),
    ("Beijing", "Asia/Shanghai"),
    ("Bern", "Europe/Zurich"),
    ("Brasilia", "America/Sao_Paulo"),
    ("Cape Verde Is.", "Atlantic/Cape_Verde"),
    ("Central America", "America/Guatemala"),
    ("Central Time (US & Canada)", "America/Chicago"),
    ("Chatham Is.", "Pacific/Chatham"),
    ("Chennai", "Asia/Kolkata"),
    ("Eastern Time (US & Canada)", "America/New_York"),
    ("Edinburgh", "Europe/London"),
    ("Ekaterinburg", "Asia/Yekaterinburg"),
    ("Georgetown", "America/Guyana"),
    ("Greenland", "America/Nuuk"),
    ("Guadalajara", "America/Mexico_City"),
    ("Hanoi", "Asia/Bangkok"),
    ("Indiana (East)", "America/Indiana/Indianapolis"),
    ("International Date Line West", "Etc/GMT+12"),
    ("Islamabad", "Asia/Karachi"),
    ("Marshall Is.", "Pacific/Majuro"),
    ("Mid-Atlantic", "Atlantic/South_Georgia"),
    ("Midway Island", "Pacific/Midway"),
    ("Mountain Time (US & Canada)", "America/Denver"),
    ("Mumbai", "Asia/Kolkata"),
    ("New Caledonia", "Pacific/Noumea"),
    ("New Delhi", "Asia/Kolkata"),
    ("Nuku'alofa", "Pacific/Tongatapu"),
    ("Osaka", "Asia/Tokyo"),
    ("Pacific Time (US & Canada)", "America/Los_Angeles"),
    ("Pretoria", "Africa/Johannesburg"),
    ("Quito", "America/Guayaquil"),
    ("Samoa", "Pacific/Apia"),
    ("Sapporo", "Asia/Tokyo"),
    ("Solomon Is.", "Pacific/Guadalcanal"),
    ("Sri Jayawardenepura", "Asia/Colombo"),
    ("St. Petersburg", "Europe/Moscow"),
    ("Tokelau Is.", "Pacific/Fakaofo"),
    ("Wellington", "Pacific/Auckland"),
    ("West Central Africa", "Africa/Algiers"),
];

/// The IANA names by their last part in lower case, such as `new_york`.
static ZONES_BY_PLACE: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let mut zones = BTreeMap::new();
    let database = TimeZoneDatabase::bundled();
    for zone in database.available() {
        let place = zone.as_str().rsplit('/').next().unwrap_or_default();
        zones
            .entry(place.to_lowercase())
            .or_insert_with(|| zone.to_string());
    }
    zones
});

/// A zone that journeys understand: the name itself, or the IANA name for one such as `Berlin`,
/// `(GMT-05:00) Eastern Time (US & Canada)` or HubSpot's `europe_slash_berlin`.
pub(super) fn read(name: &str) -> Option<String> {
    if name == DEFAULT_ZONE || resolve_zone(Some(name), None, None) != DEFAULT_ZONE {
        return Some(name.to_owned());
    }
    let labeled = name.strip_prefix('(').and_then(|rest| rest.split_once(')'));
    let places = labeled.map_or(name, |(_, places)| places);
    let name = places.split(',').next()?.trim();
    let mut of_rails = RAILS_ZONES.iter();
    if let Some((_, zone)) = of_rails.find(|(known, _)| known.eq_ignore_ascii_case(name)) {
        return Some((*zone).to_owned());
    }
    let place = name.rsplit("_slash_").next()?.rsplit('/').next()?;
    let place = place.replace("_hyphen_", "-").replace(' ', "_");
    ZONES_BY_PLACE.get(&place.to_lowercase()).cloned()
}
