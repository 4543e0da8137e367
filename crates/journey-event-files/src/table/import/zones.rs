//! Translates the time zone names of other tools to IANA names.

use jiff::tz::TimeZoneDatabase;
use journey_expression::find_zone;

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

/// The IANA name for one such as `Eastern Time (US & Canada)`, `Berlin` or HubSpot's
/// `europe_slash_berlin`. `None` if the name is unknown, or needs no translation.
pub(super) fn translate(name: &str) -> Option<String> {
    if find_zone(name).is_some() {
        return None;
    }
    if let Some((_, zone)) = RAILS_ZONES.iter().find(|(it, _)| *it == name) {
        return Some((*zone).to_owned());
    }
    let place = name.rsplit("_slash_").next()?;
    let place = place.replace("_hyphen_", "-").replace(' ', "_");
    let database = TimeZoneDatabase::bundled();
    let zone = database.available().find(|zone| {
        let last = zone.as_str().rsplit('/').next();
        last.is_some_and(|it| it.eq_ignore_ascii_case(&place))
    });
    zone.map(|it| it.to_string())
}
